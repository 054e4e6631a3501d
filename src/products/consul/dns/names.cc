#include "consul/dns/names.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <span>

#include <arpa/inet.h>

namespace quorate::api::dns {
namespace {

using Kind = Meaning::Kind;
using Parts = std::span<const std::string_view>;
using models::consul::lower;

std::string joined(Parts parts) {
  std::string text;
  for (const auto part : parts) text.append(text.empty() ? "" : ".").append(part);
  return text;
}

std::string bytes_of_hex(std::string_view digits) {
  if (digits.size() != 8 && digits.size() != 32) return {};
  std::string bytes;
  for (const char* at = digits.data(); at != digits.data() + digits.size(); at += 2) {
    unsigned char byte = 0;
    if (std::from_chars(at, at + 2, byte, 16).ptr != at + 2) return {};
    bytes += static_cast<char>(byte);
  }
  return bytes;
}

// RFC 1035 §3.5, RFC 3596 §2.5
Meaning reverse_meaning(Labels labels) {
  std::ranges::reverse(labels);
  std::string bytes;
  if (labels.size() == 6 && labels[0] == "arpa" && labels[1] == "in-addr") {
    bytes = address_bytes(joined(Parts(labels).subspan(2)));
  } else if (labels.size() == 34 && labels[0] == "arpa" && labels[1] == "ip6") {
    std::string digits;
    for (const auto label : Parts(labels).subspan(2)) digits += label;
    bytes = bytes_of_hex(digits);
  }
  if (bytes.empty()) return {Kind::foreign};
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(bytes.size() == 4 ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size());
  return {Kind::reverse, text.data()};
}

Meaning meaning_below(std::string_view kind, Parts parts) {
  if (parts.empty()) return {Kind::branch};
  if (kind == "node") return {Kind::node, joined(parts)};
  if (kind == "addr") {
    std::string bytes = parts.size() == 1 ? bytes_of_hex(parts[0]) : "";
    return {bytes.empty() ? Kind::nothing : Kind::address, std::move(bytes)};
  }
  const bool rfc2782 = parts.size() == 2 && parts[0].starts_with('_') && parts[1].starts_with('_');
  if (parts.size() == 1 && parts[0].starts_with('_')) return {Kind::branch};
  if (kind == "query") return {Kind::query, rfc2782 ? std::string(parts[0].substr(1)) : joined(parts)};
  if (!rfc2782) return {Kind::service, std::string(parts.back()), joined(parts.first(parts.size() - 1))};
  return {Kind::service, std::string(parts[0].substr(1)),
          std::string(parts[1] == "_tcp" ? "" : parts[1].substr(1))};
}

}  // namespace

std::string address_bytes(const std::string& text) {
  std::array<char, 16> bytes{};
  if (text.contains('\0')) return {};
  if (::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return {bytes.data(), 4};
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) != 1) return {};
  const std::string_view all(bytes.data(), bytes.size());
  return std::string(all.starts_with(std::string_view("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12)) ? all.substr(12)
                                                                                           : all);
}

Zone::Zone(const Settings& settings) : datacenter_(lower(settings.datacenter)) {
  const std::string domain = lower(settings.domain.substr(settings.domain.starts_with('.') ? 1 : 0));
  suffix_ = "." + datacenter_ + "." + domain;
  apex_ = name_of(domain).value_or("");
}

bool Zone::valid() const {
  return !datacenter_.contains('.') && name(std::string(32, '0'), "addr").has_value();
}

std::optional<Name> Zone::name(std::string_view subject, std::string_view kind) const {
  const std::string text = std::string(subject).append(".").append(kind) + suffix_;
  const auto fits = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.'; };
  return std::ranges::all_of(text, fits) ? name_of(text) : std::nullopt;
}

Name Zone::name_of_address(std::string_view bytes) const {
  std::string digits;
  for (const unsigned char byte : bytes)
    digits += {"0123456789abcdef"[byte >> 4U], "0123456789abcdef"[byte & 15U]};
  return name(digits, "addr").value_or(apex_);
}

Meaning Zone::meaning(std::string_view name) const {
  const std::string folded = lower(name);  // no length of a label is a letter
  Labels labels = labels_of(folded);
  const auto domain = std::ranges::find_if(labels, [&](std::string_view label) {
    return std::string_view(label.data() - 1, folded.data() + folded.size()) == apex_;
  });
  if (domain == labels.end()) return reverse_meaning(std::move(labels));
  Parts parts(labels.begin(), domain);
  if (parts.empty()) return {Kind::apex};

  const auto is_kind = [](std::string_view label) {
    return label == "service" || label == "node" || label == "query" || label == "addr";
  };
  const auto begins_names = [&](std::string_view label) { return is_kind(label) || label.starts_with('_'); };
  if (!begins_names(parts.back())) {  // then it is a datacenter
    const bool ours = parts.back() == datacenter_;
    parts = parts.first(parts.size() - 1);
    if (parts.empty()) return {ours ? Kind::branch : Kind::nothing};
    if (!begins_names(parts.back())) return {Kind::nothing};
    if (!ours) return {Kind::foreign};
  }
  if (!is_kind(parts.back())) return meaning_below("service", parts);  // _web._tcp.consul
  return meaning_below(parts.back(), parts.first(parts.size() - 1));
}

}  // namespace quorate::api::dns
