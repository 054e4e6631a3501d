// What a replica knows of its links. Every member sends every other a Sounding at intervals, which echoes the
// last one that came from there. So one frame a period tells round trip and loss, and nothing is answered.
#pragma once

#include <bitset>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "core/accrual.h"
#include "replica/common.h"
#include "replica/far/chart.h"

namespace quorate::replica {

// What lasts so long by one clock lasts at least this long by any other.
[[nodiscard]] Duration at_least(Duration time, const replicated_log::Settings& settings);

class Latest {  // of some times
 public:
  explicit Latest(std::size_t most) : most_(most) {}
  void add(Duration time);
  [[nodiscard]] std::size_t count() const { return times_.size(); }
  [[nodiscard]] Duration least() const;
  [[nodiscard]] Duration typical() const;  // the median of the newest few

 private:
  std::size_t most_;
  std::deque<Duration> times_;
};

class Soundings {
 public:
  struct Link {
    static constexpr std::size_t remembered = 25;

    Sounding last;  // that came
    Instant heard = Instant::min();
    Instant confirmed = Instant::min();  // what this node sent then has come back
    Latest trips{remembered};
    Accrual judge{remembered};
    Latest widths{4};         // how long a Ballast took
    std::bitset<128> missed;  // bit 0: the sounding of `last`
    std::uint64_t counted = 0;
    std::uint64_t sent = 0;

    [[nodiscard]] std::uint32_t lost() const;  // as Distance has these two
    [[nodiscard]] std::uint64_t bytes_a_second() const;
    [[nodiscard]] const Distance* seen_from_there(NodeId self) const;
  };

  explicit Soundings(Common& common) : common_(common) {}

  // To all members, or to one. The caller has filled in what it is to say beside the link's own figures.
  void send(const Env& env, const Sounding& told, NodeId only = {});
  // False where it is old, or of no member.
  [[nodiscard]] bool take(const Env& env, NodeId from, Sounding sounding);
  void take(const Env& env, NodeId from, const Ballast& ballast);
  void tell_common(Instant now);  // who is a witness, and which links are narrow

  [[nodiscard]] std::optional<Echo> echo(const Link& link, Instant now) const;
  // The moment of an echo, or one before it, by this node's clock.
  [[nodiscard]] std::optional<Instant> moment_of(const Echo& echo, Instant now) const;

  [[nodiscard]] const std::map<NodeId, Link>& links() const { return links_; }
  [[nodiscard]] const Link* find(NodeId member) const;
  [[nodiscard]] bool heard(const Link& link, Instant now) const;    // lately
  [[nodiscard]] bool carries(const Link& link, Instant now) const;  // both ways
  [[nodiscard]] std::vector<Distance> distances(Instant now) const;
  [[nodiscard]] Chart chart(Instant now, Station own) const;

 private:
  [[nodiscard]] Duration lately(const Link& link) const;
  void measure(Link& link, const Echo& echo, Instant now) const;

  Common& common_;
  std::map<NodeId, Link> links_;
};

}  // namespace quorate::replica
