// A health check that a node runs itself, and what it finds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/time.h"

namespace quorate::api::checks {

enum class Kind : std::uint8_t { http, tcp, grpc };
using Headers = std::vector<std::pair<std::string, std::string>>;

// The fields are Consul's. Zero and empty mean Consul's default.
struct Definition {
  Kind kind = Kind::http;
  std::string target;   // HTTP: a URL. TCP: "host:port". gRPC: "host:port", or "host:port/service"
  Duration interval{};  // less than Settings::least_interval counts as that
  Duration timeout{};   // 10 s
  std::string method = {};
  Headers headers = {};
  std::string body = {};
  bool disable_redirects = false;
  bool use_tls = false;  // TCPUseTLS, GRPCUseTLS; a URL says it itself
  bool tls_skip_verify = false;
  std::string tls_server_name = {};
  std::size_t output_max_size = 0;  // 4,096
  std::uint32_t success_before_passing = 0;
  std::uint32_t failures_before_warning = 0;
  std::uint32_t failures_before_critical = 0;

  friend bool operator==(const Definition&, const Definition&) = default;
};

enum class Status : std::uint8_t { passing, warning, critical };

struct Result {
  Status status = Status::critical;
  std::string output;  // valid UTF-8
};

}  // namespace quorate::api::checks
