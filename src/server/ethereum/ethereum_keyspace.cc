#include "server/ethereum/ethereum_keyspace.h"

#include <fstream>
#include <sstream>

#include <spdlog/spdlog.h>

#include "api/etcd/metrics.h"
#include "api/ethereum/genesis_file.h"
#include "api/ethereum/port.h"
#include "replica/state_inspection.h"
#include "server/consul/consul_servers.h"
#include "server/ethereum/ethereum_config.h"
#include "server/listeners.h"
#include "server/metrics.h"
#include "server/proof/pages.h"

namespace quorate::server {
namespace {

namespace rpc = api::ethereum;
namespace ledger = models::ethereum;

std::expected<ledger::Genesis, std::string> genesis_in(const std::string& path, std::uint64_t most_bytes) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  if (!file || !(text << file.rdbuf())) return std::unexpected("the file is empty, or can not be read");
  auto genesis = rpc::parse_genesis(text.str());
  if (genesis && genesis->encoded().size() >= most_bytes)
    return std::unexpected(
        fmt::format("it takes {} bytes in the log; raise keyspace.max_request_bytes above that",
                    genesis->encoded().size()));
  return genesis;
}

// As a handler it serves the pages that `listen_metrics` and the clients' port share.
class EthereumKeyspace final : public Service, private rpc::Backend, private http::Handler {
 public:
  explicit EthereumKeyspace(const Served& served)
      : served_(served),
        config_(*served.config.ethereum),
        access_(rules()),
        port_(served.io(), *this, {served.config.name, config_.admin_token, config_.development}, rules(),
              *this),
        listeners_(served) {
    port_.backlog->limit = served.answer_bytes;
  }
  ~EthereumKeyspace() override { served_.keyspace.on_leader_changed(nullptr); }

  std::expected<void, std::string> listen() override {
    const Keyspace& config = served_.config;
    if (config_.development) {
      spdlog::warn("keyspace {}: this is a ledger for development: everybody knows the keys of its accounts",
                   config.name);
      genesis_ = ledger::development_genesis();
    } else if (!config_.genesis.empty()) {
      auto read = genesis_in(config_.genesis, config.max_request_bytes);
      if (!read)
        return std::unexpected(
            one_line(fmt::format("keyspace '{}': {}: {}", config.name, config_.genesis, read.error())));
      genesis_ = std::move(*read);
    }
    auto opened = listeners_.open_tls(http::http_protocols);
    for (const auto& address : config.listen) {
      if (opened) opened = listeners_.listen(address, port_, "Ethereum's clients", limits());
    }
    for (const auto& address : config.listen_metrics) {
      if (opened) opened = listeners_.listen(address, *this, "metrics", limits());
    }
    return opened;
  }

  void start(std::function<void()> ready) override {
    served_.keyspace.on_leader_changed([this] { ++leader_changes_; });
    port_.sequencer().start(std::exchange(genesis_, std::nullopt));
    listeners_.await_leader(std::move(ready));
  }

  void shutdown(std::function<void()> done) override {
    port_.stop();
    listeners_.shutdown(std::move(done));
  }

  runtime::Keyspace& keyspace() override { return served_.keyspace; }

 private:
  [[nodiscard]] http::Access::Rules rules() const {
    return {served_.config.cors, served_.config.client_urls, served_.config.hosts, "keyspace.cors"};
  }

  [[nodiscard]] http::Limits limits() const {
    using std::chrono::duration_cast, std::chrono::milliseconds;
    http::Limits made;
    made.descriptors = served_.descriptors;
    made.max_concurrent_streams = served_.config.max_concurrent_streams;
    made.max_http1_body = rpc::most_message_bytes;
    made.ping_min_time = duration_cast<milliseconds>(served_.config.ping_min_time);
    made.ping_interval = duration_cast<milliseconds>(served_.config.ping_interval);
    made.ping_timeout = duration_cast<milliseconds>(served_.config.ping_timeout);
    made.shutdown_grace = milliseconds(300);
    return made;
  }

  ledger::EthereumModel& model() override {
    return static_cast<ledger::EthereumModel&>(served_.keyspace.model());
  }
  bool members_may_lie() const override { return served_.keyspace.byzantine(); }
  void propose(Bytes command, replica::Done done) override {
    served_.keyspace.propose(std::move(command), std::move(done));
  }
  void read(replica::ReadDone done) override {
    served_.keyspace.read(replicated_log::ReadMode::lease, std::move(done));
  }

  std::string standing() const override {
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
    return fields.json("members", members.end()).end();
  }

  void change_member(const rpc::MemberChange& change, rpc::Reply reply) override {
    change_server(served_, {change.address, "", change.remove, change.voter},
                  [reply = std::move(reply)](const std::expected<void, std::string>& changed) {
                    reply(changed ? rpc::Answer("true") : rpc::failure(rpc::Error::refused, changed.error()));
                  });
  }

  void begin_backup(std::function<void(std::unique_ptr<storage::BackupWriter>)> begun) override {
    served_.keyspace.when_settled([&keyspace = served_.keyspace, begun = std::move(begun)] {
      begun(std::make_unique<storage::BackupWriter>(
          keyspace.engine().snapshot(),
          std::make_unique<replica::StateInspection>(keyspace.model().inspection())));
    });
  }

  void handle(http::Exchange& exchange) override {
    const bool health = exchange.path() == "/health";
    if (access_.answered(exchange, health ? http::Stake::nothing : http::Stake::answer)) return;
    if (serve_log_page(served_.keyspace, exchange)) return;
    if (exchange.path() == "/metrics") return rpc::answer_in_text(exchange, 200, metrics());
    if (!health)
      return rpc::answer_in_text(
          exchange, 404, "there are /metrics, /health and /log/; the clients' port has JSON-RPC at /\n");
    const std::string trouble = served_.keyspace.leader().none() ? "no leader" : port_.sequencer().obstacle();
    rpc::answer_in_text(exchange, trouble.empty() ? 200 : 503, trouble.empty() ? "ok\n" : trouble + "\n");
  }

  std::string metrics() {
    std::string out;
    const auto put = [&out](const char* name, const char* type, const char* help, std::uint64_t value) {
      api::etcd::write_metric(out, name, type, help, static_cast<double>(value));
    };
    const ledger::Pool& pool = port_.sequencer().pool();
    put("quorate_ledger_block", "gauge", "The number of the latest block.",
        model().head() ? model().head()->header.number : 0);
    put("quorate_ledger_transactions_total", "counter", "Transactions in all blocks.",
        model().store().meta.transactions);
    put("quorate_ledger_pool_pending", "gauge", "Transactions in this node's pool that are due.", pool.due());
    put("quorate_ledger_pool_queued", "gauge",
        "Transactions in this node's pool that wait for an earlier nonce.", pool.waiting());
    put("quorate_ledger_requests_total", "counter", "Messages of JSON-RPC; a batch counts once.",
        port_.messages());
    write_member_metrics(out, served_, leader_changes_);
    return out;
  }

  const Served served_;
  const Ethereum& config_;
  http::Access access_;
  rpc::Port port_;
  std::optional<ledger::Genesis> genesis_;  // from listen() to start()
  std::uint64_t leader_changes_ = 0;
  Listeners listeners_;
};

}  // namespace

std::unique_ptr<models::Model> make_ethereum_model(std::uint64_t) {
  return std::make_unique<ledger::EthereumModel>();
}

std::unique_ptr<Service> serve_ethereum(const Served& served) {
  return std::make_unique<EthereumKeyspace>(served);
}

}  // namespace quorate::server
