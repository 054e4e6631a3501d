// Brings commands and queries to shards and to the sequencer until they are answered. Whoever waits too long
// for a shard removes what is in the way: a turn whose owner is gone, or a transaction without a coordinator.
#pragma once

#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "etcd/shard/host.h"

namespace quorate::shard {

template <class T>
using Or = std::expected<T, Result>;  // or what the client is told
[[nodiscard]] Result refusal(const std::string& words);
[[nodiscard]] Result no_sequencer();
[[nodiscard]] std::string describe(const Span& span);

class Reach {
 public:
  Reach(Host& its_host, Settings its_settings)
      : host(its_host),
        settings(std::move(its_settings)),
        root(static_cast<Sequencer&>(*host.model().extension())) {}

  [[nodiscard]] Instant deadline() const { return host.now() + settings.timeout; }
  [[nodiscard]] Query query_of(ShardId shard, Revision at, Question question) const;

  // Until the shard has what the query needs. With `stale`, `waiting` is given if that takes long.
  Future<Reply> ask(ShardId shard, Query query, Instant deadline, bool stale = false);
  Future<Reply> send(ShardId shard, ShardCommand command, Instant deadline);
  // Gives `done` with the outcome, `voided`, or else a status that tells why neither is known.
  Future<Reply> deliver(ShardId shard, Work work, Instant deadline);
  Future<Reply> outcome(Share share, Reply reply, bool vote, Instant deadline);  // of a command's reply
  // Turns up to there that have not arrived at the shard are void.
  Future<Reply> force(ShardId shard, Revision upto, Instant deadline);
  // Nothing if there is no answer in time. `abroad`: another keyspace's sequencer.
  Future<std::optional<RootReply>> tell(RootCommand command, Instant deadline, std::uint64_t abroad = 0);

  // The transaction is decided or aborted. Nothing if that is not known in time.
  Future<std::optional<RootReply>> resolve(Revision revision, Instant deadline);
  // Tells its shards of the outcome. Without a decision it must be aborted.
  Future<std::vector<Reply>> announce(Open open, Instant deadline);
  Future<Nothing> finish(Revision revision, ShardId held = 0);  // both, in the place of its coordinator

  // The history of a span up to `upto`, from all of these shards.
  Future<std::expected<Page, Reply>> page(std::vector<ShardId> shards, AskHistory ask, Revision upto,
                                          Revision compacted, Instant deadline);

  [[nodiscard]] Result unanswered(ShardId shard, bool may_have_happened) const;
  [[nodiscard]] bool is_silent(ShardId shard) const { return silent_.contains(shard); }

  struct Seen {
    Standing standing{};
    std::uint64_t queries = 0;  // of clients of this gateway
  };
  std::map<ShardId, Seen> seen;  // by the latest replies

  Host& host;
  const Settings settings;
  Sequencer& root;

 private:
  Reply take(ShardId shard, Host::Way way, const Bytes& answer);
  Future<Nothing> unstick(ShardId shard, Revision need, Standing standing);
  Future<Nothing> forget(Open open);

  std::set<ShardId> silent_;
  std::set<ShardId> unsticking_;
  std::set<Revision> finishing_;
};

}  // namespace quorate::shard
