#include "consul/verbs/agents.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "command/text/text.h"

namespace quorate::cli {

std::string printable(std::string_view text) {
  const bool plain = std::ranges::none_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  return plain ? std::string(text) : quote(text);
}

HttpServer::HttpServer(client::Endpoint endpoint) : endpoint_(std::move(endpoint)) {
  auto tls = api::checks::for_http1(endpoint_.tls);  // the command's was made for gRPC
  if (!tls) throw Failure{kBadArguments, tls.error()};
  endpoint_.tls = *std::move(tls);
}

std::expected<api::checks::HttpResponse, api::checks::Unanswered> HttpServer::ask(const AgentCall& call,
                                                                                  Duration dial_timeout,
                                                                                  Duration timeout) const {
  const bool file = !endpoint_.path.empty();
  auto url = api::checks::parse_url((endpoint_.tls ? "https://" : "http://") +
                                    (file ? "localhost" : endpoint_.authority()) + call.target);
  if (!url) throw Failure{kBadArguments, name() + ": " + url.error()};
  if (file) url->place.host = endpoint_.host;  // which the certificate names
  api::checks::HttpRequest request{call.method, std::move(*url), {}, call.body};
  if (!call.token.empty() && call.as_bearer)
    request.headers.emplace_back("Authorization", "Bearer " + call.token);
  if (!call.token.empty() && !call.as_bearer) request.headers.emplace_back("X-Consul-Token", call.token);
  return api::checks::fetch(request, {endpoint_.tls, dial_timeout, timeout + call.wait + call.wait / 16,
                                      call.most_bytes, endpoint_.path});
}

Agents::Agents(const Command& command, std::string token, std::string model, const std::string& list)
    : token_(std::move(token)),
      model_(std::move(model)),
      dial_timeout_(command.options({}).dial_timeout),
      timeout_(command.patience()) {
  if (!command.user_and_password().empty())
    throw Failure{kBadArguments,
                  (model_ == "consul" ? "Consul" : "Ethereum") +
                      std::string("'s model has tokens, and no users: use --token instead of --user")};
  const char* usual = model_ == "consul" ? std::getenv("CONSUL_HTTP_ADDR") : nullptr;
  const bool from_environment = usual != nullptr && *usual != '\0' && !command.endpoints_chosen();
  const std::string named = from_environment ? usual : list;
  for (auto& endpoint : named.empty() ? command.endpoints_of(model_) : command.endpoints(named))
    servers_.emplace_back(std::move(endpoint));
}

std::expected<Agents::Answer, api::checks::Unanswered> Agents::ask_current(AgentCall call) const {
  if (call.token.empty()) call.token = token_;
  call.as_bearer = model_ != "consul";
  auto answer = servers_[current_].ask(call, dial_timeout_, timeout_);
  if (!answer) answer.error().why = current() + ": " + answer.error().why;
  return answer;
}

Agents::Answer Agents::ask(const AgentCall& call) {
  std::string reasons;
  for (std::size_t tried = 0; tried < size(); ++tried, next()) {
    auto answer = ask_current(call);
    if (answer && answer->status != 200) throw refusal(*answer);
    if (answer) return std::move(*answer);
    // Another node would register an instance of its own.
    if (answer.error().sent && call.method != "GET")
      throw Failure{kError,
                    answer.error().why + ". It may have been done; 'quorate service list' shows that."};
    reasons += "\n  " + answer.error().why;
  }
  throw Failure{kError, "No node answers. 'quorate dev --model " + model_ + "' starts some." + reasons};
}

Failure Agents::refusal(const Answer& answer) const {
  const std::string_view text = answer.body;
  return {
      kError,
      fmt::format("{} answers {}: {}", current(), answer.status,
                  printable(text.substr(0, std::min<std::size_t>(text.find_last_not_of("\r\n") + 1, 1000))))};
}

}  // namespace quorate::cli
