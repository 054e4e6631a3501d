// Protocols that decide once: on a value, or on the end of a transaction.
#include <array>
#include <set>

#include "core/agreement.h"
#include "core/atomic_commit.h"
#include "lab/compare/row.h"
#include "sim/arena/keys.h"
#include "sim/arena/run.h"
#include "sim/arena/two_faces.h"

namespace quorate::lab {
namespace {

namespace ac = atomic_commit;

struct Decision {
  Wait wait;            // of those who wait for it
  double known_ms = 0;  // to who asked
  Outcome cost;
};

template <class D>
class OnceRun {
 public:
  static constexpr bool commits = std::is_same_v<D, ac::Protocol>;
  using Settings = std::conditional_t<commits, ac::Settings, agreement::Settings>;
  using Factory = std::conditional_t<commits, ac::Factory, agreement::Factory>;

  // `all`: every node proposes, and not the first alone.
  OnceRun(const Row& row, const Terms& terms, Trouble trouble, bool all, std::uint64_t seed)
      : row_(&row),
        terms_(terms),
        trouble_(trouble),
        all_(all),
        keys_(trouble == Trouble::none ? real_keys : cheap_keys, std::vector<bool>(row.nodes)),
        run_(world(terms, row.nodes, trouble, struck_, 0, seed),
             [this](std::uint32_t node, Recovered recovered) {
               return trouble_ == Trouble::lies && node == 0 ? liar() : member(node, std::move(recovered));
             }) {
    run_.on_event([this](std::uint32_t node, const typename D::Event& event) { happened(node, event); });
  }

  Decision decide() {
    struck_ = trouble_ != Trouble::leader_dies;
    run_.run([&] {
      run_.later(begin_, [this] {
        before_ = run_.so_far();
        ask();
      });
      // In the middle of it: its first messages have arrived.
      if (trouble_ == Trouble::leader_dies) {
        run_.later(begin_ + terms_.latency * 3 / 2 + terms_.sync, [this] {
          run_.stop(0);
          look();
        });
      }
      // Clients insist, and turn to others.
      if (!commits && !all_) {
        run_.later(begin_ + terms_.latency * 20, [this] {
          all_ = true;
          ask();
        });
      }
      run_.later(begin_ + terms_.watched(), [this] { run_.end(); });
    });
    return result_;
  }

 private:
  static constexpr std::uint64_t real_keys = 8;   // of the arena: signatures as in the server
  static constexpr std::uint64_t cheap_keys = 1;  // where only simulated time counts

  std::unique_ptr<D> member(std::uint32_t node, Recovered recovered) {
    Settings settings;
    settings.self = NodeId(node + 1);
    settings.members = members_of(row_->nodes);
    settings.round_trip = terms_.round_trip();
    settings.faulty = sim::arena::most_faulty(*row_->protocol.alone, row_->nodes);
    if constexpr (!commits) settings.keys = keys_.of(node);
    return std::get<Factory>(row_->protocol.alone->make)(settings, std::move(recovered));
  }
  std::unique_ptr<D> liar() {
    std::vector<bool> half(row_->nodes);
    std::vector<bool> liars(row_->nodes);
    for (std::uint32_t i = 0; i < row_->nodes; ++i) half[i] = i % 2 == 1;
    liars[0] = true;
    return std::make_unique<sim::arena::TwoFaces<D>>(
        [this] { return member(0, {}); }, typename sim::arena::TwoFaces<D>::Others{half, liars},
        [](typename D::Request& request, std::size_t face) {
          if constexpr (commits) {
            if (auto* vote = std::get_if<ac::Vote>(&request)) vote->yes = face == 0;
          } else {
            if (auto* wish = std::get_if<agreement::Propose>(&request))
              wish->value = Bytes::copy(face == 0 ? "0" : "1");
          }
        });
  }

  void ask() {
    if constexpr (commits) {
      std::vector<ac::Part> parts;
      for (const NodeId member : members_of(row_->nodes)) parts.push_back({member, Bytes::copy("work")});
      run_.ask(0, ac::Begin{1, std::move(parts)});
    } else {
      for (std::uint32_t i = 0; i < (all_ ? row_->nodes : 1); ++i)
        run_.ask(i, agreement::Propose{Bytes::copy(i % 2 == 0 ? "0" : "1")});
    }
  }

