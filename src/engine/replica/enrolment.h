// A member's motions for the verifiable log (proof/log.h). It compares the log's roll with its own settings
// and the members that it knows, and proposes what is missing, one motion at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "proof/log.h"
#include "replica/commands.h"
#include "replica/common.h"

namespace quorate::replica {

class Enrolment {
 public:
  static constexpr TimerId timer{(3ULL << 62U) + 8};

  Enrolment(Common& common, Commands& commands) : common_(common), commands_(commands) {}

  void pump(const Env& env);
  void look_again() { stale_ = true; }
  [[nodiscard]] std::string why_not_begun() const;

 private:
  [[nodiscard]] bool news();
  [[nodiscard]] std::optional<proof::Motion> next_motion(const Env& env);
  [[nodiscard]] std::optional<proof::Motion> vote_to_begin(const Env& env);
  [[nodiscard]] std::optional<proof::Motion> endorsement(const Env& env);
  void tell_operator();

  Common& common_;
  Commands& commands_;
  bool stale_ = true;
  bool under_way_ = false;
  Bytes last_;  // that was proposed
  Instant repeat_at_;

  // When it last looked.
  std::uint64_t changes_ = 0;
  std::uint64_t generation_ = 0;
  Membership members_;

  std::string obstacle_;  // to beginning
  std::optional<Instant> obstacle_since_;
  std::string obstacle_told_;
  std::uint64_t nominations_ = 0;
  Instant nominated_at_;
  bool origin_told_ = false;
  std::uint64_t set_told_ = 0;
};

}  // namespace quorate::replica
