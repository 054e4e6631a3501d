// Three nodes of a commit protocol, for tests and the fuzzer. The caller decides what arrives, what becomes
// durable, whose time runs out and who crashes. Every step is judged.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/atomic_commit.h"
#include "core/choices.h"

namespace quorate::commit {

class TestCluster {
 public:
  static constexpr std::uint64_t size = 3;
  struct Letter {
    std::uint64_t from = 0;
    std::uint64_t to = 0;
    Bytes message;
  };
  struct Transaction {
    std::vector<std::uint64_t> nodes;
    std::set<std::uint64_t> yes{};
    std::map<std::uint64_t, bool> outcomes{};  // 0: what the client was told
  };
  struct Node {
    std::unique_ptr<atomic_commit::Protocol> protocol;
    Recovered disk;
    std::vector<Persist> unsynced;
    Ticket durable;
    std::deque<Effect<Bytes, atomic_commit::Event>> gated;
    std::optional<SetTimer> timer;
    std::set<std::size_t> in_doubt;
    bool refuses = false;
  };

  explicit TestCluster(atomic_commit::Factory make, std::map<std::string, std::string> options = {})
      : make_(std::move(make)), options_(std::move(options)) {
    for (std::uint64_t id = 1; id <= size; ++id) restart(id);
  }

  std::size_t begin(std::uint64_t at, const std::vector<std::uint64_t>& parts) {
    atomic_commit::Begin asked{transactions.size(), {}};
    for (const std::uint64_t id : parts)
      asked.parts.push_back({NodeId(id), Bytes::copy(std::to_string(transactions.size()))});
    transactions.push_back({parts});
    step(at, Ask<atomic_commit::Request>{std::move(asked)});
    return transactions.size() - 1;
  }
  void deliver(const Letter& letter) { step(letter.to, Receive<Bytes>{NodeId(letter.from), letter.message}); }
  void sync(std::uint64_t id) {
    Node& node = nodes[id];
    if (node.unsynced.empty()) return;
    for (const Persist& persist : std::exchange(node.unsynced, {})) {
      node.durable = persist.ticket;
      for (const Write& write : persist.writes) {
        const auto& [key, value] = std::get<PutRecord>(write);
        value.empty() ? void(node.disk.records.erase(key)) : void(node.disk.records[key] = value);
      }
    }
    step(id, Persisted{node.durable});
  }
  void time_out(std::uint64_t id) {
    const auto timer = std::exchange(nodes[id].timer, std::nullopt);
    if (!timer) return;
    now_ = std::max(now_, timer->at);
    step(id, TimerFired{timer->id});
  }
  void restart(std::uint64_t id) {
    Node& node = nodes[id];
    Recovered disk = std::move(node.disk);
    node = Node();
    node.disk = std::move(disk);
    node.protocol = make_(
        {.self = NodeId(id), .members = {NodeId(1), NodeId(2), NodeId(3)}, .faulty = 1, .options = options_},
        node.disk);
    Env env{now_, rng_};
    node.protocol->start(env);
    carry_out(id);
  }

  // Until nothing is on its way. No time passes.
  template <class Lost>
  void flow(Lost lost) {
    do {
      for (const Letter& letter : std::exchange(network, {})) {
        if (!lost(letter)) deliver(letter);
      }
      for (std::uint64_t id = 1; id <= size; ++id) sync(id);
    } while (!network.empty() ||
             std::ranges::any_of(nodes, [](const auto& each) { return !each.second.unsynced.empty(); }));
  }
  void flow() {
    flow([](const Letter&) { return false; });
  }
  // All is well from now on, so no part may stay in doubt.
  void heal() {
    const auto blocked = [](const auto& each) { return !each.second.in_doubt.empty(); };
    for (int round = 0; round < 1000; ++round) {
      flow();
      if (round >= 8 && std::ranges::none_of(nodes, blocked)) return;
      time_out(1 + static_cast<std::uint64_t>(round) % size);
    }
    fail("a part is blocked");
  }

  // Any schedule. Once a message is damaged, only the invariants of each node are judged.
  void play(Choices& choices) {
    while (!choices.empty() && failure.empty()) {
      const std::uint8_t what = choices.byte();
      const std::uint64_t id = 1 + choices.below(size);
      if (what < 130) {
        if (!network.empty()) carry(what, choices);
      } else if (what < 195) {
        sync(id);
      } else if (what < 225) {
        time_out(id);
      } else if (what < 240) {
        std::vector<std::uint64_t> parts;
        for (std::uint64_t each = 1, chosen = choices.byte(); each <= size; ++each) {
          if ((chosen >> each & 1U) != 0) parts.push_back(each);
        }
        begin(id, parts);
      } else if (what < 252) {
        restart(id);
      } else {
        nodes[id].refuses = !nodes[id].refuses;
      }
    }
    if (!damaged_) heal();
  }

