#include "server/pool/joining.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "cluster/admission.h"
#include "core/codec.h"
#include "core/id_text.h"
#include "net/join.h"
#include "net/seeds.h"
#include "runtime/holdings.h"
#include "runtime/keys.h"
#include "server/config/keyspace_text.h"
#include "server/config/reachable.h"
#include "server/pool/setup.h"
#include "storage/posix_disk.h"

namespace quorate::server {
namespace {

using cluster::Verdict;
using Clock = std::chrono::steady_clock;

constexpr auto time_to_spread = 3s;  // of a new token, to the node that is asked

constexpr const char* seed_name = "/pool.seed";

std::string seed_file(const Config& config) { return config.data + seed_name; }

std::optional<Verdict> read_seed(const Config& config) {
  std::ostringstream bytes;
  if (!(bytes << std::ifstream(seed_file(config), std::ios::binary).rdbuf())) return std::nullopt;
  auto verdict = codec::decode<Verdict>(Bytes::adopt(bytes.str()));
  return verdict ? std::optional(*std::move(verdict)) : std::nullopt;
}

// Where the cluster is on this machine, the node takes an address of the loopback network for itself. Then
// every keyspace has the same port at all nodes, as among real machines.
void fill_in(Config& config, NodeId self, bool local) {
  const auto byte = [self](unsigned at) { return 1 + (self.value >> (8 * at)) % 254; };
  if (config.pool.host.empty())
    config.pool.host = local ? fmt::format("127.{}.{}.{}", byte(0), byte(1), byte(2)) : own_address();
  if (config.name.empty()) {
    std::array<char, 65> name{};
    const bool named = !local && ::gethostname(name.data(), name.size() - 1) == 0;
    config.name = named ? name.data() : "n-" + to_hex(self).substr(6);
  }
  const net::Address own{config.pool.host, config.pool.peer_port, config.peer_tls.has_value()};
  config.listen_peers = {own};
  config.peer_urls = {net::to_url(own)};
}

class Applicant {
 public:
  Applicant(Config& config, std::string key, const std::shared_ptr<tls::Context>& dial_tls)
      : config_(config), key_(std::move(key)), dial_tls_(dial_tls) {}

  std::expected<Verdict, std::string> run() {
    for (;; std::this_thread::sleep_for(last_.empty() ? 30ms : 300ms)) {
      const auto seeds = net::expand_seeds(config_.pool.seeds, config_.peer_tls.has_value());
      if (!seeds && !seeds.error().passing) return std::unexpected("--join: " + seeds.error().words);
      if (!seeds) {
        wait_for(seeds.error().words);
        continue;
      }
      const auto is_local = [](const net::Address& seed) {
        return is_loopback(seed.ip.empty() ? seed.host : seed.ip);
      };
      fill_in(config_, cluster::id_of_key(key_), std::ranges::all_of(*seeds, is_local));
      Verdict verdict = ask((*seeds)[turn_ % seeds->size()]);
      if (verdict.kind == Verdict::Kind::admitted) return verdict;
      if (verdict.kind != Verdict::Kind::refused) refused_since_.reset();
      if (verdict.kind == Verdict::Kind::refused && !refused_since_) refused_since_ = Clock::now();
      if (refused_since_ && Clock::now() - *refused_since_ > time_to_spread)
        return std::unexpected("this node is not let in: " + one_line(verdict.words));
      if (!verdict.words.empty()) wait_for(one_line(verdict.words));
    }
  }

