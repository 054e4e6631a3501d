#include "zookeeper/workload/znode_workload.h"

#include <charconv>
#include <string>
#include <utility>

#include "core/codec.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/workload/znode_sessions.h"

namespace quorate::sim {

namespace {

namespace znode = models::znode;

constexpr int letters = 26;

// The model, with a first state that has the keys.
class PlantedZnodes final : public models::Model {
 public:
  void open(storage::Engine& state) override {
    tree_->open(state);
    if (tree_->statistics().nodes > letters) return;
    storage::Transaction txn(state);
    for (const auto& request : znode_planting()) tree_->apply(znode::encode(request), txn);
    tree_->settle(txn);
    tree_->committed(Index());
  }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override { return tree_->apply(command, txn); }
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& pace) override {
    return tree_->begin_at(place, command, txn, pace);
  }
  void settle(storage::Transaction& txn) override { tree_->settle(txn); }
  void committed(Index index) override { tree_->committed(index); }
  std::optional<Bytes> periodic(const models::ClockReading& now) override { return tree_->periodic(now); }
  Bytes query(const Bytes& request) override { return tree_->query(request); }
  [[nodiscard]] Bytes digest() const override { return tree_->digest(); }
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override {
    return tree_->inspection();
  }

  znode::ZnodeModel& tree() { return *tree_; }

 private:
  std::unique_ptr<znode::ZnodeModel> tree_ = znode::ZnodeModel::create();
};

class ZnodeWorkload final : public WorkloadModel {
 public:
  [[nodiscard]] std::unique_ptr<models::Model> create() const override {
    return std::make_unique<PlantedZnodes>();
  }
  [[nodiscard]] bool appends() const override { return false; }
  [[nodiscard]] bool compares() const override { return false; }
  [[nodiscard]] std::unique_ptr<Companion> companion(Stage& stage, Rng rng,
                                                     std::function<Node*(Rng&)> pick) const override {
    const auto sessions = static_cast<std::uint32_t>(rng.between(1, 4));
    return std::make_unique<ZnodeSessions>(stage, rng, sessions, std::move(pick));
  }

  [[nodiscard]] Bytes command(const check::Operation& op, std::uint64_t id) const override {
    return znode::encode(znode::Request{
        .type = static_cast<std::int32_t>(znode::OpCode::set_data),
        .time = static_cast<std::int64_t>(id),
        .identities = {},
        .body = Bytes::adopt(znode::jute::encode(znode::SetDataRequest{"/" + op.key, op.argument, -1}))});
  }
  void result(const Bytes& result, check::Operation& op) const override {
    op.succeeded = znode::parse_answer(result).error == znode::Error::ok;
  }
  [[nodiscard]] std::uint64_t id_of(const Bytes& command) const override {
    const auto decoded = codec::decode<znode::Command>(command);
    const auto* request = decoded ? std::get_if<znode::Request>(&*decoded) : nullptr;
    return request != nullptr && request->session == 0 ? static_cast<std::uint64_t>(request->time) : 0;
  }

  [[nodiscard]] Bytes query(const check::Operation& op) const override {
    const std::string path = "/" + op.key;
    return Bytes::adopt(znode::jute::encode(znode::RequestHeader{0, znode::OpCode::get_data}) +
                        znode::jute::encode(znode::PathAndWatchRequest{path}));
  }
  void answer(const Bytes& answer, check::Operation& op) const override {
    op.observed.reset();
    const znode::Answer parsed = znode::parse_answer(answer);
    const auto response = znode::jute::decode<znode::GetDataResponse>(parsed.body.view());
    if (parsed.error == znode::Error::ok && response && response->data.data() != nullptr)
      op.observed = std::string(response->data);
  }
};

}  // namespace

std::vector<znode::Request> znode_planting() {
  std::vector<znode::Request> all;
  for (char letter = 'a'; letter < 'a' + letters; ++letter) {
    const std::string path{'/', letter};
    const znode::CreateRequest create{path, {}, {{znode::permission::all, {"world", "anyone"}}}, 0};
    all.push_back({.type = static_cast<std::int32_t>(znode::OpCode::create2),
                   .identities = {},
                   .body = Bytes::adopt(znode::jute::encode(create))});
  }
  return all;
}

znode::ZnodeModel& planted_tree(models::Model& model) { return static_cast<PlantedZnodes&>(model).tree(); }

std::unique_ptr<WorkloadModel> make_znode_workload() { return std::make_unique<ZnodeWorkload>(); }

}  // namespace quorate::sim
