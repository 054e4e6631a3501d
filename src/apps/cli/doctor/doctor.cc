// The dashboard's diagnosis in a terminal. A node makes it (dashboard/diagnosis.h); this only prints it.
#include "cli/doctor/doctor.h"

#include <algorithm>
#include <optional>
#include <thread>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "command/command.h"
#include "command/new_file.h"
#include "command/text/text.h"
#include "consul/verbs/agents.h"

namespace quorate::cli {
namespace {

const char* const doctor_notes =
    R"(It needs no quorum. It asks the endpoints in turn, and takes the word of the one that reaches most nodes.
They may be of any model. docs/guide/dashboard.md lists what it looks for.

EXIT STATUS
  0 healthy; 1 it has found something; 2 no node answers, or the login is refused;
  6 the bundle or the output cannot be written; 128 wrong arguments.

EXAMPLES
  quorate doctor
  quorate doctor --endpoints 10.0.0.1:2379,10.0.0.2:2379 --user root
  quorate doctor --bundle support.json)";

struct Examined {
  std::string text;
  boost::json::value overview;
  std::ptrdiff_t answering = 0;
  bool healthy = false;
  bool ports_untried = false;
};

std::string field_of(const boost::json::value& object, std::string_view name) {
  return printable(object.at(name).as_string());
}

class Examination {
 public:
  Examination(const Command& command, const std::string& token) : command_(command) {
    command.allow_any_model();
    std::string login = command.user_and_password();
    if (!login.empty() && !token.empty())
      throw Failure{kBadArguments, "--user and --token do not go together"};
    if (!login.empty()) login[login.find(':')] = '\n';
    if (!token.empty()) login = '\n' + token;
    login_ = base64(login);
  }

  Examined best(const std::string& question) {
    std::optional<Examined> found;
    std::string reasons;
    for (auto& endpoint : command_.endpoints()) {
      const HttpServer server(std::move(endpoint));
      auto one = ask(server, question);
      if (!one) {
        reasons += fmt::format("\n  {}: {}", server.name(), one.error());
        continue;
      }
      if (!found || one->answering > found->answering) found = *std::move(one);
      if (2 * found->answering > std::ssize(found->overview.at("nodes").as_array())) break;
    }
    if (!found) throw Failure{kBadConnection, "No node gives a diagnosis." + reasons};
    return *std::move(found);
  }

 private:
  [[nodiscard]] std::expected<Examined, std::string> ask(const HttpServer& server,
                                                         const std::string& question) const {
    const AgentCall call{
        .method = "POST", .target = "/ui/api/overview", .body = question, .token = login_, .as_bearer = true};
    const auto once = [&] {
      return server.ask(call, command_.options({}).dial_timeout, command_.patience());
    };
    auto answer = once();
    for (int tries = 0; tries < 20 && answer && answer->status == 503; ++tries) {  // it checks another login
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      answer = once();
    }
    if (!answer) return std::unexpected(answer.error().why);
    if (answer->status == 401)
      return std::unexpected(login_.empty() ? "it needs a login: --user, or --token"
                                            : "it refuses this login");
    if (answer->status == 404)
      return std::unexpected("it has no dashboard: that is off, or its release is older than 0.3");
    if (answer->status != 200)
      return std::unexpected(
          fmt::format("HTTP {}: {}", answer->status, printable(answer->body.substr(0, 200))));
    try {
      Examined one{answer->body, boost::json::parse(answer->body)};
      one.answering = std::ranges::count_if(one.overview.at("nodes").as_array(), [](const auto& node) {
        return field_of(node, "reach") == "answers";
      });
      one.healthy = field_of(one.overview.at("verdict"), "level") == "fine";
      const auto* untried = one.overview.as_object().if_contains("ports_untried");  // absent before 0.4
      one.ports_untried = untried != nullptr && untried->to_number<std::uint64_t>() != 0;
      return one;
    } catch (const std::exception&) {
      return std::unexpected("its answer is no diagnosis");
    }
  }

