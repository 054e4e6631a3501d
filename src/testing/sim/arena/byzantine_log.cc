// Logs among nodes that lie. Members are asked for commands and reads, keep states, and bring them to each
// other. Judged: all honest ones execute the same, in the same order, nothing that nobody asked for and
// nothing twice; reads are fresh; and in the end everybody has everything. An auditor checks the messages
// too.
#include "core/byzantine_log.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include <fmt/format.h>

#include "core/lockstep.h"
#include "registry/auditors.h"
#include "sim/arena/arena.h"
#include "sim/arena/keys.h"
#include "sim/arena/run.h"
#include "sim/arena/two_faces.h"

namespace quorate::sim::arena {
namespace {

namespace rl = byzantine_log;
using LogArena = Arena<rl::Protocol>;

// The kind of run that a seed draws. Most runs are short: many beginnings find more than a few long runs.
struct LogRun {
  int commands = 40;
  int round_trips = 300;  // for so long things go wrong
  bool learner = false;   // the last node is one, if the cluster can spare its vote
  bool hasty = false;     // time-outs are too short for the network until they have doubled
  bool replays = false;   // traitors pass on the messages of another keyspace or generation
  double censored = 0;    // the share of the kinds of message that a node does not get for a while
  double ambushes = 0;    // the chance that a node restarts right after it sent a message

  static LogRun of(const Setup& setup) {
    LogRun run;
    if (setup.harms.empty()) return run;
    Rng rng(~setup.seed);
    if (rng.chance(0.95)) run = {.commands = 10, .round_trips = 70};
    if (rng.chance(0.002)) run = {.commands = 5, .round_trips = 5, .hasty = true};
    run.learner = rng.chance(0.3) && setup.nodes % 3 != 1;
    run.replays = rng.chance(0.1);
    if (rng.chance(0.5) && setup.harms.has(FaultKind::loss)) run.censored = 0.25;
    if (rng.chance(0.4) && setup.harms.has(FaultKind::crash)) run.ambushes = 0.02;
    return run;
  }
};

class LogPlay final : public Play<rl::Protocol> {
 public:
  LogPlay(const Standalone& protocol, LogRun run, Trace* trace)
      : run_(run),
        protocol_(&protocol),
        make_(&std::get<rl::Factory>(protocol.make)),
        make_traitor_(std::get_if<rl::Factory>(&protocol.make_traitor)),
        trace_(trace) {}

  std::unique_ptr<rl::Protocol> make(LogArena& arena, std::uint32_t node, Recovered recovered) override {
    if (nodes_.empty()) draw(arena);
    Node& of = nodes_[node];
    of.applied = {};
    of.state.clear();
    if (recovered.snapshot) take_over(of, *recovered.snapshot);
    const rl::Settings settings = settings_of(arena, node);
    if (!of.traitor) return (*make_)(settings, std::move(recovered));
    if (trace_ != nullptr) Trace::Line(*trace_, arena.now(), "traitor").field("node", node + 1);
    const auto face = [this, settings] {
      return bends_ ? (*make_traitor_)(settings, {}) : (*make_)(settings, {});
    };
    if (!two_faced_) return face();
    return std::make_unique<TwoFaces<rl::Protocol>>(face, halves(arena, traitors()),
                                                    [](rl::Request& request, std::size_t number) {
                                                      auto* wish = std::get_if<rl::Propose>(&request);
                                                      if (wish == nullptr || number == 0) return;
                                                      for (Bytes& each : wish->payloads)
                                                        each = Bytes::copy(each.str() + " otherwise");
                                                    });
  }

  void begin(LogArena& arena) override {
    if (run_.replays) replay_another_log(arena);
    const int reads = run_.commands / 5;
    for (int i = 0; i < run_.commands + reads; ++i) {
      later(arena, arena.rng().between(Duration(0), arena.setup().troubled), [this, &arena, i] {
        const auto at = static_cast<std::uint32_t>(arena.rng().below(arena.size()));
        i < run_.commands ? command(arena, at) : read(arena, at);
      });
    }
  }
  // Each that lives serves once more.
  void healed(LogArena& arena) override {
    ++due_;
    later(arena, arena.setup().round_trip * 10, [this, &arena] {
      --due_;
      for (std::uint32_t i = 0; i < arena.size(); ++i) {
        command(arena, i);
        read(arena, i);
      }
    });
  }
  void called(LogArena& /*arena*/, std::uint64_t number) override {
    const auto act = std::exchange(acts_[number], nullptr);
    act();
  }