  void happened(std::uint32_t node, const typename D::Event& event) {
    if constexpr (commits) {
      if (const auto* asked = std::get_if<ac::AskVote>(&event)) {
        promised_.insert(node);
        run_.ask(node, ac::Vote{asked->id, true, {}});
      }
      if (std::holds_alternative<ac::Ended>(event)) tell_client();
      if (const auto* outcome = std::get_if<ac::Outcome>(&event)) {
        run_.ask(node, ac::Done{outcome->id});
        decided(node, outcome->committed ? "commit" : "abort");
      }
    } else {
      if (node == 0) tell_client();
      decided(node, std::get<agreement::Decided>(event).value.str());
    }
  }
  void tell_client() {
    result_.known_ms = since();
    if (trouble_ == Trouble::link_breaks || trouble_ == Trouble::slow) conclude();
  }
  void decided(std::uint32_t node, const std::string& value) {
    if (trouble_ == Trouble::lies && node == 0) return;
    know_.insert(node);
    values_.insert(value);
    look();
  }
  // Who promised its part waits for the outcome; who was never asked does not.
  void look() {
    for (std::uint32_t i = 0; i < row_->nodes; ++i) {
      const bool waits = !commits || trouble_ == Trouble::none || promised_.contains(i);
      const bool counts = waits && run_.up(i) && !(trouble_ == Trouble::lies && i == 0);
      if (counts && !know_.contains(i)) return;
    }
    conclude();
  }
  void conclude() {
    if (result_.wait.end != Wait::End::never) return;
    result_.wait = {values_.size() > 1 ? Wait::End::apart : Wait::End::decided, since()};
    result_.cost = run_.so_far();
    result_.cost.messages -= before_.messages;
    result_.cost.bytes -= before_.bytes;
    result_.cost.writes -= before_.writes;
    run_.end();
  }
  [[nodiscard]] double since() const { return static_cast<double>((run_.now() - begin_).count()) / 1e6; }

  const Row* row_;
  Terms terms_;
  Trouble trouble_;
  bool all_;
  bool struck_ = false;
  Moment begin_ = commits ? Moment(1s) : Moment();  // what each writes at its start is done
  sim::arena::Keys keys_;
  Outcome before_;
  Decision result_;
  std::set<std::uint32_t> promised_;
  std::set<std::uint32_t> know_;
  std::set<std::string> values_;
  Experiment<D> run_;
};

struct Mean {
  Sample known_ms;
  double messages = 0;
  double bytes = 0;
  double writes = 0;
  Waits waits;
};

// Some toss coins: one run would say little of them.
template <class D>
Mean decide(const Row& row, const Terms& terms, Trouble trouble, bool all) {
  Mean mean;
  for (std::uint64_t seed = 1; seed <= terms.seeds; ++seed) {
    const Decision each = OnceRun<D>(row, terms, trouble, all, seed).decide();
    mean.known_ms.add(each.known_ms);
    mean.messages += static_cast<double>(each.cost.messages) / terms.seeds;
    mean.bytes += static_cast<double>(each.cost.bytes) / terms.seeds;
    mean.writes += static_cast<double>(each.cost.writes) / terms.seeds;
    mean.waits.add(each.wait);
    if (mean.waits.end == Wait::End::never) break;  // such a run is long
  }
  return mean;
}

template <class D>
void measure_as(Row& row, const Terms& terms) {
  // Some want all nodes to propose, and others one: each is asked as suits it.
  const Mean alone = decide<D>(row, terms, Trouble::none, false);
  const Mean together = decide<D>(row, terms, Trouble::none, true);
  const bool all =
      together.waits.end == Wait::End::decided && together.known_ms.mean() < alone.known_ms.mean();
  const Mean& best = all ? together : alone;
  row.messages = best.messages;
  row.bytes = best.bytes;
  row.writes = best.writes;
  row.latency_ms = best.known_ms;
  Terms no_disk = terms;
  no_disk.sync = {};
  no_disk.regions.clear();
  row.delays = decide<D>(row, no_disk, Trouble::none, all).known_ms.mean() / to_ms(terms.latency);
  for (std::size_t i = 0; i < troubles.size(); ++i)
    row.waits[i] = decide<D>(row, terms, troubles[i], all).waits;
}

}  // namespace

void measure_once(Row& row, const Terms& terms) {
  std::holds_alternative<ac::Factory>(row.protocol.alone->make) ? measure_as<ac::Protocol>(row, terms)
                                                                : measure_as<agreement::Protocol>(row, terms);
}

}  // namespace quorate::lab
