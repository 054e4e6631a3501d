#include "server/reloader.h"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <sstream>
#include <utility>

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "config/changed_settings.h"
#include "server/check.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

std::string toml_text_of(const Config& config) {
  std::ostringstream text;
  if (!config.keyspaces.empty() && !config.keyspaces.front().table.empty())
    text << std::ifstream(config.source).rdbuf();
  return text.str();
}

}  // namespace

Reloader::Reloader(runtime::Node& node, cluster::Pool* pool, Config& config, Services& services)
    : node_(node),
      pool_(pool),
      config_(config),
      services_(services),
      at_start_(toml_text_of(config)),
      last_(at_start_),
      signals_(node.context(), SIGHUP) {
  await_signal();
}

// Asio gives the signal its default effect back, which would end the process while it closes its files.
Reloader::~Reloader() {
  boost::system::error_code ignored;
  signals_.clear(ignored);
  std::signal(SIGHUP, SIG_IGN);
}

void Reloader::await_signal() {
  signals_.async_wait([this](boost::system::error_code cancelled, int /*signal*/) {
    if (cancelled) return;
    await_signal();
    if (at_start_.empty()) {
      spdlog::info(
          "SIGHUP: this node has no TOML file to read again, so only the files that its keyspaces name are");
    } else if (const auto read = read_file(); !read) {
      return spdlog::error("SIGHUP: nothing is reloaded: {}", read.error());
    }
    services_.reload();
    spdlog::info("SIGHUP: reloaded");
  });
}

std::expected<void, std::string> Reloader::read_file() {
  const auto fresh = read_config(config_.source, protocol_names(), data_model_names());
  if (!fresh) return std::unexpected(fresh.error());
  const std::string text = toml_text_of(config_);
  std::vector<std::string> waiting = differing_node_keys(at_start_, text);  // for a restart
  std::erase(waiting, "log_level");
  std::vector<Keyspace> keyspaces = config_.keyspaces;
  for (Keyspace& keyspace : keyspaces) {
    const auto wanted = std::ranges::find(fresh->keyspaces, keyspace.name, &Keyspace::name);
    if (wanted == fresh->keyspaces.end() || wanted->model != keyspace.model) {
      waiting.push_back("keyspace '" + keyspace.name + "'");
      continue;
    }
    keyspace = with_live_settings(keyspace, *wanted);
    if (const auto checked = check_keyspace(keyspace, config_); !checked)
      return std::unexpected(with_place(checked.error(), config_.source));
    for (const std::string& key : differing_keys(keyspace, *wanted))
      waiting.push_back(key + " of keyspace '" + keyspace.name + "'");
  }
  for (const Keyspace& added : fresh->keyspaces) {
    if (std::ranges::count(keyspaces, added.name, &Keyspace::name) == 0)
      waiting.push_back("keyspace '" + added.name + "'");
  }
  if (!waiting.empty()) spdlog::warn("SIGHUP: these changes need a restart: {}", fmt::join(waiting, ", "));

  // A flag may have set the level, and holds until the file's level changes.
  if (std::ranges::count(differing_node_keys(std::exchange(last_, text), text), "log_level") != 0)
    spdlog::set_level(spdlog::level::from_str(fresh->log_level));
  node_.lanes().gather();
  std::ranges::move(keyspaces, config_.keyspaces.begin());
  for (const Keyspace& keyspace : config_.keyspaces) {
    if (pool_ != nullptr) pool_->replace_file(file_of(keyspace, config_));
  }
  return {};
}

}  // namespace quorate::server
