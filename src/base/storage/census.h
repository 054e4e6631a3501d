// What a node remembers of the keys that its readers have counted, so that it need not read them again
// (docs/adr/0016-counts-are-remembered.md). It is no part of the state: answers are the same without it.
// Any thread may use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "storage/runs.h"

namespace quorate::storage {

struct CensusLimits {
  std::size_t run_units = 64;             // the work to read a run (models/pace.h), while memory allows
  std::size_t runs_bytes = 6U << 20U;     // of one revision
  std::size_t journal_bytes = 4U << 20U;  // of the latest births and deaths
  std::size_t revisions = 16;             // earlier ones whose runs are kept
};

class Census {
 public:
  // `revision`: of the store now. Every later birth and death must be told, in order.
  explicit Census(std::int64_t revision, CensusLimits limits = {})
      : limits_(limits), changed_(revision), journal_after_(revision) {}

  void born(std::int64_t revision, std::string_view key) { change(revision, key, 1); }
  void died(std::int64_t revision, std::string_view key) { change(revision, key, -1); }

  struct Advice {
    Stretch stretch;
    // Who reads the stretch ends a run where it has both so many keys and so many units of work.
    std::int64_t run_keys = 0;
    std::size_t run_units = 0;
    std::size_t units = 0;  // that this advice took
  };
  // The front of [from, end) at `revision`. A revision that is being made has the changes so far.
  Advice front(std::int64_t revision, std::string_view from, std::string_view end);
  // A reader has counted these runs, which reach up to `end`.
  void learn(std::int64_t revision, std::vector<Run> runs, std::string_view end);

  [[nodiscard]] std::size_t bytes() const;  // of the journal and the runs of now

 private:
  struct Entry {
    std::int64_t revision;
    std::int64_t keys;
    std::string key;
    [[nodiscard]] std::size_t bytes() const { return sizeof(Entry) + key.size(); }
  };
  struct Earlier {
    std::int64_t revision;
    Runs runs;
    bool complete = true;  // it has all that the runs of now have learnt
  };
  using Journal = std::deque<Entry>;

  void change(std::int64_t revision, std::string_view key, std::int64_t keys);
  [[nodiscard]] Journal::const_iterator after(std::int64_t revision) const;
  Runs& runs_at(std::int64_t revision, std::size_t& units);
  Runs derive(std::int64_t revision, std::size_t& units) const;
  void enter(Runs& into, const std::vector<Run>& runs, std::string_view end) const;

  const CensusLimits limits_;
  mutable std::mutex mutex_;
  bool asked_ = false;  // until then, writers have nothing to keep up
  Runs now_;
  std::int64_t changed_;        // the revision of the last birth or death
  std::int64_t journal_after_;  // the journal has all of later revisions
  Journal journal_;
  std::size_t journal_bytes_ = 0;
  std::list<Earlier> earlier_;  // the last used first
};

}  // namespace quorate::storage
