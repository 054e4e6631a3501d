// The model as it is built: commands in their steps (etcd_model.cc, commands.cc), and reads (queries.cc).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <google/protobuf/arena.h>

#include "etcd/model/alarms.h"
#include "etcd/model/etcd_model.h"
#include "etcd/model/extension.h"
#include "etcd/model/leases.h"
#include "etcd/model/nodes.h"
#include "etcd/model/permits.h"
#include "etcd/model/read.h"
#include "etcd/model/signers.h"
#include "etcd/model/store.h"
#include "etcd/model/users.h"
#include "etcd/model/watch_hub.h"
#include "etcd/model/write.h"
#include "models/stepwise.h"

namespace quorate::models::etcd {

template <class Message>
Message* parse(google::protobuf::Arena& arena, std::string_view request) {
  auto* message = google::protobuf::Arena::CreateMessage<Message>(&arena);
  return message->ParseFromArray(request.data(), static_cast<int>(request.size())) ? message : nullptr;
}

class Implementation final : public EtcdModel {
 public:
  Implementation(std::size_t most_answer_bytes, std::unique_ptr<Extension> extension)
      : most_answer_bytes_(most_answer_bytes), extension_(std::move(extension)) {}

  void open(storage::Engine& engine) override;
  std::optional<Bytes> begin_at(const Place& place, const Bytes& command, storage::Transaction& txn,
                                Pace& pace) override {
    agreed_time_ = place.agreed_time;
    origin_ = place.origin;
    return begin(command, txn, pace);
  }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;
  std::optional<Bytes> begin(const Bytes& command, storage::Transaction& txn, Pace& pace) override;
  std::optional<Bytes> go_on() override { return batch_ ? go_on_batch() : steps(); }
  void prefetch_for(std::span<const std::string_view> commands) override;
  void settle(storage::Transaction& txn) override;
  void forget_nodes(storage::Transaction& txn) override;
  void committed(Index) override;
  std::optional<Bytes> periodic(const ClockReading& now) override;
  [[nodiscard]] Duration may_rest() const override {
    return state_.sweep_to != 0 ? Duration() : leases_.until_first_end(state_.log_time);
  }
  std::optional<Bytes> diverged(NodeId member) override;
  // Everything the state holds is in `state_`, be it as a hash.
  [[nodiscard]] std::uint32_t digest_format() const override { return 2; }  // 1: sweeps had no bound in bytes
  [[nodiscard]] Bytes digest() const override;

  Bytes query(const Bytes& request) override;
  Result range(const etcdserverpb::RangeRequest& request) override;
  Reading begin_range(const etcdserverpb::RangeRequest& request) override;
  [[nodiscard]] std::shared_ptr<storage::Census> census() const override { return census_; }
  Result range_part(const etcdserverpb::RangeRequest& request, RangeCursor& cursor,
                    std::size_t max_bytes) override;
  Result read_txn(const etcdserverpb::TxnRequest& request) override;
  Reading begin_read_txn(const etcdserverpb::TxnRequest& request) override;
  Result lease_time_to_live(const etcdserverpb::LeaseTimeToLiveRequest& request) override;
  Result lease_leases() override;
  Result hash_kv(const etcdserverpb::HashKVRequest& request) override;
  Audit begin_audit() override;
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override;
  WatchHub& watches() override { return hub_; }
  [[nodiscard]] std::int64_t revision() const override { return visible_.revision; }
  [[nodiscard]] std::map<NodeId, NodeInfo> published() const override { return nodes_.all(); }
  [[nodiscard]] Statistics statistics() const override;
  [[nodiscard]] Activity activity() const override { return activity_; }
  [[nodiscard]] std::vector<Alarm> alarms() const override;
  [[nodiscard]] const Users& users() const override { return users_; }
  void observe_users(UsersObserver* observer) override { observer_ = observer; }
  [[nodiscard]] Signers* signers() override { return &signers_; }
  [[nodiscard]] std::vector<std::string> abilities() const override {
    std::vector<std::string> all{"users", signed_clients_ability};
    if (extension_) all.emplace_back(shards_ability);
    return all;
  }
  [[nodiscard]] std::vector<std::string> relies_on() const override {
    std::vector<std::string> used;
    if (!users_.untouched()) used.emplace_back("users");
    if (!signers_.untouched()) used.emplace_back(signed_clients_ability);
    if (extension_ && !extension_->untouched()) used.emplace_back(shards_ability);
    return used;
  }
  [[nodiscard]] Extension* extension() override { return extension_.get(); }
  [[nodiscard]] std::vector<MovedWatcher> move_watchers(std::int64_t revision) override {
    return hub_.move_out(revision);
  }

  std::map<std::string, std::string> first_users;  // see first_users.h

