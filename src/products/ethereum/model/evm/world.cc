#include "ethereum/model/evm/world.h"

#include "ethereum/model/evm/instructions.h"

namespace quorate::models::ethereum {

Code::Code(std::string_view bytes) : padded_(bytes), targets_(bytes.size()) {
  padded_.append(33, '\0');
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    const unsigned byte = static_cast<unsigned char>(bytes[at]);
    if (byte == op::JUMPDEST) targets_[at] = true;
    if (byte >= op::PUSH1 && byte <= op::PUSH32) at += byte - op::PUSH0;
  }
}

World::Entry& World::entry(const Address& address) {
  Entry& found = entries_[address];
  if (!found.loaded) {
    found.loaded = true;
    found.address = address;
    found.before = found.now = source_.account(address);
  }
  return found;
}

World::Slot& World::slot(Entry& owner, const Word& key) {
  Slot& found = owner.slots[key];
  if (!found.loaded) {
    found.loaded = true;
    if (!owner.created) found.before = found.now = source_.slot(owner.address, key);
  }
  return found;
}

const Code* World::code(Entry& owner) {
  if (!owner.now.code_hash) return nullptr;
  if (!owner.code) owner.code = source_.code(owner.now.code_hash);
  return owner.code.get();
}

void World::set(Word& place, const Word& value) {
  words_.emplace_back(&place, place);
  place = value;
}

bool World::raise(bool& flag) {
  if (flag) return false;
  flags_.push_back(&flag);
  return flag = true;
}

void World::transfer(Entry& from, Entry& to, Word amount) {
  if (!amount) return;
  set(from.now.balance, from.now.balance - amount);
  set(to.now.balance, to.now.balance + amount);
}

void World::deploy(Entry& owner, std::string_view code) {
  if (code.empty()) return;
  set(owner.now.code_hash, keccak(code).word());
  owner.code = std::make_shared<const Code>(code);
}

void World::revert(const Mark& mark) {
  for (; words_.size() > mark.words; words_.pop_back()) *words_.back().first = words_.back().second;
  for (; flags_.size() > mark.flags; flags_.pop_back()) *flags_.back() = false;
  logs.resize(mark.logs);
  refund = mark.refund;
}

}  // namespace quorate::models::ethereum
