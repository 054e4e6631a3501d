#include "ethereum/service/chain_keyspace.h"

#include <spdlog/spdlog.h>

#include "admin/prometheus.h"
#include "ethereum/ledger/participant.h"
#include "ethereum/ledger/stakes.h"
#include "ethereum/service/ethereum_backup.h"
#include "ethereum/service/front.h"
#include "server/space_watch.h"

namespace quorate::server {
namespace {

namespace rpc = api::ethereum;

class ChainKeyspace final : public BareService, private rpc::Backend {
 public:
  ChainKeyspace(const Premises& premises, ledger::Participant& participant)
      : premises_(premises),
        participant_(participant),
        front_(premises,
               {.backend = *this,
                .obstacle = [this] { return obstacle().empty() ? why_finality_stands() : obstacle(); },
                .metrics = [this](std::string& out) { write_metrics(out); },
                .news = [this] { note_final_block(); }}) {}

  std::expected<void, std::string> listen() override {
    front_.listeners().show(ledger_subject(premises_.config, books(),
                                           [this](dashboard::Replica& replica) { describe_chain(replica); }));
    return front_.listen();
  }
  // Whether it has the latest block it may never know. /health tells while it is behind.
  void start(std::function<void()> ready) override {
    spdlog::info("keyspace {}: ready to serve client requests", premises_.config.name);
    ready();
  }
  void shutdown(std::function<void()> done) override { front_.shutdown(std::move(done)); }
  backup::StreamPtr begin_backup(backup::Label label) override {
    return backup_of_chain(premises_.io, participant_, std::move(label));
  }

 private:
  const models::ethereum::Books& books() const override { return participant_.books(); }
  models::ethereum::Intake& intake() override { return participant_.intake(); }
  std::string obstacle() const override { return participant_.obstacle(); }
  std::uint64_t next_timestamp() const override { return books().head()->header.timestamp; }
  void submit(const Bytes& raw, rpc::Reply reply) override {
    const std::string why = why_no_room(premises_, [this] { return participant_.state().bytes_in_use(); });
    reply(why.empty() ? rpc::answer_to(participant_.submit(raw), books())
                      : rpc::failure(rpc::Error::refused, why));
  }
  void read(replica::ReadDone done) override { done(Index()); }

  void note_final_block() {
    if (std::exchange(final_block_, participant_.books().settled()) != final_block_)
      final_since_ = std::chrono::steady_clock::now();
  }

