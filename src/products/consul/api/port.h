// Consul's HTTP API on a listener: it takes a request, has its endpoint make a plan, and carries that out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>

#include "consul/api/routes.h"
#include "http/access.h"

namespace boost::asio {
class io_context;
}

namespace quorate::api::consul {

class Views;

class Port final : public http::Handler {
 public:
  // `grpc` gets the calls of gRPC; it and `backend` must outlive the port, and the port its listeners.
  Port(boost::asio::io_context& io, Backend& backend, Settings settings, http::Access::Rules rules,
       std::size_t answer_bytes, http::Handler& grpc);
  ~Port() override;

  void handle(http::Exchange& exchange) override;
  void stop();  // blocking reads are answered, now and from now on
  // This node has lost the others, so it would not hear of a change. Blocking reads fail, unless they allow
  // stale answers.
  void end_waiting_reads();
  [[nodiscard]] const Agent& agent() const { return agent_; }

  struct Counts {
    std::uint64_t requests = 0;
    std::uint64_t renderings = 0;  // of answers that are shared
    std::size_t blocked = 0;       // reads that wait
  };
  [[nodiscard]] Counts counts() const;

 private:
  class Call;

  [[nodiscard]] const Agent* agent_at(NodeId node);  // none: this one. Null: it is not in the catalog
  void answer_woken_soon();

  boost::asio::io_context& io_;
  Agent agent_;
  std::map<NodeId, Agent> relaying_;
  http::Access access_;
  http::Handler& grpc_;
  std::deque<std::pair<boost::intrusive_ptr<Call>, Reply>> woken_;
  std::unique_ptr<Views> views_;
  std::size_t most_body_bytes_;
  std::uint64_t requests_ = 0;
  std::size_t backups_ = 0;
  bool stopping_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::api::consul
