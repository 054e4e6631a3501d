// The Ethereum Virtual Machine of the fork Cancun. It works in steps. A call is a coroutine on the heap, so
// the depth of calls does not touch the native stack.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ethereum/model/evm/world.h"
#include "models/stepwise.h"

namespace quorate::models::ethereum {

inline constexpr std::size_t most_code = 24'576;              // EIP-170
inline constexpr std::size_t most_init_code = 2 * most_code;  // EIP-3860
inline constexpr std::size_t most_depth = 1024;
inline constexpr std::int64_t gas_of_a_unit = 64;  // of a Pace

[[nodiscard]] constexpr std::uint64_t words_in(std::uint64_t bytes) { return (bytes + 31) / 32; }

// What contracts learn of their block.
struct Environment {
  std::uint64_t chain_id = 0;
  std::uint64_t number = 0;
  std::uint64_t timestamp = 0;
  std::uint64_t gas_limit = 0;
  Word base_fee;
  Address coinbase;
  Hash prevrandao;
};

// How a call has ended.
enum class Halt : std::uint8_t {
  success,
  revert,
  out_of_gas,
  invalid_opcode,
  stack_underflow,
  stack_overflow,
  invalid_jump,
  write_protection,
  return_data_out_of_bounds,
  too_deep,
  insufficient_balance,
  nonce_overflow,
  address_collision,
  code_too_large,
  code_begins_with_ef,
  precompile_input,
  precompile_missing,  // this one ends all callers too
};
[[nodiscard]] const char* to_string(Halt halt);

struct Call {
  enum class Kind : std::uint8_t { call, call_code, delegate_call, create, create2 };
  Kind kind = Kind::call;
  Address caller;
  Address recipient;  // whose storage and balance it works on
  Address code;       // whose code it runs
  Word value;
  Word salt;
  std::string_view input;  // or the init code
  std::int64_t gas = 0;
  bool read_only = false;

  [[nodiscard]] bool creates() const { return kind == Kind::create || kind == Kind::create2; }
};

struct Outcome {
  Halt halt = Halt::success;
  std::int64_t gas_left = 0;
  std::string output = {};  // of a creation that succeeds: the code
  Address created = {};
};

[[nodiscard]] Address created_address(const Address& creator, const Word& nonce);

class Frame;

// For the transactions of one block, one at a time.
class Machine {
 public:
  Machine(const Environment& block, Pace& its_pace);
  ~Machine();
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  // The outermost call of a transaction. `world` and the input must stay until its end.
  Stepwise<Outcome> run(World& world, const Call& call, const Word& gas_price);

  const Environment environment;
  Pace& pace;

 private:
  friend class Frame;
  Stepwise<Outcome> enter(Call call, std::size_t depth);
  [[nodiscard]] Halt admit(Call& call, std::size_t depth);
  void deposit(const Address& address, Outcome& outcome);
  [[nodiscard]] Word block_hash(const Word& number);

  World* world_ = nullptr;
  Address origin_;
  Word gas_price_;
  std::vector<std::unique_ptr<Frame>> frames_;  // by depth; kept, since each has a whole stack
  std::map<std::uint64_t, Word> block_hashes_;
};

}  // namespace quorate::models::ethereum
