#include "command/help/advice.h"

namespace quorate::cli {
namespace {

struct Advice {
  std::string_view words;  // within the error
  std::string_view next;
};

constexpr Advice all_advice[] = {
    {"key is not provided", "A key needs at least one byte. To select all keys, use --prefix \"\"."},
    {"key not found",
     "--ignore-value and --ignore-lease need an existing key. Put the key without them first."},
    {"too many operations in txn",
     "Split the transaction, or start the servers with a higher --max-txn-ops."},
    {"request is too large", "Split the request, or start the servers with a higher --max-request-bytes."},
    {"required revision has been compacted", "Use a later --rev, or leave it out to read the current state."},
    {"required revision is a future revision", "'quorate status' shows the current revision."},
    {"database space exceeded",
     "Delete keys, then run 'quorate compaction' and 'quorate alarm disarm'. Or raise the servers' "
     "--quota-backend-bytes."},
    {"requested lease not found",
     "The lease expired or was revoked. 'quorate lease list' shows the current leases."},
    {"lease already exists", "Leave --id out, and the cluster chooses one."},
    {"too large lease TTL", "A lease lasts 9,000,000,000 seconds at most."},
    {"member not found", "'quorate member list' shows the members."},
    {"Peer URLs already exists",
     "Another member has these URLs. Find it with 'quorate member list' and remove it first."},
    {"corrupt cluster", "'quorate alarm list' names the member whose state differs from the others'."},
    {"permission denied", "Use --user to name a user with this permission."},
    {"user name is empty", "Authentication is on. Log in with --user NAME."},
    {"authentication failed", "Check --user and --password."},
    {"authentication is not enabled", "'quorate auth enable' turns it on."},
    {"invalid auth token", "The login expired. Run the command again."},
    {"invalid auth management", "The user root keeps the role root while authentication is on."},
    {"root user does not", "Run 'quorate user add root' and 'quorate user grant-role root root' first."},
    {"user name not found", "'quorate user list' shows the users."},
    {"user name already exists", "Choose another name, or change the password with 'quorate user passwd'."},
    {"role name not found", "'quorate role list' shows the roles."},
    {"role name already exists", "Choose another name, or see the role with 'quorate role get'."},
    {"role is not granted", "'quorate user get NAME' shows the user's roles."},
    {"permission is not granted", "'quorate role get NAME' shows the role's permissions."},
    {"duplicate key given", "Change each key at most once in a branch of the transaction."},
    {"lease is provided", "Give either --lease or --ignore-lease."},
    {"member URLs are invalid", "Write each URL as http://HOST:PORT or https://HOST:PORT."},
    {"in sync with leader", "Start the learner and let it catch up. 'quorate status' shows its progress."},
    {"can only promote a learner", "This member votes already. 'quorate status' shows the learners."},
    {"not enough started members", "Start or remove the members that 'quorate status' shows as down."},
    {"bad leader transferee", "Name a voting member. 'quorate status' shows them."},
    {"not supported for learner", "Name a voting member in --endpoints."},
    {"another membership change", "Check the result with 'quorate member list', then try again."},
    {"leader changed", "Try again."},
    {"server stopped", "Try again, with another member in --endpoints."},
    {"too many requests", "The server is overloaded. Wait, then try again."},
    {"within the dial timeout", "Check --endpoints and the network, or raise --dial-timeout."},
};

}  // namespace

std::string next_step(std::string_view failure) {
  for (const auto& [words, next] : all_advice) {
    if (failure.find(words) != std::string_view::npos) return std::string(next);
  }
  return {};
}

}  // namespace quorate::cli
