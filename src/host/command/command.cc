#include "command/command.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstdio>
#include <cstdlib>

#include <fmt/format.h>
#include <unistd.h>

#include "cli/cluster/survey.h"
#include "command/help/advice.h"
#include "command/help/help.h"
#include "command/help/suggest.h"
#include "command/text/text.h"
#include "core/go_duration.h"
#include "server/server.h"

namespace quorate::cli {
namespace {

constexpr const char* kCommonGroup = "Common options";

constexpr const char* kCommonNotes = R"(
ENDPOINTS
  The first of: --endpoints; the 'quorate dev' cluster in ./data; the one started last;
  127.0.0.1:2379. An endpoint without http:// or https:// uses TLS if a certificate is given.

ENVIRONMENT
  Each common option has a variable: QUORATE_CACERT, else ETCDCTL_CACERT, for --cacert.
  NO_COLOR turns colours off.)";

constexpr const char* kCommonExitStatus = R"(

EXIT STATUS
  0 done; 1 the cluster refused or was not reached; 3 invalid standard input;
  4 a flag's value is not known; 5 interrupted or cancelled; 6 a file or the output
  cannot be written; 128 wrong arguments.)";

Described* description_sink = nullptr;

std::uint64_t parse_hex(const std::string& text, std::string_view what) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, 16);
  if (error != std::errc() || end != text.data() + text.size()) {
    throw Failure{kBadArguments, fmt::format("bad {} \"{}\": expecting an ID in hexadecimal", what, text)};
  }
  return value;
}

// CLI11 only says that a subcommand is required, even if the user mistyped one.
std::string usage_error(const CLI::App& app, const CLI::ParseError& error) {
  std::vector<std::string> names;
  for (const auto* sub : app.get_subcommands(nullptr)) names.push_back(sub->get_name());
  if (names.empty() || !app.get_subcommands().empty() || error.get_name() != "RequiredError")
    return error.what();
  const auto rest = app.remaining();
  const std::string choice = fmt::format("choose one of: {}", fmt::join(names, ", "));
  if (rest.empty() || rest.front().starts_with('-')) return "a subcommand is required; " + choice;
  const std::string meant = suggestion(rest.front(), names);
  const bool found = std::ranges::find(names, meant) != names.end();
  return fmt::format("there is no subcommand '{}'; {}", rest.front(),
                     found ? fmt::format("did you mean {} {}?", app.get_name(), meant) : choice);
}

}  // namespace

Command::Command(const std::string& name, const std::string& summary, const std::string& notes)
    : app_(summary, "quorate " + name) {
  app_.footer(notes + "\n" + kCommonNotes + (notes.contains("EXIT STATUS") ? "" : kCommonExitStatus));
  app_.formatter(std::make_shared<HelpPage>());
  app_.fallthrough();
  define_globals();
}

// etcdctl's environment serves as well as ours.
CLI::Option* Command::common(CLI::Option* option) {
  std::string name = option->get_lnames().front();
  for (char& c : name) c = c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  const bool etcdctls = !std::getenv(("QUORATE_" + name).c_str()) && std::getenv(("ETCDCTL_" + name).c_str());
  option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  return option->group(kCommonGroup)->envname((etcdctls ? "ETCDCTL_" : "QUORATE_") + name);
}

void Command::define_globals() {
  common(app_.add_option("--endpoints", globals_.endpoints, "where the cluster's nodes listen for clients"))
      ->type_name("HOST:PORT[,...]")
      ->delimiter(',')
      ->multi_option_policy(CLI::MultiOptionPolicy::Join);  // as etcdctl has it, when it is given twice
  common(app_.add_option("-w,--write-out", globals_.write_out, "simple, json, table or fields"))
      ->type_name("FORMAT")
      ->capture_default_str();
  common(app_.add_flag("--json", globals_.json, "short for --write-out=json"));
  common(app_.add_flag("--hex", globals_.hex, "show keys and values in hexadecimal"));
  define_timeouts();
  define_security();
}

void Command::define_timeouts() {
  const auto duration = [this](const char* name, double& to, const char* help) {
    common(app_.add_option(name, to, help))
        ->capture_default_str()
        ->type_name("TIME")
        ->transform([](const std::string& text) {
          return fmt::format("{}", std::chrono::duration<double>(parse_duration(text)).count());
        });
  };
  duration("--dial-timeout", globals_.dial_timeout, "how long to wait for a connection");
  duration("--command-timeout", globals_.command_timeout, "how long to wait for an answer");
  duration("--keepalive-time", globals_.keepalive_time, "ping a server that was silent for this long");
  duration("--keepalive-timeout", globals_.keepalive_timeout, "how long to wait for the answer to a ping");
}

void Command::define_security() {
  common(app_.add_option("--cacert", globals_.ca, "CA that signed the servers' certificates (PEM)"))
      ->type_name("FILE");
  common(app_.add_option("--cert", globals_.certificate, "client certificate (PEM)"))->type_name("FILE");
  common(app_.add_option("--key", globals_.key, "private key of --cert (PEM)"))->type_name("FILE");
  common(app_.add_flag("--insecure-skip-tls-verify", globals_.skip_verify,
                       "accept any server certificate; for tests only"));
  common(app_.add_flag("--insecure-transport", globals_.insecure_transport,
                       "=false: TLS for endpoints that do not say http:// or https://"));
  common(app_.add_option("--user", globals_.user, "user to log in as"))->type_name("NAME[:PASSWORD]");
  common(app_.add_option("--password", globals_.password, "password of --user"))->type_name("TEXT");
}

