// Who watches what at this server, and is told. A watch costs an entry in a table; a path that is watched
// another one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "zookeeper/model/tree.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::models::znode {

// Ways to watch a path; a connection may do so in several.
namespace watch {
inline constexpr std::uint8_t data = 1;        // once: that it is created, changed, deleted
inline constexpr std::uint8_t children = 2;    // once: that it gets or loses a child, or is deleted
inline constexpr std::uint8_t persistent = 4;  // all of these, until it is removed
inline constexpr std::uint8_t recursive = 8;   // persistent, `data` of the path and of all below it
inline constexpr std::uint8_t any = 15;
}  // namespace watch

class WatchHub {
 public:
  ConnectionId connect(std::int64_t session, Attachment attachment, std::vector<Identity> identities,
                       Client& client);
  void identify(ConnectionId connection, std::vector<Identity> identities);
  void disconnect(ConnectionId connection);
  [[nodiscard]] std::size_t connections() const { return connections_.size(); }
  [[nodiscard]] const std::vector<Identity>& identities(ConnectionId connection) const;
  [[nodiscard]] std::int64_t session(ConnectionId connection) const;

  void add(ConnectionId connection, std::string_view path, std::uint8_t ways);
  [[nodiscard]] bool has(ConnectionId connection, std::string_view path, std::uint8_t ways) const;
  bool remove(ConnectionId connection, std::string_view path, std::uint8_t ways);  // false: there was none

  // Tells everybody who watches, in the order in which it is called.
  void tell(const Change& change);
  // Tells one who asks for what was missed.
  void tell(ConnectionId connection, const Change& change);
  // A session ended, or is now at the connection with this attachment.
  void ended(std::int64_t session);
  void moved(std::int64_t session, Attachment attachment);
  // The tree is another one now. Nobody knows what was missed, but clients ask for it when they come again.
  void interrupt();

  void count(Statistics& statistics) const;
  [[nodiscard]] std::vector<Watches> list() const;

 private:
  struct Connection;
  struct Path;
  // One connection and one path. In two lists, so that it is gone at once for whichever of them goes.
  struct Watch {
    Connection* connection = nullptr;
    Path* path = nullptr;
    mutable std::uint8_t ways = 0;
    struct Links {
      const Watch* next = nullptr;
      const Watch* previous = nullptr;
    };
    mutable Links of_path{};
    mutable Links of_connection{};
    static Links& in_path(const Watch& watch) { return watch.of_path; }
    static Links& in_connection(const Watch& watch) { return watch.of_connection; }
    friend bool operator==(const Watch& a, const Watch& b) {
      return a.connection == b.connection && a.path == b.path;
    }
  };
  struct WatchHash {
    std::size_t operator()(const Watch& watch) const noexcept;
  };
  struct Path {
    const std::string* text = nullptr;  // its key in the table
    const Watch* first = nullptr;
  };
  struct Connection {
    std::int64_t session = 0;
    Attachment attachment = 0;
    std::vector<Identity> identities;
    Client* client = nullptr;
    const Watch* first = nullptr;
    std::uint64_t told = 0;  // number of the last change
    bool ended = false;
  };
  struct TextHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const noexcept {
      return std::hash<std::string_view>{}(text);
    }
  };

  void end(Connection& connection, Error why);
  [[nodiscard]] const Watch* find(ConnectionId connection, std::string_view path) const;
  void link(const Watch& watch);
  void drop(const Watch& watch, std::uint8_t ways);  // and the watch with its last way
  // Those who watch the path in one of the ways `told`; the ways `spent` are over.
  void collect(std::string_view path, std::uint8_t told, std::uint8_t spent);
  static void give(Connection& connection, const Change& change, Event& event);

  std::unordered_map<ConnectionId, Connection> connections_;
  std::unordered_multimap<std::int64_t, ConnectionId> by_session_;
  std::unordered_map<std::string, Path, TextHash, std::equal_to<>> paths_;
  std::unordered_set<Watch, WatchHash> watches_;
  std::size_t recursive_ = 0;  // watches; without any, nobody looks at what is above a path
  ConnectionId last_ = 0;
  std::uint64_t changes_ = 0;
  std::vector<Connection*> told_;  // of the change at hand
};

}  // namespace quorate::models::znode
