#include "commit/resource_manager.h"

#include "core/codec.h"

namespace quorate::commit {

ResourceManager::ResourceManager(const Recovered& recovered) {
  for (const auto& [key, value] : recovered.records) {
    if (key.starts_with("promised/")) {
      if (const auto promised = codec::decode<Promised>(value))
        parts_[promised->id] = {
            .promised = *promised, .phase = Phase::promised, .committed = {}, .durable = {}, .since = {}};
    } else if (key.starts_with("settled/")) {
      if (const auto upto = codec::decode<TransactionId>(value))
        settled_[{upto->coordinator, upto->life}] = upto->number;
    } else if (key.starts_with("refused/")) {
      if (const auto id = codec::decode<TransactionId>(value)) refused_.insert(*id);
    } else if (key.starts_with("committed/")) {
      if (const auto id = codec::decode<TransactionId>(value)) committed_[*id] = {};
    }
  }
}

ResourceManager::Part* ResourceManager::find(const TransactionId& id) {
  const auto at = parts_.find(id);
  return at == parts_.end() ? nullptr : &at->second;
}

bool ResourceManager::over(const TransactionId& id) const {
  return committed_.contains(id) || is_settled(id);
}

std::string ResourceManager::describe() const {
  std::string promised;
  for (const auto& [id, part] : parts_) {
    if (part.phase == Phase::promised) promised += (promised.empty() ? "" : ",") + to_string(id);
  }
  return "promised=" + (promised.empty() ? "nothing" : promised) +
         " committed=" + std::to_string(committed_.size()) + " refused=" + std::to_string(refused_.size());
}

std::optional<std::string> ResourceManager::check_invariants() const {
  for (const auto& [id, part] : parts_) {
    if (part.phase != Phase::asked && part.committed.has_value() != (part.phase == Phase::told))
      return "the outcome of " + to_string(id) + " is known and not told, or told and not known";
    if (committed_.contains(id)) return to_string(id) + " is open though it has committed";
  }
  return std::nullopt;
}

Numbers::Numbers(const Recovered& recovered, NodeId self) : next_{self, 1, 1} {
  const auto lives = recovered.records.find("lives");
  if (lives == recovered.records.end()) return;
  if (const auto before = codec::decode<std::uint64_t>(lives->second)) next_.life = *before + 1;
}

}  // namespace quorate::commit