 private:
  Verdict ask(const net::Address& seed) {
    const std::string& token = config_.pool.token;
    if (token.empty() && !seed.tls)
      return {Verdict::Kind::refused, "it needs --token, or a certificate and https"};
    const cluster::Application application{machine_of(config_, cluster::id_of_key(key_), key_),
                                           crypto::random_seed()};
    const auto invite = net::ask_to_join(seed, {.question = seal(application, token)}, 2s, dial_tls_);
    const auto told =
        invite ? cluster::unseal_verdict(invite->answer, application.nonce, token) : std::nullopt;
    if (!told) {
      ++turn_;
      const std::string why = invite ? "it can be in no pool" : invite.error();
      return {Verdict::Kind::wait, net::to_string(seed) + ": " + why +
                                       " (--join names a port for peers, of release 0.3 or later)"};
    }
    if (told->content.kind == Verdict::Kind::admitted && !token.empty() && !told->proven)
      return {Verdict::Kind::refused, net::to_string(seed) + " does not know the token"};
    return told->content;
  }

  void wait_for(const std::string& why) {
    if (std::exchange(last_, why) != why) spdlog::info("waiting to join: {}", why);
  }

  Config& config_;
  std::string key_;
  const std::shared_ptr<tls::Context>& dial_tls_;
  std::size_t turn_ = 0;
  std::string last_;
  std::optional<Clock::time_point> refused_since_;
};

std::expected<Joined, std::string> as_before(Config& config, const runtime::Identity& kept) {
  auto verdict = read_seed(config);
  if (!verdict) {
    return std::unexpected(
        "data directory " + config.data +
        " belongs to a node that a configuration or etcd's flags have "
        "started, or its pool.seed is lost. Start it as before, or give --join an empty directory");
  }
  const auto own = std::ranges::find(verdict->seed.nodes, kept.node, &cluster::NodeRow::id);
  if (own != verdict->seed.nodes.end() && config.name.empty()) config.name = own->machine.name;
  fill_in(config, kept.node, own != verdict->seed.nodes.end() && is_loopback(own->machine.host));
  config.cluster = kept.token;
  return Joined{kept, std::move(verdict->seed)};
}

}  // namespace

void mark_as_pooled(const Config& config) {
  const std::string mark = config.data + "/pool.member";
  std::error_code ignored;
  if (std::filesystem::exists(mark, ignored) ||
      (std::ofstream(mark) && storage::sync_directory_at(config.data)))
    return;
  spdlog::warn("{} can not be written; the next start tries again", mark);
}

std::expected<void, std::string> check_pooled_log(const Config& config) {
  const std::string log = config.log_directory.empty() ? config.data + "/log" : config.log_directory;
  std::error_code ignored;
  if (!std::filesystem::exists(config.data + "/pool.member", ignored) ||
      runtime::holds_log(log).value_or(true))
    return {};
  return std::unexpected("this node was in a pool, and its log in " + log +
                         " is gone. Bring it back. Or empty the data "
                         "directory, and let the machine in as a new node by `quorate serve --join`");
}

std::expected<Joined, std::string> join_pool(Config& config, const runtime::DataDirectory& directory,
                                             const std::shared_ptr<tls::Context>& dial_tls) {
  if (const auto& kept = directory.identity()) return as_before(config, *kept);
  if (config.pool.token.empty() && !config.peer_tls)
    return std::unexpected(
        "a new node needs --token, which `quorate node token` prints, or a certificate of the cluster's CA");
  const auto key = runtime::own_key(config.data);
  if (!key) return std::unexpected(key.error());
  auto verdict = Applicant(config, key->public_bytes(), dial_tls).run();
  if (!verdict) return std::unexpected(verdict.error());
  // It is durable before the identity is written, and read only where that is there.
  if (auto kept = runtime::write_private(config.data, seed_name, codec::encode(*verdict).str()); !kept)
    return std::unexpected(kept.error());
  Joined joined{{}, std::move(verdict->seed)};
  joined.identity.node = cluster::id_of_key(key->public_bytes());
  joined.identity.cluster = verdict->cluster;
  joined.identity.token = config.cluster = one_line(verdict->cluster_name);
  spdlog::info("joined cluster {:x} as node {}, at {}", verdict->cluster.value, config.name,
               config.pool.host);
  return joined;
}

}  // namespace quorate::server
