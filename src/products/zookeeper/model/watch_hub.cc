#include "zookeeper/model/watch_hub.h"

#include <algorithm>
#include <utility>

#include "zookeeper/model/acl.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

namespace {

// A list through `links` of its elements.
template <class Element, class Links>
void put_first(const Element*& first, const Element& element, Links links) {
  links(element).next = first;
  if (first != nullptr) links(*first).previous = &element;
  first = &element;
}

template <class Element, class Links>
void take_out(const Element*& first, const Element& element, Links links) {
  const auto [next, previous] = links(element);
  if (next != nullptr) links(*next).previous = previous;
  (previous == nullptr ? first : links(*previous).next) = next;
}

}  // namespace

std::size_t WatchHub::WatchHash::operator()(const Watch& watch) const noexcept {
  constexpr std::size_t spread = 0x9e3779b97f4a7c15;
  return std::hash<const void*>{}(watch.connection) * spread ^ std::hash<const void*>{}(watch.path);
}

ConnectionId WatchHub::connect(std::int64_t session, Attachment attachment, std::vector<Identity> identities,
                               Client& client) {
  const ConnectionId id = ++last_;
  connections_.emplace(id, Connection{.session = session,
                                      .attachment = attachment,
                                      .identities = std::move(identities),
                                      .client = &client});
  by_session_.emplace(session, id);
  return id;
}

void WatchHub::identify(ConnectionId connection, std::vector<Identity> identities) {
  if (const auto found = connections_.find(connection); found != connections_.end())
    found->second.identities = std::move(identities);
}

void WatchHub::disconnect(ConnectionId connection) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  while (found->second.first != nullptr) drop(*found->second.first, watch::any);
  const auto [begin, end] = by_session_.equal_range(found->second.session);
  by_session_.erase(std::find_if(begin, end, [&](const auto& one) { return one.second == connection; }));
  connections_.erase(found);
}

const std::vector<Identity>& WatchHub::identities(ConnectionId connection) const {
  static const std::vector<Identity> nobody;
  const auto found = connections_.find(connection);
  return found == connections_.end() ? nobody : found->second.identities;
}

std::int64_t WatchHub::session(ConnectionId connection) const {
  const auto found = connections_.find(connection);
  return found == connections_.end() ? 0 : found->second.session;
}

const WatchHub::Watch* WatchHub::find(ConnectionId connection, std::string_view path) const {
  const auto who = connections_.find(connection);
  const auto where = paths_.find(path);
  if (who == connections_.end() || where == paths_.end()) return nullptr;
  Watch key;
  key.connection = const_cast<Connection*>(&who->second);
  key.path = const_cast<Path*>(&where->second);
  const auto found = watches_.find(key);
  return found == watches_.end() ? nullptr : &*found;
}

void WatchHub::add(ConnectionId connection, std::string_view path, std::uint8_t ways) {
  const auto who = connections_.find(connection);
  if (who == connections_.end() || who->second.ended) return;
  auto where = paths_.find(path);
  if (where == paths_.end()) {
    where = paths_.emplace(path, Path()).first;
    where->second.text = &where->first;
  }
  Watch key;
  key.connection = &who->second;
  key.path = &where->second;
  const auto [watch, is_new] = watches_.insert(key);
  if (is_new) {
    put_first(key.path->first, *watch, Watch::in_path);
    put_first(key.connection->first, *watch, Watch::in_connection);
  }
  if ((ways & ~watch->ways & watch::recursive) != 0) ++recursive_;
  watch->ways |= ways;
}

bool WatchHub::has(ConnectionId connection, std::string_view path, std::uint8_t ways) const {
  const Watch* watch = find(connection, path);
  return watch != nullptr && (watch->ways & ways) != 0;
}

bool WatchHub::remove(ConnectionId connection, std::string_view path, std::uint8_t ways) {
  const Watch* watch = find(connection, path);
  if (watch == nullptr || (watch->ways & ways) == 0) return false;
  drop(*watch, ways);
  return true;
}

