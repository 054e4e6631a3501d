#include "gossip/epidemic/database.h"

#include <algorithm>

#include <xxhash.h>

namespace quorate::epidemic {

std::size_t Database::bucket_of(const std::string& key) {
  return XXH3_64bits(key.data(), key.size()) % buckets;
}

// A sum of all items' hashes, by exclusive or: taking one out is the same as putting it in.
void Database::mix(const Item& item) {
  const std::string key = item.key.str();
  sums_[bucket_of(key)] ^=
      XXH3_64bits_withSeed(key.data(), key.size(), item.stamp.count * 1'000'003U + item.stamp.node.value);
}

bool Database::take(const Item& item, Instant now) {
  newest_ = std::max(newest_, item.stamp.count);
  auto [at, fresh] = known_.try_emplace(item.key.str(), Known{item, now, false});
  if (!fresh) {
    if (item.stamp <= at->second.item.stamp) return false;
    if (!at->second.dormant) mix(at->second.item);
    at->second = {item, now, false};
  }
  mix(item);
  return true;
}

void Database::forget(const std::string& key) {
  const auto at = known_.find(key);
  if (at == known_.end()) return;
  if (!at->second.dormant) mix(at->second.item);
  known_.erase(at);
}

void Database::lay_down(Known& certificate) {
  mix(certificate.item);
  certificate.dormant = true;
}

bool Database::awaken(const std::string& key, const Stamp& copy, Instant now) {
  const auto at = known_.find(key);
  if (at == known_.end() || !at->second.dormant || at->second.item.stamp <= copy) return false;
  at->second.dormant = false;
  at->second.heard = now;
  mix(at->second.item);
  return true;
}

const Database::Known* Database::find(const Bytes& key) const {
  const auto at = known_.find(key.str());
  return at == known_.end() ? nullptr : &at->second;
}

std::vector<Version> Database::versions(const std::vector<std::uint64_t>& of_buckets) const {
  std::vector<Version> out;
  for (const auto& [key, known] : known_) {
    if (!known.dormant && std::ranges::binary_search(of_buckets, bucket_of(key)))
      out.push_back({known.item.key, known.item.stamp});
  }
  return out;
}

}  // namespace quorate::epidemic
