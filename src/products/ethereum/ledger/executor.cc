#include "ethereum/ledger/executor.h"

#include "ethereum/ledger/dismissals.h"
#include "ethereum/ledger/stakes.h"
#include "ethereum/model/builder.h"

namespace quorate::ledger {
namespace {

void at_once(Stepwise<bool> work) {
  for (models::Steps<bool> steps(std::move(work)); !steps.go_on();) {
  }
}

}  // namespace

Executor::Executor(node::Stateful& group, const Setup& setup)
    : group_(group), setup_(setup), draft_(group.state()) {
  store_.open(draft_);
  store_.on_first_change = [this](const std::string& key, std::string before) {
    changed_.emplace_back(key, std::move(before));
  };
  hooks_.known = [this](const Hash& hash) { return pool.known ? pool.known(hash) : nullptr; };
  hooks_.executed = [this](const Address& sender) { told_.senders.push_back(sender); };
}

std::expected<void, std::string> Executor::open() {
  store_.open(draft_);
  store_.write_through([this](storage::Table table, std::string_view key, std::string value) {
    draft_.put(table, key, std::move(value));
  });
  if (!store_.last) {
    found();
  } else if (store_.meta.genesis != setup_.charter.hash) {
    return std::unexpected(
        "its data began with another genesis. Name that one in keyspace.ethereum.genesis, or use an empty "
        "data "
        "directory");
  } else {
    root_ = own_value<Known>(draft_, key::root);
    sum_ = StateSum::of_row(own_row(draft_, key::sum));
    report_ = own_value<chain::Report>(draft_, key::report);
    if (root_.block.report) make_report();  // a state that was received begins with such a block
  }
  const model::Terms& terms = setup_.charter.terms;
  const std::string before = own_row(draft_, key::dismissals);
  const auto dismissals = dismissals_row(terms, before, root_.block.height);
  if (!dismissals) return std::unexpected(dismissals.error());
  if (*dismissals != before) draft_.put(own_table, key::dismissals, *dismissals);
  strike_dismissed(terms, root_, root_.block.height);  // one at the very next block may be new
  head_ = store_.last;
  write();
  if (on_change) on_change(true);
  return {};
}

void Executor::found() {
  pace_.refill(models::Pace::unlimited);
  store_.meta.genesis = setup_.charter.hash;
  at_once(model::found(store_, setup_.charter.genesis, pace_));
  Known first;
  first.block.root = Bytes::copy(setup_.charter.hash.view());
  const bool staked = setup_.charter.power() != Power::work;
  first.tally = chain::first_tally(staked ? stakes_in(model::Store::View(store_, 0)) : chain::Stakes());
  at_once(close(std::move(first)));
}

std::optional<chain::Report> Executor::report(std::uint64_t height) const {
  return height == root_.tally.reported ? std::optional(report_) : std::nullopt;
}

Known Executor::kept(std::uint64_t height, bool with_body) const {
  auto known = own_value<Known>(draft_, key::header(height));
  if (with_body && !known.block.root.empty())
    known.block.body = own_value<std::vector<Bytes>>(draft_, key::body(height));
  return known;
}

// A fork below the root is looked at only where work can make it count.
std::string Executor::header_row(Known known) const {
  if (setup_.charter.power() != Power::work) known.tally = {};
  return codec::encode(known).str();
}

void Executor::begin(Known next) { steps_.emplace(execute(std::move(next))); }

bool Executor::go_on(std::size_t units) {
  pace_.refill(units);
  if (!steps_->go_on()) return false;
  steps_.reset();
  write();
  return true;
}

Stepwise<bool> Executor::execute(Known known) {
  const chain::Block& block = known.block;
  model::Header header = store_.last->successor(block.time / 1000);
  header.mix_hash = Hash::of(id_of(block));
  header.coinbase = Address::of(block.beneficiary.view());
  if (setup_.charter.power() == Power::work) {
    header.difficulty = known.weight - root_.weight;
  } else {
    const model::Store::View state(store_, block.height);
    model::World world(state);
    for (const auto& [from, validator] : setup_.charter.terms.dismissals) {
      if (from == block.height) unstake_all(world, state, validator, header.timestamp);
    }
    tell_stakes(world, block, known.tally, setup_.charter.power() == Power::votes);
    header.state_root = co_await store_.commit(world, header.state_root, pace_);
  }
  const auto verdicts = co_await model::append_block(store_, header, block.body, hooks_, pace_, true);
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    if (verdicts[i] != model::Refusal::none)
      told_.refused.emplace_back(model::keccak(block.body[i].view()), verdicts[i]);
  }
  co_await prune();
  co_await close(std::move(known));
  co_return true;
}

Stepwise<bool> Executor::close(Known known) {
  const std::uint64_t height = known.block.height;
  std::vector<std::string> keys;
  for (auto& [key, before] : changed_) {
    sum_.remove(key, before);
    sum_.add(key, store_.version(key, height));
    keys.push_back(std::move(key));
    pace_.spend(6);
    co_await models::Pause(pace_);
  }
  changed_.clear();
  if (!keys.empty()) draft_.put(own_table, key::changed(height), codec::encode(keys).str());
  if (const auto body = std::exchange(known.block.body, {}); !body.empty())
    draft_.put(own_table, key::body(height), codec::encode(body).str());
  draft_.put(own_table, key::header(height), header_row(known));
  root_ = std::move(known);
  if (root_.tally.reported == height) make_report();
  co_return true;
}

void Executor::make_report() {
  report_ = {sum_.proof(store_.last->row()), {}};
  if (setup_.charter.power() != Power::work) {
    report_.stakes = stakes_in(model::Store::View(store_, root_.block.height));
    // All have equivocated. They stay until another account stakes, since nobody else could go on.
    if (report_.stakes.empty()) report_.stakes = electorate_of(root_.tally).forward;
  }
  draft_.put(own_table, key::report, codec::encode(report_).str());
}

// One write is under way at a time, and holds all blocks that were done meanwhile.
void Executor::write() {
  if (steps_ || writing_ || draft_.bytes() == 0) return;
  store_.save_meta();
  draft_.put(own_table, key::root, codec::encode(root_).str());
  draft_.put(own_table, key::sum, sum_.row());
  writing_ = {group_.write(draft_.take()), *store_.last, std::exchange(told_, {})};
}

bool Executor::persisted(Ticket upto) {
  if (!writing_ || writing_->ticket > upto) return false;
  const Writing written = *std::exchange(writing_, std::nullopt);
  head_ = written.last;
  for (const Address& sender : written.told.senders) pool.executed(sender);
  on_change(false);
  for (const auto& [hash, why] : written.told.refused) on_refused(hash, why);
  write();
  return true;
}

}  // namespace quorate::ledger