void WatchHub::drop(const Watch& watch, std::uint8_t ways) {
  if ((watch.ways & ways & watch::recursive) != 0) --recursive_;
  watch.ways = static_cast<std::uint8_t>(watch.ways & ~ways);
  if (watch.ways != 0) return;
  Path& path = *watch.path;
  take_out(path.first, watch, Watch::in_path);
  take_out(watch.connection->first, watch, Watch::in_connection);
  watches_.erase(watches_.find(watch));
  if (path.first == nullptr) paths_.erase(paths_.find(*path.text));
}

void WatchHub::collect(std::string_view path, std::uint8_t told, std::uint8_t spent) {
  const auto where = paths_.find(path);
  if (where == paths_.end()) return;
  for (const Watch* watch = where->second.first; watch != nullptr;) {
    const Watch* next = watch->of_path.next;
    Connection& connection = *watch->connection;
    if ((watch->ways & told) != 0 && std::exchange(connection.told, changes_) != changes_)
      told_.push_back(&connection);
    if ((watch->ways & spent) != 0) drop(*watch, spent);  // the last one takes the path with it
    watch = next;
  }
}

void WatchHub::tell(const Change& change) {
  if (watches_.empty()) return;
  ++changes_;
  if (change.type == EventType::node_children_changed) {
    collect(change.path, watch::children | watch::persistent, watch::children);
  } else {
    const bool deleted = change.type == EventType::node_deleted;
    const std::uint8_t once = deleted ? watch::data | watch::children : watch::data;
    collect(change.path, once | watch::persistent | watch::recursive, once);
    for (std::string_view above = change.path; recursive_ != 0 && above != root_path;) {
      above = parent_of(above);
      collect(above, watch::recursive, 0);
    }
  }
  Event event{.zxid = change.zxid, .type = change.type, .record = {}};
  for (Connection* connection : told_) give(*connection, change, event);
  told_.clear();
}

void WatchHub::tell(ConnectionId connection, const Change& change) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  Event event{.zxid = change.zxid, .type = change.type, .record = {}};
  give(found->second, change, event);
}

// Who may not read the node is not told of it, and has lost his watch all the same.
void WatchHub::give(Connection& connection, const Change& change, Event& event) {
  if (connection.ended || !allows(change.acl, permission::read, connection.identities)) return;
  if (event.record.empty())
    event.record =
        Bytes::adopt(jute::encode(WatcherEvent{change.type, KeeperState::sync_connected, change.path}));
  connection.client->event(event);
}

void WatchHub::end(Connection& connection, Error why) {
  if (!std::exchange(connection.ended, true)) connection.client->ended(why);
}

void WatchHub::ended(std::int64_t session) {
  const auto [begin, end_of_session] = by_session_.equal_range(session);
  for (auto one = begin; one != end_of_session; ++one)
    end(connections_.at(one->second), Error::session_expired);
}

void WatchHub::moved(std::int64_t session, Attachment attachment) {
  const auto [begin, end_of_session] = by_session_.equal_range(session);
  for (auto one = begin; one != end_of_session; ++one) {
    Connection& connection = connections_.at(one->second);
    if (connection.attachment != attachment) end(connection, Error::session_moved);
  }
}

void WatchHub::interrupt() {
  // order-free: each is told of itself alone
  for (auto& [id, connection] : connections_) end(connection, Error::connection_loss);
}

void WatchHub::count(Statistics& statistics) const {
  statistics.connections = connections_.size();
  statistics.watches = watches_.size();
  statistics.watched_paths = paths_.size();
  statistics.watching_connections = static_cast<std::uint64_t>(
      std::ranges::count_if(connections_, [](const auto& one) { return one.second.first != nullptr; }));
}

std::vector<Watches> WatchHub::list() const {
  std::vector<Watches> list;
  for (const auto& [id, connection] : connections_) {  // order-free: sorted below
    if (connection.first == nullptr) continue;
    Watches& watches = list.emplace_back(connection.session);
    for (const Watch* one = connection.first; one != nullptr; one = one->of_connection.next)
      watches.paths.push_back(*one->path->text);
    std::ranges::sort(watches.paths);
  }
  std::ranges::sort(list, {}, &Watches::session);
  return list;
}

}  // namespace quorate::models::znode
