#include "sim/ledger/run.h"

#include <algorithm>

#include <fmt/format.h>

#include "ethereum/ledger/stakes.h"
#include "sim/ledger/judge.h"

namespace quorate::sim::chains {
namespace {

using ledger::call_of;
using ledger::Power;

constexpr std::size_t last_payer = accounts - 1;  // pays only at the end
enum Wall : std::uint64_t { around_the_cheater, partition };

class Run {
 public:
  Run(const Options& options, std::uint64_t seed)
      : scene_(options, seed), work_(scene_.charter.power() == Power::work) {}

  Result play() {
    for (const auto& each : scene_.residents)
      scene_.in(rng().between(Duration(0), 100ms), [&each] { each->start(); });
    again(100ms, [this] { pay(); });
    if (!work_) again(3s, [this] { stake(); });
    if (scene_.options.faults && !scene_.options.overwhelm) again(4s, [this] { harm(); });
    work_ ? mine_in_secret() : split_the_twins();
    scene_.run_for(scene_.options.storm);
    stormy_ = false;
    if (!scene_.failed()) recover();
    for (const auto& each : scene_.residents) each->count();
    Result result = scene_.result;
    result.hash = scene_.kernel.hash;
    result.simulated = scene_.kernel.now;
    if (const auto& failure = scene_.kernel.verdict.failure()) {
      result.property = failure->property;
      result.failure = failure->what;
    }
    return result;
  }

 private:
  Rng& rng() { return scene_.rng; }
  Network& network() { return scene_.kernel.network; }
  void again(Duration mean, const std::function<void()>& act) {
    scene_.in(rng().between(Duration(0), 2 * mean), [this, mean, act] {
      if (!stormy_) return;
      act();
      again(mean, act);
    });
  }

  // People.

  void send(Resident& at, std::size_t account, model::Transaction transaction,
            std::optional<std::uint64_t> nonce = {}) {
    if (!at.serves()) return;
    transaction.chain_id = scene_.charter.genesis.chain_id;
    transaction.nonce = nonce ? *nonce : next_nonce(at, account);
    transaction.tip = transaction.fee_cap = 1;
    transaction.gas = transaction.data.empty() ? 21'000 : 300'000;
    (void)at.participant().submit(signed_by(scene_.keys[account], transaction).raw);
    at.machine.settle();
  }
  static model::Store::View state_at(const Resident& at) {
    return {at.participant().books().store(), at.participant().books().settled()};
  }
  std::uint64_t next_nonce(Resident& at, std::size_t account) {
    const model::Address& address = scene_.addresses[account];
    return at.participant().intake().pool.next_free_nonce(address, state_at(at).account(address).nonce.low());
  }
  std::size_t any_payer() { return rng().between(validators, last_payer - 1); }

  // One in three is spent again, at another node and to somebody else.
  void pay() {
    Resident& at = scene_.any();
    if (!at.serves()) return;
    const std::size_t payer = any_payer();
    const std::uint64_t nonce = next_nonce(at, payer);
    for (Resident* each : {&at, rng().chance(0.33) ? &scene_.any() : nullptr}) {
      if (each != nullptr)
        send(*each, payer, {.to = scene_.addresses[rng().below(accounts)], .value = rng().below(1000)},
             nonce);
    }
  }

  // The last two validators come and go. Three honest ones always stay, so the cheater has less than a third.
  void stake() {
    const auto call = [this](std::size_t account, const std::string& data, const model::Word& value = {}) {
      send(scene_.any(), account,
           {.to = ledger::stakes_address(), .value = value, .data = Bytes::copy(data)});
    };
    const std::size_t who = validators - 1 - rng().below(2);
    const std::uint64_t what = rng().below(4);
    if (what == 0) return call(who, call_of("stake()"), least_stake + rng().below(least_stake));
    if (what == 1) return call(who, call_of("unstake(uint256)", {least_stake}));
    if (what == 2) return call(who, call_of("withdraw()"));
    call(any_payer(), call_of("vote(address)", {scene_.addresses[rng().between(1, validators - 1)].word()}),
         500);
  }

  // Cheaters.

  // It may forge a balance too, and then reports states that are false.
  void split_the_twins() {
    const bool apart = scene_.options.overwhelm;  // then the halves do not hear each other either
    network().build(around_the_cheater, [apart](std::uint32_t from, std::uint32_t to) {
      const auto side = [](std::uint32_t slot) { return slot == validators ? 1 : slot % 2; };
      return side(from) != side(to) && (apart || from % validators == 0 || to % validators == 0);
    });
    if (!apart && rng().chance(0.5))
      scene_.in(rng().between(200ms, 2s), [this] { forge(*scene_.residents.back()); });
  }

