// Goes through all keys of the ring, page by page, in the order of their places. Every member lists its next
// keys, and the coordinator reads those in front of which all have listed.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include "redis/ring/coordinator.h"

namespace quorate::eventual {

class Walker {
 public:
  static constexpr std::uint32_t rows_of_a_page = 128;  // at each member

  struct Page {
    std::uint64_t from = 0;  // a place
    std::uint32_t rows = rows_of_a_page;
    std::optional<std::uint8_t> database{};  // none: all
    Quorum quorum{};
    bool removes = false;      // the keys that it finds
    bool shapes_only = false;  // excerpts will do
    // The page must have every acknowledged write. Any W members may be the only ones that have a write, be
    // they owners or substitutes. So all members that answer are read, and fewer than W may be missing.
    bool complete = false;
  };
  // `next` is place_count behind the last page. Nothing: too few members have answered. It is never called
  // from within read().
  using Done = std::move_only_function<void(std::span<Access> keys, std::optional<std::uint64_t> next)>;

  Walker(Site& site, const Peers& peers, Coordinator& coordinator)
      : site_(&site), peers_(&peers), coordinator_(&coordinator) {}

  void read(const Page& page, Done done);
  void on(NodeId from, const List& list, bool same_charter);
  void on(NodeId from, const Listed& listed);
  [[nodiscard]] bool may_have_hints() const;  // some member is no owner of some key
  void tend();
  void close() { listings_.clear(); }

 private:
  struct Listing {
    Page page;
    Done done;
    Instant deadline;
    Instant again_at{};
    std::uint64_t version = 0;  // of the charter
    Nodes awaited{};
    Nodes whole{};
    std::uint32_t answers = 0;  // of members that have a place in the ring
    std::set<std::string> keys{};
    std::uint64_t next = place_count;
  };

  void ask(Listing listing);
  [[nodiscard]] bool is_covered(const Listing& listing) const;
  void fetch(Listing listing);

  Site* site_;
  const Peers* peers_;
  Coordinator* coordinator_;
  std::map<std::uint64_t, Listing> listings_;
};

}  // namespace quorate::eventual
