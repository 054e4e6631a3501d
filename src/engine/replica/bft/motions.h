// Changes of members and of the protocol where members may lie. Both end a generation. A change is made once
// f + 1 members were asked for it (council.h); a member's vote stands until it votes for something else.
#pragma once

#include <string>
#include <vector>

#include "replica/bft/standings.h"
#include "replica/commands.h"

namespace quorate::replica {

class Motions {
 public:
  Motions(Common& common, Commands& commands, const Standings& standings)
      : common_(common), commands_(commands), standings_(standings) {}

  void change_protocol(const Env& env, const std::string& protocol, GenerationDone done);
  void reconfigure(const Env& env, std::vector<Member> members, std::vector<Member> base, Done done);
  void renew(const Env& env);  // votes for a generation with the same protocol and members
  // Whether a Byzantine generation may begin with these, which are sorted.
  [[nodiscard]] bool allows(const std::vector<Member>& members) const;
  void pump(const Env& env);
  void close();

 private:
  struct Waiting {  // its vote is counted
    Succession motion;
    Instant deadline;
    GenerationDone done;
  };
  [[nodiscard]] Succession motion_for(std::vector<Member> members) const;
  void vote(const Env& env, Succession motion, GenerationDone done);
  [[nodiscard]] bool enough_answer(const std::vector<Member>& members) const;

  Common& common_;
  Commands& commands_;
  const Standings& standings_;
  std::vector<Waiting> waiting_;
};

}  // namespace quorate::replica
