#include "http/access.h"

#include <algorithm>
#include <array>
#include <bit>

#include <arpa/inet.h>
#include <spdlog/spdlog.h>
#include <strings.h>
#include <unistd.h>

namespace quorate::http {

namespace {

constexpr std::string_view unnamed_page = "null";  // as browsers write it

// "db:2379" of "http://db:2379/path".
std::string_view authority_of(std::string_view url) {
  if (const auto scheme = url.find("://"); scheme != url.npos) url.remove_prefix(scheme + 3);
  return url.substr(0, url.find('/'));
}

// "db" of "http://DB:2379", "::1" of "[::1]:2379".
std::string host_name_of(std::string_view url) {
  const auto authority = authority_of(url);
  std::string name(authority.starts_with('[') ? authority.substr(1, authority.find(']') - 1)
                                              : authority.substr(0, authority.rfind(':')));
  for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return name;
}

std::string referring_origin(const Exchange& exchange) {
  const auto url = exchange.header("referer");
  const auto scheme = url.find("://");
  return std::string(scheme == url.npos ? unnamed_page : url.substr(0, url.find('/', scheme + 3)));
}

// Browsers send Origin with every POST and WebSocket, but not with most GETs. They send Sec-Fetch-Site only
// to https and loopback addresses. For the rest there is their name: all of them have "Gecko" in it.
bool sent_by_browser(const Exchange& exchange) {
  if (!exchange.header("sec-fetch-site").empty()) return true;
  return (exchange.method() == "GET" || exchange.method() == "HEAD") &&
         exchange.header("user-agent").contains("Gecko");
}

void answer_plainly(Exchange& exchange, int status, std::string text) {
  const std::string size = std::to_string(text.size());
  const Field fields[] = {{"content-type", "text/plain; charset=utf-8", true},
                          {"content-length", size},
                          {"x-content-type-options", "nosniff", true}};
  const bool empty = text.empty() || exchange.method() == "HEAD";
  exchange.respond(status, fields, empty);
  if (empty) return;
  exchange.write(Piece(Bytes::adopt(std::move(text))));
  exchange.finish();
}

}  // namespace

Access::Access(Rules rules) : hosts_(std::move(rules.hosts)), setting_(rules.setting) {
  origins_.reserve(rules.origins.size());  // fields point at the names
  for (auto& name : rules.origins) {
    auto& origin = origins_.emplace_back(std::move(name));
    origin.fields = {{"access-control-allow-origin", origin.name},
                     {"access-control-allow-methods", "POST, GET, OPTIONS, PUT, DELETE", true},
                     {"access-control-allow-headers", "accept, content-type, authorization", true}};
    if (origin.name != "*") origin.fields.push_back({"vary", "origin", true});
  }
  names_ = hosts_;
  for (const auto& name : rules.names) names_.push_back(host_name_of(name));
  if (std::array<char, 256> machine{}; ::gethostname(machine.data(), machine.size() - 1) == 0)
    names_.push_back(host_name_of(machine.data()));
}

const Access::Origin* Access::listed(std::string_view origin) const {
  if (origin.empty()) return nullptr;
  const auto found = std::ranges::find_if(
      origins_, [origin](const Origin& each) { return each.name == "*" || each.name == origin; });
  return found == origins_.end() ? nullptr : &*found;
}

bool Access::misdirected(const Exchange& exchange) const {
  if (hosts_.empty() || exchange.secure()) return false;
  const std::string name = host_name_of(exchange.header("host"));
  return std::ranges::none_of(
      hosts_, [&](const std::string& each) { return ::strcasecmp(each.c_str(), name.c_str()) == 0; });
}

// Browsers ask no DNS for an IP address, for localhost, or for a name below it (RFC 6761 §6.3).
bool Access::may_be_rebound(std::string_view address) const {
  const std::string name = host_name_of(address);
  in6_addr ignored{};
  return ::inet_pton(AF_INET, name.c_str(), &ignored) != 1 &&
         ::inet_pton(AF_INET6, name.c_str(), &ignored) != 1 && name != "localhost" &&
         !name.ends_with(".localhost") && std::ranges::find(names_, name) == names_.end();
}

// Whether the page has the address that it sends to, as when a reverse proxy serves both. A page can set
// X-Forwarded-* only for its own origin, and it can not rebind an https origin: the certificate would not
// fit.
bool Access::served_here(const Exchange& exchange, std::string_view origin) const {
  const auto authority = authority_of(origin);
  const bool named = authority == exchange.header("host") || authority == exchange.header("x-forwarded-host");
  const bool same = exchange.header("sec-fetch-site") == "same-origin";
  if (origin.starts_with("https://"))
    return same || (named && (exchange.secure() || exchange.header("x-forwarded-proto") == "https"));
  if (!origin.starts_with("http://") || !(same || named)) return false;
  // WebSocket libraries make up an Origin from the address. Unlike browsers, they send no User-Agent.
  const bool library = !exchange.header("sec-websocket-key").empty() && exchange.header("user-agent").empty();
  return library || !may_be_rebound(origin);
}

std::string Access::stranger(const Exchange& exchange, Stake stake) const {
  const auto origin = exchange.header("origin");
  if (stake == Stake::nothing || (origin.empty() && !sent_by_browser(exchange))) return {};
  const auto site = exchange.header("sec-fetch-site");
  std::string page;
  if (stake == Stake::answer) {  // the browser keeps it from every origin but that of the address
    const auto host = exchange.header("host");
    if (exchange.secure() || !site.empty() || !may_be_rebound(host)) return {};
    if (!origin.empty() && origin != unnamed_page && authority_of(origin) != host) return {};
    page = "http://" + std::string(host);
  } else {
    if (origin.empty() && site == "none") return {};  // a person typed the address
    page = origin.empty() ? referring_origin(exchange) : std::string(origin);
    if (served_here(exchange, page)) return {};
  }
  return listed(page) != nullptr ? "" : page;
}

void Access::refuse(Exchange& exchange, const std::string& origin) {
  std::string shown = origin.substr(0, 300);
  std::ranges::replace_if(shown, [](char c) { return c < ' ' || c > '~'; }, '?');
  const std::string why =
      origin == unnamed_page
          ? "the browser does not tell which web page sent this request. Use another client, or allow all "
            "pages with * in " +
                std::string(setting_)
          : "web pages of " + shown + " may not use this port. To allow them, list " + shown + " in " +
                std::string(setting_);
  // A page can not read the refusal, so its author looks here.
  if (std::has_single_bit(++refusals_)) spdlog::warn("{} ({} refused so far)", why, refusals_);
  answer_plainly(exchange, 403, "quorate: " + why + "\n");
}

bool Access::allows_websocket(const Exchange& exchange) const {
  return !misdirected(exchange) && stranger(exchange, Stake::effect).empty();
}

bool Access::answered(Exchange& exchange, Stake stake) {
  if (misdirected(exchange)) {
    answer_plainly(exchange, 421, "this name of the server is not among its --host-whitelist\n");
    return true;
  }
  if (const Origin* origin = listed(exchange.header("origin"))) exchange.add_fields(origin->fields);
  // Load balancers check with OPTIONS that a server lives. A browser takes it as a no if the fields are
  // absent.
  const bool asks = exchange.method() == "OPTIONS";
  const std::string page = stranger(exchange, stake);
  if (!page.empty()) {
    refuse(exchange, page);
  } else if (asks) {
    answer_plainly(exchange, 200, "");
  }
  return asks || !page.empty();
}

}  // namespace quorate::http
