// Redis's port over a replicated log: a write is a command, and a read asks a quorum first.
#pragma once

#include <deque>
#include <memory>

#include "redis/api/backend.h"
#include "redis/model/redis_model.h"
#include "server/service.h"

namespace quorate::server {

// Of the keyspace's log, whatever that holds.
[[nodiscard]] api::redis::Standing redis_standing(const Served& served);
void change_redis(const Served& served, const api::redis::Change& change, api::redis::Backend::Changed done);

class RedisLogBackend final : public api::redis::Backend {
 public:
  explicit RedisLogBackend(const Served& served) : served_(served) {}
  ~RedisLogBackend() override { *alive_ = false; }

  void write(models::redis::Batch batch, Answered done) override;
  void read(models::redis::Batch batch, Answered done) override;
  [[nodiscard]] std::expected<void, std::string> all_have_added_commands() const override {
    if (model().extension().used) return {};  // then a member without them can not connect
    return served_.node.all_able(served_.keyspace, models::redis::added_commands_ability);
  }
  [[nodiscard]] std::string event_classes() const override { return model().extension().event_classes; }
  void listen(const std::shared_ptr<models::redis::SignalListener>& listener) override {
    model().listen(listener);
  }
  [[nodiscard]] const models::redis::State& state() const override { return model().state(); }
  [[nodiscard]] api::redis::Standing standing() const override { return redis_standing(served_); }
  void change(const api::redis::Change& change, Changed done) override {
    change_redis(served_, change, std::move(done));
  }
  [[nodiscard]] backup::StreamPtr backup_file(backup::Label label) override {
    return backup::of_log(served_.keyspace, std::move(label));
  }
  [[nodiscard]] backup::Label backup_label() const override {
    return backup::label_for(served_.node, served_.config, false);
  }

 private:
  struct LongRead {
    std::unique_ptr<models::redis::Reading> reading;
    Answered done;
  };

  [[nodiscard]] models::redis::RedisModel& model() const {
    return static_cast<models::redis::RedisModel&>(served_.keyspace.model());
  }
  void read_now(models::redis::Batch batch, Answered done);
  void step_soon();
  void step();

  const Served& served_;
  std::deque<LongRead> long_reads_;  // the first few take turns
  boost::asio::steady_timer next_step_{served_.io()};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::server
