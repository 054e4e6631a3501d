// For tests: a log in memory, and the keys of all its members.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "crypto/key.h"
#include "proof/audit.h"
#include "proof/log.h"
#include "proof/receipt.h"
#include "storage/memory_engine.h"

namespace quorate::proof::testing {

inline crypto::Key key_of(std::uint64_t member) {
  return crypto::Key::from_seed(big_endian(member, 32)).value();
}

inline std::vector<NodeId> nodes(const std::vector<std::uint64_t>& members) {
  return {members.begin(), members.end()};
}

struct TestLog {
  TestLog() { log.open(*engine, applied); }
  // Members 1 to 3 sign.
  explicit TestLog(std::uint64_t keep) : TestLog() {
    for (std::uint64_t member = 1; member <= 3; ++member) enrol(member, keep);
    nominate({1, 2, 3});
  }

  void settle() { log.settle(applied = applied.next(), txn); }
  void move(std::uint64_t by, const Motion& motion) {
    log.move(command_of(motion), {NodeId(by), applied.next(), among_liars}, txn);
    settle();
  }
  void enrol(std::uint64_t member, std::uint64_t keep = 0) {
    move(member, Enrol{key_of(member).public_bytes(), keep, "test", "secret"});
  }
  void nominate(const std::vector<std::uint64_t>& voters) {
    move(voters.front(), Nominate{log.roll().nominations, nodes(voters)});
  }
  void endorse(std::uint64_t by) {
    move(by, Endorse{log.roll().nominations, key_of(by).sign(to_text(log.roll().nominated.value()))});
  }
  void append(std::uint64_t count, const std::string& word = "c") {
    for (; count != 0; --count) log.append(word + std::to_string(log.tree().size()), "ok", txn);
    settle();
  }

  [[nodiscard]] Keys keys() const { return parse_keys(log.keys()).value(); }
  [[nodiscard]] std::string signed_by(const std::vector<std::uint64_t>& members) const {
    Note note{to_text(log.checkpoint(log.tree().size()).value()), {}};
    for (const std::uint64_t member : members) {
      const std::string name = log.roll().signers.value().name_of(member);
      note.signatures.push_back(
          {name, key_id(name, key_of(member).public_bytes()), key_of(member).sign(note.text)});
    }
    return to_text(note);
  }
  [[nodiscard]] Receipt receipt(std::uint64_t index) const {
    return {.salt = log.salt(index),
            .outcome = "ok",
            .command = "c" + std::to_string(index),
            .keys = log.keys(),
            .index = index,
            .path = inclusion_proof(log.tree().subtrees(), index, log.tree().size()).value(),
            .checkpoint = signed_by(signing)};
  }
  [[nodiscard]] Fetch server() const {
    return [this](const std::string& path) -> std::expected<std::string, Unfetched> {
      if (path == "keys") return log.keys();
      if (path == "checkpoint") return signed_by(signing);
      if (auto tile = log.tree().read(parse_tile_path(path).value())) return *std::move(tile);
      return std::unexpected(Unfetched{"not here", true});
    };
  }

  storage::MemoryHome home;
  std::unique_ptr<storage::Engine> engine = home.open_live().value();
  storage::Transaction txn{*engine};
  Index applied;
  Log log;
  std::optional<std::vector<NodeId>> among_liars;
  std::vector<std::uint64_t> signing = {1, 2};
};

}  // namespace quorate::proof::testing
