// Each workload uses every operation of its model. The operations are read from the models' own types, so a
// new one fails here until a workload draws it.
#include <map>
#include <set>
#include <string>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "consul/model/commands.h"
#include "core/codec.h"
#include "etcd/model/caller.h"
#include "etcd/model/etcd_model.h"
#include "etcd/model/signed_batch.h"
#include "registry/registry.h"
#include "sim/run.h"
#include "sim/world/world.h"
#include "zookeeper/workload/znode_reads.h"

namespace quorate::sim {
namespace {

namespace consul = models::consul;
namespace etcd = models::etcd;
namespace znode = models::znode;

// The compiler writes "Value = name" for an enumerator, and "Value = (Type)number" for other values.
template <auto Value>
std::string spelled() {
  const std::string all = __PRETTY_FUNCTION__;
  const std::size_t begin = all.find("Value = ") + std::string_view("Value = ").size();
  return all.substr(begin, all.find_first_of(";]", begin) - begin);
}

template <class Enum, int First = 0>
const std::map<Enum, std::string>& enumerators() {
  static const auto all = []<int... Number>(std::integer_sequence<int, Number...>) {
    std::map<Enum, std::string> names{
        {static_cast<Enum>(First + Number), spelled<static_cast<Enum>(First + Number)>()}...};
    std::erase_if(names, [](const auto& each) { return each.second.starts_with('('); });
    return names;
  }(std::make_integer_sequence<int, 128>());
  return all;
}

class Missing {
 public:
  template <class Enum>
  void want_all() {
    EXPECT_FALSE(enumerators<Enum>().empty());
    for (const auto& [value, name] : enumerators<Enum>()) names.insert(name);
  }
  template <class Enum>
  void saw(Enum value) {
    names.erase(enumerators<Enum>().at(value));
  }
  void want_alternatives(std::size_t count) {
    while (count != 0) names.insert("alternative " + std::to_string(--count));
  }
  void saw_alternative(std::size_t index) { names.erase("alternative " + std::to_string(index)); }

  std::set<std::string> names;
};

using Listener = std::function<void(const Bytes&)>;

class Overheard final : public Companion {
 public:
  Overheard(std::unique_ptr<Companion> inner, Listener commands, Listener results)
      : inner_(std::move(inner)), commands_(std::move(commands)), results_(std::move(results)) {}
  void begin() override { inner_->begin(); }
  void wake(std::uint32_t session) override { inner_->wake(session); }
  void stop() override { inner_->stop(); }
  [[nodiscard]] bool idle() const override { return inner_->idle(); }
  void committed(const replica::Command& command, Index index) override {
    if (!command.body.empty()) commands_(command.body);
    inner_->committed(command, index);
  }
  void half_done(Node& node) override { inner_->half_done(node); }
  void answered(const Bytes& command, const Bytes& result) override {
    if (results_) results_(result);
    inner_->answered(command, result);
  }
  void final_checks() override { inner_->final_checks(); }
  [[nodiscard]] bool refused(const Bytes& command) const override { return inner_->refused(command); }

 private:
  std::unique_ptr<Companion> inner_;
  Listener commands_;
  Listener results_;
};

// Tells the commands in the log, and the results that ordinary clients get.
class OverheardWorkload final : public WorkloadModel {
 public:
  OverheardWorkload(const char* name, Listener commands, Listener results = {})
      : inner_(make_workload_model(name)), commands_(std::move(commands)), results_(std::move(results)) {}
  [[nodiscard]] std::unique_ptr<models::Model> create() const override { return inner_->create(); }
  [[nodiscard]] bool appends() const override { return inner_->appends(); }
  [[nodiscard]] bool compares() const override { return inner_->compares(); }
  [[nodiscard]] Bytes command(const check::Operation& op, std::uint64_t id) const override {
    return inner_->command(op, id);
  }
  void result(const Bytes& result, check::Operation& op) const override { inner_->result(result, op); }
  [[nodiscard]] std::uint64_t id_of(const Bytes& command) const override { return inner_->id_of(command); }
  [[nodiscard]] std::unique_ptr<Companion> companion(Stage& stage, Rng rng,
                                                     std::function<Node*(Rng&)> pick) const override {
    return std::make_unique<Overheard>(inner_->companion(stage, rng, std::move(pick)), commands_, results_);
  }
  [[nodiscard]] Bytes query(const check::Operation& op) const override { return inner_->query(op); }
  void answer(const Bytes& answer, check::Operation& op) const override { inner_->answer(answer, op); }