std::size_t common_in_front(std::span<const std::string> args) {
  Command any("", "", "");
  std::size_t count = 0;
  while (count < args.size() && args[count].starts_with('-')) {
    const std::string& word = args[count];
    const bool is_long = word.starts_with("--");
    const std::string name = is_long ? word.substr(0, word.find('=')) : word.substr(0, 2);
    const CLI::Option* option = any.app().get_option_no_throw(name);
    if (option == nullptr || option->get_group() != kCommonGroup) break;
    const bool value_follows = option->get_items_expected_max() > 0 && word.size() == name.size();
    count += value_follows ? 2 : 1;
  }
  return std::min(count, args.size());
}

CLI::App& Command::sub(const std::string& name, const std::string& summary, Action action) {
  app_.require_subcommand(1);
  CLI::App* sub = app_.add_subcommand(name, summary);
  actions_.emplace_back(sub, std::move(action));
  return *sub;
}

std::string Command::advice_on(const std::string& failure) const {
  if (failure.find("Connection refused") != std::string::npos) {
    return "\nNo node listens there. Start a local cluster with 'quorate dev', or name a cluster with "
           "--endpoints.";
  }
  // Only a terminal gets the advice: scripts compare the error with etcdctl's.
  if (const auto next = next_step(failure); !next.empty())
    return isatty(STDERR_FILENO) != 0 ? "\n" + next : "";
  // A cluster without a leader keeps silent, or says so only when the time is over: whoever waited is told
  // why.
  const auto speaks_of = [&](const char* words) { return failure.find(words) != std::string::npos; };
  if (!speaks_of("no answer in time") && !speaks_of("no leader") && !speaks_of("request timed out") &&
      !speaks_of("unhealthy cluster")) {
    return {};
  }
  try {
    const auto found = survey(*this);
    const std::string why = found ? found->missing_leader() : "";
    if (!why.empty()) return "\nThe cluster has " + why;
    return isatty(STDERR_FILENO) != 0
               ? "\nCheck the members with 'quorate status', or raise --command-timeout."
               : "";
  } catch (const Failure&) {
    return {};  // the first failure is the one to tell
  }
}

int Command::run(std::vector<std::string> args, Action action) {
  if (described(app_)) return kOk;
  try {
    std::reverse(args.begin(), args.end());  // CLI11 takes them from the back
    app_.parse(args);
    if (format() == Format::simple && globals_.write_out != "simple") {
      throw Failure{kBadFeature, "unknown output format \"" + globals_.write_out +
                                     "\": expecting simple, json, table or fields"};
    }
    for (const auto& [sub, run] : actions_) {
      if (sub->parsed()) action = run;
    }
    const int code = action();
    flush();
    return code;
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == static_cast<int>(CLI::ExitCodes::Success))
      return app_.exit(error);  // --help
    print_error(fmt::format("{}\nRun '{} --help' for usage.", usage_error(app_, error), app_.get_name()));
    return kBadArguments;
  } catch (const Failure& failure) {
    std::fflush(stdout);
    if (!failure.text.empty())
      print_error(failure.text + advice_on(failure.text) +
                  (failure_note_.empty() ? "" : "\n" + failure_note_));
    return failure.code;
  }
}

Format Command::format() const {
  if (globals_.json || globals_.write_out == "json") return Format::json;
  if (globals_.write_out == "table") return Format::table;
  if (globals_.write_out == "fields") return Format::fields;
  return Format::simple;
}

bool Command::format_chosen() const { return globals_.json || app_.get_option("--write-out")->count() != 0; }

std::string Command::shown(std::string_view bytes) const {
  return globals_.hex ? hex_bytes(bytes) : std::string(bytes);
}

void print(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) != text.size()) {
    throw Failure{kIo, "cannot write to standard output"};
  }
}

void flush() {
  if (std::fflush(stdout) != 0) throw Failure{kIo, "cannot write to standard output"};
}

void print_error(std::string_view text) {
  const bool colour = isatty(STDERR_FILENO) != 0 && !std::getenv("NO_COLOR");
  std::fprintf(stderr, "%sError:%s %.*s\n", colour ? "\033[31m" : "", colour ? "\033[0m" : "",
               static_cast<int>(text.size()), text.data());
}

void print_warning(std::string_view text) {
  std::fprintf(stderr, "Warning: %.*s\n", static_cast<int>(text.size()), text.data());
}

std::chrono::nanoseconds parse_duration(const std::string& text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool seconds = error == std::errc() && end == text.data() + text.size();  // a number without a unit
  const auto duration = parse_go_duration(seconds ? fmt::format("{:.9f}s", value) : text);
  if (!duration) {
    throw Failure{kBadArguments,
                  "bad duration \"" + text + "\": expecting a number with us, ms, s, m or h, such as 1m30s"};
  }
  return *duration;
}

std::int64_t parse_lease(const std::string& text) {
  return static_cast<std::int64_t>(parse_hex(text, "lease ID"));
}
std::uint64_t parse_member(const std::string& text) { return parse_hex(text, "member ID"); }

void describe_into(Described* sink) { description_sink = sink; }

bool described(const std::function<Described()>& verb) {
  if (description_sink != nullptr) *description_sink = verb();
  return description_sink != nullptr;
}

bool described(const CLI::App& app) {
  return described([&] { return describe(app); });
}

std::optional<int> ended_by_words(CLI::App& app, std::vector<std::string> args) {
  if (described(app)) return 0;
  std::ranges::reverse(args);  // CLI11 takes them from the back
  try {
    app.parse(std::move(args));
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? server::exit_ok : server::exit_usage;
  }
  return std::nullopt;
}

}  // namespace quorate::cli
