#include <memory>

#include <CLI/App.hpp>
#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <fmt/format.h>

#include "cli/server_verbs.h"
#include "cli/simulator.h"
#include "command/command.h"
#include "command/help/help.h"
#include "etcd/api/maintenance.h"
#include "server/logless.h"
#include "server/models.h"

#ifndef QUORATE_VERSION
#error "the build defines QUORATE_VERSION"
#endif

namespace quorate::cli {
namespace {

#if defined(__clang__)
constexpr const char* compiler = "clang " __clang_version__;
#else
constexpr const char* compiler = "g++ " __VERSION__;
#endif

std::string names(const char* quote) {
  std::string out;
  for (const auto& protocol : server::protocol_names()) {
    out += fmt::format("{}{}{}{}", out.empty() ? "" : ", ", quote, protocol, quote);
  }
  return out;
}

std::string models(const char* quote) {
  std::string out;
  for (const auto& model : server::data_models()) {
    out += fmt::format("{}{}{}{}", out.empty() ? "" : ", ", quote, model.name, quote);
  }
  return out;
}

}  // namespace

int version(std::vector<std::string> args) {
  CLI::App app("Show the version, protocols, data models and compiler.", "quorate version");
  app.formatter(std::make_shared<HelpPage>());
  bool json = false;
  app.add_flag("--json", json, "as a JSON object");
  if (const auto ended = ended_by_words(app, std::move(args))) return *ended;
  if (json) {
    fmt::print(
        "{{\"version\":\"{}\",\"protocols\":[{}],\"models\":[{}],\"compiler\":\"{}\",\"standalone\":[{}]}}\n",
        QUORATE_VERSION, names("\""), models("\""), compiler, told_by_simulator({"--standalone-json"}));
  } else {
    fmt::print("quorate {}\nprotocols: {}\nmodels:    {}\nbuilt by:  {}\n", QUORATE_VERSION, names(""),
               models(""), compiler);
    fmt::print("{}", told_by_simulator({"--standalone"}));
  }
  return 0;
}

int etcd_version() {
  fmt::print("etcd Version: {}\n", api::etcd::server_version);
  return version({});
}

}  // namespace quorate::cli
