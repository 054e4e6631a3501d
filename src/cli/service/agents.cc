#include "cli/service/agents.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "cli/text/text.h"
#include "tls/context.h"

namespace quorate::cli {

std::string printable(std::string_view text) {
  const bool plain = std::ranges::none_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  return plain ? std::string(text) : quote(text);
}

Agents::Agents(const Command& command, std::string token)
    : token_(std::move(token)),
      dial_timeout_(command.options({}).dial_timeout),
      timeout_(command.patience()) {
  if (!command.user_and_password().empty())
    throw Failure{kBadArguments, "Consul's model has tokens, and no users: use --token instead of --user"};
  const char* usual = std::getenv("CONSUL_HTTP_ADDR");
  const bool from_environment = usual != nullptr && *usual != '\0' && !command.endpoints_chosen();
  endpoints_ = from_environment ? command.endpoints(usual) : command.endpoints_of("consul");
  std::shared_ptr<tls::Context> for_http1;
  for (auto& endpoint : endpoints_) {
    if (!endpoint.path.empty())
      throw Failure{kBadArguments, "This verb can not use a Unix socket: " + endpoint.text};
    if (!endpoint.tls) continue;
    if (!for_http1) {
      auto settings = endpoint.tls->settings();
      settings.alpn = {"http/1.1"};
      auto opened = tls::Context::open(tls::Side::client, std::move(settings));
      if (!opened) throw Failure{kBadArguments, opened.error()};
      for_http1 = std::move(*opened);
    }
    endpoint.tls = for_http1;
  }
}

std::expected<Agents::Answer, api::checks::Unanswered> Agents::ask_current(const AgentCall& call) const {
  const auto& endpoint = endpoints_[current_];
  auto url =
      api::checks::parse_url((endpoint.tls ? "https://" : "http://") + endpoint.authority() + call.target);
  if (!url) throw Failure{kBadArguments, endpoint.text + ": " + url.error()};
  api::checks::HttpRequest request{call.method, std::move(*url), {}, call.body};
  if (const auto& token = call.token.empty() ? token_ : call.token; !token.empty())
    request.headers.emplace_back("X-Consul-Token", token);
  auto answer =
      api::checks::fetch(request, endpoint.tls, dial_timeout_, timeout_ + call.wait + call.wait / 16);
  if (!answer) answer.error().why = endpoint.text + ": " + answer.error().why;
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
  throw Failure{kError, "No node answers. 'quorate dev --model consul' starts some." + reasons};
}

Failure Agents::refusal(const Answer& answer) const {
  const std::string_view text = answer.body;
  return {
      kError,
      fmt::format("{} answers {}: {}", current(), answer.status,
                  printable(text.substr(0, std::min<std::size_t>(text.find_last_not_of("\r\n") + 1, 1000))))};
}

}  // namespace quorate::cli
