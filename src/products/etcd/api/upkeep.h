// A member's background work: it publishes its addresses, compacts history, and audits its state.
#pragma once

#include <memory>
#include <string>

#include <boost/asio/steady_timer.hpp>

#include "etcd/api/aside.h"
#include "etcd/api/backend.h"
#include "etcd/api/compaction.h"

namespace quorate::api::etcd {

class Upkeep {
 public:
  struct Tasks {
    std::string keyspace;  // its name, for the log
    NodeInfo self;
    CompactionPlan compaction;
    Duration audit_period;  // zero: no audits
  };

  Upkeep(boost::asio::io_context& io, Backend& backend, Tasks tasks);
  void start();
  void stop();

 private:
  void publish();
  void compact();
  void audit();
  void after(boost::asio::steady_timer& timer, Duration wait, void (Upkeep::*task)());

  Backend& backend_;
  Tasks tasks_;
  boost::asio::steady_timer publish_timer_;
  boost::asio::steady_timer compact_timer_;
  boost::asio::steady_timer audit_timer_;
  Aside audits_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::api::etcd
