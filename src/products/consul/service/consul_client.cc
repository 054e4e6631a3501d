#include "consul/service/consul_client.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "consul/api/definitions.h"
#include "consul/api/files/service_files.h"
#include "consul/service/consul_checks.h"
#include "consul/service/consul_keyspace.h"
#include "consul/service/consul_presence.h"
#include "consul/service/consul_uplink.h"
#include "server/pool/door.h"

namespace quorate::server {
namespace {

class ConsulClient {
 public:
  ConsulClient(boost::asio::io_context& io, Door& door, const models::consul::Join& join)
      : config_(door.config()),
        uplink_(
            io, [&door] { return door.dial_link(); }, join.node.name,
            [this](const auto& share) { follow(share); }),
        checks_(io, uplink_, join.node.name, *config_.consul),
        presence_(io, uplink_, config_, join),
        dns_(io,
             [this](std::string_view packet, api::dns::Over over, api::dns::Answered answered) {
               uplink_.ask_dns(packet, over, std::move(answered));
             },
             {.descriptors = door.descriptors()}) {
    const auto accepts = [this](const auto& definition) { return checks_.accepts(definition); };
    for (const auto& step : {presence_.read_files(accepts), listen_for_dns(dns_, config_)}) {
      if (!step) spdlog::error("keyspace {}: {}; this node goes on without that", config_.name, step.error());
    }
    presence_.start([this] { spdlog::info("keyspace {}: this node is a client agent", config_.name); });
  }

 private:
  void follow(const consul_link::Share& share) {
    if (share.whole || !share.node) return checks_.follow_all();
    for (const auto& [id, check] : share.checks) checks_.follow(id);
  }

  const Keyspace config_;
  Uplink uplink_;
  ConsulChecks checks_;
  ConsulPresence presence_;
  api::dns::Server dns_;
};

}  // namespace

std::shared_ptr<void> start_consul_client(runtime::Node& node, const Config& node_config, Door& door) {
  if (const std::string why = consul_objection(door.config()); !why.empty()) {
    spdlog::error("keyspace {}: this node can not be an agent: {}", door.config().name, why);
    return std::make_shared<bool>();
  }
  return std::make_shared<ConsulClient>(node.context(), door,
                                        join_of(node, node_config, door.config(), false));
}

std::string agent_flags_objection(const Pooling& flags) {
  const auto meta = node_meta_of(flags);
  if (!meta) return meta.error();
  if (const std::string why = api::consul::meta_error(*meta); !why.empty())
    return "--node-meta: " + one_line(why);
  for (const std::string& given : flags.services) {
    if (const auto read = api::files::read_service_files({split_services_flag(given).second}); !read)
      return "--services: " + read.error();
  }
  return {};
}

}  // namespace quorate::server
