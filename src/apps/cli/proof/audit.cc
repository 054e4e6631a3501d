// `quorate audit`.
#include "proof/audit.h"

#include <filesystem>
#include <thread>

#include <fmt/format.h>

#include "cli/proof/fetch.h"
#include "cli/proof/files.h"
#include "cli/proof/proof.h"
#include "command/new_file.h"

namespace quorate::cli {
namespace {

struct AuditOptions {
  std::string keys;
  std::string state;
  std::string evidence = "fork.evidence";
  std::string interval = "1s";
  bool once = false;
};

void write_whole(const std::string& path, std::string_view text) {
  NewFile file(path);
  file.write(text);
  file.publish();
}

class LogAudit {
 public:
  LogAudit(const Command& command, AuditOptions options)
      : options_(std::move(options)),
        auditor_(read_trusted_keys(options_.keys)),
        endpoints_(command.endpoints()),
        told_(endpoints_.size()) {
    for (const auto& endpoint : endpoints_) servers_.push_back(log_at(endpoint, command.patience()));
    if (std::error_code ignored; !std::filesystem::exists(options_.state, ignored)) return;
    if (const auto resumed = auditor_.resume(read_proof_file(options_.state)); !resumed)
      throw Failure{kError, fmt::format("{} is no state of this audit: {}", options_.state, resumed.error())};
  }

  // A liar must not end the audit of the others. But where no server is right, nothing is audited any more.
  void round() {
    using Kind = proof::Auditor::Finding::Kind;
    std::size_t right = 0;
    std::size_t wrong = 0;
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      const auto finding = auditor_.look(servers_, i);
      if (finding.kind == Kind::fork) forked(finding);
      right += finding.kind == Kind::consistent ? 1U : 0U;
      wrong += finding.kind == Kind::wrong ? 1U : 0U;
      if (std::exchange(told_[i], finding.words) != finding.words && !finding.words.empty())
        print_warning(fmt::format("{}: {}", endpoints_[i].text, finding.words));
    }
    if (right != 0) note_progress();
    if (wrong != 0 && (right == 0 || options_.once))
      throw Failure{kError, fmt::format("{} of {} servers failed the audit", wrong, servers_.size())};
    if (right == 0 && options_.once) throw Failure{kError, "no server gave a checkpoint"};
  }

 private:
  [[noreturn]] void forked(const proof::Auditor::Finding& finding) const {
    print_error(finding.words);
    write_whole(options_.evidence, finding.evidence);
    throw Failure{kError,
                  fmt::format("both checkpoints are in {0}; anybody can check them with: quorate verify {0} "
                              "--keys {1}",
                              options_.evidence, options_.keys)};
  }

  void note_progress() {
    const proof::Certificate& largest = *auditor_.largest();
    if (std::exchange(shown_, largest.checkpoint) == largest.checkpoint) return;
    if (!options_.state.empty()) write_whole(options_.state, auditor_.state());
    print(fmt::format("consistent: {}\n", in_words(largest)));
    flush();
  }

  AuditOptions options_;
  proof::Auditor auditor_;
  std::vector<client::Endpoint> endpoints_;
  std::vector<proof::Fetch> servers_;
  std::vector<std::string> told_;  // last, of each server
  proof::Checkpoint shown_;
};

}  // namespace

int audit_log(std::vector<std::string> args) {
  Command command("audit", "Follow the verifiable log, and check that its history is never rewritten.",
                  R"(EXAMPLES
  quorate audit --keys log.keys                 until Ctrl-C; asks every endpoint each second
  quorate audit --keys log.keys --state audit.state --once
                                                one step from where the last run ended

log.keys is a copy of /log/keys that you trust. The endpoints of a ZooKeeper keyspace are its admin ports.
The status is 1 after a fork, and when all servers that answer fail; with --once, when one fails or none answers.)");
  AuditOptions options;
  auto& app = command.app();
  app.add_option("--keys", options.keys, "the keys that you trust")->type_name("FILE")->required();
  app.add_option("--state", options.state, "keeps the largest checkpoint between runs")->type_name("FILE");
  app.add_option("--evidence", options.evidence, "gets two checkpoints that conflict")
      ->type_name("FILE")
      ->capture_default_str();
  app.add_option("--interval", options.interval, "between two rounds")
      ->type_name("TIME")
      ->capture_default_str();
  app.add_flag("--once", options.once, "ask each endpoint once, and end");
  return command.run(std::move(args), [&] {
    if (command.format() != Format::simple) throw Failure{kBadFeature, "audit has only --write-out=simple"};
    const auto interval = parse_duration(options.interval);
    LogAudit audit(command, options);
    for (audit.round(); !options.once; audit.round()) std::this_thread::sleep_for(interval);
    return kOk;
  });
}

}  // namespace quorate::cli