 private:
  std::unique_ptr<WorkloadModel> inner_;
  Listener commands_;
  Listener results_;
};

void run_until_none_is(const Missing& missing, const WorkloadModel& workload) {
  Options options;
  options.protocol = *registry::find("raft").value();
  options.faults = FaultSet::parse("kill").value();
  options.nodes = 3;
  options.keyspaces = 1;
  options.operations = 100;
  for (std::uint64_t seed = 1; seed <= 30 && !missing.names.empty(); ++seed) {
    const Result result = World(options, workload, seed, nullptr).run();
    ASSERT_TRUE(result.ok) << "seed " << seed << ", " << result.property << ": " << result.failure;
  }
  EXPECT_THAT(missing.names, testing::IsEmpty());
}

TEST(Workloads, EtcdUsesEveryOperationAndMeetsEveryRestriction) {
  Missing missing;
  missing.want_all<etcd::Op>();
  missing.saw(
      etcd::Op::extension);  // only shards send it, and src/products/etcd/shard has a simulator of its own
  for (const auto error :
       {etcd::Error::user_empty, etcd::Error::no_space, etcd::Error::corrupt, etcd::Error::writer_not_listed})
    missing.names.insert(enumerators<etcd::Error>().at(error));
  const auto saw = [&](std::string_view command) { missing.saw(static_cast<etcd::Op>(command.front())); };
  const auto commands = [&](const Bytes& command) {
    std::string_view rest = command.view();
    saw(rest);
    etcd::Caller caller;
    ASSERT_TRUE(etcd::take_caller(rest, caller));
    saw(rest);
    if (static_cast<etcd::Op>(rest.front()) != etcd::Op::signed_batch) return;
    const auto sent = etcd::SignedBatch::parse(command.slice(1)).value();
    for (const Bytes& each : sent.batch.commands) saw(each.view());
  };
  const auto results = [&](const Bytes& result) {
    missing.saw(codec::decode<etcd::Result>(result).value().error);
  };
  run_until_none_is(missing, OverheardWorkload("etcd", commands, results));
}

TEST(Workloads, ZnodeUsesEveryOperation) {
  using znode::OpCode;
  auto wanted = enumerators<OpCode, -16>();
  // The model never gets these.
  for (const auto type : {OpCode::notification, OpCode::error, OpCode::ping, OpCode::auth, OpCode::sasl,
                          OpCode::create_session, OpCode::delete_container})
    wanted.erase(type);
  // ZnodeSessions asks these of its node's model, where this test does not see them.
  for (const auto type : {OpCode::set_watches, OpCode::set_watches2, OpCode::add_watch, OpCode::check_watches,
                          OpCode::remove_watches})
    wanted.erase(type);
  Missing missing;
  for (const auto& [type, name] : wanted) missing.names.insert(name);
  missing.want_alternatives(std::variant_size_v<znode::Command>);
  Rng rng(1);
  for (int i = 0; i < 1000; ++i)
    missing.names.erase(wanted.at(ZnodeRead::draw(rng, Options::newest_edition).type));
  run_until_none_is(missing, OverheardWorkload("znode", [&](const Bytes& bytes) {
                      const auto command = codec::decode<znode::Command>(bytes).value();
                      missing.saw_alternative(command.index());
                      if (const auto* request = std::get_if<znode::Request>(&command))
                        missing.names.erase(wanted.at(static_cast<OpCode>(request->type)));
                    }));
}

TEST(Workloads, ConsulUsesEveryOperation) {
  Missing missing;
  missing.want_alternatives(std::variant_size_v<consul::Operation>);
  missing.want_all<consul::Verb>();
  missing.want_all<consul::Liveness>();
  missing.want_all<consul::SetToken::How>();
  missing.want_all<consul::Remove::What>();
  const auto commands = [&](const Bytes& bytes) {
    const consul::Operation operation = consul::decode_command(bytes).value().operation;
    missing.saw_alternative(operation.index());
    if (const auto* health = std::get_if<consul::NodeHealth>(&operation)) missing.saw(health->liveness);
    if (const auto* set = std::get_if<consul::SetToken>(&operation)) missing.saw(set->how);
    if (const auto* removal = std::get_if<consul::Remove>(&operation)) missing.saw(removal->what);
    if (const auto* txn = std::get_if<consul::Txn>(&operation)) {
      for (const auto& each : txn->ops) std::visit([&](const auto& op) { missing.saw(op.verb); }, each);
    }
  };
  run_until_none_is(missing, OverheardWorkload("consul", commands));
}

}  // namespace
}  // namespace quorate::sim