  const Command& command_;
  std::string login_;
};

std::string open_ports_text(const boost::json::value& overview) {
  const auto* all = overview.as_object().if_contains("open_ports");  // absent before 0.4
  if (all == nullptr || all->as_array().empty()) return {};
  std::string out = "\nThese ports are open to anybody who can connect:\n";
  for (const auto& ports : all->as_array()) {
    const std::string keyspace = field_of(ports, "keyspace");
    out += "  " + field_of(ports, "use") + (keyspace.empty() ? "" : " of keyspace " + keyspace) + ":";
    for (const auto& url : ports.at("urls").as_array()) out += " " + printable(url.as_string());
    out += "\n";
  }
  return out;
}

std::string diagnosis_text(const boost::json::value& overview) {
  const auto& verdict = overview.at("verdict");
  const std::string level = field_of(verdict, "level");
  std::string out = level == "fine"       ? "Healthy. " + field_of(verdict, "says") + "\n"
                    : level == "critical" ? "Not healthy.\n"
                                          : "It serves, but needs attention.\n";
  for (const auto& finding : overview.at("findings").as_array()) {
    out += fmt::format("\n{:<9} {}\n", field_of(finding, "level"), field_of(finding, "says"));
    if (const auto more = finding.at("more").to_number<std::uint64_t>())
      out += fmt::format("{:<9} And {} more like it.\n", "", more);
    out += fmt::format("{:<9} {}\n", "  next", field_of(finding, "next"));
  }
  out += open_ports_text(overview);
  std::string self;
  Table nodes({"node", "state", "replicas", "leads", "writes/s", "log flush", "free"});
  for (const auto& node : overview.at("nodes").as_array()) {
    const bool answers = field_of(node, "reach") == "answers";
    const auto number = [&](std::string_view name) { return node.at(name).to_number<double>(); };
    if (node.at("id") == overview.at("self")) self = field_of(node, "name");
    nodes.row({field_of(node, "name"), field_of(node, "reach"), fmt::format("{}", number("replicas")),
               fmt::format("{}", number("leads")), answers ? fmt::format("{:.0f}", number("writes")) : "",
               answers && number("flush") > 0 ? fmt::format("{:.1f} ms", number("flush")) : "",
               answers ? human_bytes(node.at("free_bytes").to_number<std::uint64_t>()) : ""});
  }
  return fmt::format("{}\nAs {} sees it:\n{}", out, self, nodes.str());
}

}  // namespace

int doctor(std::vector<std::string> args) {
  Command command("doctor", "Say whether the cluster is healthy, and if not, why, and what to do.",
                  doctor_notes);
  std::string bundle, token;
  command.app()
      .add_option("--bundle", bundle, "also write a file for support; it has no keys, values or secrets")
      ->type_name("FILE");
  command.app()
      .add_option("--token", token, "Consul's token, or Redis's password")
      ->type_name("SECRET")
      ->envname("QUORATE_TOKEN");
  return command.run(std::move(args), [&]() -> int {
    Examination examination(command, token);
    Examined found = examination.best("{}");
    // A port that keeps its clients waiting fails its trial only after some seconds.
    for (int asked = 0; found.healthy && found.ports_untried && asked < 8; ++asked) {
      std::this_thread::sleep_for(std::chrono::milliseconds(600));
      found = examination.best("{}");
    }
    try {
      print(command.format() == Format::json ? found.text + "\n" : diagnosis_text(found.overview));
    } catch (const std::exception&) {
      throw Failure{kBadConnection, "The node's answer is no diagnosis."};
    }
    if (!bundle.empty()) {
      NewFile file(bundle);
      file.write(fmt::format("{{\"last_minutes\":{},\n\"last_hour\":{}}}\n",
                             examination.best(R"({"bundle":true})").text,
                             examination.best(R"({"bundle":true,"span":"hour"})").text));
      file.publish();
      if (command.format() != Format::json)
        print(
            fmt::format("\nWrote {}. It has names and addresses, but no keys, values or secrets.\n", bundle));
    }
    return found.healthy ? kOk : kError;
  });
}

}  // namespace quorate::cli
