// The command QUORATE: members, the protocol and backups.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "redis/api/conversation.h"

namespace quorate::api::redis {
namespace {

constexpr std::size_t most_backups = 4;  // each keeps a whole state from being compacted

std::string members_text(const Standing& standing) {
  std::string text;
  for (const auto& member : standing.members) {
    const char* role = member.id == standing.leader ? "leader" : member.voter ? "voter" : "learner";
    text += fmt::format("{} {} {}{}\n", member.id, member.address, role, member.note);
  }
  return text;
}

}  // namespace

void Conversation::administer(Words words) {
  if (words.size() == 2 && is(words[1], "members"))
    return reply_.verbatim(members_text(port_.backend.standing()));
  if (words.size() == 2 && is(words[1], "snapshot")) return backup_ ? send_backup() : begin_backup();
  if ((words.size() == 2 || words.size() == 4 || words.size() == 5) && is(words[1], "quorum"))
    return quorum(words);
  for (const auto& [name, kind] :
       {std::pair("learner", Change::Kind::learner), std::pair("voter", Change::Kind::voter),
        std::pair("remove", Change::Kind::remove), std::pair("protocol", Change::Kind::protocol)}) {
    if (words.size() == 3 && is(words[1], name) && !words[2].empty())
      return ask_for({kind, std::string(words[2])});
  }
  no_subcommand(
      words,
      "QUORATE MEMBERS, LEARNER address, VOTER address, REMOVE address, PROTOCOL name, QUORUM [[n] r "
      "w] and SNAPSHOT");
}

void Conversation::quorum(Words words) {
  if (!port_.settings.merges)
    return reply_.error("ERR only a keyspace with protocol gossip has N, R and W. This one is linearizable");
  const Standing standing = port_.backend.standing();
  if (words.size() == 2) {
    reply_.array(3);
    const std::uint32_t n = n_ != 0 ? std::min<std::uint32_t>(n_, standing.n) : standing.n;
    for (const std::uint32_t each : {n, r_ != 0 ? r_ : standing.r, w_ != 0 ? w_ : standing.w})
      reply_.count(each);
    return;
  }
  const std::int64_t n = words.size() == 5 ? models::redis::integer_of(words[2]).value_or(0) : standing.n;
  if (n < 1 || n > standing.n) {
    return reply_.error(fmt::format(
        "ERR N must be a number from 1 to that of the keyspace, which is {}. For more, change its options.n",
        standing.n));
  }
  const std::int64_t r = models::redis::integer_of(words[words.size() - 2]).value_or(0);
  const std::int64_t w = models::redis::integer_of(words[words.size() - 1]).value_or(0);
  if (std::min(r, w) < 1 || std::max(r, w) > n)
    return reply_.error(fmt::format("ERR R and W must be numbers from 1 to N, which is {}", n));
  n_ = static_cast<std::uint8_t>(words.size() == 5 ? n : 0);
  r_ = static_cast<std::uint8_t>(r);
  w_ = static_cast<std::uint8_t>(w);
  reply_.ok();
}

// The answer has come, from within hear() or later. A flush goes on with the commands behind it.
void Conversation::resume() {
  waiting_ = false;
  send_reply();
}

void Conversation::ask_for(const Change& change) {
  waiting_ = true;
  port_.backend.change(change, [this, alive = alive_](const std::expected<void, std::string>& changed) {
    if (!*alive) return;
    changed ? reply_.ok() : reply_.error("ERR " + changed.error());
    resume();
  });
}

void Conversation::begin_backup() {
  if (port_.backups == most_backups)
    return reply_.error("TRYAGAIN Too many snapshots are being taken at this node");
  ++port_.backups;
  backup_ = port_.backend.backup_file(port_.backend.backup_label());
  backup_sent_ = false;
  send_backup();
}

// The next piece of the file, or null after the last.
void Conversation::send_backup() {
  if (backup_sent_) {
    reply_.null();
    return end_backup();
  }
  waiting_ = true;
  backup_->next([this](const backup::Next& piece) {
    if (piece) {
      backup_sent_ = piece->last;
      reply_.bulk(piece->bytes);
    } else {
      const bool damaged = piece.error().kind == backup::Error::Kind::damaged;
      reply_.error((damaged ? "ERR " : "CLUSTERDOWN ") + piece.error().message);
      end_backup();
    }
    resume();
  });
}

void Conversation::end_backup() {
  if (std::exchange(backup_, nullptr)) --port_.backups;
}

}  // namespace quorate::api::redis
