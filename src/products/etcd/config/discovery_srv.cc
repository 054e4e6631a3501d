#include "etcd/config/discovery_srv.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace quorate::server {
namespace {

struct SrvRecord {
  net::Address address;
  std::vector<std::string> ips;
};

void append_to_list(std::string& list, const std::string& item, const char* between = ",") {
  list += (list.empty() ? "" : between) + item;
}

// By URL, so that all members see one order. etcd leaves out a target without an address. Members that look
// at different times would then found different clusters, so here it stays.
std::expected<std::map<std::string, SrvRecord>, std::string> srv_records(const SrvQuestion& question,
                                                                         const net::Dns& dns,
                                                                         std::vector<std::string>& warnings) {
  std::map<std::string, SrvRecord> records;
  std::string errors;
  const std::string suffix = question.service_name.empty() ? "" : "-" + question.service_name;
  for (const bool tls : {true, false}) {
    const auto services =
        dns.services((tls ? "_etcd-server-ssl" : "_etcd-server") + suffix + "._tcp." + question.domain);
    if (!services) append_to_list(errors, services.error(), "; ");
    for (const net::Service& service : services.value_or(std::vector<net::Service>())) {
      const net::Address address{.host = service.target, .port = service.port, .tls = tls};
      const auto ips = dns.addresses(service.target);
      if (!ips)
        warnings.push_back("--discovery-srv: " + net::to_url(address) + " is a member, though there is " +
                           ips.error());
      records[net::to_url(address)] = {address, ips.value_or(std::vector<std::string>())};
    }
  }
  if (records.empty()) return std::unexpected(errors);
  return records;
}

bool leads_to(const SrvRecord& record, const SrvRecord& own) {
  return record.address.port == own.address.port &&
         (record.address.host == own.address.host ||
          std::ranges::find_first_of(record.ips, own.ips) != record.ips.end());
}

}  // namespace

std::expected<Discovered, std::string> discover_members(const SrvQuestion& question, const net::Dns& dns) {
  Discovered found;
  auto records = srv_records(question, dns, found.warnings);
  if (!records) return std::unexpected(records.error());
  std::string listed;
  for (const auto& [url, record] : *records) append_to_list(listed, url, ", ");

  for (const net::Address& address : question.advertised) {
    const SrvRecord own{address, dns.addresses(address.host).value_or(std::vector<std::string>())};
    std::vector<std::string> urls;
    for (const auto& [url, record] : *records) {
      if (leads_to(record, own)) urls.push_back(url);
    }
    const std::string advertised = "--initial-advertise-peer-urls has " + net::to_url(address);
    if (urls.empty())
      return std::unexpected(advertised + ", and no SRV record leads there; they name " + listed);
    // The others could not know that both are one member.
    if (urls.size() > 1)
      return std::unexpected(advertised + ", and both " + urls[0] + " and " + urls[1] +
                             " lead there; keep one record");
    if (records->at(urls[0]).address.tls != address.tls) {
      return std::unexpected(advertised + ", but its record says " + urls[0] +
                             "; https needs _etcd-server-ssl, and http needs _etcd-server");
    }
    append_to_list(found.peer_urls, urls[0]);
    append_to_list(found.initial_cluster, question.name + "=" + urls[0]);
    records->erase(urls[0]);
  }

  // A host with one record of each kind is one member with two URLs.
  std::map<std::string, std::multiset<bool>> kinds;
  for (const auto& [url, record] : *records) kinds[record.address.host].insert(record.address.tls);
  std::map<std::string, std::string> names;
  std::size_t number = 0;
  for (const auto& [url, record] : *records) {
    const bool paired = kinds[record.address.host] == std::multiset{false, true};
    std::string& name = names[paired ? record.address.host : url];
    while (name.empty() || name == question.name) name = std::to_string(number++);
    append_to_list(found.initial_cluster, name + "=" + url);
  }
  return found;
}

}  // namespace quorate::server
