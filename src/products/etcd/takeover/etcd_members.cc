#include "etcd/takeover/etcd_members.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "etcd/model/exchange/layout.h"
#include "etcd/model/wire.h"
#include "storage/posix_disk.h"

namespace quorate::server::takeover {
namespace {

namespace fs = std::filesystem;
namespace bucket = models::etcd::exchange::bucket;
namespace wire = models::etcd::wire;

using Urls = std::set<std::string>;

struct EtcdMember {
  bool learner = false;
  Urls urls = {};
};
using EtcdMembers = std::map<NodeId, EtcdMember>;

struct Description {  // of a member, in JSON
  Urls urls;
  bool promotion = false;
};

Description described_by(std::string_view json) {
  Description described;
  boost::system::error_code error;
  const auto parsed = boost::json::parse(json, error);
  if (!parsed.is_object()) return described;
  const auto* promotion = parsed.get_object().if_contains("isPromote");
  described.promotion = promotion != nullptr && promotion->is_bool() && promotion->get_bool();
  if (const auto* urls = parsed.get_object().if_contains("peerURLs"); urls != nullptr && urls->is_array()) {
    for (const auto& url : urls->get_array()) described.urls.insert(boost::json::serialize(url));
  }
  return described;
}

struct MemberChange {  // raftpb.ConfChange
  enum Kind : std::uint8_t { add = 0, remove = 1, update = 2, add_learner = 3 };
  Index index;
  Kind kind = add;
  NodeId node = {};
  Description member = {};

  [[nodiscard]] bool adds() const { return kind == add_learner || (kind == add && !member.promotion); }
};

MemberChange change_in(const EtcdEntry& entry) {
  MemberChange change{.index = entry.index};
  wire::Fields fields(entry.data);
  while (fields.next()) {
    if (fields.is(2, wire::Type::varint)) change.kind = static_cast<MemberChange::Kind>(fields.integer());
    if (fields.is(3, wire::Type::varint)) change.node = NodeId(static_cast<std::uint64_t>(fields.integer()));
    if (fields.is(4, wire::Type::bytes)) change.member = described_by(fields.bytes());
  }
  return change;
}

struct MembersAt {
  Index index;
  EtcdMembers members;
};

// A snapshot of the log is a snappb.Snapshot around a raftpb.Snapshot.
MembersAt told_by_snapshot(const fs::path& path) {
  const auto inner = [](std::string_view message, std::uint32_t field) {
    std::string_view found;
    wire::Fields fields(message);
    while (fields.next()) {
      if (fields.is(field, wire::Type::bytes)) found = fields.bytes();
    }
    return fields.ok() ? found : std::string_view();
  };
  const auto file = storage::open_to_read(path.string());
  const auto size = file ? (*file)->size() : storage::IoResult<std::uint64_t>(0);
  const auto all = file && size ? (*file)->read(0, *size) : storage::IoResult<std::string>();
  MembersAt told;
  if (!all) return told;
  const std::string_view metadata = inner(inner(*all, 2), 2);
  wire::Fields fields(metadata);
  while (fields.next()) {
    if (fields.is(2, wire::Type::varint)) told.index = Index(static_cast<std::uint64_t>(fields.integer()));
  }
  wire::Fields ids(inner(metadata, 1));
  while (ids.next()) {
    const bool learner = ids.is(2, wire::Type::varint);
    if (learner || ids.is(1, wire::Type::varint))
      told.members[NodeId(static_cast<std::uint64_t>(ids.integer()))].learner = learner;
  }
  return told;
}

MembersAt newest_snapshot(const fs::path& snapshots) {
  MembersAt newest;
  std::error_code error;
  for (fs::directory_iterator it(snapshots, error), end; !error && it != end; it.increment(error)) {
    if (it->path().extension() != ".snap") continue;
    if (auto told = told_by_snapshot(it->path()); told.index > newest.index) newest = std::move(told);
  }
  return newest;
}

// The store shows which changes etcd took. Its list alone is not enough: under 3.4 it still has the members
// of the cluster that a snapshot was restored from.
struct Stored {
  std::map<NodeId, Urls> members;
  std::set<NodeId> removed;

