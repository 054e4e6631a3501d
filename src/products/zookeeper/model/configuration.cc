#include "zookeeper/model/configuration.h"

#include <charconv>

#include <fmt/format.h>

#include "zookeeper/model/acl.h"
#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

namespace {

constexpr std::string_view version_line = "version=";

}  // namespace

std::int64_t version_of(std::string_view text) {
  std::int64_t version = 0;
  if (const std::size_t at = text.rfind(version_line); at != std::string_view::npos)
    std::from_chars(text.begin() + at + version_line.size(), text.end(), version, 16);
  return version;
}

std::string_view servers_of(std::string_view text) {
  const std::size_t at = text.rfind(version_line);
  if (at == std::string_view::npos) return text;
  return text.substr(0, at == 0 ? 0 : at - 1);
}

// ZooKeeper gives this node no versions to check against: its version is always -1.
Stat set_servers(std::string_view servers, Tree& tree) {
  const std::string text =
      fmt::format("{}{}{}{:x}", servers, servers.empty() ? "" : "\n", version_line, tree.now().zxid);
  return tree.set_data(config_path, Bytes::copy(text), -1);
}

Error reconfigure(std::string_view body, const Requester& who, Tree& tree, std::string& response) {
  const auto request = jute::decode<ReconfigRequest>(body);
  if (!request) return Error::marshalling_error;
  const Draft::Item& item = tree.at(config_path);
  if (!item.node) return Error::no_node;
  const Bytes now = item.node->data.value_or(Bytes());
  if (request->cur_config_id != -1 && request->cur_config_id != version_of(now.view()))
    return Error::bad_version;
  if (request->new_members.empty()) return Error::bad_arguments;
  if (!allows(item.node->acl, permission::write, who.identities)) return Error::no_auth;
  const Stat stat = set_servers(request->new_members, tree);
  jute::encode_to(response, GetDataResponse{item.node->data->view(), stat});
  return Error::ok;
}

}  // namespace quorate::models::znode
