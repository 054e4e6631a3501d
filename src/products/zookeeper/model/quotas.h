// Quotas: /zookeeper/quota/PATH/zookeeper_limits says how many nodes and bytes there may be from PATH
// downwards, and zookeeper_stats beside it how many there are. The deepest PATH above a node is the one that
// counts it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "storage/engine.h"
#include "zookeeper/model/namespaces.h"

namespace quorate::models::znode {

inline constexpr std::string_view limits_name = "zookeeper_limits";
inline constexpr std::string_view stats_name = "zookeeper_stats";

// The text of such a node: `count=4,bytes=5`, with further numbers behind `=;`.
class QuotaText {
 public:
  static std::optional<QuotaText> parse(std::string_view text);
  [[nodiscard]] std::int64_t get(std::string_view name) const;  // -1: it is not there
  void set(std::string_view name, std::int64_t value) { numbers_[std::string(name)] = value; }
  [[nodiscard]] std::string text() const;

 private:
  std::map<std::string, std::int64_t, std::less<>> numbers_;
};

// For "/zookeeper/quota/a/zookeeper_limits", given the name: "/a". Empty for other paths.
[[nodiscard]] std::string_view quota_subject(std::string_view path, std::string_view name);
[[nodiscard]] std::string quota_node(std::string_view subject, std::string_view name);

// The subjects that have limits. They are few.
class Quotas {
 public:
  void load(const storage::Reader& state);
  [[nodiscard]] bool empty() const { return subjects_.empty(); }
  [[nodiscard]] const std::set<std::string, std::less<>>& subjects() const { return subjects_; }
  [[nodiscard]] bool contains(std::string_view subject) const { return subjects_.contains(subject); }
  [[nodiscard]] ByNamespace<QuotaSums> sums(const storage::Reader& state) const;
  void set(const std::string& subject, bool limited) {
    limited ? void(subjects_.insert(subject)) : void(subjects_.erase(subject));
  }

 private:
  std::set<std::string, std::less<>> subjects_;
};

}  // namespace quorate::models::znode
