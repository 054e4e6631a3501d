#include "etcd/proxy/client/votes.h"

#include <algorithm>
#include <utility>

#include "api/proto/keyspaces.pb.h"
#include "etcd/api/errors.h"
#include "etcd/model/wire.h"

namespace quorate::proxy {
namespace {

namespace wire = models::etcd::wire;

// Both responses of quoratepb.Keyspaces hold keyspaces in field 1. Each node has applied its own share.
std::string without_progress(std::string_view path, const std::string& response) {
  quoratepb::KeyspaceListResponse list;
  if (!list.ParseFromString(response)) return response;
  for (auto& keyspace : *list.mutable_keyspaces()) {
    keyspace.clear_applied();
    if (path.ends_with("/SetProtocol"))
      keyspace.clear_leader();  // the new protocol may still be electing one
  }
  return list.SerializeAsString();
}

bool same(const Vote& a, const Vote& b, Compare compare) {
  return a.status.code == b.status.code && a.status.message == b.status.message && a.cluster == b.cluster &&
         (compare == Compare::outcome || a.body == b.body);
}

// A node's text ends up on terminals and in logs.
std::string printable(std::string_view text) {
  std::string shown(text.substr(0, 200));
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  return shown;
}

struct Poll {
  Votes votes;
  Polled done;
  std::size_t answered = 0;
  client::Loop::Handle grace;

  void end(std::optional<Vote> agreed) {
    grace.reset();
    if (done) std::exchange(done, nullptr)(std::move(agreed), std::exchange(votes, {}));
  }
};

}  // namespace

Vote Vote::of(Nodes& nodes, std::size_t node, std::string_view path, Answer answer) {
  if (!answer) return {.node = node, .status = std::move(answer.error())};
  if (path.starts_with("/quoratepb.Keyspaces/"))
    return {.node = node, .body = without_progress(path, *answer)};
  Vote vote{.node = node, .body = std::move(*answer)};
  wire::Fields response(vote.body);
  if (!response.next() || !response.is(1, wire::Type::bytes)) return vote;
  for (wire::Fields header(response.bytes()); header.next();) {
    if (header.is(1, wire::Type::varint)) vote.cluster = static_cast<std::uint64_t>(header.integer());
    if (header.is(3, wire::Type::varint)) vote.revision = header.integer();
    if (header.is(4, wire::Type::varint)) nodes.note_term(node, header.integer());
  }
  vote.body.erase(
      0, static_cast<std::size_t>(response.bytes().data() - vote.body.data()) + response.bytes().size());
  return vote;
}

void Votes::cast(Vote vote) {
  const auto earlier = std::ranges::find(votes_, vote.node, &Vote::node);
  if (earlier == votes_.end()) return votes_.push_back(std::move(vote));
  if (!earlier->status.ok()) *earlier = std::move(vote);
}

std::optional<Vote> Votes::agreed(const Nodes& nodes, std::size_t alike, Compare compare) const {
  if (votes_.size() < alike) return std::nullopt;
  for (const Vote& vote : votes_) {
    if (vote.abstains()) continue;
    std::vector<std::int64_t> revisions;
    for (const Vote& other : votes_) {
      if (same(vote, other, compare)) revisions.push_back(other.revision);
    }
    if (revisions.size() < alike) continue;
    if (std::cmp_greater_equal(std::ranges::count(revisions, vote.revision), nodes.witnesses())) return vote;
    if (compare == Compare::revision) continue;
    Vote merged = vote;
    merged.revision = nodes.vouched(std::move(revisions));
    return merged;
  }
  return std::nullopt;
}

Status Votes::disagreement(const Nodes& nodes) const {
  std::string text = "quorate: too few nodes gave the same answer";
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    const auto vote = std::ranges::find(votes_, node, &Vote::node);
    text += "; " + nodes.name(node) + ": ";
    if (vote == votes_.end()) {
      text += "silent";
    } else {
      text += vote->status.ok() ? "answered" : printable(vote->status.message);
    }
  }
  return {Code::unavailable, text};
}

Verdict verdict_of(Vote agreed) {
  if (agreed.status.ok()) return agreed;
  return std::unexpected(std::move(agreed.status));
}

// Slower calls run to their end: a node drops a client that cancels too many.
void poll(Nodes& nodes, const Request& request, const Rule& rule, Polled done) {
  const auto state = std::make_shared<Poll>();
  state->done = std::move(done);
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    nodes.ask(node, request, rule.patience, [&nodes, state, node, rule, path = request.path](Answer answer) {
      if (!state->done) return;
      Vote vote = Vote::of(nodes, node, path, std::move(answer));
      const bool most_answered = !vote.abstains() && ++state->answered == nodes.most();
      state->votes.cast(std::move(vote));
      auto agreed = state->votes.agreed(nodes, rule.alike, rule.compare);
      if (agreed || state->votes.all().size() == nodes.size()) return state->end(std::move(agreed));
      if (most_answered && rule.grace)
        state->grace = nodes.loop().after(*rule.grace, [&open = *state] { open.end(std::nullopt); });
    });
  }
}

void insist(Nodes& nodes, Request request, Rule rule, std::function<void(Verdict, const Votes&)> done) {
  static constexpr std::chrono::milliseconds pause{50};
  const auto deadline = client::Clock::now() + rule.patience;
  poll(nodes, request, rule,
       [&nodes, request, rule, deadline, done = std::move(done)](std::optional<Vote> agreed,
                                                                 const Votes& votes) mutable {
         if (agreed) return done(verdict_of(std::move(*agreed)), votes);
         // An honest node has lost the token. Asking again does not help, but logging in again does.
         const auto lost = std::ranges::count(votes.all(), Code::unauthenticated,
                                              [](const Vote& vote) { return vote.status.code; });
         if (std::cmp_greater_equal(lost, nodes.witnesses()))
           return done(std::unexpected(api::etcd::fault::invalid_auth_token), votes);
         rule.patience = deadline - client::Clock::now() - pause;
         if (rule.patience < pause) return done(std::unexpected(votes.disagreement(nodes)), votes);
         if (rule.grace) rule.grace = std::min(*rule.grace * 2, rule.patience);
         nodes.after(pause, [&nodes, request, rule, done] { insist(nodes, request, rule, done); });
       });
}

}  // namespace quorate::proxy
