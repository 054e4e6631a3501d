#include "quorate/detail/config.h"

#include "cluster/names.h"
#include "registry/witnessed.h"
#include "tls/context.h"

namespace quorate::embedding {
namespace {

using Checked = std::expected<void, std::string>;

Checked check(const NodeOptions& options) {
  if (!options.members.contains(options.id))
    return std::unexpected("members has no address for this node's id, " + std::to_string(options.id));
  if (options.directory.empty())
    return std::unexpected("directory is empty; the node needs one for its data");
  if (options.cluster == 0) return std::unexpected("cluster must not be 0");
  if (options.keyspace.empty() || options.keyspace.contains('/') || options.keyspace.starts_with('.'))
    return std::unexpected("keyspace must be a plain file name, not '" + options.keyspace + "'");
  for (const auto timeout : {options.election_timeout, options.request_timeout}) {
    if (timeout < 10ms || timeout > 24h)
      return std::unexpected("election_timeout and request_timeout must be between 10 ms and 24 hours");
  }
  if (!options.region.empty() && !cluster::is_plain_name(options.region, "-_."))
    return std::unexpected("region has at most 64 letters, digits, '-', '_' and '.'");
  if (options.priority > (options.witness ? 0U : 1000U))
    return std::unexpected("priority is at most 1000, and a witness has none");
  const bool plain = options.certificate_file.empty();
  if (plain != options.key_file.empty() || plain != options.ca_file.empty())
    return std::unexpected("TLS needs all of certificate_file, key_file and ca_file");
  return {};
}

std::expected<net::Address, std::string> address_of(const std::string& text, bool tls) {
  auto address = net::parse_address(text);
  if (!address) return address;
  if (address->tls && !tls) return std::unexpected(text + " needs certificate_file, key_file and ca_file");
  address->tls = tls;
  return address;
}

Checked set_addresses(const NodeOptions& options, runtime::NodeConfig& config) {
  const bool tls = !options.certificate_file.empty();
  for (const auto& [id, address] : options.members) {
    const auto member = member_at(id, address, tls);
    if (!member) return std::unexpected(member.error());
    for (const auto& [other, urls] : config.addresses) {
      if (net::share_an_url(urls, member->peer_urls))
        return std::unexpected("two members have the address " + address);
    }
    config.addresses[NodeId(id)] = member->peer_urls;
    if (!options.join) config.identity.initial[NodeId(id)] = *member;
  }
  config.peer_urls = config.addresses.extract(NodeId(options.id)).mapped();
  const auto listen =
      address_of(options.listen.empty() ? options.members.at(options.id) : options.listen, tls);
  if (!listen) return std::unexpected("listen: " + listen.error());
  config.listen = {*listen};
  return {};
}

Checked set_tls(const NodeOptions& options, net::PeersConfig& links) {
  if (options.certificate_file.empty()) return {};
  tls::Settings settings;
  settings.certificate = options.certificate_file;
  settings.key = options.key_file;
  settings.ca = options.ca_file;
  settings.names = {"certificate_file", "key_file", "ca_file"};
  for (const tls::Side side : {tls::Side::server, tls::Side::client}) {
    const auto context = tls::Context::open(side, settings);
    if (!context) return std::unexpected(context.error());
    (side == tls::Side::server ? links.accept_tls : links.dial_tls) = *context;
  }
  return {};
}

}  // namespace

std::expected<NodeInfo, std::string> member_at(std::uint64_t id, const std::string& address, bool tls) {
  if (id == 0) return std::unexpected("the id of a member must not be 0");
  const auto parsed = address_of(address, tls);
  if (!parsed) return std::unexpected("member " + std::to_string(id) + ": " + parsed.error());
  return NodeInfo{std::to_string(id), {net::to_url(*parsed)}, {}};
}

replica::Far far_of(const NodeOptions& options) {
  return {.sounds = true,
          .adapts = options.adaptive,
          .name = std::to_string(options.id),
          .region = options.region,
          .priority = options.priority,
          .witness = options.witness,
          .resume_within = 5min};
}

std::expected<runtime::NodeConfig, std::string> without_keyspaces(const NodeOptions& options) {
  runtime::NodeConfig config;
  Checked checked = check(options);
  if (checked) checked = set_addresses(options, config);
  if (checked) checked = set_tls(options, config.links);
  if (!checked) return std::unexpected(checked.error());
  config.identity.node = NodeId(options.id);
  config.identity.cluster = ClusterId(options.cluster);
  return config;
}

std::expected<runtime::NodeConfig, std::string> config_of(const NodeOptions& options, MakeStateMachine make) {
  if (!make) return std::unexpected("the function that makes the state machine is empty");
  const bool chooses = options.protocol == "auto";
  const auto protocol = registry::find(chooses ? NodeOptions().protocol : options.protocol);
  if (!protocol) return std::unexpected(protocol.error());
  if ((*protocol)->faults == FaultModel::byzantine && options.join)
    return std::unexpected("join needs a protocol for crashes; with " + options.protocol +
                           " the members are fixed");
  if (options.witness && !registry::bears_witnesses(**protocol))
    return std::unexpected("a witness can not run " + options.protocol);
  auto config = without_keyspaces(options);
  if (!config) return config;
  auto& keyspace = config->keyspaces.emplace_back();
  keyspace.name = options.keyspace;
  keyspace.runs = **protocol;
  keyspace.model = std::move(make);
  keyspace.settings.election_timeout = options.election_timeout;
  keyspace.settings.heartbeat = options.election_timeout / 5;
  keyspace.replica.request_timeout = options.request_timeout;
  keyspace.replica.far = far_of(options);
  if (!chooses) return config;
  keyspace.may_run = options.witness ? registry::witnessed() : registry::all();
  keyspace.at_first = true;
  keyspace.replica.far.usual_protocol = (*protocol)->name;
  return config;
}

}  // namespace quorate::embedding
