#include "sim/ledger/scene.h"

#include <fmt/format.h>

#include "sim/kernel/faulty_drive.h"

namespace quorate::sim::chains {
namespace {

using ledger::Power;

constexpr const char* keyspace_name = "ledger";
constexpr std::uint64_t hashes_a_second = 40;

std::vector<model::SecretKey> all_keys() {
  std::vector<model::SecretKey> keys;
  while (keys.size() < accounts)
    keys.push_back(model::SecretKey::of(model::keccak(std::to_string(keys.size()))).value());
  return keys;
}

std::vector<model::Address> addresses_of(const std::vector<model::SecretKey>& keys) {
  std::vector<model::Address> all;
  for (const model::SecretKey& key : keys) all.push_back(key.address());
  return all;
}

// Without a base fee, so that nothing but stake is burnt.
ledger::Charter charter_of(const Options& options, const std::vector<model::Address>& addresses) {
  const registry::Chain& chain = *registry::find_chain(options.protocol);
  model::Genesis genesis;
  genesis.chain_id = 7;
  genesis.header.gas_limit = 3'000'000;
  for (const model::Address& each : addresses) genesis.accounts[each].balance = 1'000'000'000'000;
  model::Terms& terms = genesis.terms.emplace(model::Terms{.block_ms = 200});
  if (chain.power == Power::work) {
    genesis.header.difficulty = 20;
    terms.depth = 16;
    return ledger::Charter::of(chain, genesis).value();
  }
  terms.unbonding_seconds = 2;
  terms.minimum_stake = least_stake;
  for (std::size_t i = 0; i + 1 < validators; ++i) terms.validators[addresses[i]] = least_stake;
  terms.validators[addresses[0]] = options.overwhelm ? 100 * least_stake : least_stake + 1;
  if (chain.power == Power::votes) {
    terms.seats = options.overwhelm ? 1 : 4;
    terms.missed_turns = 10;
  }
  return ledger::Charter::of(chain, genesis).value();
}

}  // namespace

Resident::Resident(Scene& scene, Machine& its_machine, std::size_t account)
    : machine(its_machine), cheats(account == 0), scene_(scene), setup_{scene.charter} {
  machine.host_all(*this);
  if (scene.charter.power() == Power::work) {
    setup_.miner = scene.addresses[account];
    setup_.hash_rate = hashes_a_second * (cheats && scene.options.overwhelm ? 3 * validators : 1);
  } else {
    setup_.key = scene.keys[account];
  }
  setup_.keep_blocks = scene.options.overwhelm ? 0 : scene.charter.least_kept();
  setup_.clock = [](Instant now) { return static_cast<std::uint64_t>(now.time_since_epoch() / 1ms); };
}

void Resident::start() {
  if (machine.up()) return;
  judged = 0;
  if (const auto started = machine.start(); !started) scene_.kernel.verdict.fail("start", started.error());
}

void Resident::count() {
  if (!machine.up() || cheats) return;
  scene_.result.undone += participant_->standing().undone;
  scene_.result.fetched += participant_->standing().fetched;
}

void Resident::crash(bool loses_state) {
  if (!machine.up()) return;
  count();
  machine.stop(Drive::Survival::any, loses_state ? "it loses its state" : "it crashes");
  if (loses_state) static_cast<FaultyDrive&>(machine.drive()).lose_state(keyspace_name);
}

void Resident::configure(node::Config& config) {
  scene_.say(fmt::format("n{} starts", machine.id().value));
  for (const auto& each : scene_.residents)
    config.initial.members.push_back({each->machine.id(), Role::voter, {}});
  node::KeyspaceConfig& keyspace = config.keyspaces.emplace_back();
  keyspace.name = keyspace_name;
  keyspace.protocol_name = scene_.options.protocol;
  keyspace.replica.flush_after_entries = 50;
  keyspace.stateful = [this](node::Node& node, node::Opened opened) {
    auto made = std::make_unique<ledger::Participant>(node, std::move(opened), setup_);
    participant_ = made.get();
    return made;
  };
}

// A cheater gives away false states, and now and then a frame with one bit changed.
Bytes Resident::falsified(const Bytes& frame) {
  Rng& rng = machine.rng();
  if (auto said = codec::decode<chain::Follower::Message>(frame); boasts && said) {
    if (auto* greeting = std::get_if<chain::Hello>(&*said)) {
      greeting->weight += 1'000'000;
      return codec::encode(*said);
    }
  }
  auto message = ledger::message_in(frame);
  auto* part = message ? std::get_if<ledger::StatePart>(&*message) : nullptr;
  if (part == nullptr && !rng.chance(0.02)) return frame;
  Bytes whole = frame;
  Bytes& victim = part != nullptr ? part->rows.at(rng.below(part->rows.size())).value : whole;
  std::string text = victim.str();
  char& byte = text[rng.below(text.size())];
  byte = static_cast<char>(byte ^ 1 << rng.below(8));
  victim = Bytes::adopt(std::move(text));
  return part != nullptr ? frame_of(*message) : whole;
}

void Resident::sends_on(KeyspaceId channel, NodeId to, Bytes frame) {
  Kernel& kernel = scene_.kernel;
  if (frame.size() > ledger::most_frame_bytes)
    kernel.verdict.fail("bounds", "a frame is larger than its receiver takes");
  kernel.deliver(
      kernel.network.send(kernel.now, machine.slot(), slot_of(to)),
      {EventKind::deliver, slot_of(to), 0, machine.id().value, cheats ? falsified(frame) : frame, channel});
}

void Resident::turned() {
  if (!cheats) scene_.judge(*this);
}

void Resident::say(Level /*level*/, const std::string& words) {
  scene_.say(fmt::format("n{}: {}", machine.id().value, words));
  if (cheats) return;
  if (words.contains("ALARM"))
    scene_.kernel.verdict.fail("alarm", fmt::format("n{}: {}", machine.id().value, words));
  if (words.contains("reports another state")) ++scene_.result.false_reports;
  if (words.contains("is not the one")) ++scene_.result.false_states;
}

Scene::Scene(const Options& its_options, std::uint64_t seed)
    : options(its_options),
      rng(seed),
      keys(all_keys()),
      addresses(addresses_of(keys)),
      charter(charter_of(options, addresses)),
      kernel(rng.fork(), {}, nullptr) {
  if (options.say) kernel.narrator = [this](const std::string& words) { say(words); };
  for (std::size_t i = 0; i < validators + (charter.power() == Power::work ? 0 : 1); ++i) {
    const Clock clock(Instant(1h + rng.between(Duration(0), 40ms)),
                      static_cast<std::int64_t>(rng.below(101)) - 50);
    const FaultyDrive::Settings drive{.segment_bytes = 256U << 10U, .reread_every = 32};
    Machine& machine = kernel.add(rng.fork(), clock, std::make_unique<FaultyDrive>(drive));
    residents.push_back(std::make_unique<Resident>(*this, machine, i % validators));
  }
}

void Scene::in(Duration wait, std::function<void()> act) {
  acts_[++last_act_] = std::move(act);
  kernel.queue.push(kernel.now + wait, {.kind = EventKind::phase, .number = last_act_});
}

void Scene::run_for(Duration time) {
  const Moment end = kernel.now + time;
  while (!failed() && !kernel.queue.empty() && kernel.queue.next_at() <= end) {
    kernel.advance();
    Event event = kernel.take();
    event.kind == EventKind::phase ? acts_.extract(event.number).mapped()()
                                   : kernel.dispatch(std::move(event));
    if (!std::exchange(kernel.halts, false)) continue;
    for (const auto& each : kernel.machines) {
      if (each->halted())
        kernel.verdict.fail("halt", fmt::format("n{}: {}", each->id().value, *each->halted()));
    }
  }
  if (!failed()) kernel.now = std::max(kernel.now, end);
}

void Scene::say(const std::string& words) const {
  if (options.say) options.say(fmt::format("{:9.3f} {}", static_cast<double>(kernel.now / 1ms) / 1e3, words));
}

}  // namespace quorate::sim::chains
