// Clients of ZooKeeper's tree as its users write them: each has a session at one node, reads and watches
// there without asking anyone, and goes on with it at another node when that one goes. Judged by the
// chronicle: an answer is the same everywhere, to the byte; a read is of a state that was, never older than
// what the client has seen; who watches is told of a change before he can read it, also where he came from
// elsewhere meanwhile; a session lasts as long as it is heard from, and comes back as itself or not at all.
// In some runs clients write without waiting for answers. The writes of one connection keep their order.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "check/stream_order.h"
#include "sim/workloads/companion.h"
#include "sim/world/node.h"
#include "sim/world/stage.h"
#include "zookeeper/model/znode_model.h"
#include "zookeeper/workload/znode_chronicle.h"

namespace quorate::sim {

class ZnodeSessions final : public Companion {
 public:
  using Pick = std::function<Node*(Rng&)>;
  ZnodeSessions(Stage& stage, Rng rng, std::uint32_t count, Pick pick);

  void begin() override;
  void wake(std::uint32_t number) override;
  void stop() override { stopped_ = true; }
  [[nodiscard]] bool idle() const override { return open_ == 0; }
  void committed(const replica::Command& command, Index index) override;
  void half_done(Node&) override {}
  void answered(const Bytes& command, const Bytes& result) override;
  void final_checks() override;

 private:
  struct Told {
    std::int64_t zxid = 0;
    models::znode::EventType type{};
    std::string path;
  };
  // One for each connection; the model of a node that is cut off may keep it.
  struct Ear final : models::znode::Client {
    void event(const models::znode::Event& event) override;
    void ended(models::znode::Error reason) override { why = reason; }
    std::vector<Told> told;
    std::optional<models::znode::Error> why;
  };
  using Watched = std::map<std::string, std::int64_t>;
  struct Session {
    void fired(const Told& told);
    void forget_watches();

    Rng rng;
    std::int64_t id = 0;  // 0: none yet, or it is over
    models::znode::Attachment attachment = 0;
    Node* node = nullptr;
    std::uint64_t process = 0;  // of the node; another one knows nothing of the connection
    models::znode::ConnectionId connection = 0;
    Ear* ear = nullptr;
    znode_access::Identities identities{};
    std::int64_t seen = 0;        // the highest zxid of an answer
    Watched watched{};            // and the mzxid it was seen with; 0: it was not there
    Watched children{};           // and the pzxid
    bool everything = false;      // is watched, too
    std::size_t next = 0;         // change that it is to be told of
    std::uint32_t under_way = 0;  // commands
    bool writes = false;          // the last of them is a write
  };

  [[nodiscard]] static bool attached(const Session& session);
  [[nodiscard]] static models::znode::ZnodeModel& model_of(const Session& session);
  void send(std::uint32_t number, const models::znode::Command& command,
            std::function<void(Session&, const models::znode::Answer&)> then);
  void connect(std::uint32_t number);
  void connected(Session& session);
  void leave(Session& session);
  void hear(Session& session);    // what was told
  void listen(Session& session);  // and whether that was all
  void judge(Session& session, const Told& told);
  void read(Session& session);
  void unwatch(Session& session);
  void write(std::uint32_t number);
  [[nodiscard]] bool writes_on(Session& session) const;
  void judge_order(std::optional<std::string> broken) {
    if (broken) fail("stream order", std::move(*broken));
  }
  void fail(const char* property, std::string what) { stage_->checks.fail(property, std::move(what)); }

  Stage* stage_;
  Pick pick_;
  std::vector<Session> sessions_;
  std::deque<Ear> ears_;
  ZnodeChronicle chronicle_;
  check::StreamOrder order_;
  bool pipelines_ = false;
  bool varied_;  // all kinds of reads and watches, and access lists
  std::int64_t times_ = 0;
  models::znode::Attachment attachments_ = 0;
  std::uint32_t open_ = 0;
  bool stopped_ = false;
};

}  // namespace quorate::sim
