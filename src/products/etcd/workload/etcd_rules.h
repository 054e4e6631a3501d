// Whom the etcd store must refuse, by naive books of users, roles, alarms and listed writers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "etcd/model/caller.h"
#include "etcd/model/etcd_model.h"

namespace quorate::sim {

class EtcdRules {
 public:
  using Error = models::etcd::Error;
  using Op = models::etcd::Op;
  struct Asker {
    models::etcd::Caller caller;
    std::string signer{};  // the key of a signed batch; empty outside of one
    std::string batch{};   // its name
  };
  // The keys of one lease, or of all.
  using Attached = std::function<std::set<std::string>(std::optional<std::int64_t> lease)>;

  [[nodiscard]] Error refusal(Op op, std::string_view request, const Asker& asker,
                              const Attached& attached) const;
  // Carries out a command that was not refused, if it is about these books. `told`: its answer in words.
  Error execute(Op op, std::string_view request, const Asker& asker, std::string& told);
  // Somebody without a name or a key can not put.
  [[nodiscard]] bool restricts() const { return enabled || !alarms.empty() || !writers.empty(); }

  bool enabled = false;
  std::uint64_t revision = 1;
  std::set<std::pair<int, std::uint64_t>> alarms;  // type, member
  std::set<std::string> writers;
  std::string realm;
  std::uint64_t batches = 0;  // of keys that may write; a new session must have seen a recent number

 private:
  class Rights;
  using Range = std::pair<std::string, std::string>;  // key, range_end

  [[nodiscard]] bool raised(int type) const;
  std::string alarm(std::string_view request);
  Error change_user(Op op, std::string_view request);
  Error change_role(Op op, std::string_view request);

  std::map<std::string, std::set<std::string>, std::less<>> users_;  // with their roles
  std::map<std::string, std::map<Range, int>> roles_;                // with the type of each permission
};

}  // namespace quorate::sim
