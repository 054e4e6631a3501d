#include "quorate/detail/workload.h"

#include "core/codec.h"
#include "sim/workloads/companion.h"
#include "sim/workloads/register_model.h"
#include "sim/world/stage.h"

namespace quorate::embedding {

struct Pair {       // of commands, or of digests
  Bytes registers;  // empty in a periodic command
  Bytes own;
};
BOOST_DESCRIBE_STRUCT(Pair, (), (registers, own))

namespace {

class PairedModel final : public models::Model {
 public:
  explicit PairedModel(Reference& reference) : reference_(&reference), own_(reference.make_model()) {}

  void open(storage::Engine& state) override {
    state_ = &state;
    std::string count;
    executed_ = state.get(simulator_table, count_key, count) ? std::stoull(count) : 0;
    registers_->open(state);
    own_->open(state);
    reference_->compare(executed_, *own_, state);
  }
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& pace) override {
    place_ = place;
    return begin(command, txn, pace);
  }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override {
    const auto pair = codec::decode<Pair>(command);
    if (!pair) return {};
    reference_->execute(++executed_, place_, pair->own, *own_, txn);
    const sim::RegisterCommand count{
        check::OpKind::put, 0, Bytes::literal(count_key), Bytes::copy(std::to_string(executed_)), {}};
    registers_->apply(codec::encode(count), txn);
    return pair->registers.empty() ? Bytes() : registers_->apply(pair->registers, txn);
  }
  void settle(storage::Transaction& txn) override { own_->settle(txn); }
  void committed(Index index) override {
    own_->committed(index);
    reference_->compare(executed_, *own_, *state_);
  }
  std::optional<Bytes> periodic(const models::ClockReading& now) override {
    const auto command = own_->periodic(now);
    return command ? std::optional(codec::encode(Pair{{}, *command})) : std::nullopt;
  }
  Bytes query(const Bytes& request) override { return registers_->query(request); }
  [[nodiscard]] Bytes digest() const override {
    return codec::encode(Pair{registers_->digest(), own_->digest()});
  }

 private:
  // The count is a register, so it follows the state through crashes and snapshots.
  static constexpr std::string_view count_key = "executed";

  Reference* reference_;
  std::unique_ptr<models::Model> own_;
  std::unique_ptr<models::Model> registers_ = sim::make_register_model(simulator_table);
  storage::Engine* state_ = nullptr;
  models::Place place_;
  std::size_t executed_ = 0;
};

// Without a companion, a node that meets an unreadable row finishes its step on garbage before it halts.
// An embedder's code must not be blamed for that.
class IdleCompanion final : public sim::Companion {
 public:
  void begin() override {}
  void wake(std::uint32_t /*session*/) override {}
  void stop() override {}
  [[nodiscard]] bool idle() const override { return true; }
  void committed(const replica::Command& /*command*/, Index /*index*/) override {}
  void half_done(sim::Node& /*node*/) override {}
  void answered(const Bytes& /*command*/, const Bytes& /*result*/) override {}
  void final_checks() override {}
};

class PairedWorkload final : public sim::WorkloadModel {
 public:
  explicit PairedWorkload(Reference& reference) : reference_(&reference) {}

  [[nodiscard]] std::unique_ptr<models::Model> create() const override {
    return std::make_unique<PairedModel>(*reference_);
  }
  [[nodiscard]] Bytes command(const check::Operation& op, std::uint64_t id) const override {
    return codec::encode(Pair{registers_->command(op, id), reference_->make_command(id)});
  }
  [[nodiscard]] std::uint64_t id_of(const Bytes& command) const override {
    const auto pair = codec::decode<Pair>(command);
    return pair ? registers_->id_of(pair->registers) : 0;
  }
  void result(const Bytes& result, check::Operation& op) const override { registers_->result(result, op); }
  [[nodiscard]] Bytes query(const check::Operation& op) const override { return registers_->query(op); }
  void answer(const Bytes& answer, check::Operation& op) const override { registers_->answer(answer, op); }

  [[nodiscard]] std::unique_ptr<sim::Companion> companion(
      sim::Stage& stage, Rng /*rng*/, std::function<sim::Node*(Rng&)> /*pick*/) const override {
    reference_->begin(
        [&stage](const char* property, std::string what) { stage.checks.fail(property, std::move(what)); });
    return std::make_unique<IdleCompanion>();
  }

 private:
  Reference* reference_;
  std::unique_ptr<sim::WorkloadModel> registers_ = sim::make_register_workload();
};

}  // namespace

std::unique_ptr<sim::WorkloadModel> make_workload(Reference& reference) {
  return std::make_unique<PairedWorkload>(reference);
}

}  // namespace quorate::embedding
