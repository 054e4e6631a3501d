#include "runtime/peer_finder.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/one_line.h"
#include "net/about.h"
#include "net/seeds.h"

namespace quorate::runtime {
namespace {

constexpr std::size_t most_sought = 64;  // in one question
constexpr std::size_t most_heard_urls = 8;
constexpr std::size_t most_asked_seeds = 16;
constexpr std::size_t most_seconds_between_searches = 10;

}  // namespace

PeerFinder::PeerFinder(boost::asio::io_context& context, node::Node& node, net::Peers& links,
                       SendNodeMessage tell)
    : node_(node), links_(links), tell_(std::move(tell)), timer_(context) {}

void PeerFinder::use_seeds(std::string seeds, bool tls) {
  seeds_ = std::move(seeds);
  seeds_use_tls_ = tls;
}

// A record that has changed is at least as new as what was heard before.
void PeerFinder::link(const node::Io::Addresses& recorded) {
  std::erase_if(heard_, [&](const auto& each) {
    const auto now = recorded.find(each.first);
    return now == recorded.end() || now->second != recorded_.at(each.first);
  });
  recorded_ = recorded;
  dial();
  search_later();
}

void PeerFinder::dial() {
  node::Io::Addresses all = recorded_;
  for (const auto& [peer, urls] : heard_) all[peer].insert(all[peer].begin(), urls.begin(), urls.end());
  links_.set_peers(all);
}

void PeerFinder::connection_changed(NodeId peer, bool connected) {
  if (connected) {
    connected_.insert(peer);
  } else {
    connected_.erase(peer);
    announced_.erase(peer);
  }
  searches_ = 0;
  search_later();
}

// Outside a pool a node learns a member's key from whoever answers at its address, so no peer may name one.
bool PeerFinder::has_known_key(NodeId peer) const {
  return recorded_.contains(peer) && node_.seating() != nullptr && !node_.seating()->key_of(peer).empty();
}

void PeerFinder::hear(NodeId peer, const std::vector<std::string>& peer_urls) {
  if (!has_known_key(peer)) return;
  std::vector<std::string> fresh;
  for (const std::string& url : peer_urls) {
    if (fresh.size() < most_heard_urls && std::ranges::count(recorded_.at(peer), url) == 0 &&
        net::parse_address(url))
      fresh.push_back(url);
  }
  if (fresh.empty() || std::exchange(heard_[peer], fresh) == fresh) return;
  spdlog::info("peer {:x}: it has moved to {}", peer.value, one_line(fresh.front()));
  dial();
}

void PeerFinder::receive(NodeId from, const NodeMessage& message) {
  if (!has_known_key(from)) return;
  if (const auto* greeting = std::get_if<AskLastMark>(&message)) {
    announced_[from] = greeting->peer_urls;
    hear(from, greeting->peer_urls);
  } else if (const auto* asked = std::get_if<AskAddresses>(&message)) {
    KnownAddresses known;
    for (const NodeId peer : asked->of) {
      if (const auto found = announced_.find(peer); found != announced_.end()) known.peer_urls.insert(*found);
    }
    if (!known.peer_urls.empty()) tell_(from, known);
  } else if (const auto* known = std::get_if<KnownAddresses>(&message)) {
    for (const auto& [peer, urls] : known->peer_urls) {
      if (!connected_.contains(peer)) hear(peer, urls);
    }
  }
}

void PeerFinder::search_later() {
  if (node_.seating() == nullptr || std::exchange(timer_set_, true)) return;
  timer_.expires_after(std::chrono::seconds(std::min(1 + searches_ / 4, most_seconds_between_searches)));
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (cancelled || alive.expired()) return;
    timer_set_ = false;
    search();
  });
}

void PeerFinder::search() {
  AskAddresses missing;
  for (const auto& [peer, urls] : recorded_) {
    if (!connected_.contains(peer) && has_known_key(peer)) missing.of.push_back(peer);
  }
  if (missing.of.empty()) return;
  Rng& chance = node_.io().env().rng;
  const auto any_of = [&chance](std::size_t count) {
    return static_cast<std::ptrdiff_t>(chance.below(count));
  };
  std::ranges::rotate(missing.of, missing.of.begin() + any_of(missing.of.size()));
  missing.of.resize(std::min(missing.of.size(), most_sought));
  if (!announced_.empty()) tell_(std::next(announced_.begin(), any_of(announced_.size()))->first, missing);
  // A node that reaches a majority gets the new addresses from the pool's directory.
  if (2 * (connected_.size() + 1) <= recorded_.size() + 1 || searches_ == 0) ask_seeds();
  ++searches_;
  search_later();
}

void PeerFinder::ask_seeds() {
  if (seeds_.empty() || std::exchange(resolving_seeds_, true)) return;
  const auto found = std::make_shared<std::vector<net::Address>>();
  const auto answered = [this, alive = std::weak_ptr(alive_)](
                            const std::expected<net::Invite, std::string>& invite) {
    const auto about = net::about_in(invite);
    if (!alive.expired() && about && invite->cluster == node_.cluster() && !connected_.contains(invite->you))
      hear(invite->you, about->peer_urls);
  };
  // A look-up of names blocks, so it runs on another thread.
  node_.io().work(
      KeyspaceId(),
      [found, seeds = seeds_, tls = seeds_use_tls_] {
        if (auto expanded = net::expand_seeds(seeds, tls)) *found = *std::move(expanded);
      },
      [this, found, answered, alive = std::weak_ptr(alive_)] {
        if (alive.expired()) return;
        resolving_seeds_ = false;
        found->resize(std::min(found->size(), most_asked_seeds));
        for (const net::Address& seed : *found)
          links_.ask({seed, {.question = net::about_question}}, std::chrono::seconds(2), answered);
      });
}

}  // namespace quorate::runtime
