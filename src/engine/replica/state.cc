#include "replica/state.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/codec.h"
#include "models/wary.h"
#include "proof/log.h"
#include "quorum/quorum.h"
#include "replica/bft/contexts.h"
#include "replica/stored_sessions.h"
#include "storage/transaction.h"

namespace quorate::replica {
namespace {

constexpr std::string_view departed_key = "departed";
constexpr std::string_view generation_row = "generation";
constexpr std::size_t most_ranges = 4096;    // of the session of a member that may lie
constexpr std::size_t most_departed = 1024;  // the oldest are forgotten
constexpr std::string_view session_prefix = "session/";
// What a member may have missed of a generation's end while all was well; one that missed more gets a state.
constexpr std::size_t most_recent = 4096;

// Twenty digits, so that keys stand in the order of the ids.
std::string session_key(NodeId node) {
  constexpr std::size_t digits = 20;
  std::string key(session_prefix);
  key.append(digits, '0');
  auto left = node.value;
  for (auto digit = key.rbegin(); left != 0; ++digit, left /= 10) *digit = static_cast<char>('0' + left % 10);
  return key;
}

bool is_signed(const Entry& entry) { return entry.kind == signed_entry || entry.kind == signed_checkpoint; }

}  // namespace

State::State(storage::EngineHome& home, std::unique_ptr<storage::Engine> live,
             std::unique_ptr<models::Model> model)
    : home_(&home), live_(std::move(live)), model_(std::move(model)), log_(std::make_shared<proof::Log>()) {
  load();
}

AppliedPoint State::read_applied(const storage::Reader& engine) {
  std::string value;
  if (!engine.get(storage::Table::system, applied_key, value)) return {};
  return codec::decode<AppliedPoint>(Bytes::adopt(std::move(value))).value_or(AppliedPoint{});
}

Sessions read_sessions(const storage::Reader& engine) {
  Sessions sessions;
  auto cursor = engine.cursor(storage::Table::system);
  for (cursor->seek(session_prefix); cursor->valid() && cursor->key().starts_with(session_prefix);
       cursor->next()) {
    const auto node = std::stoull(std::string(cursor->key().substr(session_prefix.size())));
    sessions.by_node[node] = codec::decode<Session>(Bytes::copy(cursor->value())).value_or(Session{});
  }
  return sessions;
}

Generation State::read_generation(const storage::Reader& engine) {
  std::string value;
  if (!engine.get(storage::Table::system, generation_row, value)) return {};
  return codec::decode<Generation>(Bytes::adopt(std::move(value))).value_or(Generation{});
}

Receipt State::read_receipt(const storage::Reader& engine) {
  std::string value;
  if (!engine.get(storage::Table::system, complete_key, value)) return {};
  return codec::decode<Receipt>(Bytes::adopt(std::move(value))).value_or(Receipt{});
}

void State::write_applied(storage::Transaction& txn, const AppliedPoint& applied) {
  txn.put(storage::Table::system, applied_key, codec::encode(applied));
}

void State::load() {
  txn_.emplace(*live_);
  progress_ = {};
  half_done_ = members_changed_ = false;
  applied_ = reached_ = read_applied(*live_);
  std::string departed;
  departed_ = {};
  if (live_->get(storage::Table::system, departed_key, departed))
    departed_ = codec::decode<Departed>(Bytes::adopt(std::move(departed))).value_or(Departed{});
  sessions_ = read_sessions(*live_);
  generation_ = read_generation(*live_);
  std::string council;
  council_saved_ = live_->get(storage::Table::system, council_key, council);
  council_ = codec::decode<Council>(Bytes::adopt(std::move(council))).value_or(Council{});
  at_checkpoint_ = false;
  successor_ = {};
  recent_.clear();
  recent_bytes_ = 0;
  log_->open(*live_, applied_.index);
  model_->open(*live_);
}

void State::assume(const Membership& membership) {
  if (applied_.membership.members.empty()) applied_.membership = reached_.membership = membership;
}

SnapshotMeta State::meta() const {
  return {applied_.index, applied_.epoch, applied_.membership, model_->digest()};
}

std::expected<void, std::string> State::take(std::vector<Entry> entries) {
  Index last = waiting_.empty() ? reached_.index : waiting_.back().index;
  const std::size_t before = waiting_.size();
  for (Entry& entry : entries) {
    if (entry.index <= last) continue;
    if (entry.index != last.next()) {
      waiting_.resize(before);
      return std::unexpected(
          fmt::format("entry {} committed while {} is applied", entry.index.value, last.value));
    }
    last = entry.index;
    waiting_.push_back(std::move(entry));
  }
  for (std::size_t i = before; i < waiting_.size(); ++i) waiting_bytes_ += waiting_[i].payload.size();
  return {};
}

std::vector<State::Executed> State::apply(models::Pace& pace, NodeId self, std::uint64_t incarnation) {
  const bool settle_behind = half_done_;  // or a row of long commands would never leave the state settled
  while (!waiting_.empty()) {
    if (!apply_front(pace, self, incarnation)) return {};
    at_checkpoint_ = waiting_.front().kind == signed_checkpoint;
    drop_front();
    const bool ended = std::exchange(generation_ended_, false) || at_checkpoint_;
    if (settle_behind || pace.spent() || ended) break;
  }
  if (reached_.index == applied_.index) return {};
  settle();
  return std::exchange(progress_.executed, {});
}

std::expected<std::vector<State::Executed>, std::string> State::apply(std::vector<Entry> entries, NodeId self,
                                                                      std::uint64_t incarnation) {
  if (auto taken = take(std::move(entries)); !taken) return std::unexpected(taken.error());
  models::Pace unlimited;
  return apply(unlimited, self, incarnation);
}

// The oldest entry, from where it was left; true when it is through.
bool State::apply_front(models::Pace& pace, NodeId self, std::uint64_t incarnation) {
  const Entry& entry = waiting_.front();
  if ((entry.kind == EntryKind::payload || is_signed(entry)) && !apply_commands(pace, self, incarnation))
    return false;
  reached_.index = entry.index;
  reached_.epoch = entry.epoch;
  if (entry.kind == EntryKind::membership) {
    if (auto membership = codec::decode<Membership>(entry.payload)) apply_membership(std::move(*membership));
  }
  if (entry.index == sample_at_) sample_.emplace(entry.index, model_->digest());
  return true;
}

void State::drop_front() {
  Entry& entry = waiting_.front();
  waiting_bytes_ -= entry.payload.size();
  if (!recent_.empty() && recent_.back().index.next() != entry.index) recent_.clear(), recent_bytes_ = 0;
  recent_bytes_ += entry.payload.size();
  recent_.push_back(std::move(entry));
  while (recent_.size() > most_recent || recent_bytes_ > most_recent_bytes_) {
    recent_bytes_ -= recent_.front().payload.size();
    recent_.pop_front();
  }
  waiting_.pop_front();
  progress_.begun = false;
}

void State::drop_waiting() {
  waiting_.clear();
  waiting_bytes_ = 0;
}

std::vector<Entry> State::recent(Index from, Index to, std::size_t bytes) const {
  std::vector<Entry> found;
  if (recent_.empty() || from < recent_.front().index) return found;
  std::size_t taken = 0;
  for (std::size_t i = from - recent_.front().index; i < recent_.size() && taken < bytes; ++i) {
    if (recent_[i].index > to) break;
    taken += recent_[i].payload.size() + 32;
    found.push_back(recent_[i]);
  }
  return found;
}

void State::settle() {
  auto& touched = progress_.touched;
  std::ranges::sort(touched);
  touched.erase(std::ranges::unique(touched).begin(), touched.end());
  for (const NodeId node : touched) {
    txn_->put(storage::Table::system, session_key(node), codec::encode(sessions_.by_node[node.value]));
  }
  touched.clear();
  model_->settle(*txn_);
  applied_.index = reached_.index;
  applied_.epoch = reached_.epoch;
  if (std::exchange(members_changed_, false)) applied_.membership = reached_.membership;
  log_->settle(applied_.index, *txn_);
  applied_.rows = 1 + sessions_.by_node.size() + (departed_.nodes.empty() ? 0 : 1) +
                  (generation_.number == 0 ? 0 : 1) + (council_saved_ ? 1 : 0) + log_->rows();
  write_applied(*txn_, applied_);
  model_->committed(applied_.index);
}

void State::apply_membership(Membership next) {
  const Membership before = std::exchange(reached_.membership, std::move(next));
  members_changed_ = true;
  const auto known = departed_.nodes;
  // A node that lost its state begins with later members than its first entries name.
  std::erase_if(departed_.nodes, [this](NodeId id) { return reached_.membership.find(id) != nullptr; });
  const auto leave = [this](const std::vector<Member>& members) {
    for (const Member& member : members) {
      if (reached_.membership.find(member.id) == nullptr && !removed(member.id))
        departed_.nodes.push_back(member.id);
    }
  };
  leave(before.members);
  leave(before.departing);
  if (departed_.nodes != known) save_departed();
}

void State::save_departed() {
  if (departed_.nodes.empty()) return txn_->erase(storage::Table::system, departed_key);
  if (departed_.nodes.size() > most_departed) {
    const auto extra = static_cast<std::ptrdiff_t>(departed_.nodes.size() - most_departed);
    departed_.nodes.erase(departed_.nodes.begin(), departed_.nodes.begin() + extra);
  }
  txn_->put(storage::Table::system, departed_key, codec::encode(departed_));
}

bool State::apply_commands(models::Pace& pace, NodeId self, std::uint64_t incarnation) {
  auto& [executed, touched, batch, next, begun] = progress_;
  if (!std::exchange(begun, true)) {
    // What does not decode is nothing a replica ever proposed; skipped alike everywhere.
    const Entry& entry = waiting_.front();
    batch = is_signed(entry) ? open_signed(entry)
                             : codec::decode<CommandBatch>(entry.payload).value_or(CommandBatch{});
    next = 0;
    announce(batch);
  }
  for (; next < batch.commands.size(); ++next) {
    const Command& command = batch.commands[next];
    if (!half_done_) {
      // Before it is admitted: a duplicate may tell of settled numbers, and what it tells must outlive a
      // restart, or replicas would disagree about a late command.
      if (touched.empty() || touched.back() != command.id.origin) touched.push_back(command.id.origin);
      if (!sessions_.admit(command)) continue;
    }
    const bool ends = !batch.successor.none() && next + 1 == batch.commands.size();
    auto result = ends ? succeed(command, batch.successor) : execute(command, pace);
    if (!result) return false;
    const std::uint64_t leaf = log_->tree().size();
    if (log_->begun() && !ends)
      log_->append(command.body.view(), outcome_ != nullptr ? outcome_(*result) : std::string(), *txn_);
    if (command.id.origin == self && command.id.incarnation == incarnation) {
      executed.push_back({command.id.number, std::move(*result), leaf});
    }
  }
  return true;
}

void State::announce(const CommandBatch& batch) {
  if (batch.commands.size() < 2 || !batch.successor.none()) return;
  std::vector<std::string_view> commands;
  commands.reserve(batch.commands.size());
  for (const Command& command : batch.commands) commands.push_back(command.body.view());
  model_->prefetch_for(commands);
}

// A member speaks for itself alone: a command in another's name could use up that one's numbers.
CommandBatch State::open_signed(const Entry& entry) {
  auto& members = reached_.membership.members;
  if (generation_.number == 0 && !members.empty() && !members.front().context.empty()) {  // of a backup
    drop_contexts(members);
    members_changed_ = true;
  }
  const auto opened = codec::decode<SignedEntry>(entry.payload);
  if (!opened) return {};
  if (!opened->report.empty()) {
    council_.hear(opened->signer, opened->report, reached_.membership);
    save_council();
  }
  auto batch = codec::decode<CommandBatch>(opened->batch).value_or(CommandBatch{});
  const auto foreign = [&](const Command& command) { return command.id.origin != opened->signer; };
  if (batch.commands.empty() || std::ranges::any_of(batch.commands, foreign)) return {};
  sessions_.by_node[opened->signer.value].bound(most_ranges);
  if (!batch.successor.none()) batch.successor = opened->signer;
  return batch;
}

void State::save_council() {
  council_saved_ = true;
  txn_->put(storage::Table::system, council_key, codec::encode(council_));
}

bool State::may_succeed(const std::vector<Member>& members) const {
  NodeId before;
  return !members.empty() && std::ranges::all_of(members, [&](const Member& member) {
    return std::exchange(before, member.id) < member.id && member.role == Role::voter && !removed(member.id);
  });
}

// Not while a change of members is half done: not every protocol can begin with two sets of voters.
Bytes State::succeed(const Command& command, NodeId successor) {
  if (proof::is_motion(command.body.view())) {  // these travel as Successions do, and end nothing
    proof::Log::Mover mover{command.id.origin, waiting_.front().index};
    if (is_signed(waiting_.front())) mover.among_liars = reached_.membership.voters();
    log_->move(command.body, mover, *txn_);
    return {};
  }
  const auto asked = codec::decode<Succession>(command.body);
  if (asked && reached_.membership.members.empty()) apply_membership(asked->known);
  bool counts = asked && asked->ends == generation_.number && !asked->to.empty() &&
                !reached_.membership.joint() && reached_.membership.departing.empty();
  const bool among_liars = is_signed(waiting_.front());
  if (counts && among_liars) {
    counts = (asked->members.empty() || may_succeed(asked->members)) &&
             council_.carries(command.id.origin, command.body.view(), reached_.membership);
    if (counts)
      council_.adjourn(asked->members.empty() ? reached_.membership
                                              : Membership{members_named(*asked), {}, {}});
    save_council();
  } else if (counts && !asked->members.empty()) {
    counts = same_members(asked->members, reached_.membership.members);
  }
  if (counts) {
    // An honest voter has checked the learners of a motion that is carried.
    if (!asked->members.empty())
      apply_membership({among_liars ? members_named(*asked) : asked->members, {}, {}});
    if (asked->departed && !is_signed(waiting_.front())) {
      departed_.nodes = *asked->departed;
      save_departed();
    }
    generation_ = next_generation(std::move(generation_), *asked, waiting_.front().index);
    successor_ = successor;
    generation_ended_ = true;
    txn_->put(storage::Table::system, generation_row, codec::encode(generation_));
  }
  return codec::encode(SuccessionResult{counts, generation_});
}

std::optional<Bytes> State::execute(const Command& command, models::Pace& pace) {
  pace_ = pace;
  const Entry& entry = waiting_.front();
  const auto time = is_signed(entry) ? std::optional(council_.time) : std::nullopt;
  if (auto* wary = time && !half_done_ ? dynamic_cast<models::Wary*>(model_.get()) : nullptr) {
    const auto voters = reached_.membership.voters();
    wary->voters_are(voters, quorum::byzantine_faults(voters.size()));
  }
  auto result = half_done_ ? model_->go_on()
                           : model_->begin_at({entry.index, entry.epoch, command.id.origin, time},
                                              command.body, *txn_, pace_);
  pace = pace_;
  half_done_ = !result;
  return result;
}

std::expected<void, std::string> State::restore() {
  live_.reset();
  if (auto promoted = home_->promote_staging(); !promoted) return std::unexpected(promoted.error().what);
  auto opened = home_->open_live();
  if (!opened) return std::unexpected(opened.error().what);
  live_ = std::move(*opened);
  load();
  while (!waiting_.empty() && waiting_.front().index <= applied_.index) drop_front();
  recent_.clear();
  recent_bytes_ = 0;
  return {};
}

}  // namespace quorate::replica
