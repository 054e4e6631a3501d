#include "ethereum/service/ethereum_keyspace.h"

#include <fmt/format.h>

#include "consul/service/consul_servers.h"
#include "ethereum/api/sequencer.h"
#include "ethereum/service/ethereum_config.h"
#include "ethereum/service/front.h"
#include "server/logless.h"
#include "server/space_watch.h"

namespace quorate::server {
namespace {

namespace rpc = api::ethereum;

std::expected<models::ethereum::Genesis, std::string> genesis_for_log(const std::string& path,
                                                                      std::uint64_t most_bytes) {
  auto genesis = genesis_in(path);
  if (!genesis) return genesis;
  if (genesis->terms)
    return std::unexpected(one_line(path + ": config.quorate is for chains, and not for a log"));
  if (genesis->encoded().size() < most_bytes) return genesis;
  return std::unexpected(
      one_line(fmt::format("{}: it takes {} bytes in the log; raise keyspace.max_request_bytes above that",
                           path, genesis->encoded().size())));
}

// Nothing: it takes that of the other members.
std::expected<std::optional<models::ethereum::Genesis>, std::string> own_genesis(const Keyspace& config) {
  const Ethereum& own = *config.ethereum;
  if (!own.key_file.empty() || !own.miner.empty() || own.hash_rate != 0 || own.keep_blocks != 0)
    return std::unexpected("key_file, miner, hash_rate and keep_blocks are for chains, and not for a log");
  if (own.development) return models::ethereum::development_genesis();
  if (own.genesis.empty()) return std::nullopt;
  auto read = genesis_for_log(own.genesis, config.max_request_bytes);
  if (!read) return std::unexpected(read.error());
  return *std::move(read);
}

class EthereumKeyspace final : public Service, private rpc::Backend {
 public:
  explicit EthereumKeyspace(const Served& served)
      : served_(served),
        model_(static_cast<models::ethereum::EthereumModel&>(served.keyspace.model())),
        intake_(model_),
        sequencer_(served.io(),
                   {model_, [this] { return served_.keyspace.byzantine(); },
                    [this](Bytes command, replica::Done done) {
                      served_.keyspace.propose(std::move(command), std::move(done));
                    }},
                   intake_, served.config.name),
        front_(served.premises(), {.backend = *this,
                                   .obstacle = [this] { return obstacle(); },
                                   .news = [this] { sequencer_.propose(); }}) {}

  std::expected<void, std::string> listen() override {
    auto own = own_genesis(served_.config);
    if (!own) return std::unexpected("keyspace '" + served_.config.name + "': " + own.error());
    genesis_ = *std::move(own);
    front_.listeners().show(ledger_subject(served_.config, model_, [this](dashboard::Replica& replica) {
      replica.bytes = served_.keyspace.engine().bytes_in_use();
      replica.quota = served_.config.quota;
    }));
    return front_.listen();
  }

  void start(std::function<void()> ready) override {
    sequencer_.start(std::exchange(genesis_, std::nullopt));
    front_.listeners().await_leader(std::move(ready));
  }

  void shutdown(std::function<void()> done) override {
    sequencer_.stop();
    front_.shutdown(std::move(done));
  }

  runtime::Keyspace& keyspace() override { return served_.keyspace; }

 private:
  const models::ethereum::Books& books() const override { return model_; }
  models::ethereum::Intake& intake() override { return intake_; }
  std::string obstacle() const override { return sequencer_.obstacle(); }
  std::uint64_t next_timestamp() const override { return sequencer_.next_timestamp(); }
  void submit(const Bytes& raw, rpc::Reply reply) override {
    const std::string why = why_no_room(served_, [this] { return served_.keyspace.engine().bytes_in_use(); });
    why.empty() ? sequencer_.submit(raw, std::move(reply)) : reply(rpc::failure(rpc::Error::refused, why));
  }
  void read(replica::ReadDone done) override {
    served_.keyspace.read(replicated_log::ReadMode::lease, std::move(done));
  }

  void describe(rpc::Object& status) const override {
    const api::consul::Standing now = standing_of(served_);
    rpc::List members;
    for (const auto& each : now.servers) {
      rpc::Object member;
      member.text("id", std::to_string(each.id.value)).text("address", each.address);
      members.add(member.json("voter", each.voter ? "true" : "false").end());
    }
    rpc::Object fields;
    fields.text("protocol", served_.keyspace.protocol_name())
        .text("self", std::to_string(served_.keyspace.self().value));
    fields.json("leader", now.leader.none() ? "null" : rpc::json_text(std::to_string(now.leader.value)));
    fields.json("term", std::to_string(now.term))
        .json("applied", std::to_string(served_.keyspace.status().applied.value));
    status.json("log", fields.json("members", members.end()).end());
  }

  void change_member(const rpc::MemberChange& change, rpc::Reply reply) override {
    change_server(served_, {change.address, "", change.remove, change.voter},
                  [reply = std::move(reply)](const std::expected<void, std::string>& changed) {
                    reply(changed ? rpc::Answer("true") : rpc::failure(rpc::Error::refused, changed.error()));
                  });
  }

  backup::StreamPtr backup_file() override {
    return begin_backup(backup::label_for(served_.node, served_.config, false));
  }

  const Served served_;
  models::ethereum::EthereumModel& model_;
  models::ethereum::Intake intake_;
  rpc::Sequencer sequencer_;
  std::optional<models::ethereum::Genesis> genesis_;  // from listen() to start()
  LedgerFront front_;
};

}  // namespace

std::unique_ptr<models::Model> make_ethereum_model(std::uint64_t) {
  return std::make_unique<models::ethereum::EthereumModel>();
}

// A chain reads its genesis when its group is made.
std::string genesis_objection(const Keyspace& keyspace) {
  if (stands_alone(keyspace)) return {};
  const auto own = own_genesis(keyspace);
  return own ? "" : own.error();
}

std::string ethereum_objection(const Keyspace& keyspace) {
  const auto own = own_genesis(keyspace);
  if (!own) return own.error();
  return *own ? "" : "a ledger needs --set ethereum.genesis=PATH, a file that each node has";
}

std::unique_ptr<Service> serve_ethereum(const Served& served) {
  return std::make_unique<EthereumKeyspace>(served);
}

}  // namespace quorate::server
