#include "agreement/ben_or/ben_or.h"

#include <algorithm>

namespace quorate::ben_or {
namespace {

constexpr TimerId resend_timer{1};
constexpr std::uint64_t most_ahead = 1'000;  // rounds that are kept: no memory for nonsense

std::uint64_t round_in(const Content& content) {
  return std::visit([](const auto& m) { return m.round; }, content);
}

// How many said each of the two.
template <class Said>
std::array<std::size_t, 2> count(const Said& said) {
  std::array<std::size_t, 2> counts{};
  for (const auto& [node, value] : said) {
    const std::optional<bool> bit = value;
    if (bit) ++counts[*bit ? 1 : 0];
  }
  return counts;
}

std::optional<bool> above(const std::array<std::size_t, 2>& counts, std::size_t bound) {
  if (counts[1] > bound) return true;
  if (counts[0] > bound) return false;
  return std::nullopt;
}

std::optional<bool> bit(const Bytes& value) {
  if (value == "1") return true;
  if (value == "0") return false;
  return std::nullopt;
}

}  // namespace

BenOr::BenOr(agreement::Settings settings, Faults faults) : settings_(std::move(settings)), faults_(faults) {
  std::ranges::sort(settings_.members);
  if (settings_.faulty == 0) settings_.faulty = (all() - 1) / (faults == Faults::lie ? 5 : 2);
}

void BenOr::step(Env& env, const Input<Message, Request>& input, Out& out) {
  if (const auto* received = std::get_if<Receive<Message>>(&input)) {
    if (!std::ranges::binary_search(settings_.members, received->from) || received->from == settings_.self)
      return;
    if (const auto* parcel = std::get_if<Parcel<Content>>(&received->message)) {
      // What is too far ahead is not confirmed: it comes again until this node is there.
      if (round_in(parcel->content) > round_ + most_ahead) return;
      if (const auto content = links_.receive(received->from, *parcel, out)) hear(received->from, *content);
    } else {
      links_.receive(received->from, std::get<Receipt>(received->message));
    }
  } else if (std::holds_alternative<TimerFired>(input)) {
    ticking_ = false;
    tick(env, out);
  } else if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
    const auto* wish = std::get_if<agreement::Propose>(&ask->request);
    const auto value = wish != nullptr ? bit(wish->value) : std::nullopt;
    if (value && round_ == 0) {
      value_ = *value;
      round_ = 1;
      to_all(env, Report{round_, value_}, out);
    }
  }
  advance(env, out);
}

// Only the first word of a node in each step counts.
void BenOr::hear(NodeId from, const Content& content) {
  const std::uint64_t round = round_in(content);
  if (round < std::max<std::uint64_t>(round_, 1)) return;
  if (const auto* report = std::get_if<Report>(&content)) {
    rounds_[round].reports.emplace(from, report->value);
  } else {
    rounds_[round].proposals.emplace(from, std::get<Proposal>(content).value);
  }
}

void BenOr::advance(Env& env, Out& out) {
  while (round_ != 0 && round_ <= last_) {
    const Round& now = rounds_[round_];
    const std::size_t enough = all() - settings_.faulty;
    if (!proposed_ && now.reports.size() >= enough) {
      propose(env, out);
    } else if (proposed_ && now.proposals.size() >= enough) {
      conclude(env, out);
    } else {
      return;
    }
  }
}

// "If more than n/2 (A) or (n + t)/2 (B) reports have the same v": no two nodes find different ones.
void BenOr::propose(Env& env, Out& out) {
  const std::size_t needed = faults_ == Faults::lie ? (all() + settings_.faulty) / 2 : all() / 2;
  proposed_ = true;
  to_all(env, Proposal{round_, above(count(rounds_[round_].reports), needed)}, out);
}

void BenOr::conclude(Env& env, Out& out) {
  const auto proposed = count(rounds_[round_].proposals);
  const std::size_t t = settings_.faulty;
  const auto certain = above(proposed, faults_ == Faults::lie ? (all() + t) / 2 : t);
  const auto possible = above(proposed, faults_ == Faults::lie ? t : 0);
  value_ = possible ? *possible : env.rng.chance(0.5);
  if (certain && !decided_) {
    decided_ = certain;
    last_ = round_ + 1;  // the others decide in the next round at the latest, and need this node there
    out.emit(agreement::Decided{Bytes::copy(*certain ? "1" : "0")});
  }
  rounds_.erase(round_);
  ++round_;
  proposed_ = false;
  if (round_ <= last_) to_all(env, Report{round_, value_}, out);
}

void BenOr::to_all(Env& env, const Content& content, Out& out) {
  hear(settings_.self, content);
  for (const NodeId node : settings_.members) {
    if (node != settings_.self) tell(env, node, content, out);
  }
  if (!ticking_) tick(env, out);
}

void BenOr::tell(Env& env, NodeId to, const Content& content, Out& out) {
  links_.send(env, to, content, out);
}

void BenOr::tick(Env& env, Out& out) {
  if (!links_.resend(env, settings_.round_trip * 2, out)) return;
  ticking_ = true;
  out.set_timer(resend_timer, env.now + settings_.round_trip * 2);
}

std::string BenOr::describe() const {
  if (decided_) return *decided_ ? "decided 1" : "decided 0";
  return "round " + std::to_string(round_) + ", value " + (value_ ? "1" : "0");
}

std::unique_ptr<agreement::Protocol> make_ben_or(const agreement::Settings& settings,
                                                 Recovered /*recovered*/) {
  return std::make_unique<Erased<BenOr>>(std::in_place, settings, Faults::stop);
}

std::unique_ptr<agreement::Protocol> make_byzantine_ben_or(const agreement::Settings& settings,
                                                           Recovered /*recovered*/) {
  return std::make_unique<Erased<BenOr>>(std::in_place, settings, Faults::lie);
}

}  // namespace quorate::ben_or
