// Requests and responses for tests. The C library reads the responses, so it judges our wire format.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <resolv.h>

#include "consul/dns/wire.h"

namespace quorate::api::dns::testing {

inline std::string question(std::string_view name, Type type, std::uint16_t edns_size = 0) {
  std::string packet;
  for (const unsigned word : {7U, 0x100U, 1U, 0U, 0U, edns_size != 0 ? 1U : 0U}) append16(packet, word);
  packet += name_of(name).value();
  append16(packet, static_cast<std::size_t>(type));
  append16(packet, 1);
  if (edns_size == 0) return packet;
  packet += '\0';
  for (const unsigned word : {41U, unsigned{edns_size}, 0U, 0U, 0U}) append16(packet, word);
  return packet;
}

struct Reading {
  int code = 0;
  bool truncated = false;
  // "owner TTL TYPE data", without OPT.
  std::vector<std::string> answer, authority, additional;
};

inline std::optional<std::string> text_of(const ns_msg& message, const ns_rr& record) {
  std::array<char, NS_MAXDNAME> text{};
  const auto name = [&](const std::string& before, int skipped) -> std::optional<std::string> {
    if (dn_expand(ns_msg_base(message), ns_msg_end(message), record.rdata + skipped, text.data(),
                  text.size()) < 0)
      return std::nullopt;
    return before + text.data();
  };
  const auto number = [&](int at) {
    return std::to_string(record.rdata[at] * 256 + record.rdata[at + 1]) + " ";
  };
  switch (record.type) {
    case ns_t_a: return "A " + std::string(inet_ntop(AF_INET, record.rdata, text.data(), text.size()));
    case ns_t_aaaa: return "AAAA " + std::string(inet_ntop(AF_INET6, record.rdata, text.data(), text.size()));
    case ns_t_srv: return name("SRV " + number(0) + number(2) + number(4), 6);
    case ns_t_cname: return name("CNAME ", 0);
    case ns_t_ptr: return name("PTR ", 0);
    case ns_t_ns: return name("NS ", 0);
    case ns_t_soa: return name("SOA ", 0);
    case ns_t_txt: return "TXT " + std::string(record.rdata + 1, record.rdata + 1 + record.rdata[0]);
    default: return std::nullopt;
  }
}

// Nothing: it is malformed.
inline std::optional<Reading> read_response(std::string_view packet) {
  ns_msg message;
  if (ns_initparse(reinterpret_cast<const unsigned char*>(packet.data()), static_cast<int>(packet.size()),
                   &message) != 0)
    return std::nullopt;
  Reading reading{ns_msg_getflag(message, ns_f_rcode), ns_msg_getflag(message, ns_f_tc) != 0, {}, {}, {}};
  for (const auto& [section, lines] :
       {std::pair{ns_s_an, &reading.answer}, {ns_s_ns, &reading.authority}, {ns_s_ar, &reading.additional}}) {
    for (int i = 0; i < ns_msg_count(message, section); ++i) {
      ns_rr record;
      if (ns_parserr(&message, section, i, &record) != 0) return std::nullopt;
      if (record.type == ns_t_opt) {
        reading.code |= static_cast<int>(record.ttl >> 24U << 4U);
        continue;
      }
      const auto text = text_of(message, record);
      if (!text) return std::nullopt;
      lines->push_back(record.name + (" " + std::to_string(record.ttl)) + " " + *text);
    }
  }
  return reading;
}

}  // namespace quorate::api::dns::testing
