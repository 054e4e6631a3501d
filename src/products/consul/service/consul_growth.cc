#include "consul/service/consul_growth.h"

#include <algorithm>

#include "consul/model/commands.h"

namespace quorate::server {
namespace {

// A release also writes the value that it is given.
constexpr std::size_t most_bytes_of_a_release = 4096;

bool verb_writes(models::consul::Verb verb) {
  using models::consul::Verb;
  return verb == Verb::set || verb == Verb::cas || verb == Verb::lock;
}

struct AddsData {
  bool operator()(const models::consul::KeyOp& op) const {
    return verb_writes(op.verb) ||
           (op.verb == models::consul::Verb::unlock && op.entry.value.size() > most_bytes_of_a_release);
  }
  bool operator()(const models::consul::CatalogOp& op) const { return verb_writes(op.verb); }
  bool operator()(const models::consul::Txn& txn) const {
    return std::ranges::any_of(txn.ops, [this](const auto& op) { return std::visit(*this, op); });
  }
  bool operator()(const models::consul::Register& change) const {
    if (change.service) return !change.service->from_file;
    return change.checks.empty() || !change.checks.front().from_file;
  }
  bool operator()(const models::consul::CreateSession& /*create*/) const { return true; }
  bool operator()(const models::consul::SetQuery& /*set*/) const { return true; }
  template <class Other>
  bool operator()(const Other& /*operation*/) const {
    return false;
  }
};

}  // namespace

bool consul_command_adds_data(const Bytes& command) {
  const auto decoded = models::consul::decode_command(command);
  return decoded && std::visit(AddsData(), decoded->operation);
}

}  // namespace quorate::server
