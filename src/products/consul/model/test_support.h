// A model over an engine in memory, for tests.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "consul/model/consul_model.h"
#include "storage/memory_engine.h"

namespace quorate::models::consul {

class TestModel {
 public:
  explicit TestModel(std::size_t most_graves = ConsulModel::usual_graves) : model(most_graves) {
    model.open(*engine);
  }

  // One command as a batch of its own.
  Bytes apply(const Bytes& command) {
    storage::Transaction txn(*engine);
    Bytes result = model.apply(command, txn);
    model.settle(txn);
    model.committed(Index(++applied_));
    return result;
  }
  Result run(Operation operation, std::optional<Caller> caller = {}) {
    return decode_result(apply(encode({std::move(operation), std::move(caller)})));
  }
  // Lets time pass at the leader, in ticks of 100 ms.
  void pass(Duration time) {
    for (const Duration end = clock_ + time; clock_ < end;) {
      clock_ += 100ms;
      if (const auto tick = model.periodic({NodeId(1), 1, clock_})) apply(*tick);
    }
  }

  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  ConsulModel model;

 private:
  std::uint64_t applied_ = 0;
  Duration clock_{};
};

}  // namespace quorate::models::consul
