#include "sim/far/trials.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "quorum/quorum.h"

namespace quorate::sim::far {

namespace {

constexpr Duration given_up = 20s;  // an outage counts as no longer than that

Outcome of_times(std::vector<Duration> times) {
  if (times.empty()) return {.usual = given_up, .worst = given_up};
  std::ranges::sort(times);
  return {.usual = times[times.size() / 2],
          .worst = times.back(),
          .sum = std::reduce(times.begin(), times.end())};
}

std::vector<Duration> writes_at(const Expanse& expanse, std::uint32_t slot, Moment since) {
  std::vector<Duration> times;
  for (const auto& ack : expanse.acks) {
    if (ack.slot == slot && ack.asked >= since) times.push_back(ack.answered - ack.asked);
  }
  return times;
}

void load_all(Expanse& expanse, Duration every) {
  for (std::uint32_t slot = 0; slot < expanse.size(); ++slot) expanse.load(slot, every);
}

Duration quorum_trip(const Setup& setup, std::uint32_t leader) {
  std::vector<Duration> trips;
  for (std::uint32_t slot = 0; slot + setup.learners < setup.regions.size(); ++slot)
    trips.push_back(slot == leader ? Duration() : round_trip(setup.regions[leader], setup.regions[slot]));
  std::ranges::sort(trips);
  return trips[quorum::majority(trips.size()) - 1];
}

// Ends the leader, and brings it back once another has written.
Duration outage(Expanse& expanse, End end) {
  const std::uint32_t leader = expanse.await_leader();
  end == End::killed ? expanse.kill(leader) : expanse.black_out(leader);
  for (std::uint32_t slot = 0; slot < expanse.size(); ++slot) expanse.write(slot);
  const Duration time = expanse.until_next_write(given_up).value_or(given_up);
  expanse.start(leader);
  return time;
}

std::uint64_t elections_within(Expanse& expanse, Duration time) {
  const std::uint64_t before = expanse.leaderships;
  expanse.run(time);
  return expanse.leaderships - before;
}

Setup with_leaders_at_rest(Setup setup) {
  setup.tune = [tune = setup.tune](std::uint32_t slot, node::KeyspaceConfig& keyspace) {
    keyspace.replica.far.settle = 24h;
    if (tune) tune(slot, keyspace);
  };
  return setup;
}

// Most steps are small. One in ten goes anywhere.
void change_weather(Expanse& expanse, Rng rng, Duration trip) {
  expanse.lay_all({.latency = trip / 2});
  expanse.after(1s, [&expanse, rng, trip]() mutable {
    const Duration next = rng.chance(0.1) ? rng.between(Duration(1ms), Duration(200ms))
                                          : trip + rng.between(Duration(0), Duration(40ms)) - 20ms;
    change_weather(expanse, rng, std::clamp<Duration>(next, 1ms, 200ms));
  });
}

}  // namespace

std::vector<Region> five_regions() { return *parse_regions("virginia,ohio,oregon,ireland,tokyo"); }

Outcome steady(const Setup& setup, Duration length, Duration between_writes) {
  Expanse expanse(setup);
  load_all(expanse, 200ms);
  expanse.run(15s);
  load_all(expanse, between_writes);
  const Moment since = expanse.now();
  const std::uint64_t elections = elections_within(expanse, length);
  const std::uint32_t leader = expanse.await_leader();
  Outcome outcome = of_times(writes_at(expanse, leader, since));
  outcome.needless = elections;
  outcome.ideal = quorum_trip(setup, leader);
  outcome.failure = expanse.verdict();
  return outcome;
}

Outcome failover(const Setup& setup, End end, unsigned times) {
  Expanse expanse(with_leaders_at_rest(setup));
  load_all(expanse, 100ms);
  expanse.run(3s);
  std::vector<Duration> outages;
  std::uint64_t elections = 0;
  for (; times != 0; --times) {
    outages.push_back(outage(expanse, end));
    elections += elections_within(expanse, expanse.rng().between(Duration(2s), Duration(3s)));
  }
  Outcome outcome = of_times(outages);
  outcome.needless = elections;
  outcome.failure = expanse.verdict();
  return outcome;
}

Outcome weather(const Setup& setup, unsigned times) {
  Expanse expanse(with_leaders_at_rest(setup));
  change_weather(expanse, Rng(setup.seed), 100ms);
  load_all(expanse, 200ms);
  expanse.run(5s);
  std::vector<Duration> outages;
  std::uint64_t elections = 0;
  for (; times != 0; --times) {
    const Moment next = expanse.now() + 10s;  // so that each setting meets the same weather
    outages.push_back(outage(expanse, times % 2 == 0 ? End::killed : End::blacked_out));
    elections += elections_within(expanse, std::max<Duration>(next - expanse.now(), 1s));
  }
  Outcome outcome = of_times(outages);
  outcome.needless = elections;
  outcome.failure = expanse.verdict();
  return outcome;
}

Outcome partial(Setup setup, Partition partition) {
  setup.regions.assign(partition == Partition::chain ? 3 : 5, Region());
  Expanse expanse(setup);
  expanse.run(2s);
  const std::uint32_t leader = expanse.await_leader();
  const auto hub =
      static_cast<std::uint32_t>((leader + 1 + expanse.rng().below(expanse.size() - 1)) % expanse.size());
  if (partition == Partition::constrained_election) {  // the hub's log is behind
    expanse.cut(leader, hub);
    for (int i = 0; i < 5; ++i) expanse.write(leader);
    expanse.run(20ms);
  }
  if (partition == Partition::chain) {  // the hub is at the far end of it
    expanse.cut(leader, hub);
  } else {
    for (std::uint32_t a = 0; a < expanse.size(); ++a) {
      for (std::uint32_t b = 0; b < a; ++b) {
        if (a != hub && b != hub) expanse.cut(a, b);
      }
    }
  }
  // What is under way arrives first. In a chain the member in the middle is the one that reaches all.
  const std::uint32_t asked = partition == Partition::chain ? 3 - leader - hub : hub;
  expanse.load(asked, 20ms);
  Outcome outcome = of_times({expanse.until_next_write(given_up).value_or(given_up)});
  outcome.needless = elections_within(expanse, 2s);
  expanse.network().heal();
  outcome.failure = expanse.verdict();
  return outcome;
}

Outcome bad_links(const Setup& setup, Network::Way way, Duration length, std::size_t bytes) {
  constexpr Duration every = 50ms;
  Expanse expanse(with_leaders_at_rest(setup));
  expanse.lay_all(way);
  expanse.run(10s);
  const std::uint32_t leader = expanse.await_leader();
  const Moment since = expanse.now();
  std::uint64_t asked = 0;
  std::uint64_t elections = 0;
  for (; expanse.now() < since + length; ++asked) {
    expanse.write(leader, bytes);
    elections += elections_within(expanse, every);
  }
  const std::string failure = expanse.verdict();
  const auto times = writes_at(expanse, leader, since);
  Outcome outcome = of_times(times);
  outcome.needless = elections;
  outcome.ideal = 2 * way.latency;
  outcome.share = static_cast<double>(times.size()) / static_cast<double>(asked);
  outcome.failure = failure;
  return outcome;
}

Outcome near_reads(const Setup& setup, Duration length) {
  std::vector<Duration> times;
  Expanse expanse(setup);
  load_all(expanse, 200ms);
  expanse.run(12s);
  std::uint64_t asked = 0;
  const auto read_for = [&](Duration time) {
    for (const Moment end = expanse.now() + time; expanse.now() < end; ++asked) {
      expanse.read_stale(static_cast<std::uint32_t>(asked % expanse.size()), 200ms,
                         [&](Duration took) { times.push_back(took); });
      expanse.run(7ms);
    }
  };
  read_for(2s);  // the leader learns that there are readers
  expanse.run(1s);
  times.clear();
  asked = 0;
  read_for(length);
  const std::string failure = expanse.verdict();
  Outcome outcome = of_times(times);
  outcome.share = static_cast<double>(std::ranges::count(times, Duration())) / static_cast<double>(asked);
  outcome.failure = failure;
  return outcome;
}

}  // namespace quorate::sim::far