  bool carries(LogArena& arena, std::uint32_t from, const Send<Bytes>& send) override {
    if (send.message.empty()) return true;
    if (from != last_said_.first || send.message != last_said_.second) {  // once for a broadcast
      last_said_ = {from, send.message};
      said(arena, from, send.message);
    }
    if (run_.censored == 0 || !arena.troubled()) return true;
    // Random loss seldom stops one phase at some nodes for a whole view. The first byte tells the phase.
    const auto period = static_cast<std::uint64_t>(arena.now() / (arena.setup().round_trip * 25));
    const std::uint64_t kind = static_cast<unsigned char>(*send.message.data());
    return !Rng((arena.setup().seed << 24U) + (period << 16U) + (kind << 8U) + send.to.value)
                .chance(run_.censored);
  }

  // What it was asked for and nobody executed may be lost with it.
  void died(LogArena& /*arena*/, std::uint32_t node) override {
    ++nodes_[node].life;
    nodes_[node].reads.clear();
    nodes_[node].kept.clear();
    std::erase_if(waiting_, [&](const auto& each) { return each.second == node; });
  }

  void happened(LogArena& arena, std::uint32_t node, const rl::Event& event) override {
    if (const auto* committed = std::get_if<rl::Committed>(&event)) {
      if (!nodes_[node].traitor) execute(arena, node, *committed);
    } else if (const auto* ready = std::get_if<rl::ReadReady>(&event)) {
      for (const std::uint64_t id : ready->ids) {
        const auto asked = nodes_[node].reads.extract(id);
        if (asked && ready->index < asked.mapped())
          arena.fail("fresh reads", fmt::format("node {} reads at {}, and {} was executed before", node + 1,
                                                ready->index.value, asked.mapped().value));
      }
    } else if (const auto* refused = std::get_if<rl::Refused>(&event)) {
      ask_again(arena, node, refused->id);
    } else if (const auto* send = std::get_if<rl::SendSnapshot>(&event)) {
      bring(arena, node, *send);
    } else if (const auto* restore = std::get_if<rl::Restore>(&event)) {
      if (!nodes_[node].traitor) restored(arena, node, restore->meta);
      ++arena.outcome().figures["states_brought"];
    } else if (const auto* halt = std::get_if<rl::Halt>(&event)) {
      if (!nodes_[node].traitor) arena.fail("halt", fmt::format("node {}: {}", node + 1, halt->reason));
    }
  }

  bool done(const LogArena& arena) const override {
    if (due_ != 0 || !waiting_.empty()) return false;
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
      const Node& node = nodes_[i];
      const bool idle = node.reads.empty() && node.applied == last();
      if (!node.traitor && !arena.gone(i) && !idle) return false;
    }
    return true;
  }

  void judge(LogArena& arena) override {
    arena.outcome().figures["executed"] = static_cast<double>(executed_.size());
  }

 private:
  struct Node {
    bool traitor = false;
    std::uint64_t life = 0;
    Index applied;
    std::vector<std::string> state;        // the commands that it executed
    std::map<Index, SnapshotMeta> kept;    // states for others; the digest is the state
    std::set<Index> received;              // states that honest nodes brought
    std::map<std::uint64_t, Index> reads;  // without an answer, and from where on they are fresh
  };

  void draw(LogArena& arena) {
    nodes_.resize(arena.size());
    for (std::uint32_t i = 0; i < arena.size(); ++i)
      members_.members.push_back({NodeId(i + 1), Role::voter, {}});
    const bool any = make_traitor_ != nullptr && *make_traitor_;
    for (std::uint32_t left = any ? arena.setup().traitors : 0; left != 0;) {
      Node& node = nodes_[arena.rng().below(nodes_.size())];
      left -= std::exchange(node.traitor, true) ? 0U : 1U;
    }
    two_faced_ = arena.rng().chance(0.5);
    bends_ = !two_faced_ || arena.rng().chance(0.5);
    keep_ = arena.rng().between(1, static_cast<std::uint64_t>(run_.commands));
    options_ = arena.setup().options;
    if (arena.rng().chance(0.8)) {
      for (const auto& option : protocol_->options) {
        if (!option.small.empty()) options_.try_emplace(std::string(option.name), option.small);
      }
    }
    // A run with real signatures takes as long as a hundred others. Keys are real for multiples of 8.
    const std::uint64_t seed = arena.setup().seed;
    if (protocol_->signs) keys_ = Keys(seed % 2048 == 8 ? seed : (seed * 64) + 1, traitors());
    if (run_.learner && !nodes_.back().traitor) members_.members.back().role = Role::learner;
    const std::uint32_t borne = most_faulty(*protocol_, arena.size());
    if (borne != 0 && arena.setup().traitors <= borne)
      auditor_ = registry::auditor_of(*protocol_, settings_of(arena, 0), arena.setup().traitors);
  }
  [[nodiscard]] rl::Settings settings_of(const LogArena& arena, std::uint32_t node) const {
    rl::Settings settings;
    settings.self = NodeId(node + 1);
    settings.initial = members_;
    settings.round_trip = arena.setup().round_trip;
    if (run_.hasty) settings.election_timeout = settings.heartbeat = settings.round_trip / 16;
    if (run_.commands < LogRun().commands && arena.setup().seed % 4 == 0)
      settings.max_batch_bytes = 64;  // one value fills a message
    settings.keep_entries = keep_;
    settings.options = options_;
    settings.keys = keys_.of(node);
    return settings;
  }

