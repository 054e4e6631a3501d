// What a node knows of all keys, and in short: a checksum for each of some buckets, so that two nodes find
// out where they differ without telling all they know.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/dissemination.h"

namespace quorate::epidemic {

using dissemination::Stamp;

// An erased one is a death certificate (Demers et al., §2): without it an old copy would come back.
struct Item {
  Bytes key;
  Bytes value;
  bool erased = false;
  Stamp stamp;
};
struct Version {
  Bytes key;
  Stamp stamp;
};
BOOST_DESCRIBE_STRUCT(Item, (), (key, value, erased, stamp))
BOOST_DESCRIBE_STRUCT(Version, (), (key, stamp))

class Database {
 public:
  static constexpr std::size_t buckets = 64;
  using Summary = std::vector<std::uint64_t>;  // of each bucket

  struct Known {
    Item item;
    Instant heard;
    bool dormant = false;  // a death certificate that is kept for the case of an old copy
  };

  // True if it is news: newer than what was known.
  bool take(const Item& item, Instant now);
  void forget(const std::string& key);
  // A dormant death certificate is no part of the summary; one that met an older copy is again.
  void lay_down(Known& certificate);
  bool awaken(const std::string& key, const Stamp& copy, Instant now);

  [[nodiscard]] const Known* find(const Bytes& key) const;
  [[nodiscard]] const std::map<std::string, Known>& all() const { return known_; }
  [[nodiscard]] std::map<std::string, Known>& all() { return known_; }
  [[nodiscard]] const Summary& summary() const { return sums_; }
  [[nodiscard]] std::vector<Version> versions(const std::vector<std::uint64_t>& of_buckets) const;
  [[nodiscard]] std::uint64_t newest() const { return newest_; }  // count of a stamp

  static std::size_t bucket_of(const std::string& key);

 private:
  void mix(const Item& item);

  std::map<std::string, Known> known_;
  Summary sums_ = Summary(buckets);
  std::uint64_t newest_ = 0;
};

}  // namespace quorate::epidemic
