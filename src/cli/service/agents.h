// The nodes of a keyspace with Consul's model, as a verb talks to them.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <vector>

#include "api/consul/checks/fetch.h"
#include "cli/command.h"

namespace quorate::cli {

struct AgentCall {
  std::string method;
  std::string target;
  std::string body = {};
  std::string token = {};  // empty: that of the command line
  Duration wait{};         // of a blocking query
};

class Agents {
 public:
  using Answer = api::checks::HttpResponse;

  Agents(const Command& command, std::string token);

  [[nodiscard]] std::size_t size() const { return endpoints_.size(); }
  [[nodiscard]] const std::string& current() const { return endpoints_[current_].text; }
  void next() { current_ = (current_ + 1) % size(); }

  // At the current node alone. The error names it.
  [[nodiscard]] std::expected<Answer, api::checks::Unanswered> ask_current(const AgentCall& call) const;
  // At the first node that answers; a write is not sent twice. Throws Failure unless the status is 200.
  Answer ask(const AgentCall& call);
  [[nodiscard]] Failure refusal(const Answer& answer) const;

 private:
  std::vector<client::Endpoint> endpoints_;
  std::size_t current_ = 0;
  std::string token_;
  Duration dial_timeout_;
  Duration timeout_;
};

// A server's text, with its control characters as escapes.
[[nodiscard]] std::string printable(std::string_view text);

}  // namespace quorate::cli
