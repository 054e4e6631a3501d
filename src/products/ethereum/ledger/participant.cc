#include "ethereum/ledger/participant.h"

#include <algorithm>

#include <fmt/format.h>

#include "ethereum/ledger/dismissals.h"
#include "ethereum/ledger/merge.h"
#include "ethereum/ledger/signing_guard.h"
#include "node/node.h"

namespace quorate::ledger {
namespace {

constexpr TimerId chores_timer{100};  // the follower has the low ones
constexpr int round_trips_between_chores = 10;
constexpr std::size_t units_a_turn = 2000;
constexpr std::size_t signatures_a_turn = 32;
constexpr std::size_t most_heard_bytes = 8U << 20U;
constexpr std::size_t room_of_one_heard = 256;  // beside its bytes
constexpr std::uint64_t hashes_a_job = 20'000;  // without a bound on the rate

// Holds the address for which the protocol's records are complete, or `waiting` while they are for none.
constexpr const char* signer_key = "ledger/signer";

}  // namespace

class Participant::Host final : public Hosting {
 public:
  explicit Host(Participant& its)
      : Hosting(its.setup_, its.executor_, its.intake_, its.config().settings.self), its_(its) {}

  void work(std::function<void()> job, std::function<void()> then) override {
    its_.node().io().work(its_.id(), std::move(job),
                          [&its = its_, open = its_.open_, then = std::move(then)] {
                            if (!*open) return;
                            then();
                            its.resume();
                          });
  }
  bool fits(const chain::Block& block) const override {
    if (has_dismissals_mark(its_.charter().terms, block)) return Hosting::fits(block);
    if (const Instant now = its_.node().io().env().now; now >= silent_until_) {
      silent_until_ = now + 60s;
      its_.say(false,
               fmt::format("block {} was made under other dismissals than this node has, and is refused. "
                           "Give all nodes the same config.quorate.dismissals",
                           block.height));
    }
    return false;
  }
  void outrun(NodeId by) override { its_.sources_.insert(by); }
  void warn(const std::string& words) override { its_.say(false, words); }
  void alarm(const std::string& words) override { its_.sound_alarm(words); }
  bool may_sign() const override { return !guard_; }

  void guard_key() {
    const Setup& setup = its_.setup_;
    if (!setup.guards_key || !setup.key) return;
    const auto& records = its_.records();
    const auto signer = records.find(signer_key);
    // Release 0.3 wrote only the protocol's records, whose keys have no slash.
    const bool has_records =
        signer != records.end()
            ? signer->second.view() == setup.key->address().view()
            : std::ranges::any_of(records, [](const auto& each) { return !each.first.contains('/'); });
    if (has_records) return;
    its_.record(signer_key, Bytes::literal("waiting"));
    const replicated_log::Settings& own = its_.config().settings;
    guard_.emplace(SigningGuard::Terms{time(its_.node().io().env().now), setup.charter.terms.block_ms,
                                       its_.members_.size(), own.initial.find(own.self) != nullptr});
    inform(
        "this data directory does not know what the validator's key has signed before. It signs once it "
        "follows the chain of a majority of the nodes");
  }
  void tend_guard(Instant now) {
    if (!guard_ || !guard_->allows(*its_.follower_, now)) return;
    guard_.reset();
    its_.record(signer_key, Bytes::copy(its_.setup_.key->address().view()));
    inform("the validator signs from here on");
  }

 private:
  void inform(const std::string& words) {
    its_.node().tap().say(node::Tap::Level::info, "keyspace " + its_.config().name + ": " + words);
  }

