#include "quorate/detail/reference.h"

#include <stdexcept>

#include <fmt/format.h>

#include "core/rng.h"
#include "quorate/detail/exception.h"
#include "storage/memory_engine.h"

namespace quorate::embedding {
namespace {

std::string shown(const Bytes& bytes) {
  constexpr std::size_t longest = 80;
  return fmt::format("{:?}{}", bytes.view().substr(0, longest), bytes.size() > longest ? "..." : "");
}

Bytes run_command(models::Model& model, const models::Place& place, const Bytes& command,
                  storage::Transaction& txn) {
  models::Pace unlimited;
  auto result = model.begin_at(place, command, txn, unlimited);
  while (!result) result = model.go_on();
  return *result;
}

// The rows are read here because a model's own digest may leave some out.
models::SetHash hash_rows(const storage::Reader& state) {
  models::SetHash hash;
  for (std::uint8_t table = 1; storage::Table{table} != simulator_table; ++table) {
    const auto row = state.cursor(storage::Table{table});
    for (row->seek(""); row->valid(); row->next())
      hash.add(fmt::format("{} {} {}{}", table, row->key().size(), row->key(), row->value()));
  }
  return hash;
}

}  // namespace

void Reference::begin(Fail fail) {
  fail_ = std::move(fail);
  engine_ = storage::make_memory_engine();
  model_ = make_model();
  model_->open(*engine_);
}

std::unique_ptr<models::Model> Reference::make_model() const {
  auto model = (*make_)();
  if (!model) throw std::invalid_argument("the function that makes the state machine returned null");
  return model;
}

std::uint64_t Reference::random(std::uint64_t number) const { return Rng(Rng(seed_).next() + number).next(); }

Bytes Reference::make_command(std::uint64_t id) const {
  return Bytes::adopt(simulation_->command(random(2 * id)));
}

std::string Reference::named(std::size_t number) const {
  return fmt::format("command {}, {}", number, shown(steps_.at(number - 1).command));
}

void Reference::advance(const models::Place& place, const Bytes& command) {
  Step& step = steps_.emplace_back();
  step.command = command;
  storage::Transaction txn(*engine_);
  step.result = run_command(*model_, place, command, txn);
  model_->settle(txn);
  model_->committed(place.index);
  step.rows = hash_rows(*engine_);
  const auto reserved = engine_->cursor(simulator_table);
  reserved->seek("");
  if (reserved->valid()) fail_("options", "the model writes to table 7, which the simulator needs");
  if (simulation_->query) {
    step.query = Bytes::adopt(simulation_->query(random(2 * steps_.size() + 1)));
    step.answer = model_->query(step.query);
  }
  const auto read = [this](std::string_view query) { return model_->query(Bytes::copy(query)).str(); };
  if (simulation_->invariant && !simulation_->invariant(read))
    fail_("invariant", "it is false after " + named(steps_.size()));
}

// The first node that reaches a command takes the reference along.
void Reference::execute(std::size_t number, const models::Place& place, const Bytes& command,
                        models::Model& model, storage::Transaction& txn) {
  try {
    if (number > steps_.size()) advance(place, command);
    const Bytes result = run_command(model, place, command, txn);
    const Bytes& expected = steps_.at(number - 1).result;
    if (result != expected)
      fail_("result", fmt::format("{}, returns {} at a node and {} without faults", named(number),
                                  shown(result), shown(expected)));
  } catch (...) {
    fail_("exception", fmt::format("{}, throws: {}", named(number), exception_text()));
  }
}

void Reference::compare(std::size_t number, models::Model& model, const storage::Reader& state) const {
  if (number == 0) return;
  const Step& step = steps_.at(number - 1);
  if (hash_rows(state) != step.rows)
    return fail_("state", fmt::format("after {}, a node stores other data than the copy without faults",
                                      named(number)));
  if (!simulation_->query) return;
  if (const Bytes answer = model.query(step.query); answer != step.answer)
    fail_("answer", fmt::format("after {}, the query {} returns {} at a node and {} without faults",
                                named(number), shown(step.query), shown(answer), shown(step.answer)));
}

}  // namespace quorate::embedding
