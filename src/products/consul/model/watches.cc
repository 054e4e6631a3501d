#include "consul/model/watches.h"

#include <utility>
#include <vector>

namespace quorate::models::consul {

struct Watches::Registry {
  struct Watch {
    std::shared_ptr<Registry> registry;
    std::pair<Topic, std::uint64_t> key;
    Call call;

    ~Watch() {
      registry->all.erase(key);
      if (key.first.kind != Topic::Kind::prefix) return;
      const auto length = registry->prefix_lengths.find(key.first.name.size());
      if (--length->second == 0) registry->prefix_lengths.erase(length);
    }
  };
  using Due = std::vector<std::pair<std::weak_ptr<const Watch>, const Topic*>>;

  void collect(const Topic& watched, const Topic& changed, Due& due) const {
    for (auto at = all.lower_bound({watched, 0}); at != all.end() && at->first.first == watched; ++at)
      due.emplace_back(at->second, &changed);
  }
  // A call may end any watch.
  static void call(const Due& due) {
    for (const auto& [weak, changed] : due) {
      if (const auto watch = weak.lock()) watch->call(*changed);
    }
  }

  std::map<std::pair<Topic, std::uint64_t>, std::weak_ptr<const Watch>> all;
  std::map<std::size_t, std::size_t> prefix_lengths;  // how many watches have each
  std::uint64_t begun = 0;
};

Watches::Watches() : registry_(std::make_shared<Registry>()) {}

Watches::Handle Watches::add(Topic topic, Call call) {
  if (topic.kind == Topic::Kind::prefix) ++registry_->prefix_lengths[topic.name.size()];
  auto watch = std::make_shared<Registry::Watch>();
  watch->registry = registry_;
  watch->key = {std::move(topic), ++registry_->begun};
  watch->call = std::move(call);
  registry_->all.emplace(watch->key, watch);
  return watch;
}

std::size_t Watches::size() const { return registry_->all.size(); }

void Watches::tell(std::span<const Topic> changed) {
  if (registry_->all.empty()) return;
  Registry::Due due;
  const Topic anything;
  Registry::Due of_all;
  registry_->collect(anything, anything, of_all);
  std::string_view last_key;
  for (const Topic& topic : changed) {
    registry_->collect(topic, topic, due);
    for (const auto& each : of_all) due.emplace_back(each.first, &topic);
    if (topic.kind != Topic::Kind::key) continue;
    for (const auto& [length, watches] : registry_->prefix_lengths) {
      if (length > topic.name.size()) break;
      const std::string_view prefix = std::string_view(topic.name).substr(0, length);
      if (last_key.empty() || !last_key.starts_with(prefix))  // else it is due already
        registry_->collect({Topic::Kind::prefix, std::string(prefix)}, topic, due);
    }
    last_key = topic.name;
  }
  Registry::call(due);
}

void Watches::tell_all() {
  const Topic anything;
  Registry::Due due;
  for (const auto& [key, watch] : registry_->all) due.emplace_back(watch, &anything);
  Registry::call(due);
}

}  // namespace quorate::models::consul