  // Such a node still answers reads, but no payment that it takes becomes final. Finality also pauses by
  // chance, so a node that hears enough of the others gets much more time.
  [[nodiscard]] std::string why_finality_stands() {
    note_final_block();
    const ledger::Participant::Standing now = participant_.standing();
    const auto& terms = participant_.charter().terms;
    const bool outvoted =
        participant_.charter().power() != ledger::Power::work && 3 * now.heard <= 2 * now.members;
    const std::uint64_t blocks = (outvoted ? 10 : 60) + 3 * terms.depth + (outvoted ? 0 : 4 * terms.seats);
    const auto still = static_cast<std::uint64_t>((std::chrono::steady_clock::now() - final_since_) / 1ms);
    if (still < std::max<std::uint64_t>(10'000, blocks * terms.block_ms)) return {};
    return fmt::format("no block has become final for {} s; this node hears {} of the chain's {} nodes",
                       still / 1000, now.heard, now.members);
  }

  std::string syncing() const override {
    if (!participant_.catching_up()) return {};
    rpc::Object fields;
    fields.quantity("startingBlock", books().earliest())
        .quantity("currentBlock", participant_.books().settled());
    return fields.quantity("highestBlock", participant_.standing().height).end();
  }

  void describe(rpc::Object& status) const override {
    const ledger::Participant::Standing now = participant_.standing();
    const ledger::Charter& charter = participant_.charter();
    rpc::Object fields;
    fields.text("protocol", charter.chain->name).text("self", std::to_string(premises_.node.id().value));
    for (const auto& [name, number] : {std::pair<const char*, std::uint64_t>("height", now.height),
                                       {"members", now.members},
                                       {"heard", now.heard},
                                       {"earliest", books().earliest()},
                                       {"undone", now.undone},
                                       {"fetched", now.fetched},
                                       {"blockMilliseconds", charter.terms.block_ms}})
      fields.json(name, std::to_string(number));
    if (now.account) fields.data("account", now.account->view());
    if (obstacle().empty() && charter.power() == ledger::Power::work) {
      fields.json("depth", std::to_string(charter.terms.depth))
          .quantity("difficulty", books().head()->header.difficulty);
    } else if (obstacle().empty()) {
      fields.json("validators", validators(now.producers));
    }
    status.json("chain", fields.end());
  }

  // Each node is taken to have one share of the votes. Miners need no quorum.
  void describe_chain(dashboard::Replica& replica) const {
    const ledger::Participant::Standing now = participant_.standing();
    for (const Member& member : participant_.config().settings.initial.members)
      replica.seats.push_back({member.id, member.id});
    if (participant_.charter().power() != ledger::Power::work)
      replica.quorum = static_cast<std::uint32_t>(2 * replica.seats.size() / 3 + 1);
    replica.byzantine = true;
    replica.bytes = participant_.state().bytes_in_use();
    replica.quota = premises_.config.quota;
    replica.committed = replica.applied = participant_.books().settled();
    replica.rejoining = now.catching_up;
    if (now.alarm) replica.alarms.emplace_back("REORGANISED");
    replica.facts.push_back({"final block", std::to_string(participant_.books().settled())});
  }

  [[nodiscard]] std::string validators(const std::set<NodeId>& producers) const {
    rpc::List all;
    const models::ethereum::Store::View state(books().store(), participant_.books().settled());
    for (const ledger::Candidate& each : ledger::candidates_in(state)) {
      rpc::Object fields;
      fields.data("address", each.address.view()).quantity("stake", each.votes);
      fields.json("producing", producers.contains(ledger::name_of(each.address)) ? "true" : "false");
      if (participant_.charter().power() == ledger::Power::votes)
        fields.json("missed", std::to_string(each.missed));
      all.add(fields.end());
    }
    return all.end();
  }

  void change_member(const rpc::MemberChange& /*change*/, rpc::Reply reply) override {
    reply(rpc::failure(rpc::Error::refused,
                       "the nodes of a chain are those of node.peers in each node's file"));
  }
  backup::StreamPtr backup_file() override {
    return begin_backup(backup::label_for(premises_.node, premises_.config, false));
  }

  void write_metrics(std::string& out) const {
    const auto put = [&out](const char* name, const char* type, const char* help, std::uint64_t value) {
      admin::write_metric(out, name, type, help, static_cast<double>(value));
    };
    const ledger::Participant::Standing now = participant_.standing();
    put("quorate_ledger_chain_height", "gauge", "The last block of the chain, final or not.", now.height);
    put("quorate_ledger_chain_heard", "gauge", "Nodes that this one has heard of late, itself too.",
        now.heard);
    put("quorate_ledger_chain_undone_total", "counter", "Blocks that were left for a better chain.",
        now.undone);
    put("quorate_ledger_chain_alarm", "gauge", "1 if a better chain leaves out final blocks.",
        now.alarm ? 1 : 0);
  }

  const Premises premises_;
  ledger::Participant& participant_;
  std::uint64_t final_block_ = 0;
  std::chrono::steady_clock::time_point final_since_ = std::chrono::steady_clock::now();
  LedgerFront front_;
};

}  // namespace

std::unique_ptr<BareService> serve_chain(const Premises& premises, node::Stateful& group) {
  return std::make_unique<ChainKeyspace>(premises, static_cast<ledger::Participant&>(group));
}

}  // namespace quorate::server