  std::map<std::uint64_t, Node> nodes;
  std::vector<Letter> network;
  std::vector<Transaction> transactions;
  bool judges_agreement = true;  // not where a protocol rests on time
  std::string failure;

 private:
  void fail(const std::string& what) { failure = failure.empty() ? what : failure; }

  void carry(std::uint8_t how, Choices& choices) {
    const auto at = network.begin() + static_cast<std::ptrdiff_t>(choices.below(network.size()));
    Letter letter = *at;
    if (how >= 10) network.erase(at);  // else it comes twice
    if (how == 10) {
      std::string text = letter.message.str();
      const std::size_t where = choices.below(text.size());
      text[where] = static_cast<char>(choices.number());
      letter.message = Bytes::adopt(std::move(text));
      damaged_ = true;
    }
    if (how < 120) deliver(letter);
  }

  void step(std::uint64_t id, atomic_commit::Protocol::In input) {
    Env env{now_, rng_};
    nodes[id].protocol->step(env, std::move(input));
    carry_out(id);
  }

  void carry_out(std::uint64_t id) {
    Node& node = nodes[id];
    if (const auto broken = node.protocol->check_invariants()) fail(*broken);
    auto effects = std::exchange(node.gated, {});
    for (auto& effect : node.protocol->take()) effects.push_back(std::move(effect));
    std::vector<atomic_commit::Event> events;
    for (auto& effect : effects) {
      const auto* send = std::get_if<Send<Bytes>>(&effect);
      const auto* emit = std::get_if<Emit<atomic_commit::Event>>(&effect);
      if ((send != nullptr && send->after > node.durable) ||
          (emit != nullptr && emit->after > node.durable)) {
        node.gated.push_back(std::move(effect));
        continue;
      }
      if (send != nullptr && nodes.contains(send->to.value))
        network.push_back({id, send->to.value, send->message});
      if (emit != nullptr) events.push_back(emit->event);
      if (const auto* persist = std::get_if<Persist>(&effect)) node.unsynced.push_back(*persist);
      if (const auto* timer = std::get_if<SetTimer>(&effect)) node.timer = *timer;
    }
    for (const atomic_commit::Event& event : events) happened(id, event);
  }

  void happened(std::uint64_t id, const atomic_commit::Event& event) {
    Node& node = nodes[id];
    const auto number = [this](const Bytes& work) { return damaged_ ? 0 : std::stoul(work.str()); };
    if (const auto* asked = std::get_if<atomic_commit::AskVote>(&event)) {
      if (!node.refuses) {
        transactions.at(number(asked->work)).yes.insert(id);
        node.in_doubt.insert(number(asked->work));
      }
      step(id, Ask<atomic_commit::Request>{atomic_commit::Vote{asked->id, !node.refuses, asked->work}});
    } else if (const auto* doubt = std::get_if<atomic_commit::InDoubt>(&event)) {
      node.in_doubt.insert(number(doubt->work));
    } else if (const auto* outcome = std::get_if<atomic_commit::Outcome>(&event)) {
      node.in_doubt.erase(number(outcome->log));
      judge(transactions.at(number(outcome->log)), id, outcome->committed);
      step(id, Ask<atomic_commit::Request>{atomic_commit::Done{outcome->id}});
    } else {
      const auto& ended = std::get<atomic_commit::Ended>(event);
      judge(transactions.at(ended.tag), 0, ended.committed);
    }
  }

  void judge(Transaction& transaction, std::uint64_t id, bool committed) {
    if (damaged_) return;
    if (committed && transaction.yes.size() != transaction.nodes.size()) fail("a commit without every vote");
    for (const auto& [other, its] : transaction.outcomes) {
      if (judges_agreement && its != committed) fail("a transaction has two outcomes");
    }
    transaction.outcomes[id] = committed;
  }

  atomic_commit::Factory make_;
  std::map<std::string, std::string> options_;
  Rng rng_{1};
  Instant now_{std::chrono::hours(1)};
  bool damaged_ = false;
};

}  // namespace quorate::commit
