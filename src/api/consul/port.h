// Consul's HTTP API on a listener: it takes a request, has its endpoint make a plan, and carries that out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "api/consul/routes.h"
#include "api/http/access.h"

namespace boost::asio {
class io_context;
}

namespace quorate::api::consul {

class Views;

class Port final : public http::Handler {
 public:
  // `xds` gets the calls of Envoy's API; it and `backend` must outlive the port, and the port its listeners.
  Port(boost::asio::io_context& io, Backend& backend, Settings settings, http::Access::Rules rules,
       std::size_t answer_bytes, http::Handler& xds);
  ~Port() override;

  void handle(http::Exchange& exchange) override;
  void stop();  // blocking reads are answered, now and from now on
  [[nodiscard]] const Agent& agent() const { return agent_; }

  struct Counts {
    std::uint64_t requests = 0;
    std::uint64_t renderings = 0;  // of answers that are shared
    std::size_t blocked = 0;       // reads that wait
  };
  [[nodiscard]] Counts counts() const;

 private:
  class Call;

  Agent agent_;
  http::Access access_;
  http::Handler& xds_;
  std::unique_ptr<Views> views_;
  std::size_t most_body_bytes_;
  std::uint64_t requests_ = 0;
  std::size_t backups_ = 0;
  bool stopping_ = false;
};

}  // namespace quorate::api::consul
