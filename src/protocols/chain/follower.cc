#include "chain/follower.h"

#include <algorithm>
#include <charconv>

#include "core/codec.h"

namespace quorate::chain {
namespace {

constexpr TimerId hello_timer{1};
constexpr TimerId chain_timer{2};
constexpr std::int64_t round_trips_a_slot = 4;
// A liar can sign any number of blocks for its turn. They go when the next block is final.
constexpr std::size_t most_from_one = 256U << 20U;

std::uint64_t height_in(const RecordKey& key) {
  std::uint64_t height = 0;
  std::from_chars(key.data() + block_prefix.size(), key.data() + key.size(), height);
  return height;
}

}  // namespace

std::uint64_t option_of(const Settings& settings, const char* name, std::uint64_t fallback) {
  if (const auto given = settings.options.find(name); given != settings.options.end())
    std::from_chars(given->second.data(), given->second.data() + given->second.size(), fallback);
  return fallback;
}

Follower::Follower(Settings settings, const Recovered& recovered, Host* host)
    : settings_(std::move(settings)),
      host_(host),
      slot_length_(std::max<std::uint64_t>(
          1, option_of(settings_, "block_ms",
                       static_cast<std::uint64_t>(settings_.round_trip * round_trips_a_slot / 1ms)))) {
  std::ranges::sort(settings_.members);
  met_ = option_of(settings_, "alone", 0) != 0;  // the other members are lost, so it waits for none of them
  if (host_ == nullptr) {
    Stakes stakes;
    for (const NodeId node : settings_.members) stakes.push_back({node, stake(node)});
    lab_ = make_lab_host(settings_, std::move(stakes));
    host_ = lab_.get();
  }
  ledger_ = Ledger(host_->root());
  checked_ = final_ = ledger_.base();
  if (hosted()) genesis_ = Bytes::copy(id_at(0).substr(24));
  for (const auto& [key, value] : recovered.records) {
    if (!key.starts_with(block_prefix)) continue;
    if (hosted()) logged_.emplace(height_in(key), key);
    if (auto block = codec::decode<Block>(value)) recovered_.push_back(std::move(*block));
  }
  std::ranges::stable_sort(recovered_, {}, &Block::height);
}

void Follower::start(Env& env, Out& out) {
  now_ = env.now;
  for (const NodeId node : settings_.members) {
    if (node != settings_.self) await(peers_[node], UINT64_MAX);  // any of them may be far ahead
  }
  clock_ = UINT64_MAX / 2;  // what counted once still does, whatever the clock shows now
  for (const Block& block : std::exchange(recovered_, {}))
    take(env, settings_.self, block, Pass::recovered, out);
  clock_ = time(env);
  to_all(hello(ledger_.head()), out);
  out.set_timer(hello_timer, env.now + settings_.round_trip * 2);
  out.set_timer(chain_timer, env.now + until_tick(env));
}

void Follower::step(Env& env, const Input<Message, Request>& input, Out& out) {
  clock_ = time(env);
  now_ = env.now;
  if (const auto* fired = std::get_if<TimerFired>(&input)) {
    if (fired->id == hello_timer) {
      to_all(hello(ledger_.head()), out);
      weigh_threat(env);
      if (hosted()) settle(env, out);  // a claim may have had its time
      return out.set_timer(hello_timer, env.now + settings_.round_trip * 10);
    }
    out.set_timer(chain_timer, env.now + until_tick(env));
    return tick(env, out);
  }
  if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
    if (const auto* wanted = std::get_if<Submit>(&ask->request))
      return void(submit(wanted->transaction, out));
    return delegate(env, std::get<Delegate>(ask->request).to, out);
  }
  const auto* received = std::get_if<Receive<Message>>(&input);
  if (received == nullptr || !std::ranges::binary_search(settings_.members, received->from)) return;
  const NodeId from = received->from;
  if (const auto* greeting = std::get_if<Hello>(&received->message)) {
    on(env, from, *greeting, out);
  } else if (const auto* block = std::get_if<NewBlock>(&received->message)) {
    take(env, from, block->block, Pass::on, out);
  } else if (const auto* wanted = std::get_if<WantBlock>(&received->message)) {
    const auto* known = ledger_.find(wanted->id.str());
    if (known != nullptr && known->block.height > ledger_.base())
      out.send(from, NewBlock{known->block}, published_);
  } else if (const auto* transaction = std::get_if<NewTransaction>(&received->message)) {
    if (!hosted() && ledger_.submit(transaction->transaction)) to_all(*transaction, out, from);
  } else if (const auto* known = std::get_if<WantChain>(&received->message)) {
    on(from, *known, out);
  } else if (const auto* blocks = std::get_if<Blocks>(&received->message)) {
    on(env, from, *blocks, out);
  } else {
    heard(env, from, std::get<Word>(received->message).content, out);
  }
}

