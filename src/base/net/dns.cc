#include "net/dns.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <tuple>

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

#include "net/address.h"
#include "net/lookup.h"

namespace quorate::net {
namespace {

std::expected<std::string, std::string> query(const std::string& server, const std::string& name,
                                              ns_type type) {
  sockaddr_in only{};
  if (!server.empty()) {
    const auto address = parse_address(server);
    if (!address || ::inet_pton(AF_INET, address->host.c_str(), &only.sin_addr) != 1)
      return std::unexpected("the DNS server '" + server + "' must be an IPv4 address with a port");
    only.sin_family = AF_INET;
    only.sin_port = htons(address->port);
  }
  struct __res_state resolver{};
  if (::res_ninit(&resolver) != 0) return std::unexpected("the resolver's settings can not be read");
  const int servers = resolver.nscount;
  if (!server.empty()) {
    resolver.nsaddr_list[0] = only;
    resolver.nscount = 1;
  }
  std::string answer(NS_MAXMSG, '\0');
  // The search list counts, as for any name: in Kubernetes, `etcd.default.svc` needs it.
  const auto ask = server.empty() ? ::res_nsearch : ::res_nquery;
  const int size =
      ask(&resolver, name.c_str(), ns_c_in, type, reinterpret_cast<unsigned char*>(answer.data()), NS_MAXMSG);
  const int error = resolver.res_h_errno;
  resolver.nscount = servers;  // it frees what it keeps of each
  ::res_nclose(&resolver);
  if (size < 0) {
    return std::unexpected(error == HOST_NOT_FOUND ? "there is no such name"
                           : error == NO_DATA      ? "the name has none"
                           : error == TRY_AGAIN    ? "the DNS server failed, or did not answer"
                                                   : "the name is malformed, or the DNS server refused");
  }
  answer.resize(std::min(answer.size(), static_cast<std::size_t>(size)));
  return answer;
}

// Aliases stand in an answer too, ahead of the records that they lead to.
template <class Visit>
void for_each_record(std::string_view answer, ns_type type, const Visit& visit) {
  ns_msg message{};
  const auto* bytes = reinterpret_cast<const unsigned char*>(answer.data());
  if (answer.size() < NS_HFIXEDSZ || answer.size() > NS_MAXMSG) return;
  if (::ns_initparse(bytes, static_cast<int>(answer.size()), &message) != 0) return;
  for (int i = 0; i < ns_msg_count(message, ns_s_an); ++i) {
    ns_rr record{};
    if (::ns_parserr(&message, ns_s_an, i, &record) != 0) return;
    if (ns_rr_type(record) == type && ns_rr_class(record) == ns_c_in) visit(message, record);
  }
}

// Targets go into URLs and lists, and DNS allows any byte in them. "." says that there is no such service.
bool is_host_name(std::string_view name) {
  return !name.empty() && name != "." &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string_view::npos;
}

}  // namespace

std::vector<Service> services_in(std::string_view answer) {
  std::vector<Service> services;
  for_each_record(answer, ns_t_srv, [&](const ns_msg& message, const ns_rr& record) {
    constexpr int numbers = 6;  // bytes ahead of the target
    const unsigned char* data = ns_rr_rdata(record);
    std::array<char, NS_MAXDNAME> target{};
    if (ns_rr_rdlen(record) <= numbers ||
        ::dn_expand(ns_msg_base(message), ns_msg_end(message), data + numbers, target.data(), NS_MAXDNAME) !=
            ns_rr_rdlen(record) - numbers)
      return;
    // Servers may change the case from one answer to the next, and a member's id follows from its URL.
    for (char& c : target) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    const auto number = [&](std::size_t at) { return static_cast<std::uint16_t>(::ns_get16(data + at)); };
    if (number(4) != 0 && is_host_name(target.data()))
      services.push_back({number(0), number(2), number(4), target.data()});
  });
  std::ranges::sort(services, {}, [](const Service& service) {
    return std::tuple(service.priority, -service.weight, std::string_view(service.target), service.port);
  });
  return services;
}

Dns Dns::usual() {
  const char* named = std::getenv("QUORATE_DNS_SERVER");
  return {named != nullptr ? named : ""};
}

std::expected<std::vector<Service>, std::string> Dns::services(const std::string& name) const {
  const auto answer = query(server, name, ns_t_srv);
  auto found = answer ? services_in(*answer) : std::vector<Service>();
  if (!found.empty()) return found;
  return std::unexpected("no SRV record of " + name + ": " +
                         (answer ? "none names a host and a port" : answer.error()));
}

std::expected<std::vector<std::string>, std::string> Dns::addresses(const std::string& host) const {
  namespace ip = boost::asio::ip;
  boost::system::error_code no_literal;
  const ip::address literal = ip::make_address(host, no_literal);
  if (!no_literal) return std::vector{literal.to_string()};
  std::vector<ip::address> found;
  std::string why = "the name has none";
  if (server.empty()) {
    const auto known = addresses_of(host);
    if (known) found = *known;
    if (!known) why = known.error();
  } else {
    const auto collect = [&]<class Kind>(ns_type type, Kind /*of_address*/) {
      const auto answer = query(server, host, type);
      if (!answer) why = answer.error();
      for_each_record(answer.value_or(""), type, [&](const ns_msg&, const ns_rr& record) {
        typename Kind::bytes_type bytes{};
        if (ns_rr_rdlen(record) != bytes.size()) return;
        std::memcpy(bytes.data(), ns_rr_rdata(record), bytes.size());
        found.emplace_back(Kind(bytes));
      });
    };
    collect(ns_t_a, ip::address_v4());
    collect(ns_t_aaaa, ip::address_v6());
  }
  if (found.empty()) return std::unexpected("no address of " + host + ": " + why);
  std::ranges::stable_partition(found, &ip::address::is_v4);
  std::vector<std::string> texts;
  for (const auto& address : found) texts.push_back(address.to_string());
  return texts;
}

}  // namespace quorate::net
