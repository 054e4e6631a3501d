#include "consul/workload/consul_workload.h"

#include <utility>

#include "consul/workload/consul_sessions.h"

namespace quorate::sim {
namespace {

namespace consul = models::consul;

class ConsulWorkload final : public WorkloadModel {
 public:
  [[nodiscard]] std::unique_ptr<models::Model> create() const override {
    return std::make_unique<consul::ConsulModel>(ConsulChronicle::most_graves);
  }
  [[nodiscard]] bool appends() const override { return false; }
  [[nodiscard]] bool compares() const override { return false; }  // Consul compares indexes, and not values
  [[nodiscard]] std::unique_ptr<Companion> companion(Stage& stage, Rng rng,
                                                     std::function<Node*(Rng&)> pick) const override {
    return make_consul_sessions(stage, rng, std::move(pick));
  }

  [[nodiscard]] Bytes command(const check::Operation& op, std::uint64_t id) const override {
    const consul::Entry entry{.key = "r/" + op.key, .value = Bytes::copy(op.argument), .flags = id};
    return consul::encode({consul::KeyOp{consul::Verb::set, entry}});
  }
  void result(const Bytes& result, check::Operation& op) const override {
    op.succeeded = consul::decode_result(result).done;
  }
  [[nodiscard]] std::uint64_t id_of(const Bytes& command) const override {
    const auto decoded = consul::decode_command(command);
    const auto* op = decoded ? std::get_if<consul::KeyOp>(&decoded->operation) : nullptr;
    return op != nullptr ? op->entry.flags : 0;
  }

  [[nodiscard]] Bytes query(const check::Operation& op) const override { return Bytes::copy("r/" + op.key); }
  void answer(const Bytes& answer, check::Operation& op) const override {
    op.observed.reset();
    for (const auto& record : consul::decode_result(answer).records)
      op.observed = std::get<consul::Entry>(record).value.str();
  }
};

}  // namespace

std::unique_ptr<WorkloadModel> make_consul_workload() { return std::make_unique<ConsulWorkload>(); }

}  // namespace quorate::sim
