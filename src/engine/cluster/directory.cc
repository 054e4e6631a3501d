#include "cluster/directory.h"

#include <algorithm>

#include "cluster/policy.h"
#include "cluster/rules.h"
#include "cluster/traits.h"
#include "core/codec.h"
#include "crypto/sha256.h"

namespace quorate::cluster {
namespace {

constexpr const char* policy_ability = "a policy for nodes";
constexpr storage::Table atlas_table{1};
constexpr storage::Table answers_table{2};
constexpr std::size_t answers_kept = 1024;  // more than calls can be under way for, within their time-out

struct Remembered {
  std::uint64_t place = 0;
  std::uint64_t request = 0;
  Answer answer{};
};
BOOST_DESCRIBE_STRUCT(Remembered, (), (place, request, answer))

}  // namespace

void Directory::open(storage::Engine& state) {
  atlas_ = {};
  answers_.clear();
  asked_.clear();
  auto rows = state.cursor(atlas_table);
  for (rows->seek(""); rows->valid(); rows->next())
    (void)atlas_.load(rows->key(), Bytes::copy(rows->value()));
  rows = state.cursor(answers_table);
  for (rows->seek(""); rows->valid(); rows->next()) {
    const auto kept = codec::decode<Remembered>(Bytes::copy(rows->value()));
    if (!kept) continue;
    asked_[kept->place] = kept->request;
    answers_[kept->request] = kept->answer;
  }
  changed_();
}

Bytes Directory::apply(const Bytes& bytes, storage::Transaction& txn) {
  const auto command = codec::decode<Command>(bytes);
  if (!command) return codec::encode(Answer{"the directory does not know this command", atlas_.version()});
  if (atlas_.version() == 0 && !std::holds_alternative<Found>(command->change))
    return codec::encode(Answer{});
  if (const auto before = answers_.find(command->request); before != answers_.end())
    return codec::encode(before->second);
  const Answer answer = carry_out(command->change, txn);
  if (command->request != 0) remember(command->request, answer, txn);
  return codec::encode(answer);
}

Answer Directory::carry_out(const Change& change, storage::Transaction& txn) {
  auto delta = effect_of(change, atlas_);
  if (!delta) return {std::move(delta.error()), atlas_.version()};
  if (atlas_.follows(*delta)) {
    atlas_.store(*delta, [&](const std::string& key, Bytes value) {
      value.empty() ? txn.erase(atlas_table, key) : txn.put(atlas_table, key, std::move(value));
    });
    atlas_.take(*std::move(delta));
  }
  return {{}, atlas_.version()};
}

void Directory::remember(std::uint64_t request, const Answer& answer, storage::Transaction& txn) {
  const std::uint64_t place = asked_.empty() ? 0 : asked_.rbegin()->first + 1;
  asked_[place] = request;
  answers_[request] = answer;
  txn.put(answers_table, std::to_string(place % answers_kept),
          codec::encode(Remembered{place, request, answer}));
  if (asked_.size() > answers_kept) answers_.erase(asked_.extract(asked_.begin()).mapped());
}

std::vector<std::string> Directory::abilities() const { return {live_settings_ability, policy_ability}; }

std::vector<std::string> Directory::relies_on() const {
  std::vector<std::string> used;
  const auto has_changes = [](const auto& each) { return !each.second.spec.changes.empty(); };
  if (std::ranges::any_of(atlas_.keyspaces(), has_changes)) used.emplace_back(live_settings_ability);
  if (has_stored_policy(atlas_)) used.emplace_back(policy_ability);
  return used;
}

// The head counts every change and every seat.
Bytes Directory::digest() const { return Bytes::adopt(crypto::sha256(codec::encode(atlas_.head()).view())); }

}  // namespace quorate::cluster