 private:
  void plant_first_users(storage::Engine& engine);
  [[nodiscard]] bool sharded() const { return extension_ && extension_->sharded(); }
  [[nodiscard]] bool held() const { return extension_ && extension_->holds_keys(); }

  // queries.cc
  [[nodiscard]] View view(Effort* effort = nullptr) const {
    return {*engine_, visible_.revision, visible_.compacted, effort, !work_.has_value(), census_.get()};
  }
  template <class Read>
  [[nodiscard]] LongRead later(Read read) const;
  [[nodiscard]] Result answer(Error error, std::string body) const {
    if (error != Error::none) body.clear();
    return {error, visible_.revision, Bytes::adopt(std::move(body))};
  }

  // etcd_model.cc: a command between its steps, and what watchers are told of it.
  // With nobody watching, changes are not kept for the hub: it is told that some are missing.
  ChangeSink sink() { return hub_.size() != 0 ? &changes_ : nullptr; }
  std::optional<Bytes> steps();
  [[nodiscard]] bool much_to_tell() const;
  void hand_out();
  void publish_before();
  void sweep();
  Bytes result(Error error);

  // commands.cc
  static bool may_take_long(Op op);
  Error execute(std::string_view command, storage::Transaction& txn);
  Stepwise<Error> execute_in_steps(Op op, std::string_view request, storage::Transaction& txn, Pace& pace);
  [[nodiscard]] Error refused_by_alarm(Op op) const;
  // Whether the caller of the command at hand may do that.
  template <class... Request>
  [[nodiscard]] Error permitted(const Request&... request) const {
    return users_.enabled() ? permits(users_, caller_, request...) : Error::none;
  }
  Error alarm(std::string_view request, storage::Transaction& txn, std::string& body);
  Error change_users(Op op, std::string_view request, storage::Transaction& txn);
  void finish(Writer& writer);
  Error execute(Op op, std::string_view request, Writer& writer, storage::Transaction& txn);
  Error put(std::string_view request, Writer& writer);
  Stepwise<Error> delete_range(std::string_view request, Writer& writer, Pace& pace);
  Stepwise<Error> transaction(std::string_view request, Writer& writer, Pace& pace);
  Error compact(std::string_view request);
  Error grant(std::string_view request, storage::Transaction& txn, std::string& body);
  Error keep_alive(std::string_view request, storage::Transaction& txn, std::string& body);
  Stepwise<Error> revoke(std::string_view request, Writer& writer, storage::Transaction& txn, Pace& pace);
  Stepwise<Error> tick(std::string_view request, storage::Transaction& txn, Pace& pace);
  Error publish(std::string_view request, storage::Transaction& txn);

  // signed_commands.cc
  struct RunningBatch {
    SignedBatch told;
    Pace* pace;
    std::vector<Bytes> results;
    std::size_t bytes;  // of the results
    [[nodiscard]] Caller caller() const { return {told.batch.user, told.batch.auth_revision}; }
  };
  [[nodiscard]] bool lacks_listed_key(Op op, std::string_view command) const;
  std::optional<Bytes> begin_batch(const Bytes& signed_form, Pace& pace);
  std::optional<Bytes> go_on_batch();
  std::optional<Bytes> begin_signed(const Bytes& command);
  Error execute_signed_only(Op op, const Bytes& request);
  [[nodiscard]] Bytes hand_receipt(const std::string& name, const Bytes& receipt) const;

  const std::size_t most_answer_bytes_;
  std::unique_ptr<Extension> extension_;
  storage::Engine* engine_ = nullptr;
  std::optional<Duration> agreed_time_;  // of the command at hand
  NodeId origin_;                        // likewise

  State state_;    // after what was applied last
  State visible_;  // what readers see: after the last committed(), or what publish_before() tells
  State saved_;    // by the last settle()
  State before_;   // the command at hand
  std::shared_ptr<storage::Census> census_;  // long reads keep the one of the state that they read
  Leases leases_;
  Alarms alarms_;
  Nodes nodes_;
  Users users_;
  Signers signers_;
  UsersObserver* observer_ = nullptr;
  std::vector<Change> changes_;  // applied, not yet committed
  bool changes_complete_ = true;
  Hub hub_;
  google::protobuf::Arena arena_;
  Scratch scratch_;
  Activity activity_;
  // Of the command at hand.
  storage::Transaction* txn_ = nullptr;
  std::optional<RunningBatch> batch_;
  Caller caller_;
  std::string body_;
  std::size_t changes_before_ = 0;
  bool complete_before_ = true;
  std::optional<Steps<Error>> work_;  // of one that may take long; between two calls: it is half done
  bool worked_ = false;               // but for telling watchers
};

}  // namespace quorate::models::etcd
