// The accounts as one transaction sees them: what it has read and written, and how to undo a call that fails.
// Its maps are trees, since a contract chooses the keys and could make them collide in a hash table.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ethereum/model/evm/hashes.h"

namespace quorate::models::ethereum {

class Code {
 public:
  explicit Code(std::string_view bytes);
  [[nodiscard]] std::string_view bytes() const { return {padded_.data(), targets_.size()}; }
  // Zeroes follow the code: a PUSH at its end reads them, and then comes a STOP.
  [[nodiscard]] const char* start() const { return padded_.data(); }
  [[nodiscard]] bool is_target(const Word& place) const {
    return place.small() && place.low() < targets_.size() && targets_[place.low()];
  }

 private:
  std::string padded_;
  std::vector<bool> targets_;  // of jumps
};

struct Account {
  Word nonce;
  Word balance;
  Word code_hash;  // zero: it has no code

  // An empty account is the same as none (EIP-161).
  [[nodiscard]] bool empty() const { return !nonce && !balance && !code_hash; }
  friend bool operator==(const Account&, const Account&) = default;
};

struct Log {
  Address address;
  std::vector<Hash> topics;
  std::string data;
};

// The state in front of a transaction.
class Source {
 public:
  virtual ~Source() = default;
  [[nodiscard]] virtual Account account(const Address& address) const = 0;
  [[nodiscard]] virtual Word slot(const Address& address, const Word& key) const = 0;
  [[nodiscard]] virtual std::shared_ptr<const Code> code(const Word& hash) const = 0;
  [[nodiscard]] virtual Hash block_hash(std::uint64_t number) const = 0;
};

class World {
 public:
  struct Slot {
    Word before;
    Word now;
    bool loaded = false;
    bool warm = false;  // EIP-2929
  };
  struct Entry {
    Address address;
    Account before;
    Account now;
    std::shared_ptr<const Code> code;  // once it was needed; it counts only while there is a hash
    std::map<Word, Slot> slots;
    std::map<Word, Word> transient;
    bool loaded = false;
    bool warm = false;
    bool created = false;  // in this transaction
    bool destroyed = false;
  };
  struct Mark {
    std::size_t words, flags, logs;
    std::int64_t refund;
  };

  explicit World(const Source& source) : source_(source) {}

  Entry& entry(const Address& address);
  Slot& slot(Entry& owner, const Word& key);
  const Code* code(Entry& owner);  // null: it has none
  [[nodiscard]] const Source& source() const { return source_; }

  // These read nothing, and are not undone.
  void warm_up(const Address& address) { entries_[address].warm = true; }
  void warm_up(const Address& address, const Word& key) { entries_[address].slots[key].warm = true; }

  // Every other change of an entry or a slot goes through these.
  void set(Word& place, const Word& value);
  bool raise(bool& flag);  // true if it was not raised before
  void transfer(Entry& from, Entry& to, Word amount);
  void deploy(Entry& owner, std::string_view code);

  [[nodiscard]] Mark mark() const { return {words_.size(), flags_.size(), logs.size(), refund}; }
  void revert(const Mark& mark);

  [[nodiscard]] const std::map<Address, Entry>& entries() const { return entries_; }

  std::vector<Log> logs;
  std::int64_t refund = 0;

 private:
  const Source& source_;
  std::map<Address, Entry> entries_;
  std::vector<std::pair<Word*, Word>> words_;  // with what they were
  std::vector<bool*> flags_;
};

}  // namespace quorate::models::ethereum
