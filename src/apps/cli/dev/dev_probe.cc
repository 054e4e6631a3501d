#include "cli/dev/dev_probe.h"

#include <chrono>
#include <cstdlib>
#include <string>

#include "client/client.h"
#include "client/etcd.h"
#include "client/zookeeper.h"
#include "consul/verbs/consul_probe.h"
#include "ethereum/verbs/ledger.h"
#include "redis/verbs/redis_probe.h"

namespace quorate::cli {
namespace {

using std::chrono::milliseconds;

class EtcdProbe final : public DevProbe {
 public:
  explicit EtcdProbe(client::Endpoint endpoint) {
    client::Options options;
    options.endpoints = {std::move(endpoint)};
    options.dial_timeout = milliseconds(200);
    options.command_timeout = milliseconds(400);
    client_ = std::make_unique<client::Client>(std::move(options));
  }
  std::optional<Sighting> ask() override {
    const auto answer = client_->call(client::rpc::status, etcdserverpb::StatusRequest());
    if (!answer) return std::nullopt;
    return Sighting{answer->leader(), answer->raftterm(),
                    static_cast<std::uint64_t>(answer->header().revision()), answer->raftappliedindex()};
  }

 private:
  std::unique_ptr<client::Client> client_;
};

class ZookeeperProbe final : public DevProbe {
 public:
  ZookeeperProbe(client::Endpoint endpoint, std::uint64_t node)
      : endpoint_(std::move(endpoint)), node_(node) {}
  std::optional<Sighting> ask() override {
    const auto answer = client::ask_word(endpoint_, "srvr", milliseconds(400));
    if (!answer || answer->empty()) return std::nullopt;
    Sighting seen;
    if (answer->contains("Mode: leader") || answer->contains("Mode: standalone")) seen.leader = node_;
    constexpr std::string_view zxid = "Zxid: 0x";
    if (const auto at = answer->find(zxid); at != std::string::npos)
      seen.revision = std::strtoull(answer->c_str() + at + zxid.size(), nullptr, 16);
    return seen;
  }

 private:
  client::Endpoint endpoint_;
  std::uint64_t node_;
};

}  // namespace

std::unique_ptr<DevProbe> make_probe(const DevPlan& plan, const DevNode& node,
                                     const std::shared_ptr<tls::Context>& tls) {
  if (plan.model == "consul") return make_consul_probe(plan, node);
  if (plan.model == "ethereum") return make_ledger_probe(plan, node);
  auto endpoint = client::parse_endpoint("127.0.0.1:" + std::to_string(node.client)).value();
  endpoint.tls = tls;
  if (plan.model == "redis") return make_redis_probe(std::move(endpoint));
  if (plan.model == "zookeeper") return std::make_unique<ZookeeperProbe>(std::move(endpoint), node.id);
  return std::make_unique<EtcdProbe>(std::move(endpoint));
}

}  // namespace quorate::cli
