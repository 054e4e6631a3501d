// Downloads a backup into a file.
#pragma once

#include <cstdint>
#include <string>

#include "client/client.h"
#include "command/command.h"
#include "command/operator.h"

namespace quorate::cli {

struct SaveOptions {
  std::string path;
  std::string model;  // empty: whichever answers
  std::string token;  // of a model that has tokens in place of users
  bool without_quorum = false;
};

// The options of `reached.client`, with `token` as the login where --user has given none.
[[nodiscard]] client::Options operator_options(const Reached& reached, const std::string& token);

// The keyspace that the endpoints serve.
int save_snapshot(const Command& command, const SaveOptions& options);

// A keyspace by its name, through the port that guards the pool. Returns the size of the file. Throws
// Failure.
std::uint64_t save_through_pool(client::Client& guard, const std::string& keyspace,
                                const SaveOptions& options);

// Prints where the file is, and warns if it may be behind.
int report_saved(const Command& command, const std::string& path, std::uint64_t size);

}  // namespace quorate::cli