  void said(LogArena& arena, std::uint32_t node, const Bytes& message) {
    const bool honest = !nodes_[node].traitor;
    if (auditor_ != nullptr) blame(arena, node, auditor_->said(NodeId(node + 1), honest, message));
    if (!honest || run_.ambushes == 0 || !arena.troubled() || !arena.rng().chance(run_.ambushes)) return;
    later(arena, Duration(0), [&arena, node] {
      if (arena.up(node) && !arena.gone(node)) arena.crash(node, arena.setup().round_trip / 10);
    });
  }
  static void blame(LogArena& arena, std::uint32_t node, const std::string& what) {
    if (!what.empty()) arena.fail("audit", fmt::format("node {} {}", node + 1, what));
  }

  // The same members, with the same keys, order a command elsewhere. A traitor sends their messages here.
  void replay_another_log(LogArena& arena) {
    const auto traitor =
        static_cast<std::uint32_t>(std::ranges::find(nodes_, true, &Node::traitor) - nodes_.begin());
    if (traitor == nodes_.size()) return;
    rl::Lockstep other({.carries = [&](NodeId /*from*/, const Send<Bytes>& send) {
      if (!nodes_[send.to.value - 1].traitor) arena.send_as(traitor, send);
      return true;
    }});
    Recovered beginning;
    if (arena.rng().chance(0.5)) beginning.snapshot = {Index(1), Epoch(1), members_, {}};
    for (std::uint32_t node = 0; node < arena.size(); ++node) {
      rl::Settings settings = settings_of(arena, node);
      if (!beginning.snapshot) settings.domain = Bytes::literal("another keyspace");
      other.add((*make_)(settings, beginning));
    }
    other.propose(NodeId(traitor == 0 ? 2 : 1), "a command of another log");
    other.run();
  }

  [[nodiscard]] std::vector<bool> traitors() const {
    std::vector<bool> out;
    for (const Node& node : nodes_) out.push_back(node.traitor);
    return out;
  }
  [[nodiscard]] Index last() const { return log_.empty() ? Index() : log_.rbegin()->first; }

  void later(LogArena& arena, Duration in, std::function<void()> act) {
    acts_.push_back(std::move(act));
    arena.call(arena.now() + in, acts_.size() - 1);
  }

  void command(LogArena& arena, std::uint32_t node) {
    if (!arena.up(node)) return;
    const std::string text = fmt::format("{} {}", nodes_[node].traitor ? "lie" : "command", ++asked_);
    if (!nodes_[node].traitor) waiting_[asked_] = node;
    arena.ask(node, rl::Propose{asked_, {Bytes::copy(text)}});
  }
  void read(LogArena& arena, std::uint32_t node) {
    if (!arena.up(node) || nodes_[node].traitor) return;
    nodes_[node].reads[++asked_] = last();
    arena.ask(node, rl::ReadBarrier{asked_});
  }
  void ask_again(LogArena& arena, std::uint32_t node, std::uint64_t id) {
    const auto command = waiting_.find(id);
    const bool reads = nodes_[node].reads.contains(id);
    if (!reads && (command == waiting_.end() || command->second != node)) return;
    later(arena, arena.setup().round_trip * 5, [this, &arena, node, id, reads, life = nodes_[node].life] {
      if (nodes_[node].life != life || !arena.up(node)) return;
      reads ? arena.ask(node, rl::ReadBarrier{id})
            : arena.ask(node, rl::Propose{id, {Bytes::copy(fmt::format("command {}", id))}});
    });
  }

