// Logs: a leader is there, and clients ask again and again.
#include <ctime>
#include <map>
#include <set>
#include <tuple>
#include <type_traits>

#include "core/byzantine_log.h"
#include "lab/compare/row.h"
#include "lab/sample.h"
#include "sim/arena/keys.h"
#include "sim/arena/two_faces.h"

namespace quorate::lab {
namespace {

namespace rl = replicated_log;
namespace bl = byzantine_log;

template <class D>
class LogRun {
 public:
  static constexpr bool byzantine = std::is_same_v<D, bl::Protocol>;
  using Committed = std::conditional_t<byzantine, bl::Committed, rl::Committed>;

  LogRun(const Row& row, const Terms& terms, Trouble trouble = Trouble::none, std::uint32_t leader = 0,
         std::uint64_t seed = 1)
      : row_(&row),
        terms_(terms),
        trouble_(trouble),
        leader_(leader),
        keys_(trouble == Trouble::none && seed == 1 ? real_keys : cheap_keys, std::vector<bool>(row.nodes)),
        run_(world(terms, row.nodes, trouble, struck_, leader, seed), [this](std::uint32_t node,
                                                                             Recovered recovered) {
          return trouble_ == Trouble::lies && node == leader_ ? liar() : member(node, std::move(recovered));
        }) {
    for (const NodeId id : members_of(row.nodes)) members_.members.push_back({id, Role::voter, {}});
    leads_.resize(row.nodes);
    leads_[0] = byzantine;  // all know who is the first primary, and nobody tells it
    run_.on_event([this](std::uint32_t node, const typename D::Event& event) { happened(node, event); });
  }

  // What commands cost beyond what the nodes say at rest, and how long each takes.
  void costs(Row& row) {
    constexpr int commands = 50;
    const Duration pause = terms_.round_trip() * 10;
    Outcome start;
    Outcome rest;
    Outcome all;
    std::map<std::string, double> kinds;
    std::set<std::string> of_rest;  // the kinds that are sent without a command
    std::set<std::tuple<std::uint32_t, NodeId, Bytes>> sent;
    run_.on_send([&](std::uint32_t from, const Send<Bytes>& send) {
      if (start.events == 0) return;
      const std::string kind = run_.kind(from, send.message);
      if (rest.events == 0) of_rest.insert(kind);
      const bool again = !of_rest.contains(kind) && !sent.emplace(from, send.to, send.message).second;
      kinds[again ? "repeated" : kind] += rest.events == 0 ? -1 : 1;
    });
    run_.run([&] {
      run_.later(settled(), [&] { start = run_.so_far(); });
      run_.later(settled() + pause * commands, [&] { rest = run_.so_far(); });
      for (int i = 0; i < commands; ++i)
        run_.later(settled() + pause * (commands + i) + Duration(1), [this] { command(); });
      run_.later(settled() + pause * commands * 2, [&] {
        all = run_.so_far();
        run_.end();
      });
    });
    const auto each = [&](auto Outcome::* count) {
      const auto busy = static_cast<double>(all.*count) - static_cast<double>(rest.*count);
      const auto idle = static_cast<double>(rest.*count) - static_cast<double>(start.*count);
      return (busy - idle) / commands;
    };
    row.messages = each(&Outcome::messages);
    row.bytes = each(&Outcome::bytes);
    row.writes = each(&Outcome::writes);
    for (const auto& [kind, count] : kinds) {
      if (count != 0) row.kinds[kind] = count / commands;
    }
    row.latency_ms = latencies();
  }

  // Who leads when a trouble begins.
  std::uint32_t leader() {
    run_.run([&] { run_.later(settled(), [&] { run_.end(); }); });
    return static_cast<std::uint32_t>(std::ranges::find(leads_, true) - leads_.begin()) % row_->nodes;
  }

