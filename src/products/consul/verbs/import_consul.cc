#include "consul/verbs/import_consul.h"

#include <fstream>
#include <iostream>
#include <memory>
#include <sstream>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "command/new_file.h"
#include "command/text/text.h"
#include "consul/api/json_in.h"
#include "consul/api/text.h"
#include "consul/verbs/agents.h"
#include "storage/seal.h"

namespace quorate::cli {
namespace {

struct ConsulImport {
  std::string file;
  std::string prefix;
  std::string token;
};

std::string text_of_export(const std::string& file) {
  std::ifstream named;
  if (file != "-") named.open(file, std::ios::binary);
  if (file != "-" && !named) throw Failure{kIo, file + ": cannot be read"};
  std::ostringstream text;
  text << (file == "-" ? std::cin.rdbuf() : named.rdbuf());
  return text.str();
}

// As operations of transactions. The whole file is checked before anything is written.
std::vector<std::string> operations_of(const ConsulImport& options) try {
  const std::string text = text_of_export(options.file);
  if (text.starts_with("\x1f\x8b"))
    api::consul::fail(400, "it is compressed, as a snapshot is. Take the file of `consul kv export`");
  if (text.starts_with("\xff\xfe")) api::consul::fail(400, "it is in UTF-16. Save it as UTF-8");
  const auto all = api::consul::parse_body(text);
  if (!all.is_array()) api::consul::fail(400, "it must be a list of keys, as `consul kv export` writes it");
  std::vector<std::string> operations;
  for (const auto& each : all.get_array()) {
    const std::string place = fmt::format("entry {}", operations.size() + 1);
    api::consul::Fields fields(each, place);
    const std::string key = fields.text("key");
    const std::string value = fields.text("value");
    const std::uint64_t flags = fields.number("flags");
    fields.refuse_tenants();
    fields.finish();
    if (key.empty()) api::consul::fail(400, place + " has no key");
    if (!api::consul::from_base64(value))
      api::consul::fail(400, place + " has a value that is not in base64");
    const boost::json::object set{
        {"Verb", "set"}, {"Key", options.prefix + key}, {"Flags", flags}, {"Value", value}};
    operations.push_back("{\"KV\":" + boost::json::serialize(set) + "}");
  }
  return operations;
} catch (const api::consul::Reply& wrong) {
  std::string_view why = wrong.body.view();
  if (constexpr std::string_view of_requests = "Request decode failed: "; why.starts_with(of_requests))
    why.remove_prefix(of_requests.size());
  throw Failure{kInvalidInput, options.file + ": " + printable(why)};
}

int import_keys(const Command& command, const ConsulImport& options) {
  constexpr std::size_t most_operations = 64;
  constexpr std::size_t most_bytes = 256U << 10U;
  const auto operations = operations_of(options);
  Agents agents(command, options.token);
  for (std::size_t done = 0, end = 0; done < operations.size(); done = end) {
    std::string body = "[" + operations[end++];
    while (end < operations.size() && end - done < most_operations &&
           body.size() + operations[end].size() < most_bytes)
      body += "," + operations[end++];
    try {
      (void)agents.ask({"PUT", "/v1/txn", body + "]"});
    } catch (Failure& failure) {
      failure.text += fmt::format(" ({} of {} keys were imported before; the import can be run again)", done,
                                  operations.size());
      throw;
    }
  }
  print(command.format() == Format::json ? fmt::format("{{\"keys\":{}}}\n", operations.size())
                                         : fmt::format("Imported {} keys\n", operations.size()));
  return kOk;
}

}  // namespace

void add_consul_import(Command& command) {
  const auto options = std::make_shared<ConsulImport>();
  CLI::App& app = command.sub("consul", "Write the keys of `consul kv export` to a running cluster.",
                              [&command, options] { return import_keys(command, *options); });
  app.add_option("file", options->file, "the exported file; - for standard input")->required();
  app.add_option("--prefix", options->prefix, "put this in front of each key")->type_name("TEXT");
  app.add_option("--token", options->token, "an ACL token")
      ->envname("CONSUL_HTTP_TOKEN")
      ->type_name("SECRET");
}

int save_consul_snapshot(const Command& command, const std::string& model, const std::string& token,
                         const std::string& path) {
  const std::string all =
      Agents(command, token, model)
          .ask({.method = "GET", .target = "/v1/snapshot", .wait = 1h, .most_bytes = SIZE_MAX})
          .body;
  const std::size_t rows = all.size() - std::min<std::size_t>(all.size(), storage::seal_bytes);
  storage::Sha256 hash;
  hash.add(std::string_view(all).substr(0, rows));
  if (hash.sum() != all.substr(rows))
    throw Failure{kError, "the snapshot is damaged, or is not Quorate's: its SHA-256 does not match"};
  NewFile file(path);
  file.write(all);
  file.publish();
  print(command.format() == Format::json
            ? fmt::format("{{\"path\":{},\"size\":{}}}\n", json_string(path), all.size())
            : fmt::format("Snapshot saved at {}\n", path));
  return kOk;
}

}  // namespace quorate::cli
