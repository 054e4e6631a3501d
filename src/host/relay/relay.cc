#include "relay/relay.h"

#include <map>
#include <utility>

#include "core/codec.h"
#include "relay/ends.h"
#include "relay/trunk.h"

namespace quorate::relay {

// The trunks of a node. Speakers may outlive the relay, so they hold this weakly.
class Relay::Switchboard {
 public:
  Switchboard(boost::asio::io_context& io, Send send, std::uint64_t incarnation, const Timing& timing)
      : io_(io), send_(std::move(send)), last_name_{.incarnation = incarnation}, timing_(timing) {}
  ~Switchboard() {
    for (Trunks* trunks : {&near_, &far_}) {
      while (!trunks->empty()) trunks->begin()->second->end(false);  // the link may be gone before the relay
    }
  }
  Switchboard(const Switchboard&) = delete;
  Switchboard& operator=(const Switchboard&) = delete;

  std::shared_ptr<Tunnel> dial(NodeId holder, const Open& open) {
    if (const auto found = near_.find(holder); found != near_.end()) return found->second->open(open);
    ++last_name_.number;
    return begin(near_, holder, last_name_).open(open);
  }

  // A frame that makes no sense counts as lost.
  void receive(NodeId from, const Bytes& bytes) {
    const auto frame = codec::decode<Frame>(bytes);
    if (!frame) return;
    Trunks& trunks = frame->from_near ? far_ : near_;
    const auto found = trunks.find(from);
    if (found != trunks.end() && found->second->name() == frame->trunk)
      return found->second->receive(*frame, bytes.size());
    if (frame->reset) return;
    if (!frame->from_near || frame->sent != 0 || frame->messages.empty() || !is_new(from, frame->trunk))
      return send_(
          from, codec::encode(Frame{.trunk = frame->trunk, .from_near = !frame->from_near, .reset = true}));
    end(far_, from);
    newest_[from] = frame->trunk;
    begin(far_, from, frame->trunk).receive(*frame, bytes.size());
  }

  void disconnected(NodeId node) {
    end(far_, node);
    end(near_, node);
  }

  void offer(std::uint64_t keyspace, http::Listener* listener, Demands demands) {
    if (listener != nullptr) {
      offers_[keyspace] = {listener, demands};
    } else {
      offers_.erase(keyspace);
    }
  }

  [[nodiscard]] const Timing& timing() const { return timing_; }
  [[nodiscard]] Statistics statistics() const {
    Statistics counted{.trunks = near_.size() + far_.size()};
    for (const auto& [node, trunk] : near_) counted.near_tunnels += trunk->tunnels();
    for (const auto& [node, trunk] : far_) counted.far_tunnels += trunk->tunnels();
    return counted;
  }

 private:
  using Trunks = std::map<NodeId, std::shared_ptr<Trunk>>;

  // A first frame that comes late must not begin its trunk again.
  [[nodiscard]] bool is_new(NodeId from, const TrunkName& name) const {
    const auto known = newest_.find(from);
    return known == newest_.end() || known->second.incarnation != name.incarnation ||
           known->second.number < name.number;
  }

  Trunk& begin(Trunks& trunks, NodeId node, const TrunkName& name) {
    Trunk::Owner owner;
    owner.send = [this, node](Bytes frame) { send_(node, std::move(frame)); };
    owner.ended = [&trunks, node] { trunks.erase(node); };
    if (&trunks == &far_) {
      owner.admit = [this, node](Open open, const std::shared_ptr<Tunnel>& tunnel) {
        open.near = node;
        const auto offered = offers_.find(open.keyspace);
        if (offered == offers_.end()) return false;
        const auto [listener, demands] = offered->second;
        const Demands met = !open.secure                                            ? Demands::nothing
                            : open.subject.empty() && open.certificate_name.empty() ? Demands::tls
                                                                                    : Demands::certificate;
        return met >= demands && adopt_far_end(io_, *listener, open, tunnel);
      };
    }
    Trunk& trunk = *(trunks[node] = std::make_shared<Trunk>(io_, name, timing_, std::move(owner)));
    trunk.start();
    return trunk;
  }

  static void end(Trunks& trunks, NodeId node) {
    if (const auto found = trunks.find(node); found != trunks.end()) found->second->end(true);
  }

  boost::asio::io_context& io_;
  Send send_;
  TrunkName last_name_;
  Timing timing_;
  Trunks near_;
  Trunks far_;
  std::map<NodeId, TrunkName> newest_;
  std::map<std::uint64_t, std::pair<http::Listener*, Demands>> offers_;
};

Relay::Relay(boost::asio::io_context& io, Send send, std::uint64_t incarnation, Timing timing)
    : board_(std::make_shared<Switchboard>(io, std::move(send), incarnation, timing)) {}

Relay::~Relay() = default;

void Relay::receive(NodeId from, const Bytes& frame) { board_->receive(from, frame); }

void Relay::disconnected(NodeId node) { board_->disconnected(node); }

void Relay::offer(std::uint64_t keyspace, http::Listener* listener, Demands demands) {
  board_->offer(keyspace, listener, demands);
}

http::Speaker Relay::speaker(std::uint64_t keyspace, Holders holders) {
  Dial dial = [weak = std::weak_ptr(board_), keyspace](NodeId holder, Open open) {
    const auto board = weak.lock();
    open.keyspace = keyspace;
    return board ? board->dial(holder, open) : nullptr;
  };
  // All connections share the one function, and whatever it keeps.
  Holders shared = [one = std::make_shared<Holders>(std::move(holders))] { return (*one)(); };
  return [timing = board_->timing(), shared = std::move(shared), dial = std::move(dial)](
             http::Connection& connection) { return make_near_end(connection, timing, shared, dial); };
}

Relay::Statistics Relay::statistics() const { return board_->statistics(); }

}  // namespace quorate::relay
