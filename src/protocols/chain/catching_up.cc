// How a follower gets the blocks that it lacks, and what it makes of chains that it can not follow.
#include <algorithm>

#include "chain/follower.h"
#include "core/id_text.h"

namespace quorate::chain {
namespace {

constexpr std::size_t most_asked = 1'000;          // blocks at one time
constexpr std::size_t most_known = 128;            // of a WantChain
constexpr std::uint64_t few = 2;                   // blocks, that are asked for one by one
constexpr std::uint64_t most_lag = 64;             // blocks that wait for the host, before more are asked for
constexpr std::int64_t patience = 4;               // round trips
constexpr std::int64_t time_for_proof = 40;        // likewise, for each full helping
constexpr std::size_t most_in_doubt = 64U << 20U;  // bytes of blocks

bool holds_much(const Ledger& ledger, const Settings& settings) {
  std::size_t bytes = 0;
  for (const NodeId node : settings.members) bytes += ledger.bytes_from(node);
  return bytes > most_in_doubt;
}

}  // namespace

std::string Follower::id_at(std::uint64_t height) const {
  return height >= ledger_.base() ? ledger_.at(height) : id_of(host_->kept(height, false).block);
}

bool Follower::has(const std::string& id, std::uint64_t height) const {
  return ledger_.find(id) != nullptr || (height < ledger_.base() && id_at(height) == id);
}

// While there is doubt the host gets nothing, and only more blocks can end it.
bool Follower::lags() const {
  if (ledger_.top().weight < proven_work_) return holds_much(ledger_, settings_);  // then it takes a state
  return checked_ + most_lag < ledger_.height() && final_ < undoubted();
}

void Follower::await(Peer& peer, std::uint64_t weight) {
  if (by_chance() && hosted())
    peer.claim = {weight, ledger_.height(), ledger_.height(), now_ + settings_.round_trip * time_for_proof};
}

bool Follower::awaits_proof(Instant now) const {
  if (now >= proof_due_) return false;
  return std::ranges::any_of(peers_, [&](const auto& each) {
    const Peer& peer = each.second;
    return now < peer.claim.until && std::max(ledger_.top().weight, peer.shown) < peer.claim.weight;
  });
}

std::uint64_t Follower::undoubted() const {
  if (ledger_.top().weight < proven_work_) return final_;
  if (holds_much(ledger_, settings_)) return UINT64_MAX;
  std::uint64_t height = UINT64_MAX;
  for (const auto& [node, peer] : peers_) {
    if (now_ < peer.claim.until && ledger_.top().weight < peer.claim.weight)
      height = std::min(height, peer.claim.height);
  }
  return height;
}

// A miner that began alone would soon take its own fork for final.
bool Follower::catching_up(Instant now) const {
  return (!met_ && settings_.members.size() > 1) || now < supplied_until_ ||
         checked_ + most_lag < ledger_.height() || outrun();
}

std::size_t Follower::heard_of(Instant now) const {
  return static_cast<std::size_t>(std::ranges::count_if(peers_, [&](const auto& each) {
    return each.second.heard && now < *each.second.heard + settings_.round_trip * 30;
  }));
}

void Follower::on(Env& env, NodeId from, const Hello& greeting, Out& out) {
  Peer& peer = peers_[from];
  const bool stranger = greeting.genesis != genesis_;
  if (!std::exchange(peer.stranger, stranger) && stranger)
    host_->warn("node " + to_hex(from) + " has another genesis: give all nodes the same file");
  if (stranger) return;
  const bool ahead = greeting.weight > ledger_.top().weight;
  if (!std::exchange(peer.heard, env.now) && hosted()) {
    if (ahead) quiet_until_ = env.now + settings_.round_trip * patience;
    out.send(from, hello(ledger_.head()));
  }
  met_ = true;
  const bool open = env.now < peer.claim.until && ledger_.top().weight < peer.claim.weight;
  if (peer.claim.weight == UINT64_MAX && open) {
    peer.claim.weight = greeting.weight;
  } else if (ahead && !open) {
    await(peer, greeting.weight);
  }
  // It asks for no more headers now, and the node that has shown the work may be gone.
  if (ledger_.top().weight < proven_work_ && greeting.weight >= proven_work_ && lags()) host_->outrun(from);
  if (greeting.height > ledger_.base() || !hosted()) return want(env, from, greeting.head.str(), out);
  if (ahead) ask_for_chain(env, from, out);
}

// The missing ones are asked for from the oldest on where they are many: none waits for its parent then.
void Follower::adopt(Env& env, NodeId from, const std::string& id, const Block& orphan, Out& out) {
  const std::string missing = ledger_.add(id, orphan, 0).value_or("");
  if (orphan.height > ledger_.height() + few || ledger_.orphans() > few ||
      orphan.height <= ledger_.base() + 1)
    return ask_for_chain(env, from, out);
  want(env, from, missing, out);
}

// Many tell of one block: one of them is asked, and another one if nothing comes.
void Follower::want(Env& env, NodeId from, const std::string& id, Out& out) {
  if (id.size() != ledger_.head().size() || ledger_.find(id) != nullptr) return;
  if (asked_.size() >= most_asked) asked_.clear();
  const auto [asked, first] = asked_.try_emplace(id, env.now);
  if (!first && env.now < asked->second + settings_.round_trip * patience) return;
  asked->second = env.now;
  out.send(from, WantBlock{Bytes::copy(id)});
}

// Each member has its own pause, so one that never answers keeps this node from no other.
void Follower::ask_for_chain(Env& env, NodeId from, Out& out) {
  Peer& peer = peers_[from];
  if (env.now < peer.not_before || lags() || peer.stranger) return;
  if (env.now < supplied_until_ && !by_chance()) return;  // there is one final chain, and it is coming
  peer.not_before = env.now + settings_.round_trip * patience;
  std::set<std::uint64_t, std::greater<>> heights{0, ledger_.base()};
  std::uint64_t height = ledger_.height();
  for (std::uint64_t step = 1; height != 0; height -= std::min(height, step), step *= 2)
    heights.insert(height);
  WantChain wanted{{}, {heights.begin(), heights.end()}};
  for (const std::uint64_t each : heights) wanted.known.push_back(Bytes::copy(id_at(each)));
  out.send(from, wanted);
}

void Follower::ask_on(Env& env, Out& out) {
  if (lags()) return;
  for (auto& [node, peer] : peers_) {
    if (!peer.more) continue;
    peer.not_before = env.now + settings_.round_trip * patience;
    if (node == supplier_) supplied_until_ = peer.not_before;
    out.send(node, *std::exchange(peer.more, std::nullopt));
  }
}

void Follower::on(NodeId from, const WantChain& wanted, Out& out) const {
  std::optional<std::uint64_t> common;
  for (std::size_t i = 0; !common && i < std::min(wanted.known.size(), most_known); ++i) {
    const std::string id = wanted.known[i].str();
    if (ledger_.on_chain(id)) {
      common = ledger_.find(id)->block.height;
    } else if (i < wanted.heights.size() && wanted.heights[i] < ledger_.base() &&
               id_at(wanted.heights[i]) == id) {
      common = wanted.heights[i];
    }
  }
  if (!common) return;
  Helping answer;
  std::uint64_t at = *common + 1;
  for (; at <= ledger_.height() && !answer.full(); ++at)
    answer.add(at > ledger_.base() ? ledger_.known_at(at).block : host_->kept(at, true).block);
  if (!answer.blocks.empty())
    out.send(from, Blocks{std::move(answer.blocks), at <= ledger_.height()}, published_);
}

void Follower::on(Env& env, NodeId from, const Blocks& answer, Out& out) {
  std::span<const Block> rest = answer.blocks;
  if (rest.empty() || rest.size() > Helping::most_blocks) return;
  const std::string before = ledger_.head();
  Helping fresh;
  // Nothing is voted for on the way, while more is to come.
  const Instant supplied = supplied_until_;
  if (answer.more) supplied_until_ = Instant::max();
  for (; !rest.empty(); rest = rest.subspan(1)) {
    const Block& block = rest.front();
    const std::string id = id_of(block);
    if (has(id, block.height)) continue;
    if (ledger_.find(block.parent.str()) != nullptr) take(env, from, block, Pass::nowhere, out);
    if (ledger_.find(id) == nullptr) break;
    fresh.add(block);
  }
  supplied_until_ = supplied;
  if (supplier_ == from) supplier_ = {};
  Peer& peer = peers_[from];
  const std::uint64_t shown = peer.shown;
  if (!rest.empty() && !walk(env, from, rest)) return;
  Helping news;
  for (const Block& block : answer.blocks) {
    const Ledger::Known* known = ledger_.find(id_of(block));  // no other body was checked
    if (block.height > peer.claim.reached) news.add(known != nullptr ? known->block : header_of(block));
  }
  if (news.full()) {
    peer.claim.reached = news.blocks.back().height;
    peer.claim.until = env.now + settings_.round_trip * time_for_proof;
    if (fresh.full() || peer.shown > shown) proof_due_ = peer.claim.until;
  }
  if (!answer.more) return;
  const Block& last = answer.blocks.back();
  const std::string end = id_of(last);
  if (ledger_.head() != before && fresh.full()) {  // a trickle must not keep this node from its turn
    supplier_ = from;
  } else if (supplier_ && (env.now < supplied_until_ || lags()) && ledger_.on_chain(end)) {
    return;  // somebody else brings the same
  }
  peer.more = WantChain{{Bytes::copy(end)}, {last.height}};
  ask_on(env, out);
}

// Checks headers, and keeps only the last. So a claim stops this node only with the work or the signatures
// behind it. True: it wants to see more of them.
bool Follower::walk(Env& env, NodeId from, std::span<const Block> blocks) {
  Rival& rival = peers_[from].rival;
  const std::string parent = blocks.front().parent.str();
  const std::uint64_t height = blocks.front().height - 1;
  if (const Ledger::Known* known = ledger_.find(parent)) {
    rival = {parent, *known, height, false};
  } else if (by_chance() && has(parent, height)) {
    rival = {parent, host_->kept(height, false), height, true};
  } else if (rival.id.empty() || rival.id != parent) {
    return false;
  }
  for (const Block& block : blocks) {
    auto next = block.parent == rival.id ? examine(header_of(block), rival.known) : std::nullopt;
    if (!next || next->bad) return false;
    rival.id = id_of(block);
    rival.known = *std::move(next);
  }
  peers_[from].shown = std::max(peers_[from].shown, rival.known.weight);
  if (rival.known.weight <= ledger_.top().weight) return true;
  if (rival.deep) {
    threaten(env, rival.known.weight);
    return false;
  }
  if (rival.known.tally.final <= (by_chance() ? rival.fork : ledger_.height())) return true;
  if (!outrun()) proof_due_ = env.now + settings_.round_trip * time_for_proof;
  if (by_chance()) proven_work_ = std::max(proven_work_, rival.known.weight);
  if (!by_chance()) proven_ = std::max(proven_, rival.known.tally.final);
  // Each new block would have it send these headers again. A slow node would do nothing but check them.
  peers_[from].not_before = env.now + std::max<Duration>(settings_.round_trip * time_for_proof, 2s);
  host_->outrun(from);
  return by_chance();  // then the heaviest counts, so all of it is wanted
}

void Follower::threaten(const Env& env, std::uint64_t weight) {
  if (!threat_ && hosted()) threat_ = {weight, env.now};
}

// A node that was away may see the rival before it sees how its own chain has grown. So it waits a moment,
// and does not mine meanwhile.
void Follower::weigh_threat(const Env& env) {
  if (threat_ && threat_->weight <= ledger_.top().weight) threat_.reset();
  if (!threat_ || env.now < threat_->since + settings_.round_trip * 20 || env.now < supplied_until_ || lags())
    return;
  host_->alarm("a chain with more work leaves out blocks that this node has taken for final, up to block " +
               std::to_string(final_));
}

}  // namespace quorate::chain