  // The longest that a client waits which asks at any moment behind the trouble, and insists.
  Wait wait() {
    const Duration beat = terms_.round_trip() * 2;
    std::function<void()> ask = [&] {
      const bool enough = struck_ && run_.now() > struck_at_ + timeout() * 20;
      const bool answered = !asked_.empty() && decided_.contains(asked_.rbegin()->first - 5);
      if ((enough && answered) || apart_ || run_.now() > struck_at_ + terms_.watched()) return run_.end();
      command();
      run_.later(beat, ask);
    };
    run_.run([&] {
      // A lie begins with the first command, so no command may come before the measurement. Other troubles
      // strike a busy cluster. Somebody asks right behind each.
      const Duration begin = settled() + run_.rng().between(Duration(0), timeout());
      struck_at_ = begin + (trouble_ == Trouble::lies ? Duration() : beat * 20) - Duration(1);
      run_.later(begin, ask);
      run_.later(struck_at_, [this] {
        struck_ = true;
        if (trouble_ == Trouble::leader_dies) run_.stop(leader_);
      });
    });
    if (apart_) return {Wait::End::apart, 0};
    return longest();
  }

  // Commands that one core decides in a second, doing the work of all nodes: many are under way at once.
  double per_core() {
    constexpr std::clock_t enough = CLOCKS_PER_SEC / 5;
    constexpr std::size_t under_way = 64;
    std::clock_t began = 0;
    std::clock_t ended = 0;
    std::size_t before = 0;
    std::function<void()> feed = [&] {
      ended = std::clock();
      if (ended - began > enough) return run_.end();
      while (asked_.size() < decided_.size() + under_way) command();
      run_.later(terms_.latency, feed);
    };
    run_.run([&] {
      run_.later(settled(), [&] {
        began = std::clock();
        before = decided_.size();
        feed();
      });
    });
    return static_cast<double>(decided_.size() - before) * CLOCKS_PER_SEC /
           static_cast<double>(ended - began);
  }

  [[nodiscard]] Sample latencies() const {
    Sample out;
    for (const auto& [id, at] : decided_) out.add(static_cast<double>((at - asked_.at(id)).count()) / 1e6);
    return out;
  }

 private:
  static constexpr std::uint64_t real_keys = 8;   // of the arena: signatures as in the server
  static constexpr std::uint64_t cheap_keys = 1;  // where only simulated time counts

  // Time-outs are as many round trips as those of the server's defaults.
  [[nodiscard]] Duration timeout() const { return terms_.round_trip() * 15; }
  [[nodiscard]] Duration settled() const { return timeout() * 4; }

  std::unique_ptr<D> member(std::uint32_t node, Recovered recovered) {
    std::conditional_t<byzantine, bl::Settings, rl::Settings> settings;
    settings.self = NodeId(node + 1);
    settings.initial = members_;
    settings.round_trip = terms_.round_trip();
    settings.election_timeout = timeout();
    settings.heartbeat = terms_.round_trip() * 3;
    settings.first_leader = NodeId(1);
    if constexpr (byzantine) {
      settings.keys = keys_.of(node);
      return std::get<bl::Factory>(row_->protocol.alone->make)(settings, std::move(recovered));
    } else {
      return row_->protocol.log->make(settings, std::move(recovered));
    }
  }
  std::unique_ptr<D> liar() {
    std::vector<bool> half(row_->nodes);
    std::vector<bool> liars(row_->nodes);
    for (std::uint32_t i = 0; i < row_->nodes; ++i) half[i] = i % 2 == 1;
    liars[leader_] = true;
    return std::make_unique<sim::arena::TwoFaces<D>>([this] { return member(leader_, {}); },
                                                     typename sim::arena::TwoFaces<D>::Others{half, liars},
                                                     [](rl::Request& request, std::size_t face) {
                                                       auto* wish = std::get_if<rl::Propose>(&request);
                                                       if (wish == nullptr || face == 0) return;
                                                       for (Bytes& each : wish->payloads)
                                                         each = Bytes::copy(each.str() + " or not");
                                                     });
  }

  // Whoever believes to lead is asked; where nodes may lie, any will do that passes it on to all.
  void command() {
    const std::uint64_t id = ++last_;
    const rl::Propose wish{id, {Bytes::copy(std::to_string(id) + std::string(100, '.'))}};
    asked_[id] = run_.now();
    // The liar can not forge that request. It orders one of its own, with another text for each half.
    if (byzantine && trouble_ == Trouble::lies)
      run_.ask(leader_, rl::Propose{id, {Bytes::copy("0, the liar's " + std::to_string(id))}});
    if (byzantine && trouble_ != Trouble::none) return run_.ask((leader_ + 2) % row_->nodes, wish);
    for (std::uint32_t i = 0; i < row_->nodes; ++i) {
      if (leads_[i] || (trouble_ == Trouble::lies && i == leader_)) run_.ask(i, wish);
    }
  }

