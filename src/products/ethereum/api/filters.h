// Filters and subscriptions. Both only remember how far they have told, and read the rest from the blocks. So
// a slow client costs no memory, and misses no block.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>

#include "ethereum/api/methods.h"

namespace quorate::api::ethereum {

struct Criteria {
  std::set<Address> emitters;          // empty: anybody
  std::vector<std::set<Hash>> topics;  // for each position; empty: any
  std::optional<std::uint64_t> from;   // nothing: the latest block at the time
  std::optional<std::uint64_t> to;
};

struct Filter {
  enum class Kind : std::uint8_t { logs, block_hashes, headers, arrivals };

  // It tells of what comes after this moment. `criteria` is for logs.
  Filter(const Ledger& ledger, Kind its_kind, const Given& criteria);
  [[nodiscard]] bool behind(const Ledger& ledger) const;

  Kind kind;
  Criteria wanted;
  std::uint64_t next;          // block, or arrival
  std::shared_ptr<void> room;  // that it takes at its port
};

// What the filter has not told yet, or the beginning of that if it is much.
Stepwise<std::vector<std::string>> take_changes(Ledger& ledger, std::shared_ptr<Filter> filter);

[[nodiscard]] std::string new_filter_id();  // that nobody can guess

// Those that clients poll, and the room that they share with subscriptions.
class Filters {
 public:
  [[nodiscard]] std::shared_ptr<void> reserve(const Criteria& criteria);  // until the result is dropped
  [[nodiscard]] std::string add(Filter filter);
  [[nodiscard]] std::shared_ptr<Filter> find(std::string_view id);
  bool remove(std::string_view id) { return all_.erase(std::string(id)) != 0; }

 private:
  struct Kept {
    std::shared_ptr<Filter> filter;
    std::chrono::steady_clock::time_point asked;
  };
  std::map<std::string, Kept, std::less<>> all_;
  std::chrono::steady_clock::time_point swept_;
  std::shared_ptr<std::size_t> taken_ = std::make_shared<std::size_t>(0);
};

}  // namespace quorate::api::ethereum
