// Every data model that a keyspace may have, by name, with the service that clients of it know.
// Configuration, server and command line find them here alone: adding one is a line in models.cc.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "models/model.h"
#include "server/service.h"

namespace quorate::recovery {
struct Sharding;
}

namespace quorate::server {

struct Logins;

struct DataModel {
  const char* name;
  const backup::Format* backup;
  std::unique_ptr<models::Model> (*make)(std::uint64_t answer_bytes);  // of one answer, at most
  std::unique_ptr<Service> (*serve)(const Served& served);
  const Logins* logins;
  bool lists_nodes = false;  // its service wants to be told how they are
  // Runs at a node of a pool that does not serve the keyspace, until the result is dropped.
  std::shared_ptr<void> (*start_agent)(runtime::Node& node, const Config& config, Door& door) = nullptr;
  Duration periodic_interval = 250ms;  // how often the leader's model is asked for a command
  // Why its service could not open with these settings and the files that they name; empty if it could.
  std::string (*objection)(const Keyspace& keyspace) = nullptr;
  // The same for what only a new keyspace of a pool needs.
  std::string (*objection_to_new)(const Keyspace& keyspace) = nullptr;
  const recovery::Sharding* sharding = nullptr;  // null: its keyspaces have no shards
};

[[nodiscard]] std::span<const DataModel> data_models();
[[nodiscard]] std::vector<std::string> data_model_names();

// An error names the models there are.
[[nodiscard]] std::expected<const DataModel*, std::string> find_data_model(std::string_view name);

}  // namespace quorate::server
