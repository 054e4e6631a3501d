#include "observatory/pages.h"

#include <algorithm>
#include <utility>

#include <boost/json/parse.hpp>

#include "dashboard/assets.h"
#include "dashboard/json.h"
#include "observatory/call.h"
#include "observatory/observatory.h"

namespace quorate::server {
namespace {

constexpr std::string_view calls_path = "/ui/api/";
constexpr std::size_t most_open_calls = 64;
constexpr std::size_t longest_body = 256U << 10U;
constexpr std::string_view plain_text = "text/plain; charset=utf-8";

// Only the page's own files run, and no text can become markup. The page frames its own player.
constexpr std::string_view content_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; frame-src "
    "'self'; "
    "frame-ancestors 'self'; base-uri 'none'; form-action 'none'; require-trusted-types-for 'script'; "
    "trusted-types 'none'";

// An origin in `cors` may use the keyspace's own API. Here it only counts as a name of this node.
http::Access::Rules rules_of_dashboard(const Config& node, const Keyspace& config) {
  http::Access::Rules rules{
      .names = config.client_urls, .hosts = config.hosts, .setting = "--cors, or in keyspace.cors"};
  rules.names.insert(rules.names.end(), config.cors.begin(), config.cors.end());
  rules.names.insert(rules.names.end(), node.peer_urls.begin(), node.peer_urls.end());
  return rules;
}

// "Bearer", then the name, a line feed and the secret, in base64.
dashboard::Login login_in(std::string_view field) {
  constexpr std::string_view scheme = "Bearer ";
  const auto both =
      field.starts_with(scheme) ? proof::from_base64(field.substr(scheme.size())) : std::nullopt;
  const std::size_t cut = both ? both->find('\n') : std::string::npos;
  return cut == std::string::npos ? dashboard::Login()
                                  : dashboard::Login{both->substr(0, cut), both->substr(cut + 1)};
}

}  // namespace

void answer_dashboard(http::Exchange& exchange, int status, std::string_view type, Bytes body) {
  const std::string size = std::to_string(body.size());
  const http::Field fields[] = {{"content-type", type},
                                {"content-length", size},
                                {"content-security-policy", content_policy, true},
                                {"x-content-type-options", "nosniff", true},
                                {"cross-origin-opener-policy", "same-origin", true},
                                {"cross-origin-resource-policy", "same-origin", true},
                                {"referrer-policy", "same-origin", true},
                                {"cache-control", "no-store", true}};
  const bool empty = exchange.method() == "HEAD";
  exchange.expect_reader();
  exchange.respond(status, fields, empty);
  if (empty) return;
  exchange.write(http::Piece(std::move(body)));
  exchange.finish();
}

DashboardPages::DashboardPages(const Place& place, std::unique_ptr<dashboard::Subject> subject)
    : place_(place),
      subject_(std::move(subject)),
      access_(rules_of_dashboard(place.node_config, place.config)) {
  place_.observatory.logbook().show(place_.config, *subject_, place_.trouble);
}

DashboardPages::~DashboardPages() { place_.observatory.logbook().hide(place_.config, *subject_); }

// No setting lets the page of another origin make a call.
bool DashboardPages::refused(http::Exchange& exchange) {
  const std::string_view site = exchange.header("sec-fetch-site");
  const std::string_view origin = exchange.header("origin");
  const auto is_at = [&](std::string_view field) {
    return origin.ends_with("://" + std::string(exchange.header(field)));
  };
  const bool own =
      site.empty() ? origin.empty() || is_at("host") || is_at("x-forwarded-host") : site == "same-origin";
  if (own) return access_.answered(exchange, http::Stake::effect);
  answer_dashboard(exchange, 403, plain_text,
                   Bytes::literal("quorate: only the dashboard's own page may call this\n"));
  return true;
}

void DashboardPages::handle(http::Exchange& exchange) {
  const auto say = [&](int status, std::string_view words) {
    answer_dashboard(exchange, status, plain_text, Bytes::literal(words));
  };
  const std::string_view asked = exchange.path();
  if (asked.starts_with(calls_path)) {
    if (refused(exchange)) return;
    if (exchange.method() != "POST") return say(405, "quorate: the dashboard's calls need POST\n");
    if (*open_calls_ >= most_open_calls || exchange.backlog().full())
      return say(503, "quorate: the dashboard has too many open calls\n");
    exchange.set_deadline(http::Clock::now() + 30s);
    return exchange.accept(new Call(*this, exchange));
  }
  if (access_.answered(exchange, http::Stake::answer)) return;
  if (exchange.method() != "GET" && exchange.method() != "HEAD") return say(405, "quorate: pages need GET\n");
  if (asked == path) {  // relative, for a reverse proxy that serves it below a path
    const http::Field fields[] = {{"location", "ui/", true}, {"content-length", "0", true}};
    return exchange.respond(302, fields, true);
  }
  const auto assets = dashboard::assets();
  const auto asset = std::ranges::find(assets, asked.substr(path.size() + 1), &dashboard::Asset::name);
  if (asset == assets.end()) return say(404, "quorate: the dashboard has no such page\n");
  answer_dashboard(exchange, 200, asset->type, Bytes::literal(asset->text));
}

void DashboardPages::admit(const CallPtr& call) {
  subject_->log_in(call->login, [this, call = call](dashboard::Subject::Told<dashboard::Viewer> viewer) {
    if (!call->open()) return;
    if (!viewer) return call->refuse(503, viewer.error());
    call->viewer = *std::move(viewer);
    dispatch(call);
  });
}

DashboardPages::Call::Call(DashboardPages& pages, http::Exchange& exchange)
    : name(exchange.path().substr(calls_path.size())),
      login(login_in(exchange.header("authorization"))),
      pages_(pages),
      exchange_(&exchange),
      open_calls_(pages.open_calls_) {
  ++*open_calls_;
}

void DashboardPages::Call::body(std::string_view chunk) {
  if (body_.size() + chunk.size() > longest_body)
    return refuse(413, "A call of the dashboard has at most 256 KiB.");
  body_ += chunk;
}

void DashboardPages::Call::body_end() {
  if (!open()) return;
  boost::system::error_code error;
  boost::json::value parsed = boost::json::parse(body_.empty() ? "{}" : body_, error);
  if (error || !parsed.is_object()) return refuse(400, "The body of a call is a JSON object.");
  fields = std::move(parsed.get_object());
  pages_.admit(this);
}

void DashboardPages::Call::answer(std::string json, int status) {
  if (open())
    answer_dashboard(*std::exchange(exchange_, nullptr), status, "application/json",
                     Bytes::adopt(std::move(json)));
}

void DashboardPages::Call::refuse(int status, const std::string& why) {
  answer("{\"error\":" + dashboard::json_of(why) + "}", status);
}

std::string DashboardPages::Call::text(std::string_view field) const {
  const auto* value = fields.if_contains(field);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

std::string DashboardPages::Call::bytes(std::string_view field) const {
  return proof::from_base64(text(field)).value_or("");
}

std::uint64_t DashboardPages::Call::number(std::string_view field) const {
  const auto* value = fields.if_contains(field);
  return value != nullptr && value->is_int64()
             ? static_cast<std::uint64_t>(std::max<std::int64_t>(value->get_int64(), 0))
             : 0;
}

bool DashboardPages::Call::flag(std::string_view field) const {
  const auto* value = fields.if_contains(field);
  return value != nullptr && value->is_bool() && value->get_bool();
}

}  // namespace quorate::server
