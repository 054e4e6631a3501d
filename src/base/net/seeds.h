// The nodes that a new node asks to be let in: what `--join` names.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "net/address.h"
#include "net/dns.h"

namespace quorate::net {

struct SeedError {
  std::string words;
  bool passing = false;  // the text is right and no name was found: a later look-up may find one
};

// `text` is a list with commas of HOST:PORT, http://HOST:PORT, https://HOST:PORT and srv:NAME. `tls` counts
// where no scheme is written. A name gives one address for each of its A and AAAA records: `host` stays the
// name, which a certificate must have, and `ip` is dialled. The order is that of the text, without repeats.
// Names that are not found are logged and left out, unless none is found. Blocks.
[[nodiscard]] std::expected<std::vector<Address>, SeedError> expand_seeds(std::string_view text, bool tls,
                                                                          const Dns& dns = Dns::usual());

[[nodiscard]] bool is_loopback(const std::string& host);

}  // namespace quorate::net
