// Frames that a member of a ring never sent, and rows that no client has made. A member may stop over them,
// and say why. Else it goes on, its rows stay well formed, and its totals and its Merkle tree tell of those
// rows.

#include <tuple>

#include "choices.h"
#include "fuzz.h"
#include "generate.h"
#include "sim/ring/scene.h"

namespace quorate::fuzz::forged_ring {
namespace {

namespace ev = eventual;

ev::Value ordered_cells(Choices& choices, bool well_formed = true) {
  auto value = generate<ev::Value>(choices);
  for (ev::Cell& cell : value) {
    if (!well_formed) break;
    cell.kind = static_cast<ev::Kind>(static_cast<unsigned>(cell.kind) % 4);
    if (cell.kind == ev::Kind::string || cell.kind == ev::Kind::expiry) cell.name = {};
  }
  const auto identity = [](const ev::Cell& cell) {
    return std::tuple(cell.kind, cell.name.view(), cell.writer, cell.run);
  };
  std::ranges::sort(value, {}, identity);
  value.erase(std::ranges::unique(value, {}, identity).begin(), value.end());
  return value;
}

void check_merge(ev::Value value, const ev::Value& other) {
  ev::merge(value, other);
  require(ev::value_in(ev::row_of(value)) == value, "a merged value that can not be read back");
  require(!ev::merge(value, other), "a second merge changes the value");
  ev::Value news = other;
  ev::subtract(news, value);
  require(news.empty(), "a merge has left something out");
}

// Mostly under the true status of the sender, or few would get past the first look.
Bytes forge(Choices& choices, const ev::Site& sender) {
  if (choices.below(8) == 7) return Bytes::copy(choices.text(255));
  ev::Frame frame{choices.below(8) == 7 ? generate<ev::Status>(choices) : sender.status()};
  if (choices.flip()) {
    frame.messages.push_back(generate<ev::Message>(choices));
  } else {
    frame.messages.emplace_back(ev::Put{generate<ev::Tag>(choices), Bytes::adopt(ev::key_of(0, "k")),
                                        ev::row_of(ordered_cells(choices, choices.below(4) != 0))});
  }
  return codec::encode(frame);
}

void check_store(const ev::Group& group) {
  const ev::Store& store = group.site().store;
  std::uint64_t rows = 0;
  std::array<std::uint64_t, ev::range_count> sums{};
  const auto at = group.state().cursor(ev::table::rows);
  for (at->seek({}); at->valid(); at->next(), ++rows) {
    require(at->key().size() >= ev::key_head_bytes && ev::value_in(store.get(at->key())), "a malformed row");
    sums[ev::range_of(at->key())] += ev::hash_of(at->key(), at->value());
  }
  require(rows == store.totals().rows, "a wrong count of rows");
  for (std::uint32_t range = 0; range < ev::range_count; ++range)
    require(sums[range] == store.sum(ev::range_level, range), "the tree does not fit the rows");
}

void play(Choices& choices) {
  const std::vector<sim::ring::Line> lines{{"get", "k"},
                                           {"incr", "k"},
                                           {"incrbyfloat", "k", "0.5"},
                                           {"set", "k", "v", "px", "50"},
                                           {"hgetall", "k"},
                                           {"smembers", "k"},
                                           {"hincrby", "k", "", "1"},
                                           {"sadd", "k", ""},
                                           {"pttl", "k"},
                                           {"persist", "k"},
                                           {"expire", "k", "1"},
                                           {"del", "k"},
                                           {"scan", "0"},
                                           {"dbsize"},
                                           {"hset", "k", "a", std::string(9000, 'v'), "b", "", "c", ""},
                                           {"hdel", "k", "a"}};
  sim::ring::Scene scene({.founders = 2, .copies = 2, .round_time = {}}, Rng(1));
  sim::ring::Resident& target = *scene.residents[0];
  const sim::ring::Resident& sender = *scene.residents[1];
  const auto goes_on = [&] { return !scene.failed() && target.runs() && sender.runs(); };
  for (int steps = 0; steps < 40 && !choices.empty() && goes_on(); ++steps) {
    switch (choices.below(4)) {
      case 0: scene.run_for(choices.byte() * 1ms); break;
      case 1:
        target.ask(lines[choices.below(lines.size())], {1, 1}, [](const std::string& /*reply*/) {});
        break;
      default:
        target.group().receive(sender.machine.id(), forge(choices, sender.site()));
        target.machine.settle();
    }
    if (goes_on()) check_store(target.group());
  }
}

}  // namespace
}  // namespace quorate::fuzz::forged_ring

QUORATE_FUZZ(ring) {
  namespace forged = quorate::fuzz::forged_ring;
  if (const auto value = quorate::eventual::value_in(quorate::Bytes::copy(input)))
    forged::check_merge({}, *value);
  quorate::Choices of_cells(input);
  const auto first = forged::ordered_cells(of_cells);
  forged::check_merge(first, forged::ordered_cells(of_cells));
  quorate::Choices choices(input);
  forged::play(choices);
}
