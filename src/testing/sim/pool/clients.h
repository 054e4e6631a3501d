// Clients of all keyspaces. They come in bursts, so that keyspaces fall asleep between them.
#pragma once

#include <string>

#include "check/history.h"
#include "sim/pool/scene.h"

namespace quorate::sim::pool {

class Clients {
 public:
  explicit Clients(Scene& scene) : scene_(&scene) {}

  void start() { burst(); }
  void stop() { stopped_ = true; }
  void read_everything();  // each key of each keyspace, once
  [[nodiscard]] bool all_answered() const { return open_ == 0; }
  [[nodiscard]] std::uint64_t unanswered() const { return unanswered_; }  // ever
  void judge();

 private:
  void burst();
  void go_on(const std::string& keyspace, std::uint64_t left);
  [[nodiscard]] node::Keyspace* any_replica(const std::string& name, Resident*& at);
  void ask(const std::string& keyspace, std::uint64_t key, check::OpKind kind, std::function<void()> then);
  void end(std::size_t at, const std::optional<Bytes>& result, const std::function<void()>& then);

  Scene* scene_;
  check::History history_;
  std::map<std::string, std::optional<std::string>> seen_;  // by key: what a compare-and-swap may expect
  std::uint64_t order_ = 0;
  std::uint64_t open_ = 0;
  std::uint64_t unanswered_ = 0;
  bool stopped_ = false;
};

}  // namespace quorate::sim::pool
