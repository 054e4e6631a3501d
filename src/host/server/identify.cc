#include "server/identify.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "core/beginning.h"
#include "core/codec.h"
#include "core/id_text.h"
#include "net/about.h"
#include "net/join.h"
#include "net/seeds.h"
#include "quorum/quorum.h"
#include "registry/registry.h"
#include "runtime/holdings.h"
#include "runtime/progress.h"
#include "server/logless.h"
#include "server/restore.h"

namespace quorate::server {
namespace {

using namespace std::chrono_literals;
using Identified = std::expected<runtime::Identity, std::string>;
using Answer = std::expected<net::Invite, std::string>;

bool members_may_lie(const Config& config) {
  return std::ranges::any_of(config.keyspaces, [](const Keyspace& keyspace) {
    const auto protocol = registry::find(keyspace.protocol);
    return protocol && (*protocol)->faults == FaultModel::byzantine;
  });
}

// An invitation counts if f + 1 members give the same.
void drop_unconfirmed(std::vector<Answer>& answers, std::size_t members) {
  const auto said = [](const Answer& answer) {
    return answer ? codec::encode(*answer).str() : std::string();
  };
  std::map<std::string, std::size_t> times;
  for (const Answer& answer : answers) ++times[said(answer)];
  for (Answer& answer : answers) {
    if (answer && times[said(answer)] <= quorum::byzantine_faults(members))
      answer = std::unexpected("too few members give the same list of members and peer URLs");
  }
}

// All members are asked, at each of their URLs: one may lag, and know less than another. `hello_to` makes the
// question for a member.
std::vector<Answer> ask_others(const Config& config, const std::shared_ptr<tls::Context>& dial_tls,
                               const std::function<net::Hello(NodeId, const NodeInfo&)>& hello_to) {
  std::vector<net::Question> questions;
  std::vector<NodeId> asked;
  for (const auto& [id, info] : config.members) {
    for (const auto& url : info.peer_urls) {
      const auto address = net::parse_address(url);
      if (!address || std::ranges::find(config.peer_urls, url) != config.peer_urls.end()) continue;
      questions.push_back({*address, hello_to(id, info)});
      asked.push_back(id);
    }
  }
  auto answers = net::ask_all(questions, 2s, dial_tls);
  std::set<NodeId> heard;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i] && members_may_lie(config) && !heard.insert(asked[i]).second)
      answers[i] = std::unexpected("a member has one voice, whatever its number of peer URLs");
  }
  return answers;
}

std::vector<Answer> ask_members(const Config& config, NodeId self,
                                const std::shared_ptr<tls::Context>& dial_tls) {
  auto answers = ask_others(config, dial_tls, [&](NodeId, const NodeInfo&) {
    return net::Hello{.peer_urls = config.peer_urls, .claims = self};
  });
  if (members_may_lie(config)) drop_unconfirmed(answers, config.members.size());
  return answers;
}

// Returns what the listed members tell of their clusters. Releases before 0.4 tell nothing.
std::map<ClusterId, net::About> ask_about_clusters(const Config& config,
                                                   const std::shared_ptr<tls::Context>& dial_tls) {
  const auto question = [](NodeId, const NodeInfo&) { return net::Hello{.question = net::about_question}; };
  std::map<ClusterId, net::About> clusters;
  for (const auto& answer : ask_others(config, dial_tls, question)) {
    if (const auto about = net::about_in(answer)) clusters.emplace(answer->cluster, *about);
  }
  return clusters;
}

// They have no verb that changes their members.
bool only_chains(const Config& config) {
  return !config.keyspaces.empty() && std::ranges::all_of(config.keyspaces, stands_alone);
}

