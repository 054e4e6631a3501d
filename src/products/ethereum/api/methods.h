// The methods of JSON-RPC. Each reads its parameters, may throw an Error, and says how it is to be answered.
#pragma once

#include <span>
#include <variant>

#include "ethereum/api/backend.h"
#include "ethereum/api/given.h"

namespace quorate::api::ethereum {

using models::Pause;
using models::Stepwise;

inline constexpr std::size_t most_answer_bytes = 25U << 20U;

class Filters;

// What methods work on. It outlives their steps.
struct Ledger {
  Backend& backend;
  const model::Books& model;
  const model::Intake& intake;
  Filters& filters;
  models::Pace& pace;
  mutable std::uint64_t oldest_named =
      0;  // by the request at hand. It fails if that block is pruned meanwhile

  [[nodiscard]] const model::Store& store() const { return model.store(); }
  [[nodiscard]] std::uint64_t height() const { return model.head()->header.number; }
  [[nodiscard]] std::optional<model::Block> block(std::uint64_t number) const;
  // Of a number, a tag, a hash or an object of EIP-1898. It may be above the height; absent means the latest.
  [[nodiscard]] std::uint64_t number_of(const Given& block) const;
  [[nodiscard]] model::Block existing(const Given& block) const;
  [[nodiscard]] Error pruned() const;
  [[nodiscard]] model::Record record(std::uint64_t block, std::uint64_t index) const;
};

struct Work {  // in steps, which must not throw
  Stepwise<Answer> steps;
  bool heavy = false;
};
using Later = std::function<void(Reply)>;
using Plan = std::variant<std::string, Work, Later>;

struct Method {
  enum class Needs : std::uint8_t {
    nothing,
    genesis,
    current,  // all blocks that were final when the request came
    operator_,
  };
  std::string_view name;
  std::size_t most_params = 0;
  Needs needs = Needs::nothing;
  Plan (*plan)(Ledger& ledger, const Given& params) = nullptr;  // null: the connection answers it
};

[[nodiscard]] const Method* find_method(std::string_view name);

[[nodiscard]] std::span<const Method> block_methods();
[[nodiscard]] std::span<const Method> call_methods();
[[nodiscard]] std::span<const Method> filter_methods();

}  // namespace quorate::api::ethereum
