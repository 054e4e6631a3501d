#include "redis/workload/redis_workload.h"

#include <utility>

#include "redis/model/test_support.h"
#include "redis/workload/redis_clients.h"

namespace quorate::sim {
namespace {

namespace redis = models::redis;

redis::Line redis_line(const check::Operation& op) {
  switch (op.kind) {
    case check::OpKind::get: return {"get", op.key};
    case check::OpKind::append: return {"append", op.key, op.argument};
    case check::OpKind::erase: return {"del", op.key};
    case check::OpKind::cas:
      if (op.expected) return {"set", op.key, op.argument, "ifeq", *op.expected};
      return {"set", op.key, op.argument, "nx"};
    default: return {"set", op.key, op.argument};
  }
}

// Its keys are in database 0. An id rides in the seed, which none of these commands uses.
class RedisWorkload final : public WorkloadModel {
 public:
  [[nodiscard]] std::unique_ptr<models::Model> create() const override {
    return std::make_unique<redis::RedisModel>();
  }
  [[nodiscard]] std::unique_ptr<Companion> companion(Stage& stage, Rng rng,
                                                     std::function<Node*(Rng&)> pick) const override {
    return make_redis_clients(stage, rng, std::move(pick));
  }

  [[nodiscard]] Bytes command(const check::Operation& op, std::uint64_t id) const override {
    return redis::encode(redis::Batch{.requests = {redis::request_of(redis_line(op))}, .seed = id});
  }
  void result(const Bytes& result, check::Operation& op) const override {
    const Bytes reply = redis::decode_result(result).replies;
    op.succeeded = reply != "$-1\r\n" && reply != ":0\r\n";
  }
  [[nodiscard]] std::uint64_t id_of(const Bytes& command) const override {
    const auto decoded = redis::decode_command(command);
    const auto* batch = decoded ? std::get_if<redis::Batch>(&*decoded) : nullptr;
    return batch != nullptr && !batch->requests.empty() && batch->requests[0].database == 0 ? batch->seed : 0;
  }

  [[nodiscard]] Bytes query(const check::Operation& op) const override { return command(op, 0); }
  void answer(const Bytes& answer, check::Operation& op) const override {
    const std::string reply = redis::decode_result(answer).replies.str();
    const std::size_t begin = reply.find('\n') + 1;
    op.observed.reset();
    if (reply != "$-1\r\n") op.observed = reply.substr(begin, reply.size() - begin - 2);
  }
};

}  // namespace

std::unique_ptr<WorkloadModel> make_redis_workload() { return std::make_unique<RedisWorkload>(); }

}  // namespace quorate::sim