// A longer list of first members makes another cluster. If the new nodes are a majority of that list, they
// would serve beside the old ones. A member tells its cluster to whoever asks about a member, so each is
// asked about itself. One answer counts also where members may lie, since one may be all that the old cluster
// has. An operator who gives the new cluster another name means to have a new one.
std::expected<void, std::string> check_no_other_cluster(const Config& config, ClusterId own,
                                                        const std::shared_ptr<tls::Context>& dial_tls) {
  const auto about_itself = [](NodeId id, const NodeInfo& info) {
    return net::Hello{.peer_urls = info.peer_urls, .claims = id};
  };
  std::optional<std::map<ClusterId, net::About>> clusters;
  for (const auto& view : ask_others(config, dial_tls, about_itself)) {
    if (!view || view->cluster == own || began_differently(view->cluster, own)) continue;
    const auto it = std::ranges::find(view->members, view->you, &net::Known::id);
    const bool has_url = it != view->members.end() && !it->peer_urls.empty();
    const std::string member = has_url ? it->peer_urls.front() : to_hex(view->you);
    if (!clusters) clusters = ask_about_clusters(config, dial_tls);
    const auto about = clusters->find(view->cluster);
    const bool told = about != clusters->end();
    if (told && about->second.cluster_name_hash != runtime::keyspace_id(config.cluster).value) {
      spdlog::warn(
          "the listed member {} still belongs to cluster {:x}, which has another name. This node begins the "
          "new cluster \"{}\", without that cluster's data",
          member, view->cluster.value, config.cluster);
      continue;
    }
    const bool by_flags = config.source == "flags";
    const char* way =
        only_chains(config) ? "start this node with join = true"
        : by_flags
            ? "run `quorate member add` there, and start this node with --initial-cluster-state existing"
        : told && about->second.pooled
            ? "start this node with `quorate serve --join`, since that cluster is a pool"
            : "run `quorate member add` there, and start this node with join = true";
    const std::string or_rename =
        by_flags ? ", or choose another --initial-cluster-token" : ", or set another name in `cluster`";
    return std::unexpected("the listed member " + member + " already belongs to cluster " +
                           to_hex(view->cluster) +
                           ", which began with other members or another name. This node would found a second "
                           "cluster. To join the first, " +
                           way + ". To replace it, stop its members first" + (told ? or_rename : ""));
  }
  return {};
}

// It would vote a second time, and count for entries that it no longer has.
std::unexpected<std::string> started_before(const Config& config, NodeId id,
                                            const std::shared_ptr<tls::Context>& dial_tls) {
  const bool pooled = std::ranges::any_of(ask_about_clusters(config, dial_tls),
                                          [](const auto& each) { return each.second.pooled; });
  return std::unexpected(
      "member " + to_hex(id) + " has already been bootstrapped" + (pooled ? runtime::in_a_pool_note : "") +
      ": it took part before, and what it promised then is not in the data directory " + config.data +
      ". Bring its data back. Or remove this member, and let it join as a new one");
}

class Joining {
 public:
  Joining(const Config& config, const std::shared_ptr<tls::Context>& dial_tls)
      : config_(config), dial_tls_(dial_tls) {}

  Identified run() {
    for (;;) {
      if (auto ended = round()) return *std::move(ended);
      std::this_thread::sleep_for(300ms);
    }
  }

 private:
  std::optional<Identified> round() {
    const auto answers = ask_members(config_, config_.id, dial_tls_);
    const auto is_mine = [&](const Answer& answer) {
      return answer && (config_.id.none() || config_.id == answer->you);
    };
    std::set<NodeId> started;
    for (const auto& answer : answers) {
      if (is_mine(answer) && answer->started) started.insert(answer->you);
    }
    for (const auto& answer : answers) {
      if (!answer) {
        wait_for(answer.error());
      } else if (!is_mine(answer)) {
        wait_for("the cluster has this node as " + to_hex(answer->you) + ", not as " + to_hex(config_.id));
      } else if (!started.contains(answer->you)) {
        return joined(*answer);
      }
    }
    // Those who lag may not know yet that it was removed, and added as another.
    const auto now = std::chrono::steady_clock::now();
    if (started.empty()) {
      refused_since_.reset();
    } else if (!refused_since_) {
      refused_since_ = now;
    } else if (now - *refused_since_ > 3s) {
      return started_before(config_, *started.begin(), dial_tls_);
    }
    return std::nullopt;
  }

  Identified joined(const net::Invite& invite) const {
    runtime::Identity identity;
    identity.token = config_.cluster;
    identity.node = invite.you;
    identity.cluster = invite.cluster;
    for (const auto& member : members_may_lie(config_) ? invite.members : std::vector<net::Known>()) {
      if (member.id != invite.you) identity.sponsors[member.id].peer_urls = member.peer_urls;
    }
    spdlog::info("joined cluster {:x} as node {:x}", identity.cluster.value, identity.node.value);
    return identity;
  }

  void wait_for(const std::string& why) {
    if (std::exchange(last_, why) != why) spdlog::info("waiting to be a member: {}", why);
  }

  const Config& config_;
  const std::shared_ptr<tls::Context>& dial_tls_;
  std::string last_;
  std::optional<std::chrono::steady_clock::time_point> refused_since_;
};

// What the members tell one that holds nothing. A later value outweighs an earlier one.
enum class Heard : std::uint8_t { nothing, is_new, restored, took_part };

