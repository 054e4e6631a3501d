// MULTI collects commands here, and EXEC sends them as one request. No other node knows of a WATCH before.
#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "redis/api/conversation.h"

namespace quorate::api::redis {
namespace {

constexpr std::size_t bytes_of_a_watch = 16;  // beside its key

}  // namespace

void Conversation::multi(Words /*words*/) {
  if (transaction_) return reply_.error("ERR MULTI calls can not be nested");
  transaction_ = Transaction();
  reply_.ok();
}

void Conversation::add_to_transaction(std::string_view command, unsigned flags) {
  const std::size_t most = port_.settings.max_request_bytes;
  if (transaction_->commands.size() + command.size() + watching_.bytes > most)
    return refuse(fmt::format("ERR a transaction may have at most {} bytes (max_request_bytes)", most));
  if (!transaction_->refused) models::redis::pack(transaction_->commands, command);
  transaction_->flags |= flags & ~models::redis::flag::blocks;
  reply_.status("QUEUED");
}

void Conversation::exec(Words /*words*/) {
  if (!transaction_) return reply_.error("ERR EXEC without MULTI");
  Transaction all = *std::exchange(transaction_, std::nullopt);
  Watching watched = std::exchange(watching_, {});
  if (all.refused) return reply_.error("EXECABORT Transaction discarded because of previous errors.");
  if (watched.failed) return reply_.null_array();
  const std::size_t bytes = all.commands.size() + watched.bytes;
  enqueue({Request::Kind::transaction, database_, reply_.resp3, Bytes::adopt(std::move(all.commands)),
           std::move(watched.keys)},
          all.flags, bytes);
}

void Conversation::discard(Words /*words*/) {
  if (!transaction_) return reply_.error("ERR DISCARD without MULTI");
  transaction_.reset();
  watching_ = {};
  reply_.ok();
}

void Conversation::watch(Words words) {
  if (transaction_) return reply_.error("ERR WATCH inside MULTI is not allowed");
  const std::size_t bytes = reader_.packed().size() + bytes_of_a_watch * words.size();
  const std::size_t most = port_.settings.max_request_bytes;
  if (watching_.bytes + bytes > most) {
    watching_.failed = true;
    return reply_.error(fmt::format("ERR watched keys may have at most {} bytes (max_request_bytes)", most));
  }
  watching_.bytes += bytes;
  waiting_ = true;
  enqueue({Request::Kind::watch, database_, reply_.resp3, Bytes::copy(reader_.packed())},
          models::redis::flag::reads, reader_.packed().size());
}

void Conversation::note_watched(const Bytes& reply) {
  auto seen = models::redis::watched_in(reply);
  if (seen) std::ranges::move(*seen, std::back_inserter(watching_.keys));
  if (!seen) watching_.failed = true;
  settle_first(Bytes::literal("+OK\r\n"));
}

}  // namespace quorate::api::redis
