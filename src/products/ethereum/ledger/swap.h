// One party of a swap between two ledgers, by hash time locks (Herlihy, "Atomic Cross-Chain Swaps", 2018). It
// believes only what is final. It keeps nothing but its journal, so it can be killed at any moment.
//
// In windows from the offer: the other party locks by 2, and the one who offers claims by 3. The second lock
// ends at 4, and the first at 6. A window is the longest that a ledger and a party together take for a
// transaction.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "ethereum/ledger/abi.h"
#include "ethereum/model/transaction.h"

namespace quorate::ledger {

// One ledger. Any call may throw; then the step is simply made again.
class Venue {
 public:
  virtual ~Venue() = default;
  struct Now {
    std::uint64_t chain_id = 0;
    std::uint64_t time = 0;  // in seconds: that of its next block, or less
    Word gas_price;
  };
  [[nodiscard]] virtual Now look() = 0;  // what follows is read at the final block of this moment
  [[nodiscard]] virtual std::uint64_t nonce(const Address& account) = 0;
  [[nodiscard]] virtual Word balance(const Address& account) = 0;
  [[nodiscard]] virtual std::string code(const Address& contract) = 0;
  [[nodiscard]] virtual std::string call(const Address& contract,
                                         const std::string& data) = 0;  // empty: it reverts
  virtual void send(const Bytes& transaction) = 0;                      // it may be lost, and is sent again
};

struct Deal {
  Address partner;
  Word give;
  Word get;
  std::uint64_t window = 0;       // seconds
  std::optional<Address> accept;  // the partner's lock; nothing: this party offers
  friend bool operator==(const Deal&, const Deal&) = default;
};

struct Journal {
  Deal deal;
  std::uint64_t giving_chain = 0;
  std::uint64_t getting_chain = 0;
  Bytes lock = {};                   // the transaction that makes its own; empty: nothing has happened yet
  std::optional<Hash> secret = {};   // of the one who offers
  std::uint64_t partners_nonce = 0;  // its lock has this one or a later one
  std::optional<Address> revealed_at = {};  // the partner's lock, once the secret may be known

  [[nodiscard]] std::string encoded() const;
  [[nodiscard]] static std::optional<Journal> decode(std::string_view text);
};

class Swap {
 public:
  enum class End : std::uint8_t {
    none,
    swapped,
    undone,  // it has done nothing, or has its ether back
    lost,    // a party or a ledger took longer than the window
  };
  struct Progress {
    End end = End::none;
    std::string words;
    std::optional<Address> offered = {};  // the lock that the partner is to accept
  };

  // `keep` must make the journal durable. It is called in front of all that can not be taken back.
  Swap(const model::SecretKey& key, Venue& giving, Venue& getting, Journal journal,
       std::function<void(const Journal&)> keep);

  // `clock`: seconds since 1970. `random`: becomes the secret, if there is none yet.
  [[nodiscard]] Progress step(std::uint64_t clock, const Hash& random);

 private:
  struct Lock;
  struct Side {
    Venue& venue;
    Venue::Now now = {};
  };

  [[nodiscard]] static std::optional<Lock> lock_at(const Side& side, const Address& address);
  [[nodiscard]] Progress begin(const Hash& random);
  [[nodiscard]] std::string flaw_of(const Lock& theirs, std::uint64_t windows_left) const;
  [[nodiscard]] Progress lead(const Lock& own);
  [[nodiscard]] Progress follow(const Lock& own);

  [[nodiscard]] Bytes transaction(const Side& side, const std::optional<Address>& to, std::string data,
                                  const Word& value = {}) const;
  void claim(const Side& side, const Lock& lock, const Hash& secret) const;

  model::SecretKey key_;
  Address self_;
  Side giving_;
  Side getting_;
  Journal journal_;
  std::function<void(const Journal&)> keep_;
  std::uint64_t now_ = 0;  // the latest of the three clocks
};

}  // namespace quorate::ledger
