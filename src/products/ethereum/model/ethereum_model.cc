#include "ethereum/model/ethereum_model.h"

#include <algorithm>

namespace quorate::models::ethereum {
namespace {

constexpr char genesis_kind = 'G';
constexpr char bundle_kind = 'B';

}  // namespace

Bytes genesis_command(const Genesis& genesis) { return Bytes::adopt(genesis_kind + genesis.encoded()); }

Bytes Bundle::command() const {
  rlp::Writer fields;
  fields.number(clock);
  for (const Bytes& raw : transactions) fields.bytes(raw.view());
  return Bytes::adopt(bundle_kind + fields.items());
}

std::optional<Bundle> Bundle::of(const Bytes& command) {
  if (!command.view().starts_with(bundle_kind)) return std::nullopt;
  bool sound = true;
  rlp::Reader fields(command.view().substr(1), sound);
  Bundle bundle{fields.number()};
  for (std::size_t bytes = 0; fields.more();) {
    const std::string_view raw = fields.bytes();
    bytes += raw.size();
    if (!fields.require(bundle.transactions.size() < most_in_bundle && bytes <= most_bundle_bytes)) break;
    bundle.transactions.push_back(
        command.slice(static_cast<std::size_t>(raw.data() - command.data()), raw.size()));
  }
  if (!sound) return std::nullopt;
  return bundle;
}

void EthereumModel::open(storage::Engine& state) {
  steps_.reset();
  store_.open(state);
  bool sound = true;
  rlp::Reader fields(store_.meta.ordering, sound);
  said_ = {fields.number(), {}};
  while (fields.more()) {
    const NodeId voter(fields.number());
    said_.last[voter] = fields.word();
  }
  head_ = store_.last;
  if (on_change) on_change(true);
}

void EthereumModel::save() {
  rlp::Writer fields;
  fields.number(said_.time);
  for (const auto& [voter, says] : said_.last) fields.number(voter.value).number(says);
  store_.meta.ordering = fields.items();
  store_.save_meta();
}

Bytes EthereumModel::apply(const Bytes& command, storage::Transaction& txn) {
  Pace unlimited;
  return *begin(command, txn, unlimited);
}

std::optional<Bytes> EthereumModel::begin(const Bytes& command, storage::Transaction& txn, Pace& pace) {
  return begin_at({}, command, txn, pace);
}

std::optional<Bytes> EthereumModel::begin_at(const Place& place, const Bytes& command,
                                             storage::Transaction& txn, Pace& pace) {
  pace.spend(Pace::of_a_command + Pace::of_a_row(command.size()));
  store_.write_through(txn);
  steps_.emplace(carry_out(place, command, pace));
  return go_on();
}

std::optional<Bytes> EthereumModel::go_on() {
  if (!steps_->go_on()) return std::nullopt;
  Bytes result = steps_->result();
  steps_.reset();
  return result;
}

void EthereumModel::voters_are(std::vector<NodeId> voters, std::size_t faults) {
  voters_ = std::move(voters);
  faults_ = faults;
}

std::vector<Word> EthereumModel::hear(const Place& place, const Word& says) {
  if (!place.agreed_time) return {says};
  said_.last[place.origin] = says;
  std::erase_if(said_.last,
                [this](const auto& each) { return std::ranges::count(voters_, each.first) == 0; });
  std::vector<Word> all;
  for (const auto& each : said_.last) all.push_back(each.second);
  std::ranges::sort(all, std::greater());
  return all;
}

Stepwise<Bytes> EthereumModel::carry_out(Place place, Bytes command, Pace& pace) {
  const std::size_t liars = place.agreed_time ? faults_ : 0;
  std::string result;
  if (auto bundle = Bundle::of(command); bundle && !store_.last) {
    result.assign(bundle->transactions.size(), static_cast<char>(Refusal::no_genesis));
  } else if (bundle) {
    const std::vector<Word> clocks = hear(place, bundle->clock);
    if (clocks.size() > liars) said_.time = std::max(said_.time, clocks[liars].low());
    const Header header = store_.last->successor(said_.time);
    const auto verdicts = co_await append_block(store_, header, std::move(bundle->transactions), pool, pace);
    for (const Refusal each : verdicts) result.push_back(static_cast<char>(each));
    save();
  } else if (!store_.last && command.view().starts_with(genesis_kind)) {
    const Hash hash = keccak(command.view().substr(1));
    const auto votes = static_cast<std::size_t>(std::ranges::count(hear(place, hash.word()), hash.word()));
    auto genesis = votes > liars ? Genesis::decode(command.view().substr(1)) : std::nullopt;
    if (genesis) {
      said_.last.clear();
      store_.meta.genesis = hash;
      co_await found(store_, std::move(*genesis), pace);
    }
    save();
  }
  co_return Bytes::adopt(std::move(result));
}

void EthereumModel::committed(Index) {
  head_ = store_.last;
  if (on_change) on_change(false);
}

void EthereumModel::forget_nodes(storage::Transaction& txn) {
  said_.last.clear();
  store_.write_through(txn);
  save();
}

Bytes EthereumModel::query(const Bytes& request) {
  const bool of_slot = request.size() == Address::size + Hash::size;
  if (!head_ || (request.size() != Address::size && !of_slot)) return {};
  const Store::View state(store_, head_->header.number);
  const Address address = Address::of(request.view().substr(0, Address::size));
  const Word value = of_slot ? state.slot(address, Word::of(request.view().substr(Address::size)))
                             : state.account(address).balance;
  return Bytes::copy(Hash::of(value).view());
}

Bytes EthereumModel::digest() const { return Bytes::copy(keccak(store_.meta.row()).view()); }

}  // namespace quorate::models::ethereum
