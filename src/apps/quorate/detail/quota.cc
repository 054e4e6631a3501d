#include "quorate/detail/quota.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"

namespace quorate::embedding {
namespace {

constexpr storage::Table usage_table{2};  // beside the store's hash
constexpr std::string_view usage_row = "usage";

}  // namespace

Quota::Quota(StateMachine& machine) : machine_(&machine) {
  machine.store_.watch_ = [this](std::string_view key, std::optional<std::string> old, std::size_t bytes) {
    usage_.bytes += bytes;
    if (old) usage_.bytes -= key.size() + old->size();
    if (takes_back_) before_.try_emplace(std::string(key), std::move(old));
  };
}

void Quota::open(const storage::Engine& state) {
  std::string saved;
  const bool counted = state.get(usage_table, usage_row, saved);
  usage_ = codec::decode<Usage>(Bytes::copy(saved)).value_or(Usage());
  if (counted) return;
  machine_->store_.scan("", [this](std::string_view key, std::string_view value) {
    usage_.bytes += key.size() + value.size();
    return true;
  });
}

Result<std::string> Quota::execute(std::string_view command) {
  Store& store = machine_->store_;
  const std::uint64_t had = usage_.bytes;
  takes_back_ = usage_.quota != 0;
  std::string result = machine_->execute(command, store);
  const bool too_much = std::exchange(takes_back_, false) && usage_.bytes > std::max(usage_.quota, had);
  const auto before = std::exchange(before_, {});
  if (!too_much) return result;
  const std::uint64_t wanted = usage_.bytes;
  for (const auto& [key, value] : before) value ? store.put(key, *value) : store.erase(key);
  machine_->load(store);
  return std::unexpected(Error{
      Error::Code::invalid,
      fmt::format("the keyspace would have {} bytes, and its quota is {}: erase keys, or call set_quota()",
                  wanted, usage_.quota)});
}

void Quota::settle(storage::Transaction& txn) { txn.put(usage_table, usage_row, codec::encode(usage_)); }

}  // namespace quorate::embedding
