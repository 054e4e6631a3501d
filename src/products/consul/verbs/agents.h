// Servers of HTTP/1.1 as a verb talks to them: one, and the nodes of a keyspace with Consul's or Ethereum's
// model.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <vector>

#include "command/command.h"
#include "consul/api/checks/fetch.h"

namespace quorate::cli {

struct AgentCall {
  std::string method;
  std::string target;
  std::string body = {};
  std::string token = {};                // empty: that of the command line
  Duration wait{};                       // of a blocking query
  std::size_t most_bytes = 256U << 20U;  // of the answer
  bool as_bearer = false;                // how the token is shown; else as Consul takes it
};

class HttpServer {
 public:
  explicit HttpServer(client::Endpoint endpoint);  // throws Failure

  [[nodiscard]] const std::string& name() const { return endpoint_.text; }
  [[nodiscard]] std::expected<api::checks::HttpResponse, api::checks::Unanswered> ask(const AgentCall& call,
                                                                                      Duration dial_timeout,
                                                                                      Duration timeout) const;

 private:
  client::Endpoint endpoint_;
};

class Agents {
 public:
  using Answer = api::checks::HttpResponse;

  // `list`: other endpoints than those of the command line.
  Agents(const Command& command, std::string token, std::string model = "consul",
         const std::string& list = {});

  [[nodiscard]] std::size_t size() const { return servers_.size(); }
  [[nodiscard]] const std::string& current() const { return servers_[current_].name(); }
  void next() { current_ = (current_ + 1) % size(); }

  // At the current node alone. The error names it.
  [[nodiscard]] std::expected<Answer, api::checks::Unanswered> ask_current(AgentCall call) const;
  // At the first node that answers; a write is not sent twice. Throws Failure unless the status is 200.
  Answer ask(const AgentCall& call);
  [[nodiscard]] Failure refusal(const Answer& answer) const;

 private:
  std::vector<HttpServer> servers_;
  std::size_t current_ = 0;
  std::string token_;
  std::string model_;
  Duration dial_timeout_;
  Duration timeout_;
};

// A server's text, with its control characters as escapes.
[[nodiscard]] std::string printable(std::string_view text);

}  // namespace quorate::cli
