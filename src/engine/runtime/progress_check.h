// Keeps a node whose disk was set back from taking part (progress.h tells how that is noticed).
//
// After a start, no frame of a keyspace goes to a peer or comes from it until that peer has returned this
// node's last mark. The node also waits up to half a second for its other peers, because the one that answers
// first may have been down while the forgotten promises were made. From then on a new mark goes ahead of the
// first frame after each write to the log, so a peer that holds a vote also holds a mark that covers it.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "core/bytes.h"
#include "runtime/peer_marks.h"
#include "runtime/progress.h"

namespace quorate::runtime {

class ProgressCheck {
 public:
  using Pass = std::function<void(NodeId peer, KeyspaceId group, Bytes frame)>;
  struct Host {
    SendNodeMessage tell;
    Pass transmit;  // to the peer
    Pass deliver;   // to this node's groups
    std::function<std::uint64_t()> last_batch;
    std::function<void(NodeId witness, Progress::Verdict verdict)> contradicted;  // it may call stop()
    std::vector<std::string> peer_urls;
  };
  ProgressCheck(boost::asio::io_context& context, Progress progress, std::unique_ptr<PeerMarks> marks,
                Host host, bool first_start);

  [[nodiscard]] const Progress& progress() const { return progress_; }
  [[nodiscard]] bool remembers(NodeId peer) const { return marks_->of(peer).has_value(); }
  [[nodiscard]] bool waits_for_peers() const { return waiting_; }

  // A peer of a release before 0.4 keeps no marks, and is not asked for one.
  void met(NodeId id, bool keeps_marks);
  void connection_changed(NodeId id, bool connected);
  void expect(std::set<NodeId> peers);  // those that this node dials

  void send(NodeId to, KeyspaceId group, Bytes frame);
  void receive(NodeId from, KeyspaceId group, Bytes frame);
  void receive(NodeId from, const NodeMessage& message);

  void pause(bool paused);  // all frames are held meanwhile
  void stop();              // all frames are dropped from now on

 private:
  struct Held {
    bool outgoing = false;
    KeyspaceId group;
    Bytes frame;
  };
  struct Peer {
    bool keeps_marks = false;
    bool connected = false;
    bool answered = false;  // since this node started
    bool asked = false;     // and the answer is still missing
    std::uint64_t batch_told = 0;
    std::deque<Held> held;
    std::size_t held_bytes = 0;
  };

  [[nodiscard]] bool passes(const Peer& peer) const;
  void hold(Peer& peer, Held held);
  void release();
  void ask(NodeId id, Peer& peer);
  void check_later();

  Progress progress_;
  std::unique_ptr<PeerMarks> marks_;
  Host host_;
  std::map<NodeId, Peer> peers_;
  std::set<NodeId> expected_;
  ProgressMark latest_;  // it goes to every peer, and is made once
  bool waiting_;
  std::optional<std::chrono::steady_clock::time_point> waits_until_;
  bool paused_ = false;
  bool stopped_ = false;
  bool timer_set_ = false;
  boost::asio::steady_timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::runtime