  void happened(std::uint32_t node, const typename D::Event& event) {
    if (const auto* changed = std::get_if<rl::LeaderChanged>(&event))
      leads_[node] = changed->leader == NodeId(node + 1);
    if constexpr (byzantine) {
      if (const auto* send = std::get_if<bl::SendSnapshot>(&event)) bring(node, *send);
    }
    const auto* committed = std::get_if<Committed>(&event);
    if (committed == nullptr) return;
    for (const quorate::Entry& entry : committed->entries) {
      if (entry.kind != EntryKind::payload) continue;
      const auto [known, first] = log_.try_emplace(entry.index, entry.payload);
      apart_ = apart_ || known->second != entry.payload;
      if (const std::uint64_t id = std::stoull(entry.payload.str()); first && id != 0)
        decided_.try_emplace(id, run_.now());
    }
    if constexpr (byzantine) {
      if (committed->checkpoint) keep(node, committed->entries.back());
    }
  }
  void keep(std::uint32_t node, const quorate::Entry& last) {  // a state that all have alike
    const SnapshotMeta meta{last.index, last.epoch, members_, Bytes::copy(to_string(last.index))};
    kept_[last.index] = meta;
    run_.later(Duration(1), [this, node, meta] { run_.ask(node, rl::SnapshotAvailable{meta}); });
  }

  void bring(std::uint32_t from, const bl::SendSnapshot& send) {
    const auto kept = kept_.find(send.index);
    if (kept == kept_.end()) return run_.ask(from, rl::SnapshotDelivered{send.to, send.index, false});
    run_.later(terms_.round_trip(), [this, from, send, meta = kept->second] {
      run_.ask(static_cast<std::uint32_t>(send.to.value - 1),
               rl::SnapshotReceived{NodeId(from + 1), send.epoch, meta});
      run_.ask(from, rl::SnapshotDelivered{send.to, send.index, true});
    });
  }

  [[nodiscard]] Wait longest() const {
    Wait out{Wait::End::decided, 0};
    std::optional<Moment> next;  // that anything was decided which was asked for since
    for (auto each = asked_.rbegin(); each != asked_.rend(); ++each) {
      const auto at = decided_.find(each->first);
      if (at != decided_.end()) next = next ? std::min(*next, at->second) : at->second;
      if (each->second < struck_at_) break;
      if (next) out.ms = std::max(out.ms, static_cast<double>((*next - each->second).count()) / 1e6);
    }
    const bool stuck = decided_.empty() || run_.now() - asked_.at(decided_.rbegin()->first) > timeout() * 20;
    return stuck ? Wait{} : out;
  }

  const Row* row_;
  Terms terms_;
  Trouble trouble_;
  std::uint32_t leader_;
  bool struck_ = false;
  Moment struck_at_{};
  Membership members_;
  sim::arena::Keys keys_;
  std::vector<bool> leads_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, Moment> asked_;
  std::map<std::uint64_t, Moment> decided_;  // where it was executed first
  std::map<Index, Bytes> log_;
  std::map<Index, SnapshotMeta> kept_;
  bool apart_ = false;
  Experiment<D> run_;
};

template <class D>
void measure_as(Row& row, const Terms& terms, bool throughput) {
  LogRun<D>(row, terms).costs(row);
  Terms no_disk = terms;
  no_disk.sync = {};
  no_disk.regions.clear();
  Row quick = row;
  LogRun<D>(row, no_disk).costs(quick);
  row.delays = quick.latency_ms.mean() / to_ms(terms.latency);
  for (std::uint64_t seed = 1; seed <= terms.seeds; ++seed) {
    const std::uint32_t leader = LogRun<D>(row, terms, Trouble::none, 0, seed).leader();
    for (std::size_t i = 0; i < troubles.size(); ++i) {
      if (row.waits[i].end == Wait::End::never) continue;  // such a run is long
      row.waits[i].add(LogRun<D>(row, terms, troubles[i], leader, seed).wait());
    }
  }
  if (throughput) row.per_core = LogRun<D>(row, terms).per_core();
}

}  // namespace

void measure_log(Row& row, const Terms& terms, bool throughput) {
  row.protocol.log != nullptr ? measure_as<rl::Protocol>(row, terms, throughput)
                              : measure_as<bl::Protocol>(row, terms, throughput);
}

}  // namespace quorate::lab
