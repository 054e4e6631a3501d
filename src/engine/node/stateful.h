// A group that holds a keyspace which is no replicated log. It has a state of its own. The node opens that
// state, keeps each write in its log until the state is flushed, and replays the rest after a crash.
//
// It runs on the home lane. It stands alone, with the cluster's first members as its peers. Or it is the
// *companion* of a replicated log that holds only its members: then it comes and goes with that replica.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <string>

#include "node/config.h"
#include "node/group.h"
#include "node/store.h"
#include "storage/engine.h"

namespace quorate::node {

class Keyspace;

// What a Stateful is made from.
struct Opened {
  KeyspaceConfig config;  // settings.self and settings.initial are filled in
  std::unique_ptr<storage::EngineHome> home;
  std::unique_ptr<storage::Engine> state;
  Recovered log;
  Keyspace* members = nullptr;  // the log of which it is the companion; it outlives it
};

class Stateful : public Group {
 public:
  Stateful(Node& node, Opened opened);

  [[nodiscard]] const KeyspaceConfig& config() const { return opened_.config; }
  [[nodiscard]] KeyspaceId id() const { return id_; }
  [[nodiscard]] Keyspace* members() const { return opened_.members; }
  [[nodiscard]] const storage::Engine& state() const { return *opened_.state; }

  // Each is seen at once, and durable when persisted() names its ticket or a later one. A batch is atomic.
  // Table::system is the node's.
  Ticket write(storage::Batch batch);
  Ticket record(const RecordKey& key, Bytes value);  // outlives damage to log and state; empty erases
  [[nodiscard]] const std::map<RecordKey, Bytes>& records() const { return opened_.log.records; }

  // A damaged log or state was given up, so durable writes may be gone. It stays so until mended().
  [[nodiscard]] bool forgot() const { return forgot_; }
  Ticket mended();

  void send(NodeId member, Bytes frame);  // to the same keyspace there; receive() names the node that sent

  // The group can not go on. The node closes it in its next turn, and never flushes its state again.
  // Node::on_keyspace_failed() tells whether the other keyspaces go on.
  void fail(const std::string& reason);

  // For a pool. It asks the companion of the leader again and again, until it may remove that member.
  [[nodiscard]] virtual bool lets_go(NodeId /*member*/) { return true; }
  [[nodiscard]] virtual std::uint64_t requests() const { return 0; }  // since it was opened

  // For the node.
  void checkpoint();  // flushes the state, and has the log cut
  // Opens the state that fits the log. One that is damaged or lost is given up if `repair` allows it.
  [[nodiscard]] static std::expected<Opened, std::string> open(const KeyspaceConfig& config, Store& store,
                                                               Recovered log, bool repair);
  static constexpr const char* protocol_key = "node/stateful";  // a record: whose data it is
  static constexpr const char* forgot_key = "node/forgot";      // a record, or a row of the state

 protected:
  [[nodiscard]] Node& node() const { return *node_; }

 private:
  void replay();
  Ticket persist(Write write);

  Node* node_;
  Opened opened_;
  KeyspaceId id_;
  Index last_;
  Index cut_;
  Ticket ticket_;
  std::uint64_t unflushed_bytes_ = 0;
  bool forgot_ = false;
  bool flushing_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // a flush may end behind this group
  bool failed_ = false;
};

using Statefuls = std::map<KeyspaceId, Stateful*>;

}  // namespace quorate::node
