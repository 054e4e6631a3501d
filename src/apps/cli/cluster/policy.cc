#include "cli/cluster/policy.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/cluster/pool.h"
#include "command/text/text.h"
#include "tls/files.h"
#include "tls/shown_certificate.h"

namespace quorate::cli {
namespace {

struct PolicyFlags {
  std::string admits;
  std::vector<std::string> allow;
  std::vector<std::string> disallow;
  std::vector<std::string> revoke;
  std::vector<std::string> unrevoke;
};

// A certificate's file, or its serial number as `openssl x509 -serial` or `-text` prints it.
std::string serial_entry(const std::string& given) {
  std::error_code ignored;
  if (std::filesystem::exists(given, ignored)) {
    const auto certificates = tls::read_certificates(given);
    if (!certificates) throw Failure{kBadArguments, certificates.error()};
    return tls::ShownCertificate(certificates->front().get()).serial_at_issuer();
  }
  std::string serial = given.substr(0, given.find('@'));
  const std::string issuer = given.substr(serial.size());
  std::erase(serial, ':');
  if (serial.empty() || !std::ranges::all_of(serial, [](unsigned char c) { return std::isxdigit(c) != 0; }))
    throw Failure{kBadArguments, quote(given) + " is neither a file nor a serial number in hexadecimal"};
  for (char& c : serial) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return serial.erase(0, std::min(serial.find_first_not_of('0'), serial.size() - 1)) + issuer;
}

std::string policy_text(const quoratepb::PoolPolicy& policy) {
  const auto list = [](const auto& entries, const char* none) {
    constexpr int most_shown = 8;
    if (entries.empty()) return std::string(none);
    const int shown = std::min(entries.size(), most_shown);
    return fmt::format("{}{}", fmt::join(entries.begin(), entries.begin() + shown, ", "),
                       shown == entries.size() ? "" : fmt::format(" and {} more", entries.size() - shown));
  };
  const quoratepb::PoolRules& set = policy.set();
  const quoratepb::PoolRules& configured = policy.configured();
  const char* needs = set.admits() == "nobody"  ? "none is admitted"
                      : set.admits() == "token" ? "need the token"
                      : configured.admits() == "token"
                          ? "need the token, since a node's links need no certificate"
                          : "need the token or a node's certificate";
  std::string text = fmt::format("new nodes: {}\nallowed names: {}\nrevoked: {}\n", needs,
                                 list(set.names(), "any"), list(set.revoked(), "none"));
  if (!configured.names().empty())
    text += "allowed by configurations: " + list(configured.names(), "") + "\n";
  if (!configured.revoked().empty())
    text += "revoked by configurations: " + list(configured.revoked(), "") + "\n";
  text += "the pool's commands need the login of keyspace " + policy.guard() + "\n";
  if (!policy.not_enforced_by().empty())
    text += "not enforced by nodes of release 0.3: " + list(policy.not_enforced_by(), "") + "\n";
  return text;
}

int show_or_change_policy(const Command& command, const PolicyFlags& flags) {
  quoratepb::PoolChangeRequest request;
  quoratepb::PoolPolicyChange& change = *request.mutable_policy();
  change.set_admits(flags.admits);
  for (const std::string& name : flags.allow) change.add_allow(name);
  for (const std::string& name : flags.disallow) change.add_disallow(name);
  for (const std::string& given : flags.revoke) change.add_revoke(serial_entry(given));
  for (const std::string& given : flags.unrevoke) change.add_unrevoke(serial_entry(given));
  const quoratepb::PoolPolicy policy =
      change.ByteSizeLong() != 0 ? change_pool(command, request).policy() : pool_policy(command);
  if (!policy.has_set())
    throw Failure{kError,
                  "this node does not tell the policy: it runs release 0.3, or its file lists another "
                  "keyspace first than the pool's"};
  print(command.format() == Format::json ? json(policy) + "\n" : policy_text(policy));
  return kOk;
}

}  // namespace

void add_policy_verb(Command& command) {
  const auto flags = std::make_shared<PolicyFlags>();
  auto& app = command.sub("policy", "Show or change who may be a node.",
                          [&command, flags] { return show_or_change_policy(command, *flags); });
  app.add_option("--admit", flags->admits,
                 "what lets a new node in: certificate (or the token), token, or nobody")
      ->check(CLI::IsMember({"certificate", "token", "nobody"}));
  const auto repeatable = [&app](const char* flag, std::vector<std::string>& values, const char* type,
                                 const char* help) {
    app.add_option(flag, values, help)
        ->allow_extra_args(false)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
        ->type_name(type);
  };
  repeatable("--allow", flags->allow, "NAME",
             "nodes need a certificate with cn:COMMON-NAME or host:HOST; repeatable");
  repeatable("--disallow", flags->disallow, "NAME", "takes an --allow back");
  repeatable("--revoke", flags->revoke, "CERTIFICATE", "its file or its serial number; repeatable");
  repeatable("--unrevoke", flags->unrevoke, "CERTIFICATE", "takes a --revoke back");
}

}  // namespace quorate::cli
