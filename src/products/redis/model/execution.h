// The requests of one batch, one after the other, with pauses where the pace is spent.
#pragma once

#include <string_view>
#include <vector>

#include "models/stepwise.h"
#include "redis/model/call.h"
#include "redis/model/table.h"

namespace quorate::models::redis {

class Execution {
 public:
  // `batch` and all that `store` refers to must outlive it.
  Execution(const Store& store, const Batch& batch);

  [[nodiscard]] bool go_on() { return steps_.go_on(); }  // true: it has ended
  [[nodiscard]] Result take_result();                    // of the requests that are through

 private:
  Stepwise<bool> run();
  Stepwise<bool> watch(const Request& request);
  Stepwise<bool> attempt(const Request& request);
  Stepwise<bool> transact(const Request& request);
  [[nodiscard]] const Spec* prepare(std::string_view command);
  [[nodiscard]] bool execute_at_once(const Spec& spec);

  Store store_;
  const Batch& batch_;
  Rng rng_;
  Reply reply_;
  Call call_;
  std::vector<std::string_view> words_;
  std::vector<std::uint32_t> ends_;
  Steps<bool> steps_;
};

}  // namespace quorate::models::redis
