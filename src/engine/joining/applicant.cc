#include "joining/applicant.h"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include <spdlog/spdlog.h>

#include "cluster/policy.h"
#include "core/codec.h"
#include "core/one_line.h"
#include "net/join.h"
#include "net/seeds.h"
#include "runtime/keys.h"

namespace quorate::joining {
namespace {

using cluster::Verdict;
using Clock = std::chrono::steady_clock;

constexpr auto time_to_spread = 3s;  // of a new token, to the node that is asked
constexpr const char* seed_name = "/pool.seed";

class Asking {
 public:
  Asking(const Applicant& applicant, std::string key) : applicant_(applicant), key_(std::move(key)) {}

  std::expected<Verdict, std::string> run() {
    for (const auto begun = Clock::now();; std::this_thread::sleep_for(last_.empty() ? 30ms : 300ms)) {
      if (applicant_.patience && Clock::now() - begun > *applicant_.patience)
        return std::unexpected("this node was not let in in time" + (last_.empty() ? "" : ": " + last_));
      const auto seeds = net::expand_seeds(applicant_.seeds, applicant_.dial_tls != nullptr);
      if (!seeds && !seeds.error().passing)
        return std::unexpected(applicant_.seeds_name + ": " + seeds.error().words);
      if (!seeds) {
        wait_for(seeds.error().words);
        continue;
      }
      const auto is_local = [](const net::Address& seed) {
        return net::is_loopback(seed.ip.empty() ? seed.host : seed.ip);
      };
      Verdict verdict = ask((*seeds)[turn_ % seeds->size()], std::ranges::all_of(*seeds, is_local));
      if (verdict.kind == Verdict::Kind::admitted) return verdict;
      if (verdict.kind != Verdict::Kind::refused) refused_since_.reset();
      if (verdict.kind == Verdict::Kind::refused && !refused_since_) refused_since_ = Clock::now();
      if (refused_since_ && Clock::now() - *refused_since_ > time_to_spread)
        return std::unexpected("this node is not let in: " + one_line(verdict.words));
      if (!verdict.words.empty()) wait_for(one_line(verdict.words));
    }
  }

 private:
  Verdict ask(const net::Address& seed, bool local) {
    const std::string& token = applicant_.token;
    if (token.empty() && !seed.tls)
      return {Verdict::Kind::refused, "it needs " + applicant_.token_name + ", or a certificate and https"};
    cluster::Application application{applicant_.describe(cluster::id_of_key(key_), key_, local),
                                     crypto::random_seed()};
    // A list of revocations may not fit into the question. The node tells of its policy once it is in.
    cluster::note_policy(application.machine, {});
    const auto invite =
        net::ask_to_join(seed, {.question = seal(application, token)}, 2s, applicant_.dial_tls);
    const auto told =
        invite ? cluster::unseal_verdict(invite->answer, application.nonce, token) : std::nullopt;
    if (!told) {
      ++turn_;
      const std::string why = invite ? "it can be in no pool" : invite.error();
      return {Verdict::Kind::wait, net::to_string(seed) + ": " + why + " (" + applicant_.seeds_name +
                                       " names a port for peers, of release 0.3 or later)"};
    }
    if (told->content.kind == Verdict::Kind::admitted && !token.empty() && !told->proven)
      return {Verdict::Kind::refused, net::to_string(seed) + " does not know the token"};
    return told->content;
  }

  void wait_for(const std::string& why) {
    if (std::exchange(last_, why) != why) spdlog::info("waiting to join: {}", why);
  }

  const Applicant& applicant_;
  std::string key_;
  std::size_t turn_ = 0;
  std::string last_;
  std::optional<Clock::time_point> refused_since_;
};

}  // namespace

std::expected<Joined, std::string> join(const Applicant& applicant) {
  const auto key = runtime::own_key(applicant.directory);
  if (!key) return std::unexpected(key.error());
  auto verdict = Asking(applicant, key->public_bytes()).run();
  if (!verdict) return std::unexpected(verdict.error());
  // It is durable before the identity is written, and read only where that is there.
  if (auto kept = runtime::write_private(applicant.directory, seed_name, codec::encode(*verdict).str());
      !kept)
    return std::unexpected(kept.error());
  Joined joined{{}, std::move(verdict->seed)};
  joined.identity.node = cluster::id_of_key(key->public_bytes());
  joined.identity.cluster = verdict->cluster;
  joined.identity.token = one_line(verdict->cluster_name);
  return joined;
}

std::optional<cluster::Delta> kept_seed(const std::string& directory) {
  std::ostringstream bytes;
  if (!(bytes << std::ifstream(directory + seed_name, std::ios::binary).rdbuf())) return std::nullopt;
  auto verdict = codec::decode<Verdict>(Bytes::adopt(bytes.str()));
  return verdict ? std::optional(std::move(verdict->seed)) : std::nullopt;
}

}  // namespace quorate::joining