  Participant& its_;
  std::optional<SigningGuard> guard_;
  mutable Instant silent_until_;  // about other dismissals
};

Participant::Participant(node::Node& node, node::Opened opened, Setup setup)
    : Stateful(node, std::move(opened)),
      setup_(std::move(setup)),
      executor_(*this, setup_),
      intake_(executor_),
      host_(std::make_unique<Host>(*this)) {
  if (setup_.members.members.empty()) setup_.members = config().settings.initial;
  for (const Member& member : setup_.members.members) members_.push_back(member.id);
  executor_.on_refused = [this](const Hash& hash, model::Refusal why) {
    intake_.follow_head();
    intake_.judged(hash, why);
  };
}

Participant::~Participant() { *open_ = false; }

void Participant::say(bool grave, const std::string& words) const {
  using Level = node::Tap::Level;
  node().tap().say(grave ? Level::error : Level::warning, "keyspace " + config().name + ": " + words);
}

// Starting.

void Participant::start() {
  node().membership_changed(id(), setup_.members);
  if (forgot()) mended();  // the records hold all that it has promised, and the rest comes again
  host_->guard_key();
  alarm_ = own_row(state(), key::alarm);
  if (!alarm_.empty()) say(true, obstacle());
  node().io().set_timer(id(), chores_timer,
                        node().io().env().now + round_trip() * round_trips_between_chores);
  if (!Fetch::interrupted(state())) return begin_to_follow();
  fetch_ = std::make_unique<Fetch>(*this, setup_, executor_);
  fetch_on();
}

Duration Participant::round_trip() const {
  return std::min<Duration>(Duration(std::chrono::milliseconds(charter().terms.block_ms)) / 4, 100ms);
}

chain::Settings Participant::settings() const {
  constexpr std::uint64_t ahead_ms = 15'000;  // contracts go by a block's time
  const model::Terms& terms = charter().terms;
  const std::uint64_t a_turn = setup_.hash_rate * static_cast<std::uint64_t>(round_trip() / 1us) / 1'000'000;
  const std::uint64_t hashes = setup_.hash_rate == 0 ? hashes_a_job : std::max<std::uint64_t>(a_turn, 1);
  chain::Settings made{
      .self = config().settings.self, .members = members_, .stakes = {}, .round_trip = round_trip()};
  for (const auto& [name, value] :
       std::map<std::string, std::uint64_t>{{"block_ms", terms.block_ms},
                                            {"depth", terms.depth},
                                            {"producers", terms.seats},
                                            {"difficulty", charter().genesis.header.difficulty.low()},
                                            {"ahead_ms", ahead_ms},
                                            {"hashes", setup_.miner ? hashes : 0},
                                            {"restless", setup_.hash_rate == 0 ? 1 : 0}})
    made.options[name] = std::to_string(value);
  if (records().contains(alone_record)) made.options["alone"] = "1";
  return made;
}

// From the last block that was executed. The later ones are rows, since there may be many.
void Participant::begin_to_follow() {
  if (auto opened = executor_.open(); !opened)
    return fail("keyspace '" + config().name + "': " + opened.error());
  Recovered recovered{records(), {}, {}};
  auto cursor = state().cursor(own_table);
  for (cursor->seek(chain::block_prefix); cursor->valid() && cursor->key().starts_with(chain::block_prefix);
       cursor->next())
    recovered.records[std::string(cursor->key())] = Bytes::copy(cursor->value());
  cursor.reset();
  follower_ = charter().chain->make(settings(), recovered, *host_);
  drive([this](Env& env) { follower_->start(env, out_); });
}

// The follower.

bool Participant::follows() const {
  return *open_ && follower_ && alarm_.empty() && !(fetch_ && fetch_->installs());
}

template <class Call>
void Participant::drive(Call call) {
  if (!follows()) return;
  Env env = node().io().env();
  host_->tend_guard(env.now);
  call(env);
  if (const auto broken = follower_->check_invariants()) {
    close();
    return fail("keyspace '" + config().name + "': " + *broken);
  }
  for (Effect& effect : out_.take()) {
    if (!gate_.holds(effect)) carry_out(effect);
  }
}

void Participant::resume() {
  drive([this](Env& env) { follower_->resume(env, out_); });
}

void Participant::carry_out(Effect& effect) {
  if (auto* sent = std::get_if<Send<Bytes>>(&effect)) return send(sent->to, std::move(sent->message));
  if (auto* persist = std::get_if<Persist>(&effect)) return keep(*persist);
  if (const auto* set = std::get_if<SetTimer>(&effect)) return node().io().set_timer(id(), set->id, set->at);
  const auto* emit = std::get_if<Emit<chain::Event>>(&effect);
  if (emit == nullptr) return;
  if (const auto* moved = std::get_if<chain::Reorganised>(&emit->event)) undone_ += moved->undone;
  if (const auto* slashed = std::get_if<chain::Slashed>(&emit->event))
    say(false,
        fmt::format("the validator 0x...{:016x} has equivocated, and loses its stake", slashed->node.value));
}

void Participant::keep(Persist& persist) {
  Ticket last;
  storage::Batch blocks;
  for (Write& each : persist.writes) {
    auto& [key, value] = std::get<PutRecord>(each);
    if (key.starts_with(chain::block_prefix)) {
      blocks.changes().push_back({own_table, value.empty(), key, value.str()});
    } else {
      last = record(key, std::move(value));
    }
  }
  tickets_.emplace_back(blocks.empty() ? last : write(std::move(blocks)), persist.ticket);
}

void Participant::persisted(Ticket upto) {
  if (!*open_) return;
  for (; !tickets_.empty() && tickets_.front().first <= upto; tickets_.pop_front())
    gate_.open(tickets_.front().second);
  while (auto effect = gate_.release()) carry_out(*effect);
  if (executor_.persisted(upto)) {
    intake_.follow_head();
    resume();
  }
  if (!fetch_) return;
  fetch_->persisted(upto);
  fetch_on();
}

void Participant::timer(TimerId id) {
  if (id == chores_timer && *open_) return do_chores();
  drive([&](Env& env) { follower_->step(env, TimerFired{id}, out_); });
}

void Participant::receive(NodeId from, const Bytes& frame) {
  if (!follows() || frame.size() > most_frame_bytes || !std::ranges::binary_search(members_, from)) return;
  if (records().contains(alone_record)) record(alone_record, {});
  if (auto own = message_in(frame)) return hear(from, *std::move(own));
  auto message = codec::decode<chain::Follower::Message>(frame);
  if (!message) return;
  drive([&](Env& env) {
    follower_->step(env, Receive<chain::Follower::Message>{from, *std::move(message)}, out_);
  });
}

// Its own messages.

void Participant::hear(NodeId from, Message message) {
  if (const auto* transactions = std::get_if<Transactions>(&message)) {
    for (const Bytes& raw : transactions->raw) {
      if (heard_bytes_ >= most_heard_bytes) break;  // they are offered again
      heard_bytes_ += room_of_one_heard + raw.size();
      heard_.push_back(Bytes::copy(raw.view()));  // the pool would keep the whole frame
    }
  } else if (const auto* headers = std::get_if<WantHeaders>(&message)) {
    spares_until_ = node().io().env().now + 10s;
    // Its own last block may not be durable yet.
    auto told = frame_of(answer(executor_, follower_->tree(), *headers));
    drive([&](Env&) { out_.send_encoded(from, std::move(told), out_.last_ticket()); });
  } else if (const auto* wanted = std::get_if<WantState>(&message)) {
    spares_until_ = node().io().env().now + 10s;
    if (auto part = answer(executor_, state(), *wanted)) send(from, frame_of(*std::move(part)));
  } else if (fetch_) {
    fetch_->hear(from, std::move(message));
    fetch_on();
  }
}

model::Intake::Verdict Participant::submit(const Bytes& raw) {
  auto verdict = intake_.admit(raw);
  if (verdict.fresh) taken_.push_back(raw);
  if (verdict.fresh) node().io().wake();
  return verdict;
}

void Participant::do_chores() {
  const Duration pause = round_trip() * round_trips_between_chores;
  const Env env = node().io().env();
  node().io().set_timer(id(), chores_timer, env.now + pause);
  if (!alarm_.empty()) return checkpoint();  // so that the state directory alone holds the alarm

  if (fetch_) {
    fetch_->tick(pause);
    return fetch_on();
  }
  if (!follows()) return;
  if (!follower_->outrun()) sources_.clear();
  const std::uint64_t height = follower_->tree().height();
  const bool stuck = std::exchange(height_before_, height) == height;
  // Blocks are better than a state, as long as any node has them: they bring the history.
  if (!sources_.empty() && stuck && executor_.idle() && !follower_->awaits_proof(env.now)) {
    const auto next = sources_.upper_bound(last_source_);
    last_source_ = next == sources_.end() ? *sources_.begin() : *next;
    fetch_ = std::make_unique<Fetch>(*this, setup_, executor_, *follower_, last_source_);
    return fetch_on();
  }
  const NodeId any = members_[env.rng.below(members_.size())];
  if (any == config().settings.self) return;
  if (auto waiting = host_->unplaced(follower_->tree()); !waiting.empty())
    send(any, frame_of(Transactions{std::move(waiting)}));
}

void Participant::fetch_on() {
  if (!fetch_->go_on()) return;
  const auto ended = std::exchange(fetch_, nullptr);
  if (!ended->installs())
    return say(false, fmt::format("no state from node {:x}: {}", ended->source().value, ended->failure()));
  ++fetched_;
  sources_.clear();
  begin_to_follow();
  say(false,
      fmt::format("the other nodes have pruned blocks that this one lacked. It goes on from the state behind "
                  "block {}, which the chain proves",
                  executor_.settled()));
}

// Its turn.

bool Participant::turn() {
  if (!follows()) return false;
  for (std::size_t from = 0; from < taken_.size();) {
    Transactions some;
    for (std::size_t bytes = 0; from < taken_.size() && bytes < model::most_bundle_bytes; ++from)
      bytes += some.raw.emplace_back(taken_[from]).size();
    const Bytes frame = frame_of(std::move(some));
    for (const NodeId member : members_) {
      if (member != config().settings.self) send(member, frame);
    }
  }
  taken_.clear();
  const bool more = admit_heard();
  return execute() || more;
}

bool Participant::admit_heard() {
  for (std::size_t left = signatures_a_turn; left != 0 && !heard_.empty(); --left, heard_.pop_front()) {
    heard_bytes_ -= room_of_one_heard + heard_.front().size();
    (void)intake_.admit(heard_.front());
  }
  return !heard_.empty();
}

bool Participant::execute() {
  if (!executor_.busy()) {
    const std::uint64_t next = executor_.root().block.height + 1;
    if (next > follower_->finalised() || !executor_.has_room()) return false;
    fetch_.reset();  // blocks have come after all
    executor_.spares = node().io().env().now < spares_until_;
    executor_.begin(follower_->tree().known_at(next));
  }
  if (executor_.go_on(units_a_turn)) resume();
  return true;
}

// What it tells.

void Participant::sound_alarm(const std::string& words) {
  alarm_ = words;
  fetch_.reset();
  storage::Batch batch;
  batch.put(own_table, key::alarm, words);
  write(std::move(batch));
  say(true, obstacle());
}

bool Participant::catching_up() const {
  if (!follows()) return alarm_.empty();
  return follower_->catching_up(node().io().env().now) || executor_.settled() < executor_.earliest();
}

std::string Participant::obstacle() const {
  if (!alarm_.empty()) {
    return fmt::format(
        "ALARM: {}. What this node has told its clients is not so on that chain. To follow it, stop the "
        "node, move "
        "state/{} out of its data directory, and start it again",
        alarm_, config().name);
  }
  if (!catching_up()) return {};
  return follows() && follower_->heard_of(node().io().env().now) == 0 && members_.size() > 1
             ? "this node has not heard from another member yet, so it may lack the latest block"
             : "this node is catching up with the chain";
}

Participant::Standing Participant::standing() const {
  Standing now{executor_.settled(),
               members_.size(),
               1,
               catching_up(),
               !alarm_.empty(),
               host_->account(),
               {},
               undone_,
               fetched_};
  if (!follows()) return now;
  now.height = follower_->tree().height();
  now.heard += follower_->heard_of(node().io().env().now);
  const std::vector<NodeId> seated = follower_->producers();
  now.producers = {seated.begin(), seated.end()};
  return now;
}

}  // namespace quorate::ledger