  [[nodiscard]] bool knows(NodeId node) const { return members.contains(node) || removed.contains(node); }
};

std::expected<Stored, std::string> stored_members(storage::bolt::Reader& store) {
  Stored stored;
  const auto pair = [&](std::string_view name, std::string_view key, std::string_view value) {
    NodeId node;
    std::from_chars(key.data(), key.data() + key.size(), node.value, 16);
    if (name == bucket::members) stored.members[node] = described_by(value).urls;
    if (name == bucket::members_removed) stored.removed.insert(node);
    return storage::bolt::Reader::Done();
  };
  const auto wanted = [](std::string_view name) {
    return name == bucket::members || name == bucket::members_removed;
  };
  if (const auto read = store.read(pair, wanted); !read) return std::unexpected(read.error());
  return stored;
}

// 3.4 does not move the store's index for a change of members. So the store may show later ones.
Index last_in_store(const std::vector<MemberChange>& changes, const Stored& stored, Index applied) {
  std::set<NodeId> added;
  std::set<NodeId> removed;
  for (const auto& change : changes) {
    const bool came = change.adds() && stored.knows(change.node) && added.insert(change.node).second;
    const bool went = change.kind == MemberChange::remove && stored.removed.contains(change.node) &&
                      removed.insert(change.node).second;
    if (came || went) applied = std::max(applied, change.index);
  }
  return applied;
}

bool has_url_of_another(const MemberChange& change, const EtcdMembers& members) {
  return std::ranges::any_of(members, [&](const auto& other) {
    const auto& urls = other.second.urls;
    return other.first != change.node && std::ranges::find_first_of(urls, change.member.urls) != urls.end();
  });
}

// A change has no effect if it adds a member twice, or is about an unknown one.
void carry_out(const MemberChange& change, EtcdMembers& members) {
  const auto known = members.find(change.node);
  if (change.adds()) {
    const bool learner = change.kind == MemberChange::add_learner;
    // A flag limits the learners, so a further one may have been rejected. Its URLs must not hide a voter.
    const bool doubtful =
        learner && std::ranges::any_of(members, [](const auto& each) { return each.second.learner; });
    members.emplace(change.node, EtcdMember{learner, doubtful ? Urls() : change.member.urls});
  } else if (known == members.end()) {
    return;
  } else if (change.kind == MemberChange::remove) {
    members.erase(known);
  } else if (change.kind == MemberChange::update) {
    known->second.urls = change.member.urls;
  } else {
    known->second.learner = false;
  }
}

}  // namespace

std::expected<std::set<NodeId>, std::string> etcd_voters(const fs::path& snapshots,
                                                         storage::bolt::Reader& store, Index applied,
                                                         const EtcdLog& log) {
  auto stored = stored_members(store);
  if (!stored) return std::unexpected(stored.error());
  auto [from, members] = newest_snapshot(snapshots);
  std::vector<MemberChange> changes;
  for (const auto& entry : log.changes) {
    if (entry.index > from) changes.push_back(change_in(entry));
  }
  const Index seen = last_in_store(changes, *stored, applied);
  auto change = changes.begin();
  for (; change != changes.end() && change->index <= seen; ++change) {
    if (!change->adds() || stored->knows(change->node)) carry_out(*change, members);
  }
  for (auto& [node, member] : members) {
    if (stored->members.contains(node)) member.urls = stored->members.at(node);
  }
  for (; change != changes.end(); ++change) {  // judged as etcd would
    if (stored->removed.contains(change->node) || has_url_of_another(*change, members)) continue;
    if (change->kind == MemberChange::remove && members.contains(change->node))
      stored->removed.insert(change->node);
    carry_out(*change, members);
  }
  std::set<NodeId> voters;
  for (const auto& [node, member] : members) {
    if (!member.learner) voters.insert(node);
  }
  return voters;
}

}  // namespace quorate::server::takeover
