// The etcd v3 API of one keyspace: gRPC, JSON gateway, health and metrics behind one http::Handler.
//
//   Listener (src/host/http)  ->  EtcdApi::handler()  ->  Backend (the node)
//
// Single-threaded: the io_context of the listener is the backend's too. The EtcdApi must outlive the listener
// that uses it, and every completion it left with the backend: close the backend's operations first.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "etcd/api/backend.h"
#include "etcd/api/core.h"
#include "http/exchange.h"

namespace quorate::api::etcd {

class EtcdApi {
 public:
  EtcdApi(boost::asio::io_context& io, Backend& backend, Settings settings = {});
  ~EtcdApi();
  EtcdApi(const EtcdApi&) = delete;
  EtcdApi& operator=(const EtcdApi&) = delete;

  [[nodiscard]] http::Handler& handler();
  [[nodiscard]] http::Handler& pages();  // metrics and health alone
  // All that clients can ask for: "/etcdserverpb.KV/Range", and of the JSON gateway "/v3/kv/range" with its
  // method.
  [[nodiscard]] std::vector<std::string> methods() const;
  [[nodiscard]] std::vector<std::pair<std::string, std::string>> routes() const;
  // The content of a backup of this moment (snapshot.h).
  [[nodiscard]] backup::StreamPtr backup_content();

  // Before clients are served: their tokens are signed from then on.
  void sign_tokens(std::shared_ptr<const Jwt> jwt);
  // Judges a call that another handler of the port serves, by its token or its client's certificate.
  void admit(const http::CallPtr& call, bool needs_root, std::function<void(http::Status)> done);
  // Ends the streams that never end by themselves (watches, keep-alives) and takes no new calls.
  void stop();
  // To be told of leader changes, for the metric and for who watches health; the API asks the backend for the
  // leader itself.
  void leader_changed();
  // This node has no space left: tells all members by an alarm, unless it is raised already.
  void raise_no_space();

 private:
  class Dispatcher;
  std::unique_ptr<Dispatcher> dispatcher_;
};

}  // namespace quorate::api::etcd
