// Requests about watches: for more than one event, to look for them and to end them, and to set them anew at
// another connection.
#include "zookeeper/model/acl.h"
#include "zookeeper/model/implementation.h"

namespace quorate::models::znode {

namespace {

std::uint8_t ways_of(WatcherType type) {
  switch (type) {
    case WatcherType::children: return watch::children;
    case WatcherType::data: return watch::data;
    case WatcherType::persistent: return watch::persistent;
    case WatcherType::persistent_recursive: return watch::recursive;
    case WatcherType::any: return watch::any;
  }
  return 0;
}

constexpr std::uint8_t to_be_created = 0;  // what an exists of no node waits for
constexpr std::int64_t no_zxid = -1;       // what was missed may have been several changes

}  // namespace

Error Implementation::add_watch(const Reader& who, const AddWatchRequest& request, std::string& response) {
  if (request.mode != AddWatchMode::persistent && request.mode != AddWatchMode::persistent_recursive)
    return Error::marshalling_error;
  if (who.connection != 0)
    hub_.add(who.connection, request.path,
             request.mode == AddWatchMode::persistent ? watch::persistent : watch::recursive);
  jute::encode_to(response, ErrorResponse{});
  return Error::ok;
}

Error Implementation::look_for_watches(const Reader& who, const WatchesRequest& request, bool remove) {
  const std::uint8_t ways = ways_of(request.type);
  if (ways == 0) return Error::marshalling_error;
  const bool found =
      remove ? hub_.remove(who.connection, request.path, ways) : hub_.has(who.connection, request.path, ways);
  return found ? Error::ok : Error::no_watcher;
}

// The client tells what it watched, and up to which zxid it has seen all: what happened since is told at
// once.
void Implementation::set_watches(const Reader& who, const SetWatches2Request& request) {
  if (who.connection == 0) return;
  for (const auto path : request.data_watches) catch_up(who, path, watch::data, request.relative_zxid);
  for (const auto path : request.exist_watches) catch_up(who, path, to_be_created, request.relative_zxid);
  for (const auto path : request.child_watches) catch_up(who, path, watch::children, request.relative_zxid);
  for (const auto path : request.persistent_watches) hub_.add(who.connection, path, watch::persistent);
  for (const auto path : request.persistent_recursive_watches)
    hub_.add(who.connection, path, watch::recursive);
}

void Implementation::catch_up(const Reader& who, std::string_view path, std::uint8_t way,
                              std::int64_t since) {
  const auto node = read_node(*engine_, path);
  EventType missed = EventType::none;
  if (way == to_be_created) {
    if (node) missed = EventType::node_created;
  } else if (!node) {
    missed = EventType::node_deleted;
  } else if (way == watch::data) {
    if (node->mzxid > since) missed = EventType::node_data_changed;
  } else if (read_family(*engine_, path, *node).pzxid > since) {
    missed = EventType::node_children_changed;
  }
  if (missed == EventType::none)
    return hub_.add(who.connection, path, way == to_be_created ? watch::data : way);
  hub_.tell(who.connection, {no_zxid, missed, std::string(path), node ? node->acl : StoredAcl()});
}

}  // namespace quorate::models::znode
