#include "pod/spec.h"

#include <charconv>
#include <cstdlib>
#include <fstream>
#include <sstream>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "command/command.h"
#include "command/text/text.h"
#include "config/reachable.h"
#include "joining/porter.h"

namespace quorate::cli::pod {
namespace {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  if (value == nullptr || *value == '\0')
    throw Failure{kBadArguments, std::string(name) + " is not set. The pods of the Helm chart have it"};
  return value;
}

template <class T>
T field(const boost::json::value& object, const char* key) {
  try {
    return boost::json::value_to<T>(object.at(key));
  } catch (const std::exception&) {
    throw Failure{kBadArguments, fmt::format("QUORATE_POD: \"{}\" is missing, or of another type. Chart and "
                                             "image must be of the same release",
                                             key)};
  }
}

using Objects = std::vector<boost::json::value>;

KeyspaceSpec keyspace_in(const boost::json::value& told) {
  return {.name = field<std::string>(told, "name"),
          .model = field<std::string>(told, "model"),
          .protocol = field<std::string>(told, "protocol"),
          .port = field<std::uint16_t>(told, "port"),
          .copies = field<std::uint32_t>(told, "copies"),
          .settings = field<std::vector<std::string>>(told, "settings"),
          .fixed = field<std::string>(told, "fixed")};
}

UserSpec user_in(const boost::json::value& told) {
  UserSpec made{field<std::string>(told, "name"), {}};
  for (const auto& each : field<Objects>(told, "permissions"))
    made.permissions.push_back({field<std::string>(each, "prefix"), field<std::string>(each, "access")});
  return made;
}

std::string numbered(std::string pattern, std::uint32_t number) {
  if (const auto at = pattern.find("{}"); at != std::string::npos)
    pattern.replace(at, 2, std::to_string(number));
  return pattern;
}

std::string tls_lines(const std::string& directory, bool with_ca) {
  std::string lines = fmt::format("tls.certificate = {}\ntls.key = {}\n", json_string(directory + "/tls.crt"),
                                  json_string(directory + "/tls.key"));
  return with_ca ? lines + "tls.ca = " + json_string(directory + "/ca.crt") + "\n" : lines;
}

}  // namespace

std::string content_of(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  std::string text = bytes.str();
  return text.erase(text.find_last_not_of("\r\n") + 1);
}

std::optional<std::uint32_t> Spec::ordinal_of(const std::string& pod) const {
  if (!pod.starts_with(set + "-")) return std::nullopt;
  std::uint32_t number = 0;
  std::from_chars(pod.data() + set.size() + 1, pod.data() + pod.size(), number);
  return name_of(number) == pod ? std::optional(number) : std::nullopt;
}

std::uint32_t Spec::ordinal() const {
  if (const auto number = ordinal_of(name)) return *number;
  throw Failure{kBadArguments, "the pod " + name + " is not one of the StatefulSet " + set};
}

std::string Spec::host_of(std::uint32_t number) const { return numbered(hosts, number); }
std::string Spec::listen_host(std::uint32_t number) const { return numbered(listen, number); }

std::string Spec::own_host() const {
  const std::string host = listen_host(ordinal());
  return server::is_wildcard(host) ? "127.0.0.1" : host;
}

std::string Spec::secret(const std::string& key) const { return content_of(secrets + "/users/" + key); }

Spec spec_of_environment() {
  boost::system::error_code error;
  const boost::json::value told = boost::json::parse(variable("QUORATE_POD"), error);
  if (error) throw Failure{kBadArguments, "QUORATE_POD is not JSON: " + error.message()};
  const auto text = [&told](const char* key) { return field<std::string>(told, key); };
  Spec spec;
  spec.set = text("set");
  spec.name_space = variable("POD_NAMESPACE");
  spec.name = variable("POD_NAME");
  spec.machine = variable("NODE_NAME");
  spec.hosts = text("hosts");
  spec.listen = text("listen");
  spec.seeds = text("seeds");
  spec.service = text("service");
  spec.peer_port = field<std::uint16_t>(told, "peerPort");
  spec.probe_port = field<std::uint16_t>(told, "probePort");
  spec.volume = text("volume");
  spec.account = text("account");
  spec.secrets = text("secrets");
  spec.peer_tls = field<bool>(told, "peerTls");
  spec.client_tls = field<bool>(told, "clientTls");
  spec.client_certificates = field<bool>(told, "clientCertificates");
  spec.zone_label = text("zoneLabel");
  spec.rebuild_after = text("rebuildAfter");
  spec.log_level = text("logLevel");
  spec.log_format = text("logFormat");
  spec.has_users = field<bool>(told, "hasUsers");
  for (const auto& each : field<Objects>(told, "users")) spec.users.push_back(user_in(each));
  for (const auto& each : field<Objects>(told, "keyspaces")) spec.keyspaces.push_back(keyspace_in(each));
  if (spec.keyspaces.empty()) throw Failure{kBadArguments, "QUORATE_POD lists no keyspace"};
  return spec;
}

// Each cluster has a name of its own, so that its nodes refuse those of any other.
std::string founder_text(const Spec& spec, std::uint32_t ordinal, const std::string& data) {
  const auto at = [](const std::string& host, std::uint16_t port) { return net::to_string({host, port}); };
  const std::string host = spec.host_of(ordinal);
  const std::string listen = spec.listen_host(ordinal);
  const KeyspaceSpec& first = spec.keyspaces.front();
  std::string text = fmt::format(
      "cluster = {}\n[node]\nid = 1\nname = {}\ndata = {}\npeers = [{}]\nlisten = {}\nrebuild_after = {}\n",
      json_string(spec.set + "-" + joining::new_token().substr(0, 12)), json_string(spec.name_of(ordinal)),
      json_string(data), json_string("1=" + at(host, spec.peer_port)),
      json_string(at(listen, spec.peer_port)), json_string(spec.rebuild_after));
  if (spec.peer_tls) text += tls_lines(spec.secrets + "/peers", true);
  text += fmt::format("[[keyspace]]\nname = {}\nprotocol = {}\nlisten = {}\nadvertise = {}\n",
                      json_string(first.name), json_string(first.protocol),
                      json_string(at(listen, first.port)), json_string(at(host, first.port)));
  if (spec.client_tls) text += tls_lines(spec.secrets + "/clients", spec.client_certificates);
  for (const auto& setting : first.settings) text += setting + "\n";
  return text;
}

}  // namespace quorate::cli::pod
