#include "pod/kubernetes.h"

#include <cstdlib>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "command/command.h"
#include "command/text/text.h"
#include "consul/api/checks/fetch.h"
#include "core/one_line.h"
#include "etcd/api/json_request.h"
#include "net/address.h"
#include "tls/context.h"

namespace quorate::cli::pod {
namespace {

// Null where the answer has no such member.
boost::json::value member_of(const std::string& answer, std::initializer_list<std::string_view> path) {
  boost::system::error_code error;
  const boost::json::value whole = boost::json::parse(answer, error);
  if (error) throw Failure{kError, "Kubernetes' API server gives no JSON: " + error.message()};
  const boost::json::value* at = &whole;
  for (const std::string_view key : path) {
    at = at->is_object() ? at->get_object().if_contains(key) : nullptr;
    if (at == nullptr) return {};
  }
  return *at;
}

std::string text_in(const boost::json::value& value) {
  return value.is_string() ? std::string(value.get_string().c_str()) : std::string();
}

}  // namespace

// The kubelet renews the token and the CA, so both are read for each call.
std::string Kubernetes::ask(const std::string& path, const std::string& patch) const {
  const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
  const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
  if (host == nullptr || port == nullptr)
    throw Failure{not_granted, "KUBERNETES_SERVICE_HOST or its port is not set, so this is no pod"};
  const bool six = std::string_view(host).contains(':');
  auto url = api::checks::parse_url(
      fmt::format("https://{}{}{}:{}{}", six ? "[" : "", host, six ? "]" : "", port, path));
  if (!url) throw Failure{not_granted, "KUBERNETES_SERVICE_HOST: " + url.error()};
  tls::Settings settings;
  settings.ca = spec_.account + "/ca.crt";
  settings.alpn = {"http/1.1"};
  settings.names.ca = "the CA of the service account";
  const auto context = tls::Context::open(tls::Side::client, std::move(settings));
  if (!context) throw Failure{kError, context.error()};
  api::checks::HttpRequest request{patch.empty() ? "GET" : "PATCH", *std::move(url), {}, patch};
  request.headers.emplace_back("Authorization", "Bearer " + content_of(spec_.account + "/token"));
  request.headers.emplace_back("Accept", "application/json");
  if (!patch.empty()) request.headers.emplace_back("Content-Type", "application/merge-patch+json");
  auto answer = api::checks::fetch(request, {*context, 2s, 5s, 8U << 20U});
  if (!answer) throw Failure{kError, "Kubernetes' API server: " + answer.error().why};
  if (answer->status == 200) return std::move(answer->body);
  const bool lasting = answer->status == 401 || answer->status == 403 || answer->status == 404;
  const std::string why = answer->body.starts_with('{') ? text_in(member_of(answer->body, {"message"})) : "";
  throw Failure{
      lasting ? not_granted : int{kError},
      fmt::format("Kubernetes' API server answers {} for {}: {}", answer->status, path, one_line(why))};
}

Scale Kubernetes::scale() const {
  const std::string answer =
      ask(fmt::format("/apis/apps/v1/namespaces/{}/statefulsets/{}/scale", spec_.name_space, spec_.set));
  const auto count = [&answer](std::string_view part) {  // Kubernetes leaves out a 0
    const auto value = member_of(answer, {part, "replicas"});
    return value.is_int64() ? static_cast<std::uint32_t>(value.get_int64()) : 0U;
  };
  return {count("spec"), count("status")};
}

std::string Kubernetes::zone() const {
  return text_in(member_of(ask("/api/v1/nodes/" + spec_.machine), {"metadata", "labels", spec_.zone_label}));
}

std::string Kubernetes::record_path() const {
  return fmt::format("/api/v1/namespaces/{}/secrets/{}-cluster", spec_.name_space, spec_.set);
}

Record Kubernetes::record() const {
  const std::string answer = ask(record_path());
  Record read{{}, text_in(member_of(answer, {"metadata", "resourceVersion"}))};
  if (read.version.empty()) throw Failure{kError, "Kubernetes' API server gives a Secret without a version"};
  const auto data = member_of(answer, {"data"});
  if (!data.is_object()) return read;
  for (const auto& each : data.get_object()) {
    if (!api::etcd::decode_base64(text_in(each.value()), read.data[std::string(each.key())]))
      throw Failure{kError, "Kubernetes' API server gives a Secret that is not in base64"};
  }
  return read;
}

void Kubernetes::amend(const Record& read, const std::map<std::string, std::string>& changes) const {
  std::string data;
  for (const auto& [key, value] : changes) {
    if (value == read.get(key)) continue;
    data += (data.empty() ? "" : ",") + json_string(key) + ":" +
            (value.empty() ? "null" : json_string(base64(value)));
  }
  if (data.empty()) return;
  (void)ask(record_path(), fmt::format(R"({{"metadata":{{"resourceVersion":{}}},"data":{{{}}}}})",
                                       json_string(read.version), data));
}

}  // namespace quorate::cli::pod
