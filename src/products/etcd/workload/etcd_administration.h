// What clients and members ask of the etcd store beside keys and leases: users, roles, alarms, signed
// batches, and who the members are. In a strict run, users come into force, alarms are raised and writers are
// listed, each for a while. The store then refuses ordinary clients too.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/bytes.h"
#include "core/rng.h"
#include "etcd/workload/etcd_rules.h"

namespace quorate::sim {

class EtcdAdministration {
 public:
  EtcdAdministration(const EtcdRules& rules, bool strict) : rules_(&rules), strict_(strict) {}

  // A command that is unlike all others. `of_keys` draws one about keys and leases. `lease` may be asked for.
  [[nodiscard]] Bytes draw(Rng& rng, std::int64_t lease, const std::function<Bytes()>& of_keys);

 private:
  using Op = models::etcd::Op;
  using Caller = models::etcd::Caller;

  [[nodiscard]] Caller draw_caller(Rng& rng) const;
  [[nodiscard]] Bytes draw_request(Op op, Rng& rng, const std::string& user, const std::string& role);
  [[nodiscard]] Bytes draw_request(Rng& rng, bool in_batch);
  [[nodiscard]] Bytes draw_signed_only(Rng& rng, std::int64_t lease, std::uint64_t signer) const;
  [[nodiscard]] Bytes begin_restriction(Rng& rng);
  [[nodiscard]] Bytes end_restriction();
  [[nodiscard]] Bytes batch(std::uint64_t signer, const Caller& caller, std::vector<Bytes> commands);
  [[nodiscard]] Bytes numbered(const Bytes& command);
  [[nodiscard]] Caller root() const { return {"root", rules_->revision}; }

  const EtcdRules* rules_;
  bool strict_;
  std::uint64_t number_ = 0;
};

}  // namespace quorate::sim
