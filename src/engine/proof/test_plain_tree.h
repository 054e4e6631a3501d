// RFC 6962, section 2.1, word for word and without any thrift. Tests judge the real tree by it.
#pragma once

#include <span>
#include <string>

#include "crypto/sha256.h"

namespace quorate::proof::plain {

using Entries = std::span<const std::string>;

inline std::size_t split(std::size_t n) {
  std::size_t k = 1;
  while (2 * k < n) k *= 2;
  return k;
}

inline std::string mth(Entries d) {
  if (d.empty()) return crypto::sha256("");
  if (d.size() == 1) return crypto::sha256('\0' + d[0]);
  const std::size_t k = split(d.size());
  return crypto::sha256('\1' + mth(d.first(k)) + mth(d.subspan(k)));
}

inline std::string path(std::size_t m, Entries d) {
  if (d.size() == 1) return {};
  const std::size_t k = split(d.size());
  return m < k ? path(m, d.first(k)) + mth(d.subspan(k)) : path(m - k, d.subspan(k)) + mth(d.first(k));
}

inline std::string subproof(std::size_t m, Entries d, bool b = true) {
  if (m == d.size()) return b ? std::string() : mth(d);
  const std::size_t k = split(d.size());
  return m <= k ? subproof(m, d.first(k), b) + mth(d.subspan(k))
                : subproof(m - k, d.subspan(k), false) + mth(d.first(k));
}

}  // namespace quorate::proof::plain