void Follower::resume(Env& env, Out& out) {
  clock_ = time(env);
  now_ = env.now;
  ledger_.forget_below(host_->settled());
  std::vector<Write> erased;
  for (; !logged_.empty() && logged_.begin()->first <= ledger_.base(); logged_.erase(logged_.begin()))
    erased.emplace_back(PutRecord{logged_.begin()->second, {}});
  if (!erased.empty()) (void)out.persist(std::move(erased));
  settle(env, out);
  ask_on(env, out);
}

std::optional<Ledger::Known> Follower::examine(const Block& block, const Ledger::Known& parent) {
  const Tally& before = parent.tally;
  if (block.height != parent.block.height + 1 || !host_->fits(block)) return std::nullopt;
  if (block.report && before.reported > before.final) return std::nullopt;
  if (!counts(block, parent)) return std::nullopt;
  Ledger::Known known{block,
                      parent.weight + weight(block),
                      parent.bad,
                      {before.final, before.justified, before.reported, before.electorate}};
  if (block.report) {
    known.tally.reported = block.height;
    known.tally.electorate = codec::encode(Electorate{electorate_of(before).forward, block.report->stakes});
  }
  if (!tally(known, parent)) return std::nullopt;
  host_->amend(known, before);
  return known;
}

void Follower::take(Env& env, NodeId from, const Block& block, Pass pass, Out& out) {
  const std::string first = id_of(block);
  if (ledger_.find(first) != nullptr || !host_->fits(block) || root_of(block.body) != block.root) return;
  // A copy, for it would keep the whole message that it came in.
  std::vector<std::pair<std::string, Block>> due{{first, *codec::decode<Block>(codec::encode(block))}};
  while (!due.empty()) {
    const auto [id, next] = std::move(due.back());
    due.pop_back();
    if (ledger_.find(id) != nullptr || next.height <= ledger_.base()) continue;
    const auto* parent = ledger_.find(next.parent.str());
    if (parent == nullptr) {
      if (from != settings_.self) adopt(env, from, id, next, out);
      continue;
    }
    const bool extends = next.parent == ledger_.head() && !ledger_.has_child(ledger_.head());
    if (!extends && ledger_.bytes_from(from) > most_from_one) continue;
    auto known = examine(next, *parent);
    if (!known) continue;
    known->from = from;
    ledger_.add(id, *std::move(known));
    asked_.erase(id);
    if (pass != Pass::recovered) {
      const RecordKey key = std::string(block_prefix) + std::to_string(next.height) + "/" + id;
      if (hosted()) logged_.emplace(next.height, key);
      (void)out.persist({PutRecord{key, codec::encode(next)}});
    }
    if (better(id)) {
      follow(env, id, out);
      settle(env, out);
    }
    // Most have it from its producer. So of a block with a body they are only told.
    if (pass == Pass::on && ledger_.on_chain(id))
      to_all(next.body.empty() ? Message(NewBlock{next}) : hello(id), out, from);
    took(next, out);
    for (auto& orphan : ledger_.adopt_orphans(id)) due.push_back(std::move(orphan));
  }
}

bool Follower::better(const std::string& id) {
  const Ledger::Known &there = *ledger_.find(id), &here = ledger_.top();
  if (there.tally.justified != here.tally.justified) return there.tally.justified > here.tally.justified;
  return there.weight > here.weight;
}

void Follower::follow(Env& env, const std::string& id, Out& out) {
  const auto move = ledger_.follow(id, floor());
  if (!move && by_chance() && !ledger_.find(id)->bad) threaten(env, ledger_.find(id)->weight);
  if (!move || (move->applied.empty() && move->undone.empty())) return;
  const std::uint64_t fork = ledger_.height() - move->applied.size();
  if (!move->undone.empty()) out.emit(Reorganised{fork, move->undone.size()});
  final_ = std::min(final_, fork);
  checked_ = std::min(checked_, fork);
  out.emit(Extended{ledger_.height(), Bytes::copy(ledger_.head())});
}

