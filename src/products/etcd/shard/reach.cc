#include "etcd/shard/reach.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "etcd/shard/history.h"
#include "etcd/shard/party.h"

namespace quorate::shard {
namespace {

using replica::Failure;

constexpr Duration longest_pause = 20ms;
constexpr std::size_t most_endings_forced = 4096;

bool may_have_happened(Failure failure) {
  return failure == Failure::timed_out || failure == Failure::stopping;
}

// Keys are users' bytes, and this goes into messages and logs.
std::string shown(std::string_view key) {
  constexpr std::size_t longest = 64;
  std::string text = "\"";
  for (const char c : key.substr(0, longest))
    text += c < ' ' || c > '~' || c == '"' || c == '\\'
                ? fmt::format("\\x{:02x}", static_cast<unsigned char>(c))
                : std::string(1, c);
  return text + (key.size() > longest ? "\"..." : "\"");
}

}  // namespace

Result refusal(const std::string& words) { return {Error::refused, 0, Bytes::copy("quorate: " + words)}; }
Result no_sequencer() { return {Error::unavailable, 0, Bytes::literal("etcdserver: request timed out")}; }

std::string describe(const Span& span) {
  if (span.begin.empty()) return span.end.empty() ? "all keys" : "keys before " + shown(span.end);
  return "keys from " + shown(span.begin) + (span.end.empty() ? " on" : " before " + shown(span.end));
}

Result Reach::unanswered(ShardId shard, bool happened) const {
  const Shard* known = root.find(shard);
  return {Error::unavailable, 0,
          Bytes::copy(fmt::format("quorate: shard {}{} does not answer; {}", shard,
                                  known != nullptr ? " (" + describe(known->span) + ")" : "",
                                  happened ? "the write may have been carried out" : "nothing was written"))};
}

Query Reach::query_of(ShardId shard, Revision at, Question question) const {
  const Shard* known = root.find(shard);
  return {at, known != nullptr ? std::min(at, known->last) : at, root.compacted(), std::move(question)};
}

Reply Reach::take(ShardId shard, Host::Way way, const Bytes& answer) {
  Reply reply = codec::decode<Reply>(answer).value_or(Reply{Status::malformed});
  if (way != Host::Way::nearest) silent_.erase(shard);
  if (!root.knows(shard)) return reply;
  Standing& known = seen[shard].standing;
  if (reply.standing.closed >= known.closed) known = reply.standing;
  return reply;
}

Future<Reply> Reach::ask(ShardId shard, Query query, Instant deadline, bool stale) {
  const Bytes request = codec::encode(query);
  const Instant begun = host.now();
  Instant moved = begun;
  std::pair<Revision, Revision> furthest;
  Host::Way way = Host::Way::nearest;
  for (Duration pause{};; pause = std::clamp<Duration>(2 * pause, 500us, longest_pause)) {
    const Host::Answer answer = co_await host.send(shard, way, request);
    if (answer) {
      Reply reply = take(shard, way, *answer);
      if (reply.status != Status::waiting) co_return reply;
      if (stale && host.now() - begun >= settings.patience / 2) co_return reply;
      const std::pair stands(reply.standing.closed, reply.standing.held);
      if (stands > furthest) {
        furthest = stands;
        moved = host.now();
      } else if (host.now() - moved >= settings.patience) {
        moved = host.now();
        unstick(shard, query.need, reply.standing);
      }
    } else if (!root.knows(shard)) {
      co_return Reply{Status::gone};
    } else {
      silent_.insert(shard);
    }
    if (host.now() >= deadline) co_return Reply{Status::silent};
    if (pause != Duration()) co_await host.after(pause);
    if (!stale) way = Host::Way::fresh;
  }
}

Future<Reply> Reach::send(ShardId shard, ShardCommand command, Instant deadline) {
  const Bytes request = codec::encode(command);
  command = SweepOn();  // its bytes are not kept twice
  bool doubt = false;
  for (;;) {
    const Host::Answer answer = co_await host.send(shard, Host::Way::command, request);
    Reply reply = answer ? take(shard, Host::Way::command, *answer)
                         : Reply{root.knows(shard) ? Status::silent : Status::gone};
    reply.doubt = doubt = doubt || (!answer && may_have_happened(answer.error()));
    if (reply.status != Status::silent) co_return reply;
    silent_.insert(shard);
    if (host.now() >= deadline) co_return reply;
    co_await host.after(longest_pause);
  }
}

Future<Reply> Reach::deliver(ShardId shard, Work work, Instant deadline) {
  const Share share{shard, work.turn};
  const bool vote = std::holds_alternative<Prepare>(work.job);
  Deliver command{.sweep = root.floor(shard)};
  command.works.push_back(std::move(work));
  Reply reply = co_await send(shard, std::move(command), deadline);
  // A turn is taken at most once. If it was over before this was sent, then without it.
  if ((reply.status == Status::passed || reply.status == Status::gone) && !reply.doubt)
    co_return Reply{Status::voided};
  reply = co_await outcome(share, std::move(reply), vote, deadline);
  co_return reply;
}

Future<Reply> Reach::outcome(Share share, Reply reply, bool vote, Instant deadline) {
  if (reply.status != Status::waiting && reply.status != Status::passed) co_return reply;
  Query query{.need = share.turn.after, .question = AskOutcome{share.turn.first, vote}};
  reply = co_await ask(share.shard, std::move(query), deadline);
  reply.doubt = reply.status != Status::voided;
  co_return reply;
}

// The end of a lease is never void, so it goes along.
Future<Reply> Reach::force(ShardId shard, Revision upto, Instant deadline) {
  Deliver command{.force = upto, .sweep = root.floor(shard)};
  if (const auto endings = root.endings().find(shard); endings != root.endings().end()) {
    for (const auto& [revision, work] : endings->second) {
      if (revision > upto) break;
      if (command.works.size() == most_endings_forced) {
        command.force = revision - 1;
        break;
      }
      command.works.push_back(work);
    }
  }
  return send(shard, std::move(command), deadline);
}

Future<Nothing> Reach::unstick(ShardId shard, Revision need, Standing standing) {
  if (standing.held != 0) {
    finish(standing.held, shard);
  } else if (standing.closed != 0 && standing.closed < need && unsticking_.insert(shard).second) {
    co_await force(shard, need, deadline());
    unsticking_.erase(shard);
  }
  co_return Nothing();
}

Future<std::optional<RootReply>> Reach::tell(RootCommand command, Instant deadline, std::uint64_t abroad) {
  const Bytes request = etcd::command(etcd::Op::extension, codec::encode(command).view());
  bool doubt = false;
  for (;;) {
    Future<Host::Answer> sent = abroad == 0 ? host.propose(request) : host.send_abroad(abroad, request);
    const Host::Answer answer = co_await sent;
    if (answer) {
      const Result result = codec::decode<Result>(*answer).value_or(Result());
      RootReply reply = codec::decode<RootReply>(result.body).value_or(RootReply());
      reply.doubt = doubt;
      co_return reply;
    }
    if (abroad != 0 && answer.error() == Failure::invalid) co_return RootReply();
    doubt = doubt || may_have_happened(answer.error());
    if (host.now() >= deadline) co_return std::nullopt;
    co_await host.after(longest_pause);
  }
}

// ---- Transactions.

Future<std::optional<RootReply>> Reach::resolve(Revision revision, Instant deadline) {
  RootCommand command = Resolve{revision};
  auto own = co_await tell(command, deadline);
  if (!own || !own->open || own->open->decision || !own->open->pledge) co_return own;
  const Foreign leader = own->open->pledge->leader;
  command = Resolve{leader.revision, own->open->secret};
  const auto theirs = co_await tell(command, deadline, leader.keyspace);
  if (!theirs) co_return std::nullopt;
  const bool committed = theirs->open && theirs->open->decision;
  command = Follow{revision, own->open->secret, committed, committed && theirs->open->decision->succeeded};
  own = co_await tell(command, deadline);
  co_return own;
}

Future<std::vector<Reply>> Reach::announce(Open open, Instant deadline) {
  Party party = Party::coordinator(settings.commit, open.decision ? open.decision->records : Records());
  if (!open.decision) {
    party.begin(std::vector<Bytes>(open.shares.size()));
    party.lose_patience();
  }
  std::vector<Future<Reply>> sent;
  for (std::size_t i = 0; i < open.shares.size(); ++i) {
    Conclude conclude{open.shares[i].turn, party.message_to_share(i),
                      open.decision ? open.decision->taken[i] : ""};
    sent.push_back(send(open.shares[i].shard, std::move(conclude), deadline));
  }
  std::vector<Reply> replies = co_await all_of(std::move(sent));
  const auto unaware = [](const Reply& reply) {
    return reply.status == Status::silent || reply.status == Status::malformed;
  };
  if (open.decision && std::ranges::none_of(replies, unaware)) forget(std::move(open));
  co_return replies;
}

// A keyspace that asked after this would be told that it is aborted.
Future<Nothing> Reach::forget(Open open) {
  for (const Foreign& follower : open.followers) {
    const RootCommand command = Follow{follower.revision, open.secret, true, open.decision->succeeded};
    const auto told = co_await tell(command, deadline(), follower.keyspace);
    if (!told) co_return Nothing();
  }
  const RootCommand command = Forget{open.revision};
  co_await tell(command, deadline());
  co_return Nothing();
}

Future<Nothing> Reach::finish(Revision revision, ShardId held) {
  if (!finishing_.insert(revision).second) co_return Nothing();
  const auto resolved = co_await resolve(revision, deadline());
  finishing_.erase(revision);
  if (!resolved || (!resolved->open && held == 0)) co_return Nothing();
  Open open{.revision = revision, .shares = {{held, {revision - 1, revision, revision}}}};
  if (resolved->open) open = *resolved->open;
  // One try: whoever still waits comes again.
  co_await announce(std::move(open), host.now());
  co_return Nothing();
}

Future<std::expected<Page, Reply>> Reach::page(std::vector<ShardId> shards, AskHistory history, Revision upto,
                                               Revision compacted, Instant deadline) {
  std::vector<Future<Reply>> asked;
  for (const ShardId shard : shards) {
    Query query = query_of(shard, upto, history);
    query.compacted = compacted;
    asked.push_back(ask(shard, std::move(query), deadline));
  }
  std::vector<Reply> replies = co_await all_of(std::move(asked));
  std::vector<Page> pages;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    Reply& reply = replies[i];
    auto decoded = codec::decode<Page>(reply.body);
    if (reply.status != Status::done || !decoded) {
      reply.body = codec::encode(unanswered(shards[i], false));
      co_return std::unexpected(std::move(reply));
    }
    pages.push_back(*std::move(decoded));
  }
  co_return merge_pages(std::move(pages));
}

}  // namespace quorate::shard
