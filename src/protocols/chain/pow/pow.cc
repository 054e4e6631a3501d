#include "chain/pow/pow.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/codec.h"

namespace quorate::pow {

struct Times {                      // a tally's own part
  std::vector<std::uint64_t> last;  // of the blocks of which a new one must be later than the median
  std::uint64_t began = 0;          // of the first block with this target
};
BOOST_DESCRIBE_STRUCT(Times, (), (last, began))

// The host's thread has it until `done`.
struct ProofOfWork::Search {
  chain::Block header;
  Seal seal;
  std::uint64_t tries = 0;
  bool found = false;
  bool done = false;
};

namespace {

constexpr std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
constexpr std::size_t median_of = 11;

Times times_of(const chain::Ledger::Known& known) {
  return codec::decode<Times>(known.tally.own).value_or(Times{{known.block.time}});
}

std::uint64_t median_time(const chain::Ledger::Known& last) {
  std::vector<std::uint64_t> times = times_of(last).last;
  const auto middle = times.begin() + static_cast<std::ptrdiff_t>(times.size() / 2);
  std::ranges::nth_element(times, middle);
  return *middle;
}

std::uint64_t in_ms(Duration time) { return static_cast<std::uint64_t>(time / 1ms); }

std::uint64_t luck_of(const std::string& id) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < 8; ++i) value = value << 8U | static_cast<unsigned char>(id[i]);
  return value;
}

std::optional<Seal> seal_of(const chain::Block& block) {
  const auto seal = codec::decode<Seal>(block.seal);
  return seal ? std::optional(*seal) : std::nullopt;
}

}  // namespace

Options options_of(const chain::Settings& settings) {
  const auto option = [&](const char* name, std::uint64_t usual) { return option_of(settings, name, usual); };
  Options options{.spacing = settings.round_trip * 20};
  if (const std::uint64_t given = option("block_ms", 0)) options.spacing = std::chrono::milliseconds(given);
  options.depth = option("depth", options.depth);
  options.hashes = option("hashes", options.hashes);
  options.difficulty = option("difficulty", 0);
  options.ahead = std::chrono::milliseconds(option("ahead_ms", in_ms(options.ahead)));
  options.restless = option("restless", 0) != 0;
  return options;
}

ProofOfWork::ProofOfWork(const chain::Settings& settings, Options options, const Recovered& recovered,
                         chain::Host* host)
    : Follower(settings, recovered, host), options_(options) {
  const auto turns = static_cast<std::uint64_t>(options.spacing / settings.round_trip);
  const std::uint64_t hashes =
      options.difficulty != 0 ? options.difficulty : all_stake() * options.hashes * turns;
  first_target_ = most / std::max<std::uint64_t>(1, hashes);
}

// Every so many blocks the target follows the time they took, by a factor of four at most.
std::uint64_t ProofOfWork::target_behind(const chain::Ledger::Known& parent) const {
  if (parent.block.height == 0) return first_target_;
  const std::uint64_t before = seal_of(parent.block)->target;
  if (parent.block.height % options_.retarget != 0) return before;
  const std::uint64_t wanted = in_ms(options_.spacing) * (options_.retarget - 1);
  const std::uint64_t took = std::clamp(
      parent.block.time - std::min(parent.block.time, times_of(parent).began), wanted / 4, wanted * 4);
  return before / wanted > first_target_ / took ? first_target_
                                                : std::max<std::uint64_t>(before / wanted, 1) * took;
}

bool ProofOfWork::counts(const chain::Block& block, const chain::Ledger::Known& parent) {
  const auto seal = seal_of(block);
  return seal && seal->target == target_behind(parent) && luck_of(chain::id_of(block)) < seal->target &&
         block.time > median_time(parent) && block.time < clock() + in_ms(options_.ahead);
}

std::uint64_t ProofOfWork::weight(const chain::Block& block) const {
  const auto seal = seal_of(block);
  return seal ? most / std::max<std::uint64_t>(seal->target, 1) : 0;
}

bool ProofOfWork::tally(chain::Ledger::Known& known, const chain::Ledger::Known& parent) {
  const chain::Block& block = known.block;
  Times times = times_of(parent);
  if (times.last.size() == median_of) times.last.erase(times.last.begin());
  times.last.push_back(block.time);
  if (block.height % options_.retarget == 1) times.began = block.time;
  known.tally.own = codec::encode(times);
  known.tally.final = block.height - std::min(block.height, options_.depth);
  return true;
}

void ProofOfWork::tick(Env& env, Out& out) {
  if (search_) return;
  draft_.reset();  // the next one has the time of now, and what has arrived
  mine(env, out);
}

void ProofOfWork::mine(Env& env, Out& out) {
  const std::uint64_t tries = options_.hashes * stake(settings().self);
  if (tries == 0 || !ready(env)) return;
  const chain::Ledger::Known& parent = ledger_.top();
  const bool stale =
      !draft_ || draft_->parent != ledger_.head() || draft_->time + in_ms(interval()) < time(env);
  if (stale) draft_ = next_block(std::max(time(env), median_time(parent) + 1));
  search_ = std::make_shared<Search>(Search{header_of(*draft_), {target_behind(parent), nonce_}, tries});
  const auto job = [search = search_] {
    for (std::uint64_t i = 0; i < search->tries && !search->found; ++i) {
      ++search->seal.nonce;
      search->header.seal = codec::encode(search->seal);
      search->found = luck_of(chain::id_of(search->header)) < search->seal.target;
    }
  };
  host().work(job, [search = search_] { search->done = true; });
  if (search_->done) changed(env, out);
}

void ProofOfWork::changed(Env& env, Out& out) {
  if (!search_ || !search_->done) return;
  const auto search = std::exchange(search_, nullptr);
  nonce_ = search->seal.nonce;
  if (search->found) {
    chain::Block block = *std::exchange(draft_, std::nullopt);
    block.seal = search->header.seal;
    publish(env, block, out);
  }
  if (options_.restless && hosted()) mine(env, out);
}

std::unique_ptr<chain::Protocol> make_pow(const chain::Settings& settings, Recovered recovered) {
  return std::make_unique<Erased<ProofOfWork>>(std::in_place, settings, options_of(settings), recovered);
}

}  // namespace quorate::pow