  void forge(Resident& cheater) {
    if (!cheater.runs()) return;
    scene_.say("the cheater forges a balance");
    storage::Batch batch;
    for (std::size_t payer = validators; payer < last_payer; ++payer) {
      const model::Account real = state_at(cheater).account(scene_.addresses[payer]);
      const std::string row =
          model::rlp::Writer().number(real.nonce).number(real.balance * 2).number(0).items();
      batch.put(model::table::state, model::tagged('a', scene_.addresses[payer].view()),
                model::sortable(0) + row);
    }
    cheater.participant().write(std::move(batch));
    cheater.machine.settle();
  }

  // It hides its blocks for a while, with whatever payments reach it, and then shows them. Its honest code
  // may stop with an alarm then, so it begins anew.
  void mine_in_secret() {
    network().build(around_the_cheater, [this](std::uint32_t from, std::uint32_t to) {
      return hidden_ && (from == 0 || to == 0);
    });
    scene_.in(rng().between(1s, 4s), [this] { hide(); });
    scene_.residents.front()->boasts = !scene_.options.overwhelm && rng().chance(0.3);
  }

  void hide() {
    if (!stormy_) return;
    scene_.say("the cheater mines in secret");
    hidden_ = true;
    scene_.in(scene_.options.overwhelm ? 15s : rng().between(1s, 25s), [this] {
      scene_.say("the cheater shows its chain");
      hidden_ = false;
      scene_.in(4s, [this] {
        Resident& cheater = *scene_.residents.front();
        if (cheater.machine.up() && cheater.participant().standing().alarm) cheater.crash(true);
        cheater.start();
        scene_.in(3s, [this] { hide(); });
      });
    });
  }

  // Faults. Proof of work bears no long partition, and needs most of its honest power at work.

  void harm() {
    Resident& victim = scene_.any();
    const auto is_away = [](const auto& each) { return !each->cheats && !each->runs(); };
    const bool may_go = victim.runs() && (!work_ || std::ranges::none_of(scene_.residents, is_away));
    const Duration lasts = rng().between(100ms, rng().chance(0.25) ? 30s : 3s);
    const std::uint64_t what = rng().below(12);
    if (what < 6 && may_go) {
      victim.crash(what < 3);
      scene_.in(what < 3 ? lasts / 10 : lasts, [&victim] { victim.start(); });
    } else if (what == 6 && may_go) {
      scene_.say(fmt::format("n{} pauses", victim.machine.id().value));
      victim.machine.pause();
      scene_.in(lasts, [&victim] { victim.machine.resume(); });
    } else if (what == 7) {
      for (const auto& each : scene_.residents) {
        each->crash(false);
        scene_.in(rng().between(Duration(0), 300ms), [&each] { each->start(); });
      }
    } else if (what == 8) {
      scene_.say("frames are lost, late, and out of order");
      network().conditions() = {
          .jitter = work_ ? 5ms : 100ms, .in_order = false, .loss = 0.2, .duplication = 0.1};
      scene_.in(lasts, [this] { network().conditions() = network().usual(); });
    } else if (what > 8) {
      const std::uint64_t side = rng().next();
      scene_.say(fmt::format("the network splits: {:07b}", side % 128));
      network().build(partition, [side](std::uint32_t from, std::uint32_t to) {
        return (side >> from) % 2 != (side >> to) % 2;
      });
      scene_.in(work_ ? 500ms : lasts, [this] { network().pull_down(partition); });
    }
  }

  void recover() {
    scene_.say("all heals");
    network().pull_down(partition);
    network().conditions() = network().usual();
    for (const auto& each : scene_.residents) {
      each->start();
      each->machine.resume();
    }
    const auto is_paid = [this](const auto& each) {
      return each->cheats ||
             (each->serves() && state_at(*each).account(scene_.addresses[last_payer]).nonce == 1);
    };
    for (int second = 0; !scene_.failed() && !std::ranges::all_of(scene_.residents, is_paid); ++second) {
      if (second == 90) {
        const Resident& late = **std::ranges::find_if_not(scene_.residents, is_paid);
        return scene_.kernel.verdict.fail(
            "progress", fmt::format("a payment is not final at n{}, which is at block {} of {}: {}",
                                    late.machine.id().value, late.participant().books().settled(),
                                    late.participant().standing().height, late.participant().obstacle()));
      }
      send(*scene_.residents[1], last_payer, {.to = scene_.addresses[1], .value = 1}, 0);
      scene_.run_for(1s);
    }
  }

  Scene scene_;
  Judge judge_{scene_};
  const bool work_;
  bool stormy_ = true;
  bool hidden_ = false;
};

}  // namespace

void Result::add(const Result& other) {
  for (const auto count : {&Result::blocks, &Result::transactions, &Result::undone, &Result::fetched,
                           &Result::false_reports, &Result::false_states, &Result::changes, &Result::slashed})
    this->*count += other.*count;
}

Result run(const Options& options, std::uint64_t seed) { return Run(options, seed).play(); }

}  // namespace quorate::sim::chains
