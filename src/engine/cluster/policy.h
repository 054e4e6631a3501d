// Who may be a node of a pool. The directory holds the policy, so every node enforces the same one, however
// it was started. It has two sources (docs/adr/0037-one-policy-for-who-gets-in.md):
//
//   - What an operator has set by SetPolicy. It is stored in the settings of the directory's own row.
//   - What the configurations of the nodes demand. Each node tells that in notes, which are entries of
//     Machine::listens whose keys begin with '/'. Release 0.3 stores and forwards notes, and ignores them.
#pragma once

#include <expected>
#include <set>
#include <string>
#include <string_view>

#include "cluster/atlas.h"
#include "cluster/commands.h"

namespace quorate::cluster {

struct Policy {
  Admits admits = Admits::certificate;
  std::set<std::string> names{};    // "cn:NAME" or "host:NAME". A certificate must fit one; empty: any fits
  std::set<std::string> revoked{};  // "SERIAL" or "SERIAL@ISSUER", as tls/shown_certificate.h has them
  friend bool operator==(const Policy&, const Policy&) = default;
};

inline constexpr std::string_view common_name_prefix = "cn:";
inline constexpr std::string_view host_name_prefix = "host:";

// What operators have set. The error says that the stored policy can not be read.
[[nodiscard]] std::expected<Policy, std::string> stored_policy(const Atlas& atlas);
[[nodiscard]] bool has_stored_policy(const Atlas& atlas);  // then release 0.3 can not run the pool
[[nodiscard]] std::expected<Policy, std::string> changed(Policy policy, const SetPolicy& change);
[[nodiscard]] std::string stored_form(const Policy& policy);

// All that the configurations of the nodes demand.
[[nodiscard]] Policy configured_policy(const Atlas& atlas);
// Replaces the machine's notes of its policy, and notes that it runs this release.
void note_policy(Machine& machine, const Policy& configured);

// The keyspace whose login guards the pool according to a node's own file. Empty: it has not told of one.
[[nodiscard]] std::string noted_guard(const Machine& machine);
void note_guard(Machine& machine, const std::string& keyspace);

// Whether the node knows the directory's commands and the keyspace settings that came after release 0.3.
[[nodiscard]] bool is_upgraded(const Machine& machine);
// The same for all nodes. The error names one that does not, and says what to do.
[[nodiscard]] std::expected<void, std::string> all_nodes_upgraded(const Atlas& atlas);

}  // namespace quorate::cluster
