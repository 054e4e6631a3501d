#include "consul/verbs/listing.h"

#include <charconv>
#include <csignal>
#include <cstdlib>
#include <map>
#include <thread>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command/text/text.h"

namespace quorate::cli {
namespace {

using ServiceRows = std::map<std::string, std::vector<std::string>>;  // by what makes each the same one

std::string listing_target(const ServiceChoice& choice) {
  if (choice.name.empty() && (choice.passing || !choice.tags.empty()))
    throw Failure{kBadArguments, "--tag and --passing choose among the instances of one service: name it"};
  std::string target = choice.name.empty() ? "/v1/catalog/services?"
                                           : "/v1/health/service/" + api::checks::escaped(choice.name) + "?";
  for (const auto& tag : choice.tags) target += "tag=" + api::checks::escaped(tag) + "&";
  return target + (choice.passing ? "passing&" : "") + (choice.stale ? "stale&" : "");
}

std::string tag_list(const boost::json::value& tags) {
  std::vector<std::string> all;
  if (tags.is_null()) return "";
  for (const auto& tag : tags.as_array()) all.push_back(printable(tag.as_string()));
  return fmt::format("{}", fmt::join(all, ","));
}

std::vector<std::string> instance_row(const boost::json::value& entry) {
  const auto& node = entry.at("Node");
  const auto& service = entry.at("Service");
  std::string host = printable(service.at("Address").as_string());
  if (host.empty()) host = printable(node.at("Address").as_string());
  std::string status = "passing";
  for (const auto& check : entry.at("Checks").as_array()) {
    const auto& found = check.at("Status").as_string();
    if (status != "critical" && found != "passing") status = printable(found);
  }
  return {printable(service.at("ID").as_string()),
          fmt::format("{}:{}", host.contains(':') ? "[" + host + "]" : host, service.at("Port").as_int64()),
          status, printable(node.at("Node").as_string()), tag_list(service.at("Tags"))};
}

ServiceRows service_rows(const Agents& agents, const ServiceChoice& choice, const std::string& body) try {
  const auto all = boost::json::parse(body);
  ServiceRows rows;
  if (choice.name.empty()) {
    for (const auto& [name, tags] : all.as_object())
      rows[std::string(name)] = {printable(name), tag_list(tags)};
    return rows;
  }
  for (const auto& entry : all.as_array()) {
    const auto row = instance_row(entry);
    rows[row[0] + '\n' + row[3]] = row;
  }
  return rows;
} catch (const std::exception&) {
  throw Failure{kError, agents.current() + " does not answer as Consul does"};
}

std::string service_line(const std::vector<std::string>& row) {
  return fmt::format("{}\n", fmt::join(row.begin(), row.end() - (row.back().empty() ? 1 : 0), " "));
}

std::string json_line(const std::string& body) {
  return boost::json::serialize(boost::json::parse(body)) + "\n";
}

std::string service_changes(const ServiceRows& before, const ServiceRows& now) {
  std::string lines;
  for (const auto& [key, row] : before) {
    if (!now.contains(key)) lines += "- " + service_line(row);
  }
  for (const auto& [key, row] : now) {
    const auto former = before.find(key);
    if (former == before.end() || former->second != row)
      lines += (former == before.end() ? "+ " : "~ ") + service_line(row);
  }
  return lines;
}

}  // namespace

int list_services(Agents& agents, const ServiceChoice& choice, Format format) {
  if (format == Format::fields) throw Failure{kBadFeature, "Services are shown as simple, json or table"};
  const auto answer = agents.ask({"GET", listing_target(choice)});
  const auto rows = service_rows(agents, choice, answer.body);
  if (format == Format::json) {
    print(json_line(answer.body));
  } else if (format == Format::table) {
    Table table(choice.name.empty() ? std::vector<std::string>{"service", "tags"}
                                    : std::vector<std::string>{"id", "address", "status", "node", "tags"});
    for (const auto& [key, row] : rows) table.row(row);
    print(table.str());
  } else {
    for (const auto& [key, row] : rows) print(service_line(row));
  }
  return kOk;
}

void watch_services(Agents& agents, const ServiceChoice& choice, Format format) {
  if (format != Format::simple && format != Format::json)
    throw Failure{kBadFeature, "Changes are shown as simple or json"};
  for (const int signal : {SIGINT, SIGTERM})
    std::signal(signal, [](int) { std::_Exit(kOk); });  // all is flushed
  const std::string target = listing_target(choice);
  ServiceRows shown;
  std::uint64_t index = 0;
  bool lost = false;
  for (std::expected<Agents::Answer, api::checks::Unanswered> answer = agents.ask({"GET", target});;
       answer = agents.ask_current({"GET", fmt::format("{}index={}&wait=20s", target, index), "", "", 20s})) {
    if (!answer || answer->status >= 500) {
      if (!std::exchange(lost, true))
        print_warning((answer ? agents.refusal(*answer).text : answer.error().why) +
                      ". The watch tries again.");
      agents.next();
      std::this_thread::sleep_for(250ms);
      continue;
    }
    if (answer->status != 200) throw agents.refusal(*answer);
    lost = false;
    auto rows = service_rows(agents, choice, answer->body);
    const auto text = answer->header("X-Consul-Index");
    std::uint64_t now = 0;
    if (std::from_chars(text.data(), text.data() + text.size(), now).ec != std::errc() || now == 0)
      throw Failure{kError, agents.current() + " tells no X-Consul-Index, so it can not be watched"};
    if (now == index) continue;  // a lower one counts, since the cluster may have been restored
    index = now;
    print(format == Format::json ? json_line(answer->body) : service_changes(shown, rows));
    flush();
    shown = std::move(rows);
  }
}

}  // namespace quorate::cli
