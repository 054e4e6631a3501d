// What operators are told of their changes of members, judged by what the logs say.
//
//  - Done: at some moment between question and answer, the last configuration that was committed had these
//    members. Or it is in a log already, not committed, and nobody could be elected any more who lacks it,
//    whatever crashes now (Raft thesis §3.6.3); then it must be what is committed there in the end.
//  - Refused, and nothing happened: it never happens. Another who asked for the same may bring it about.
//  - No configuration is committed that nobody asked for.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "check/log_copies.h"
#include "core/entry.h"
#include "core/membership.h"

namespace quorate::check {

class Changes {
 public:
  explicit Changes(const LogCopies& copies) : copies_(&copies) {}

  // Each in the order of the log, the initial configuration first.
  [[nodiscard]] std::optional<std::string> committed(Index index, Epoch epoch, const Membership& membership);
  // The keyspace goes on with these logs. What the former ones hold and have not committed is void.
  [[nodiscard]] std::optional<std::string> next_generation(const LogCopies& copies);

  [[nodiscard]] std::size_t asked(std::vector<Member> members);  // its number
  [[nodiscard]] std::optional<std::string> done(std::size_t number);
  [[nodiscard]] std::optional<std::string> refused(std::size_t number);
  // The last that was told before it was committed: a read that comes now must see it.
  [[nodiscard]] Index last_told() const { return told_.empty() ? Index() : told_.rbegin()->first; }

 private:
  struct Asked {
    std::vector<Member> members;
    std::size_t since = 0;  // how many configurations were committed by then
    bool refused = false;
  };
  struct Told {  // as done, before it was committed
    Epoch epoch;
    std::vector<Member> members;
  };
  [[nodiscard]] bool happened(const Asked& asked) const;
  [[nodiscard]] std::optional<std::string> lasts(const Asked& asked);
  [[nodiscard]] bool explained(std::size_t configuration) const;

  const LogCopies* copies_;
  std::vector<std::vector<Member>> committed_;
  std::vector<Asked> asked_;
  std::map<Index, Told> told_;
};

}  // namespace quorate::check