  void execute(LogArena& arena, std::uint32_t node, const rl::Committed& committed) {
    Node& of = nodes_[node];
    for (const Entry& entry : committed.entries) {
      if (entry.index != of.applied.next())
        return arena.fail("order", fmt::format("node {} skips to {}", node + 1, entry.index.value));
      of.applied = entry.index;
      const auto [known, first] = log_.try_emplace(entry.index, entry);
      if (known->second != entry)
        return arena.fail("agreement", fmt::format("two entries are executed at {}", entry.index.value));
      if (first && auditor_ != nullptr) blame(arena, node, auditor_->executed(entry));
      if (entry.kind != EntryKind::payload) continue;
      const std::string text = entry.payload.str();
      of.state.push_back(text);
      if (!first || text.starts_with("lie ")) continue;
      const std::uint64_t id = text.starts_with("command ") ? std::stoull(text.substr(8)) : 0;
      if (id == 0 || id > asked_ || text != fmt::format("command {}", id))
        arena.fail("validity", "nobody asked for: " + text);
      if (!executed_.insert(id).second) arena.fail("exactly once", text + " is executed twice");
      waiting_.erase(id);
    }
    if (!committed.checkpoint) return;
    of.kept[of.applied] = {of.applied, committed.entries.back().epoch, members_, codec::encode(of.state)};
    later(arena, arena.rng().between(Duration(0), arena.setup().round_trip * 3),
          [this, &arena, node, life = of.life, meta = of.kept[of.applied]] {
            if (nodes_[node].life == life && arena.up(node)) arena.ask(node, rl::SnapshotAvailable{meta});
          });
  }

  void restored(LogArena& arena, std::uint32_t node, const SnapshotMeta& meta) {
    if (!nodes_[node].received.contains(meta.index))
      arena.fail("state", fmt::format("node {} takes a state that a traitor made up", node + 1));
    take_over(nodes_[node], meta);
  }
  static void take_over(Node& node, const SnapshotMeta& meta) {
    node.applied = meta.index;
    node.state = codec::decode<std::vector<std::string>>(meta.digest).value_or(std::vector<std::string>());
  }

  // A traitor brings anything.
  void bring(LogArena& arena, std::uint32_t from, const rl::SendSnapshot& send) {
    const auto kept = nodes_[from].kept.find(send.index);
    const bool there = nodes_[from].traitor || kept != nodes_[from].kept.end();
    SnapshotMeta meta{send.index, send.epoch, members_, Bytes::literal("invented")};
    if (there && !nodes_[from].traitor) meta = kept->second;
    const auto to = static_cast<std::uint32_t>(send.to.value - 1);
    later(arena, arena.setup().round_trip * 2,
          [this, &arena, from, to, send, meta, there, lives = std::pair(nodes_[from].life, nodes_[to].life)] {
            const bool arrives = there && arena.up(to) && nodes_[to].life == lives.second;
            if (arrives && !nodes_[from].traitor) nodes_[to].received.insert(meta.index);
            if (arrives) arena.ask(to, rl::SnapshotReceived{NodeId(from + 1), send.epoch, meta});
            if (arena.up(from) && nodes_[from].life == lives.first)
              arena.ask(from, rl::SnapshotDelivered{send.to, send.index, arrives});
          });
  }

  LogRun run_;
  const Standalone* protocol_;
  const rl::Factory* make_;
  const rl::Factory* make_traitor_;
  Trace* trace_;
  Membership members_;
  std::vector<Node> nodes_;
  Keys keys_;
  std::unique_ptr<rl::Auditor> auditor_;
  std::pair<std::uint32_t, Bytes> last_said_;
  bool two_faced_ = false;  // the traitors
  bool bends_ = false;      // and they are of the protocol's own kind
  std::size_t keep_ = 0;
  std::map<std::string, std::string> options_;
  std::vector<std::function<void()>> acts_;
  std::uint64_t due_ = 0;
  std::uint64_t asked_ = 0;
  std::map<std::uint64_t, std::uint32_t> waiting_;  // commands that are to be executed; of whom
  std::map<Index, Entry> log_;                      // as first executed anywhere
  std::set<std::uint64_t> executed_;
};

}  // namespace

Outcome run_byzantine_log(const Standalone& protocol, const Setup& setup, Trace* trace) {
  const LogRun run = LogRun::of(setup);
  Setup own = setup;
  // With heartbeats this fast, a livelock would take hours to reach the end of the patience.
  if (run.hasty) own.most_events = std::uint64_t{10'000} * setup.nodes * setup.nodes;
  if (own.troubled == Duration(0)) own.troubled = setup.round_trip * run.round_trips;
  LogPlay play(protocol, run, trace);
  return LogArena(own, play, trace).run();
}

}  // namespace quorate::sim::arena
