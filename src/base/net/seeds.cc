#include "net/seeds.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <spdlog/spdlog.h>

namespace quorate::net {
namespace {

struct Seed {  // one of the two
  Address address{};
  std::string service{};
};

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

std::expected<Seed, std::string> parse_seed(std::string_view word, bool tls) {
  if (std::ranges::any_of(word, [](unsigned char c) { return c <= ' ' || c == 0x7f; }))
    return std::unexpected("a seed has a blank or a control character in it; put commas between seeds");
  std::string text(word);
  std::ranges::transform(text, text.begin(),
                         [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  if (text == "srv:") return std::unexpected("'srv:' has no name; write srv:_quorate._tcp.example.com");
  // "srv:2380" is a port of the host "srv".
  if (text.starts_with("srv:") && text.find_first_not_of("0123456789", 4) != std::string::npos) {
    if (text.find_first_of(":/", 4) == std::string::npos) return Seed{.service = text.substr(4)};
    return std::unexpected("'" + text + "' must be srv:NAME; the records tell the ports");
  }
  auto address = parse_address(text.contains('%') ? word : text);  // the name of an interface has its case
  if (!address) return std::unexpected(address.error());
  if (!text.contains("://")) address->tls = tls;
  return Seed{.address = *std::move(address)};
}

}  // namespace

std::expected<std::vector<Address>, SeedError> expand_seeds(std::string_view text, bool tls, const Dns& dns) {
  std::vector<Seed> seeds;
  while (!text.empty()) {
    const auto end = std::min(text.find(','), text.size());
    if (const auto word = without_blanks(text.substr(0, end)); !word.empty()) {
      auto seed = parse_seed(word, tls);
      if (!seed) return std::unexpected(SeedError{seed.error()});
      seeds.push_back(*std::move(seed));
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  if (seeds.empty()) return std::unexpected(SeedError{"no seed is named; write HOST:PORT or srv:NAME"});

  std::vector<Address> found;
  std::string missed;
  const auto miss = [&](const std::string& why) { missed += (missed.empty() ? "" : "; ") + why; };
  const auto add = [&](Address address) {
    const auto ips = dns.addresses(address.host);
    if (!ips) return miss(ips.error());
    for (const auto& ip : *ips) {
      address.ip = ip;
      if (std::ranges::find(found, address) == found.end()) found.push_back(address);
    }
  };
  for (const Seed& seed : seeds) {
    if (seed.service.empty()) {
      add(seed.address);
    } else if (const auto services = dns.services(seed.service)) {
      for (const Service& service : *services)
        add({.host = service.target, .port = service.port, .tls = tls});
    } else {
      miss(services.error());
    }
  }
  if (found.empty()) return std::unexpected(SeedError{missed, true});
  if (!missed.empty()) spdlog::warn("some seeds are left out: {}", missed);
  return found;
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

}  // namespace quorate::net
