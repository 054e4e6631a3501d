// A keyspace with ZooKeeper's model, served to its clients: the port over a node's keyspace, the
// AdminServer's pages, and what a member does by itself (tell who the members are).
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "server/far/far_keyspace.h"
#include "server/listeners.h"
#include "server/proof/pages.h"
#include "zookeeper/api/admin.h"
#include "zookeeper/api/audit.h"
#include "zookeeper/api/backend.h"
#include "zookeeper/api/port.h"
#include "zookeeper/service/zoo_ensemble.h"
#include "zookeeper/service/zoo_reports.h"
#include "zookeeper/service/zoo_stopwatch.h"

namespace quorate::server {

class ZookeeperKeyspace final : public Service, private api::zookeeper::Backend {
 public:
  explicit ZookeeperKeyspace(const Served& served);
  ~ZookeeperKeyspace() override;

  [[nodiscard]] std::expected<void, std::string> listen() override;
  void start(std::function<void()> ready) override;
  void shutdown(std::function<void()> done) override;
  [[nodiscard]] runtime::Keyspace& keyspace() override { return served_.keyspace; }

 private:
  void administer(models::znode::Request request, replica::Done done) override {
    if (audit_) done = audit_->recording(request, std::move(done));
    ensemble_.administer(std::move(request), std::move(done));
  }
  [[nodiscard]] std::string servers() const override { return ensemble_.text(); }
  [[nodiscard]] replica::Done audited(const Bytes& command, replica::Done done) override {
    return audit_ ? audit_->recording(command, std::move(done)) : std::move(done);
  }
  void propose(Bytes command, replica::Done done, std::uint64_t stream) override;
  void read(replicated_log::ReadMode mode, replica::ReadDone done) override {
    served_.keyspace.read(mode, std::move(done));
  }
  [[nodiscard]] models::znode::ZnodeModel& model() override {
    return static_cast<models::znode::ZnodeModel&>(served_.keyspace.model());
  }
  [[nodiscard]] api::zookeeper::Standing standing() const override;
  [[nodiscard]] bool read_only() const override;
  [[nodiscard]] api::zookeeper::NodeFacts facts() const override {
    return facts_of(served_, servers(), listeners_);
  }
  [[nodiscard]] Durations flush_times() const override { return served_.node.flush_times(); }
  void write_metrics(std::string& out) const override;
  bool serve_log(http::Exchange& exchange) override {
    return serve_log_page(served_.keyspace, exchange) || serve_place_page(served_.keyspace, exchange);
  }
  [[nodiscard]] std::uint64_t data_bytes();
  [[nodiscard]] std::expected<void, std::string> open_audit();
  [[nodiscard]] std::expected<void, std::string> open_ports();

  const Served served_;
  ZooEnsemble ensemble_;
  api::zookeeper::Port port_;
  api::zookeeper::AdminPages pages_;
  api::zookeeper::AdminPages prometheus_;
  Listeners listeners_;
  ZooStopwatch stopwatch_{served_, port_};
  std::optional<api::zookeeper::Audit> audit_;
  models::znode::Statistics counted_{.zxid = -1};  // see data_bytes()
};

}  // namespace quorate::server
