#include "consul/api/checks/targets.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include <boost/asio/ip/address.hpp>

namespace quorate::api::checks {
namespace {

namespace ip = boost::asio::ip;
using Range = Targets::Range;
using Octets = std::array<std::uint8_t, 16>;

constexpr unsigned kMappedBits = 96;
constexpr Range kMapped{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, kMappedBits};
constexpr Range kTranslated{{0, 0x64, 0xff, 0x9b}, kMappedBits};  // RFC 6052 §2.1
constexpr std::array kLinkLocal = {
    Range{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 169, 254}, kMappedBits + 16}, Range{{0xfe, 0x80}, 10}};

bool holds(const Range& range, const Octets& address) {
  for (unsigned bit = 0; bit < range.bits; ++bit) {
    if (((range.first[bit / 8] ^ address[bit / 8]) & (0x80U >> (bit % 8))) != 0) return false;
  }
  return true;
}

bool link_local(const Range& range) {
  return std::ranges::any_of(
      kLinkLocal, [&](const Range& local) { return range.bits >= local.bits && holds(local, range.first); });
}

Octets octets_of(const ip::address& address) {
  return (address.is_v4() ? ip::make_address_v6(ip::v4_mapped, address.to_v4()) : address.to_v6()).to_bytes();
}

// Where a connection to the address arrives.
Octets destination_of(const ip::address& address) {
  Octets octets = octets_of(address);
  if (holds(kTranslated, octets)) std::copy_n(kMapped.first.begin(), kMappedBits / 8, octets.begin());
  if (octets == kMapped.first) return octets_of(ip::address_v4::loopback());
  return octets == Octets{} ? octets_of(ip::address_v6::loopback()) : octets;
}

std::optional<Range> parse_range(std::string_view text) {
  const auto slash = text.find('/');
  boost::system::error_code error;
  const auto address = ip::make_address(std::string(text.substr(0, slash)), error);
  if (error) return std::nullopt;
  const unsigned most = address.is_v4() ? 32 : 128;
  unsigned bits = most;
  if (slash != std::string_view::npos) {
    const char* end = text.data() + text.size();
    const auto read = std::from_chars(text.data() + slash + 1, end, bits);
    if (read.ec != std::errc() || read.ptr != end || bits > most) return std::nullopt;
  }
  return Range{octets_of(address), bits + 128 - most};
}

}  // namespace

std::expected<Targets, std::string> Targets::parse(const std::vector<std::string>& entries) {
  Targets targets;
  for (std::string_view entry : entries) {
    entry.remove_prefix(std::min(entry.size(), entry.find_first_not_of(" \t")));
    entry = entry.substr(0, entry.find_last_not_of(" \t") + 1);
    const auto range = parse_range(entry);
    if (!range) {
      return std::unexpected("'" + std::string(entry) +
                             "' is no address or network; write it like 127.0.0.1, 10.0.0.0/8 or fd00::/8");
    }
    targets.ranges_.push_back(*range);
  }
  return targets;
}

bool Targets::allows(const ip::address& address) const {
  const Octets octets = destination_of(address);
  const bool guarded = link_local({octets, 128});
  if (ranges_.empty()) return !guarded;
  const bool v4 = holds(kMapped, octets);
  return std::ranges::any_of(ranges_, [&](const Range& range) {
    // ::/0 means all of IPv6, although IPv4 is kept within it here.
    return holds(range, octets) && (!v4 || range.bits >= kMappedBits) && (!guarded || link_local(range));
  });
}

}  // namespace quorate::api::checks
