// The tree's own rules: what a change of a node does to its parent, to quotas, and to who watches. Whether
// the change may be made was decided before (request.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/model/draft.h"
#include "zookeeper/model/quotas.h"

namespace quorate::models::znode {

// What was done to a node, for who watches it.
struct Change {
  std::int64_t zxid = 0;
  EventType type{};
  std::string path;
  StoredAcl acl;  // who may read it may be told
};

// When a request is carried out.
struct Moment {
  std::int64_t zxid = 0;
  std::int64_t time = 0;  // milliseconds since 1970
  Duration log_time{};
};

class Tree {
 public:
  // Changes are collected where `changes` is not null, and counted where `namespaces` is not.
  Tree(const storage::Reader& state, const Quotas& quotas, std::vector<Change>* changes, Moment now,
       Namespaces* namespaces = nullptr)
      : draft_(state), quotas_(&quotas), changes_(changes), now_(now), namespaces_(namespaces) {}

  [[nodiscard]] Draft::Item& at(std::string_view path) { return draft_.at(path); }
  [[nodiscard]] const Moment& now() const { return now_; }

  // The parent is there, the node is not. `owner` is that of its Stat.
  Stat create(std::string_view path, std::optional<Bytes> data, StoredAcl acl, std::int64_t owner);
  void remove(std::string_view path);  // it is there, without children
  Stat set_data(std::string_view path, std::optional<Bytes> data, std::int32_t version);
  Stat set_acl(std::string_view path, StoredAcl acl, std::int32_t version);

  // Of a subject with limits: what the node beside them shows is counted anew.
  void count_all(std::string_view subject);
  // Whether so much more would be beyond the hard limits for the path.
  [[nodiscard]] bool exceeds_quota(std::string_view path, std::int64_t nodes, std::int64_t bytes);

  void save(State& state, Quotas& quotas, storage::Transaction& txn);

 private:
  [[nodiscard]] std::string_view quota_of(std::string_view path) const;
  void count(std::string_view path, std::int64_t nodes, std::int64_t bytes);
  void tell(EventType type, std::string_view path, const StoredAcl& acl);

  Draft draft_;
  const Quotas* quotas_;
  std::map<std::string, bool, std::less<>> limits_;  // subjects that got or lost theirs
  std::vector<Change>* changes_;
  Moment now_;
  Namespaces* namespaces_;
};

}  // namespace quorate::models::znode
