// The command QUORATE: members, the protocol and backups.
#include <utility>

#include <fmt/format.h>

#include "api/redis/conversation.h"

namespace quorate::api::redis {
namespace {

constexpr std::size_t most_backups = 4;  // each keeps a whole state from being compacted
constexpr std::size_t backup_piece_bytes = 256U << 10U;

std::string members_text(const Standing& standing) {
  std::string text;
  for (const auto& member : standing.members) {
    const char* role = member.id == standing.leader ? "leader" : member.voter ? "voter" : "learner";
    text += fmt::format("{} {} {}\n", member.id, member.address, role);
  }
  return text;
}

}  // namespace

void Conversation::administer(Words words) {
  if (words.size() == 2 && is(words[1], "members"))
    return reply_.verbatim(members_text(port_.backend.standing()));
  if (words.size() == 2 && is(words[1], "snapshot")) return backup_ ? send_backup() : begin_backup();
  for (const auto& [name, kind] :
       {std::pair("learner", Change::Kind::learner), std::pair("voter", Change::Kind::voter),
        std::pair("remove", Change::Kind::remove), std::pair("protocol", Change::Kind::protocol)}) {
    if (words.size() == 3 && is(words[1], name) && !words[2].empty())
      return ask_for({kind, std::string(words[2])});
  }
  no_subcommand(
      words, "QUORATE MEMBERS, LEARNER address, VOTER address, REMOVE address, PROTOCOL name and SNAPSHOT");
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
  backup_ = std::make_unique<Backup>();
  waiting_ = true;
  port_.backend.begin_backup([this, alive = alive_](auto writer) {
    if (!*alive) return;
    if (writer) {
      backup_->writer = std::move(*writer);
      send_backup();
    } else {
      reply_.error(error_for(writer.error()));
      end_backup();
    }
    resume();
  });
}

// The next piece of the file, or null behind the last.
void Conversation::send_backup() {
  storage::BackupWriter& writer = *backup_->writer;
  if (writer.done()) {
    reply_.null();
    return end_backup();
  }
  std::string piece;
  writer.fill(piece, backup_piece_bytes);
  if (writer.flaw()) {
    reply_.error("ERR the state of this node is damaged: " + *writer.flaw());
    return end_backup();
  }
  backup_->checksum.add(piece);
  if (writer.done()) piece += backup_->checksum.sum();
  reply_.bulk(piece);
}

void Conversation::end_backup() {
  if (std::exchange(backup_, nullptr)) --port_.backups;
}

}  // namespace quorate::api::redis
