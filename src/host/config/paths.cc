#include "config/paths.h"

#include <cstdlib>
#include <filesystem>
#include <vector>

#include "config/config.h"

namespace quorate::server {

std::expected<std::string, std::string> expand_home(const std::string& path) {
  std::error_code ignored;
  if (!path.starts_with('~') || std::filesystem::exists(path, ignored)) return path;
  const std::string quoted = "\"" + one_line(path) + "\"";
  if (path != "~" && !path.starts_with("~/"))
    return std::unexpected(quoted + " names another user's home directory: write the whole path");
  const char* home = std::getenv("HOME");
  if (home == nullptr || *home == '\0')
    return std::unexpected(quoted + " begins with ~, and HOME is not set: write the whole path");
  return home + path.substr(1);
}

std::expected<void, std::string> expand_paths(Config& config) {
  std::vector<std::string*> paths{&config.data,
                                  &config.log_directory,
                                  &config.make_peer_certificate,
                                  &config.dial_certificate,
                                  &config.dial_key,
                                  &config.pool.certificate,
                                  &config.pool.key};
  const auto add_tls = [&paths](std::optional<tls::Settings>& tls) {
    if (tls) paths.insert(paths.end(), {&tls->certificate, &tls->key, &tls->ca, &tls->crl});
  };
  add_tls(config.peer_tls);
  for (std::string& output : config.log_outputs) paths.push_back(&output);
  for (Keyspace& keyspace : config.keyspaces) {
    add_tls(keyspace.tls);
    add_tls(keyspace.metrics_tls);
    paths.insert(paths.end(), {&keyspace.make_certificate, &keyspace.zookeeper.data_log_directory,
                               &keyspace.zookeeper.audit_file});
    if (keyspace.jwt) paths.insert(paths.end(), {&keyspace.jwt->public_key, &keyspace.jwt->private_key});
  }
  for (std::string* path : paths) {
    auto expanded = expand_home(*path);
    if (!expanded) return std::unexpected(expanded.error());
    *path = *std::move(expanded);
  }
  return {};
}

}  // namespace quorate::server
