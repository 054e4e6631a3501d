// A batch of one client's commands, as reads and writes of the coordinator.
#pragma once

#include <deque>
#include <functional>

#include "redis/model/batch.h"
#include "redis/ring/walker.h"

namespace quorate::eventual {

class Requests {
 public:
  // The replies to the first requests, and at least to one. It may be called before execute() returns.
  using Answered = std::move_only_function<void(models::redis::Result)>;

  Requests(Site& site, Coordinator& coordinator, Walker& walker)
      : site_(&site), coordinator_(&coordinator), walker_(&walker) {}

  void execute(models::redis::Batch batch, Answered done);
  void tend();  // those that wait for this member to join
  void close() { waiting_.clear(); }

 private:
  struct Waiting {
    models::redis::Batch batch;
    Answered done;
    Instant until;
  };
  struct Keyed;
  struct Walking;

  void act(Keyed& job, std::span<Access> keys);
  void walk(std::unique_ptr<Walking> job);

  Site* site_;
  Coordinator* coordinator_;
  Walker* walker_;
  std::deque<Waiting> waiting_;
};

}  // namespace quorate::eventual