Heard ask_about_self(const Config& config, const runtime::Identity& identity,
                     const std::shared_ptr<tls::Context>& dial_tls) {
  Heard heard = Heard::nothing;
  for (const auto& answer : ask_members(config, identity.node, dial_tls)) {
    if (!answer) {
      spdlog::debug("asking whether this member took part before: {}", answer.error());
      continue;
    }
    const bool restored = began_differently(answer->cluster, identity.cluster);
    if (answer->cluster != identity.cluster && !restored) continue;
    if (answer->you == identity.node && answer->started) return Heard::took_part;
    heard = std::max(heard, restored ? Heard::restored : Heard::is_new);
  }
  return heard;
}

// Nobody can tell when nobody is there, and somebody has to begin. But who has an identity and nothing else
// may have lost it all in what stopped the others, too, and waits for them a while; if it joined, as long as
// it takes: it has no log to begin.
Identified unless_started_before(const Config& config, runtime::Identity identity, bool kept,
                                 const std::shared_ptr<tls::Context>& dial_tls) {
  const auto begun = std::chrono::steady_clock::now();
  for (bool told = false;; std::this_thread::sleep_for(300ms)) {
    const Heard heard = ask_about_self(config, identity, dial_tls);
    if (heard == Heard::took_part) return started_before(config, identity.node, dial_tls);
    if (heard == Heard::restored && !kept) {
      spdlog::info("other members began from a snapshot: this one gets the state from them");
      return Joining(config, dial_tls).run();
    }
    const bool asks_on = heard == Heard::nothing && kept && config.members.size() > 1 &&
                         (identity.initial.empty() || std::chrono::steady_clock::now() - begun < 10s);
    if (!asks_on) return identity;
    if (!std::exchange(told, true))
      spdlog::warn(
          "the data directory {} holds this node's identity and no log: asking the other members whether "
          "it took part before",
          config.data);
  }
}

// What can not be looked at may hold it. Of states without a log the node itself tells.
bool holds_anything(const Config& config) {
  const auto log = config.log_directory.empty() ? config.data + "/log" : config.log_directory;
  return runtime::holds_log(log).value_or(true) ||
         runtime::holds_states(config.data + "/state").value_or(true);
}

// etcd's flags tell again at every start what was so at the first, or no longer is: a member may have moved
// since.
Identified as_kept(const Config& config, const runtime::Identity& kept) {
  if (config.source == "flags") {
    const bool same = kept.token == config.cluster && (config.join || config.id == kept.node);
    if (!same)
      spdlog::info(
          "this is node {:x}, as its data directory says. The --initial-... flags apply to the first start "
          "only",
          kept.node.value);
    return kept;
  }
  if (kept.token != config.cluster) {
    return std::unexpected("data directory " + config.data + " belongs to cluster \"" + kept.token +
                           "\", the configuration says \"" + config.cluster + "\"");
  }
  if (!config.id.none() && config.id != kept.node && !config.join) {
    return std::unexpected("data directory " + config.data + " belongs to node " + to_string(kept.node) +
                           ", the configuration says " + to_string(config.id) +
                           "; use the directory of this node, or an empty one");
  }
  return kept;
}

}  // namespace

// With etcd's flags every node has a port for peers. One on loopback is for trials, which should start at
// once.
std::chrono::milliseconds time_to_listen(const Config& config, const runtime::DataDirectory& directory) {
  const auto is_local = [](const net::Address& address) { return net::is_loopback(address.host); };
  const bool sole_founder = !directory.identity() && config.members.size() == 1 && !config.join &&
                            config.pool.seeds.empty() && !config.zoo_cfg;
  const bool may_have_grown = config.source == "flags" ? !std::ranges::all_of(config.listen_peers, is_local)
                                                       : !config.listen_peers.empty();
  return sole_founder && may_have_grown ? 1200ms : 0ms;
}

Identified identify(const Config& config, const runtime::DataDirectory& directory,
                    const std::shared_ptr<tls::Context>& dial_tls) {
  if (const auto& kept = directory.identity()) {
    auto identity = as_kept(config, *kept);
    if (!identity || kept->removed || holds_anything(config)) return identity;
    Config asking = config;
    if (asking.members.empty()) asking.members = kept->initial;  // --discovery-srv lists them only once
    return unless_started_before(asking, *std::move(identity), true, dial_tls);
  }
  if (config.join) return Joining(config, dial_tls).run();
  auto identity = first_identity(config);
  if (auto sole = check_no_other_cluster(config, identity.cluster, dial_tls); !sole)
    return std::unexpected(sole.error());
  return unless_started_before(config, std::move(identity), false, dial_tls);
}

}  // namespace quorate::server