void Follower::choose(Env& env, Out& out) {
  for (const std::string& end : ledger_.ends()) {
    if (end != ledger_.head() && better(end)) follow(env, end, out);
  }
}

void Follower::reconsider(Env& env, Out& out) {
  choose(env, out);
  settle(env, out);
}

// A chain is followed before its reports can be checked: only then the host gets the blocks that they are on.
// Nothing behind an unchecked report is final here, is built on, or is voted for.
void Follower::settle(Env& env, Out& out) {
  while (checked_ < ledger_.height()) {
    const Block& next = ledger_.known_at(checked_ + 1).block;
    const auto own = next.report ? report_on(ledger_.known_at(checked_).tally.reported) : std::nullopt;
    if (own == next.report) {
      ++checked_;
    } else if (!own) {
      break;
    } else {
      host_->warn("block " + std::to_string(next.height) +
                  " reports another state than this node has, and is refused. If other nodes take it, this "
                  "node's state is damaged");
      ledger_.condemn(ledger_.at(checked_ + 1));
      follow(env, std::string(ledger_.at(checked_)), out);
      choose(env, out);
    }
  }
  finalise(out);
  changed(env, out);
}

void Follower::finalise(Out& out) {
  for (const std::uint64_t upto = std::min({final_height(), checked_, undoubted()}); final_ < upto;) {
    ++final_;
    out.emit(Final{final_, Bytes::copy(ledger_.at(final_)), ledger_.known_at(final_).block.transactions});
  }
}

bool Follower::keeps_slot(const Block& block, std::uint64_t slot, const Ledger::Known& parent) const {
  return slot == slot_at(block.time) && slot > slot_at(parent.block.time) &&
         block.time <= clock_ + slot_length_ / 2;
}

bool Follower::ready(const Env& env) const {
  return checked_ == ledger_.height() && host_->may_sign() &&
         (!hosted() || (!catching_up(env.now) && env.now >= quiet_until_ && !threat_));
}

Block Follower::next_block(std::uint64_t time) const {
  Block block{Bytes::copy(ledger_.head()), ledger_.height() + 1, host_->identity(), time, {}, {}};
  host_->fill(block, ledger_);
  block.root = root_of(block.body);
  // What the lab undoes would have been reported on.
  const Tally& before = ledger_.top().tally;
  if (before.reported <= before.final && (hosted() || !by_chance()))
    block.report = report_on(before.reported);
  return block;
}

bool Follower::submit(const Transaction& transaction, Out& out) {
  if (!ledger_.submit(transaction)) return false;
  to_all(NewTransaction{transaction}, out);
  return true;
}

void Follower::publish(Env& env, const Block& block, Out& out, Ticket after) {
  take(env, settings_.self, block, Pass::nowhere, out);
  to_all(NewBlock{block}, out, {}, after);
}

void Follower::publish_durably(Env& env, const Block& block, Out& out) {
  take(env, settings_.self, block, Pass::nowhere, out);
  published_ = out.last_ticket();
  to_all(NewBlock{block}, out, {}, published_);
}

void Follower::to_all(const Message& message, Out& out, NodeId but, Ticket after) const {
  const Bytes encoded = codec::encode(message);
  for (const NodeId node : audience()) {
    if (node != settings_.self && node != but) out.send_encoded(node, encoded, after);
  }
}

Hello Follower::hello(const std::string& id) const {
  const Ledger::Known& known = *ledger_.find(id);
  return {Bytes::copy(id), known.block.height, known.weight, genesis_};
}

std::vector<NodeId> Follower::producers() const {
  std::vector<NodeId> all;
  for (const Stake& each : electorate_of(ledger_.top().tally).forward) all.push_back(each.holder);
  return all;
}

std::uint64_t Follower::stake(NodeId node) const {
  const auto at = settings_.stakes.find(node);
  if (at != settings_.stakes.end()) return at->second;
  return std::ranges::binary_search(settings_.members, node) ? 1 : 0;
}

std::uint64_t Follower::all_stake() const {
  std::uint64_t all = 0;
  for (const NodeId node : settings_.members) all += stake(node);
  return all;
}

std::optional<std::string> Follower::check_invariants() const {
  if (final_ > ledger_.height()) return "more is final than there is";
  if (final_ < ledger_.base()) return "a block was executed that is not final";
  return std::nullopt;
}

std::string Follower::describe() const {
  return "height " + std::to_string(ledger_.height()) + ", final " + std::to_string(final_);
}

}  // namespace quorate::chain
