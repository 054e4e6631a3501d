// Keeps /zookeeper/config and the members of a keyspace in agreement, and carries out `reconfig`.
//
// A `reconfig` is one command that writes the new list of servers. The leader then changes the members until
// they match the list, and the client is answered when they do. A leader that dies leaves the rest to the
// next one. Without `reconfigEnabled` the leader writes the list that the servers' zoo.cfg files agree on.
// With neither that nor a zoo.cfg, the list only describes the members.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "server/service.h"
#include "zookeeper/model/znode_model.h"
#include "zookeeper/service/zoo_backups.h"
#include "zookeeper/service/zoo_files.h"
#include "zookeeper/service/zoo_members.h"

namespace quorate::server {

class ZooEnsemble {
 public:
  explicit ZooEnsemble(const Served& served);

  void start();
  void stop() { alive_.reset(); }
  void look_soon();  // the leader changed
  // `reconfig`, or a request about the protocol or a backup. `done` gets the answer for the client.
  void administer(models::znode::Request request, replica::Done done);
  [[nodiscard]] std::string text() const;  // of /zookeeper/config

 private:
  struct Job {
    models::znode::Request request;
    replica::Done done;
    std::int64_t version = 0;  // of the list that `wanted` was made from
    ZooServers wanted = {};
    std::vector<std::uint64_t> reached = {};
    std::size_t dialling = 0;
    Bytes answer = {};
    std::chrono::steady_clock::time_point deadline = {};
  };
  using JobPtr = std::shared_ptr<Job>;

  // The steps of a `reconfig`, in their order.
  void check(const JobPtr& job);
  void dial_newcomers(const JobPtr& job);
  void write_list(const JobPtr& job);
  void answer_finished();

  void change_protocol(const JobPtr& job);
  void lead();
  [[nodiscard]] std::function<void()> next_step();  // that is due by the applied state, or none
  [[nodiscard]] ZooServers described(const std::vector<Member>& members, const ZooServers& listed) const;
  void tell_progress(const ZooServers& listed);
  void reply(Job& job, models::znode::Error error, std::string_view body = {}) const;
  void refuse(Job& job, models::znode::Error error, const std::string& why) const;
  [[nodiscard]] Circumstances circumstances() const;
  [[nodiscard]] bool in_force(const ZooServers& servers, const Job& job) const;
  [[nodiscard]] bool standalone() const;

  // The callback does nothing once this object is gone.
  template <class Call>
  auto while_alive(Call call) {
    return [alive = std::weak_ptr(alive_), call = std::move(call)](const auto&... arguments) {
      if (!alive.expired()) call(arguments...);
    };
  }

  Served served_;
  ZooServers configured_;          // by zoo.cfg
  std::optional<ZooFiles> files_;  // with a zoo.cfg
  std::string progress_;           // as last logged
  ZooBackups backups_;
  boost::asio::steady_timer timer_;
  bool busy_ = false;            // a step of lead() is under way
  std::vector<JobPtr> written_;  // they wait for the members to change
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
