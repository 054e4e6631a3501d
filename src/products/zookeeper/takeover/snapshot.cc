#include "zookeeper/takeover/snapshot.h"

#include <map>
#include <utility>

#include "core/codec.h"
#include "zookeeper/model/paths.h"
#include "zookeeper/model/sessions.h"
#include "zookeeper/model/tables.h"
#include "zookeeper/takeover/files.h"

namespace quorate::server::takeover::zookeeper {

namespace {

// A seal is the checksum of all bytes in front of it, and this text.
constexpr std::string_view end_mark("\0\0\0\1/", 5);
constexpr std::size_t seal_size = sizeof(std::int64_t) + end_mark.size();

bool ends_with_seal(std::string_view bytes) {
  if (bytes.size() < seal_size || !bytes.ends_with(end_mark)) return false;
  const std::size_t sealed = bytes.size() - seal_size;
  return jute::Reader(bytes.substr(sealed)).int64() == checksum(bytes.substr(0, sealed));
}

template <class Visit>
void each_node(const storage::Reader& state, Visit visit) {  // parents come before their children
  scan(state, table::nodes, {}, [&](std::string_view path, std::string_view row) {
    visit(path, codec::decode<Node>(Bytes::copy(row)).value());
    return true;
  });
}

StoredNode as_stored(const Node& node, const Family& family, std::int64_t acl) {
  const std::string_view empty = "";  // which is not null
  return {.data = node.size() != 0 ? node.data->view()
                  : node.data      ? empty
                                   : std::string_view(),
          .acl = acl,
          .stat = {.czxid = node.czxid,
                   .mzxid = node.mzxid,
                   .ctime = node.ctime,
                   .mtime = node.mtime,
                   .version = node.version,
                   .cversion = family.created,
                   .aversion = node.aversion,
                   .ephemeral_owner = node.owner,
                   .pzxid = family.pzxid}};
}

}  // namespace

bool ends_like_snapshot(std::string_view whole) { return whole.ends_with(end_mark); }

std::optional<SnapshotContent> read_snapshot(std::string_view whole, bool ttl_of_353) {
  jute::Reader in(whole);
  FileHeader header;
  jute::read(in, header);
  if (header.magic != snapshot_magic || !ends_with_seal(whole)) return std::nullopt;
  SnapshotContent content;
  for (auto left = in.count(sizeof(std::int64_t) + sizeof(std::int32_t)); left > 0 && in.ok(); --left) {
    const std::int64_t session = in.int64();
    content.tree.put_session(session, in.int32());
  }
  std::map<std::int64_t, StoredAcl> lists{{open_acl, StoredAcl()}};
  for (auto left = in.count(sizeof(std::int64_t)); left > 0 && in.ok(); --left) {
    const std::int64_t number = in.int64();
    std::vector<Acl> list;
    jute::read(in, list);
    lists[number] = store_acl(list);
  }
  for (std::string_view path = in.text(); in.ok() && path != "/"; path = in.text()) {
    StoredNode stored;
    jute::read(in, stored);
    PastTree::Node node{.data = std::nullopt, .acl = std::nullopt, .stat = stored.stat};
    if (stored.data.data() != nullptr) node.data.emplace(stored.data);
    // The table is written first, so it lacks the lists of the latest nodes. The log has them.
    if (const auto acl = lists.find(stored.acl); acl != lists.end()) node.acl = acl->second;
    std::int64_t& owner = node.stat.ephemeral_owner;
    if (ttl_of_353 && owner < 0 && owner != container_owner) owner = ttl_owner(owner & longest_ttl);
    content.tree.put(path, std::move(node));
  }
  if (!in.ok() || in.left().size() < seal_size) return std::nullopt;
  // Later releases add sealed parts. Each begins with the last zxid that the tree has.
  if (in.left().size() > seal_size) content.last_zxid = jute::Reader(in.left().substr(seal_size)).int64();
  return content;
}

void write_snapshot(const storage::Reader& state, const std::function<void(std::string_view)>& write) {
  constexpr std::size_t piece_size = 1U << 20U;
  std::string piece = jute::encode(FileHeader{snapshot_magic, 2, -1});
  jute::Writer out(piece);
  std::int64_t sum = checksum({});
  const auto flush = [&] {
    sum = checksum(piece, sum);
    write(piece);
    piece.clear();
  };

  Sessions sessions;
  sessions.load(state);
  out.int32(static_cast<std::int32_t>(sessions.size()));
  for (const SessionInfo& each : sessions.list({})) {
    out.int64(each.session);
    out.int32(each.timeout);
  }

  std::map<StoredAcl, std::int64_t> numbers;
  each_node(state, [&](std::string_view, const Node& node) {
    numbers.try_emplace(node.acl, std::ssize(numbers) + 1);
  });
  out.int32(static_cast<std::int32_t>(numbers.size()));
  for (const auto& [acl, number] : numbers) {
    out.int64(number);
    jute::write(out, load_acl(acl));
  }

  each_node(state, [&](std::string_view path, const Node& node) {
    out.text(path == root_path ? "" : path);  // a slash alone ends the nodes
    jute::write(out, as_stored(node, read_family(state, path, node), numbers.at(node.acl)));
    if (piece.size() >= piece_size) flush();
  });
  piece += end_mark;
  flush();
  out.int64(sum);
  piece += end_mark;
  write(piece);
}

}  // namespace quorate::server::takeover::zookeeper
