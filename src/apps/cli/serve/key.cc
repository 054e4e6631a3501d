// `quorate key`: a node's public key, for the other members' member.keys.
#include <filesystem>
#include <memory>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <fmt/format.h>

#include "cli/server_verbs.h"
#include "command/command.h"
#include "command/help/help.h"
#include "process/ownership.h"
#include "runtime/keys.h"
#include "storage/posix_disk.h"

namespace quorate::cli {

int node_key(std::vector<std::string> args) {
  CLI::App app(
      "Prints a node's public key. A node that has none yet gets one. Members of a PBFT or HotStuff keyspace "
      "know each other by these keys.",
      "quorate key");
  app.formatter(std::make_shared<HelpPage>());
  std::string directory;
  app.add_option("DATADIR", directory, "the node's data directory")->required();
  if (const auto ended = ended_by_words(app, std::move(args))) return *ended;
  const auto failed = [](const std::string& why) {
    fmt::print(stderr, "quorate key: {}\n", why);
    return 1;
  };
  const server::OwnerKeeper owner(directory);
  if (std::error_code ignored; !std::filesystem::exists(directory, ignored)) {
    if (const auto made = storage::open_directory(directory); !made) return failed(made.error().what);
  }
  const auto key = runtime::own_key(directory);
  if (!key) return failed(key.error());
  fmt::print("{}\n", runtime::key_text(key->public_bytes()));
  return 0;
}

}  // namespace quorate::cli
