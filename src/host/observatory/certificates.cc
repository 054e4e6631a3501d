#include "observatory/certificates.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include <fmt/format.h>

#include "tls/files.h"

namespace quorate::server {
namespace {

dashboard::WallTime time_of(const ASN1_TIME* time) {
  constexpr std::chrono::seconds latest = 24h * 365 * 200;  // a Duration ends in the year 2262
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return {};
  return std::clamp(std::chrono::seconds(::timegm(&parts)), 0s, latest);
}

}  // namespace

void add_certificate(std::vector<dashboard::Certificate>& to, const std::string& keyspace,
                     const tls::Settings& settings) {
  const auto pairs = tls::read_own_certificates(settings.certificate, settings.key, settings.key_password);
  if (!pairs || pairs->empty()) return;  // the node goes on with the last good files, and its log says so
  const X509* first = pairs->front().certificate.get();
  for (const auto& above : pairs->front().chain) {
    if (time_of(X509_get0_notAfter(above.get())) < time_of(X509_get0_notAfter(first))) first = above.get();
  }
  to.push_back({keyspace, time_of(X509_get0_notBefore(first)), time_of(X509_get0_notAfter(first))});
}

void write_certificate_metrics(std::string& out, const Config& node, const Keyspace& keyspace) {
  constexpr const char* name = "quorate_certificate_expiry_timestamp_seconds";
  out += fmt::format(
      "# HELP {0} When the certificate that this node shows expires; 0: it shows none.\n# TYPE {0} gauge\n",
      name);
  for (const auto& [whom, settings] :
       {std::pair("clients", &keyspace.tls), std::pair("peers", &node.peer_tls)}) {
    std::vector<dashboard::Certificate> shown;
    if (*settings) add_certificate(shown, keyspace.name, **settings);
    out +=
        fmt::format("{}{{shown_to=\"{}\"}} {}\n", name, whom, shown.empty() ? 0 : shown.front().until / 1s);
  }
}

}  // namespace quorate::server
