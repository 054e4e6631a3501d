// For tests: whole replicas under Byzantine protocols. Node 1 leads first, and is the traitor where there is
// one.
#pragma once

#include "replica/test_cluster.h"

namespace quorate::replica::testing {

namespace bl = byzantine_log;

class CheapKeys final : public Keyring {
 public:
  explicit CheapKeys(NodeId self) : self_(self) {}
  [[nodiscard]] std::vector<NodeId> held() const override { return {self_}; }
  [[nodiscard]] Bytes sign(NodeId as, std::string_view text) const override {
    return as == self_ ? mark(as, text) : Bytes();
  }
  [[nodiscard]] bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    return signature == mark(by, text);
  }

 private:
  static Bytes mark(NodeId by, std::string_view text) {
    return Bytes::adopt(std::to_string(std::hash<std::string_view>()(text) + by.value));
  }
  NodeId self_;
};

// Words in a row, and the time that it was told last.
class Diary final : public models::Model {
 public:
  void open(storage::Engine& state) override { engine_ = &state; }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override {
    if (!command.empty()) txn.put(storage::Table(1), "text", digest().str() + command.str());
    return {};
  }
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& pace) override {
    time = place.agreed_time.value_or(time);
    return begin(command, txn, pace);
  }
  void committed(Index /*index*/) override {}
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) override { return Bytes(); }
  Bytes query(const Bytes& /*request*/) override { return digest(); }
  [[nodiscard]] Bytes digest() const override {
    std::string text;
    (void)engine_->get(storage::Table(1), "text", text);
    return Bytes::adopt(std::move(text));
  }
  [[nodiscard]] Duration may_rest() const override { return due - time; }

  Duration time{};
  Duration due{};

 private:
  storage::Engine* engine_ = nullptr;
};

struct Keyspace : Replicas {
  explicit Keyspace(const std::string& protocol, bool liar = false, std::uint64_t its_seed = 0)
      : Replicas(
            4, [protocol, liar](Config& config) { set_up(config, protocol, liar); }, std::make_unique<Diary>,
            its_seed) {
    steps_a_command = 7;
  }

  static void set_up(Config& config, const std::string& protocol, bool liar);  // guard_test.cc

  Replica& at(std::size_t i) { return *(*this)[i].replica; }
  void also(const std::function<void(Config&)>& more) {  // at each start from now on
    configure = [usual = configure, more](Config& config) {
      usual(config);
      more(config);
    };
  }
  void restart_all() {
    for (std::size_t i = 0; i < size(); ++i) (*this)[i].crash();
    for (std::size_t i = 0; i < size(); ++i) restart(i);
  }
  void toggle(std::size_t asked, std::uint64_t id,
              Role role = Role::voter) {  // adds that member, or removes it
    const auto base = at(asked).status().membership.members;
    auto members = base;
    if (std::erase_if(members, [&](const auto& member) { return member.id.value == id; }) == 0)
      members.push_back({NodeId(id), role, Bytes::literal("there")});
    ask_for(asked, members, base);
  }
  void promote(std::size_t asked) {  // the last member
    const auto base = at(asked).status().membership.members;
    auto members = base;
    members.back().role = Role::voter;
    ask_for(asked, members, base);
  }
  void ask_for(std::size_t asked, const std::vector<Member>& members, const std::vector<Member>& base) {
    at(asked).reconfigure((*this)[asked].env, members,
                          [this](const Outcome<Bytes>& outcome) {
                            changes.emplace_back(outcome ? "done" : to_string(outcome.error()));
                          },
                          base);
  }
  void traitor_signs(const SignedEntry& entry) {
    at(0).protocol().step((*this)[0].env, Ask<rl::Request>{rl::Propose{1U << 30U, {codec::encode(entry)}}});
  }
  void traitor_says(const Frame& frame) {
    for (std::uint64_t to = 2; to <= size(); ++to) deliver(NodeId(1), NodeId(to), codec::encode(frame));
  }
  // All that a trusting replica would believe.
  void traitor_tries_everything() {
    const auto status = at(0).status();
    const std::uint64_t now = status.generation.number;
    const Command forged{{NodeId(2), 1000, 1}, 0, Bytes::literal("forged forged ")};
    const Bytes batch = codec::encode(CommandBatch{{forged}});
    traitor_signs({NodeId(1), {}, batch});
    traitor_signs({NodeId(2), {}, batch});
    traitor_says(Forward{{forged}});
    traitor_says(Standing{now + 1, now + 1, false});
    traitor_says(GenerationBegun{now + 1});
    traitor_says(Rest{now, {{Epoch(1), status.committed.next(), EntryKind::payload, batch}}, true});
    const AppliedPoint far{status.committed + 1000, Epoch(1), status.membership};
    traitor_says(SnapshotChunk{1,
                               {},
                               {far.index, far.epoch, {}, {}},
                               0,
                               {{0, Bytes::copy(applied_key), codec::encode(far)}},
                               true,
                               0,
                               now + 1});
  }
  static void forge_rows(Bytes& bytes) {
    auto frame = codec::decode<Frame>(bytes).value();
    auto* chunk = std::get_if<SnapshotChunk>(&frame);
    if (chunk == nullptr) return;
    for (auto& row : chunk->rows) {
      if (row.table == 1) row.value = Bytes::adopt("X" + row.value.str().substr(1));
    }
    bytes = codec::encode(frame);
  }
};

}  // namespace quorate::replica::testing
