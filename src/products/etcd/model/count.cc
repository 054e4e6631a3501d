#include "etcd/model/count.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorate::models::etcd {

namespace {

// Cuts the keys of a stretch into runs as they are read, and tells the census.
class Survey {
 public:
  Survey(storage::Census* census, std::int64_t revision, std::string_view from,
         const storage::Census::Advice& advice)
      : census_(census), revision_(revision), advice_(advice), runs_{{Bytes::copy(from), 0}} {}

  // False if it is time to finish before this key: a long stretch is told in parts.
  bool take(std::string_view key, std::size_t units) {
    constexpr std::size_t most_runs = 1024;
    constexpr std::size_t most_bytes = 1U << 20U;
    if (census_ == nullptr) return true;
    if (full()) {
      if (runs_.size() == most_runs || bytes_ >= most_bytes) return false;
      // The shortest text that parts the two keys.
      const auto shared = std::ranges::mismatch(key, last_).in1 - key.begin();
      runs_.push_back({Bytes::copy(key.substr(0, static_cast<std::size_t>(shared) + 1)), 0});
      bytes_ += runs_.back().begin.size();
      run_units_ = 0;
    }
    ++*runs_.back().keys;
    run_units_ += units;
    units_ += units;
    if (full()) last_ = key;
    return true;
  }

  // What is quickly read again is not worth remembering. A hole is: a range may have many of them.
  void finish(std::string_view end) {
    constexpr std::size_t worth = 3;  // runs
    const storage::Stretch& stretch = advice_.stretch;
    const bool much = runs_.size() >= worth || (stretch.uncounted && units_ >= worth * advice_.run_units);
    if (census_ != nullptr && (much || (stretch.hole && end == stretch.end)))
      census_->learn(revision_, std::move(runs_), end);
  }

 private:
  [[nodiscard]] bool full() const {
    return run_units_ >= advice_.run_units && *runs_.back().keys >= advice_.run_keys;
  }

  storage::Census* census_;
  std::int64_t revision_;
  const storage::Census::Advice& advice_;
  std::vector<storage::Run> runs_;
  std::string last_;  // key of a run that is full
  std::size_t run_units_ = 0;
  std::size_t units_ = 0;
  std::size_t bytes_ = 0;
};

// Reads the stretch that begins at `from`, or its front. Tells where it ended.
std::string read_stretch(const View& view, std::int64_t revision, const std::string& from,
                         const storage::Census::Advice& advice, Effort& effort, Pace& pace,
                         std::int64_t& keys) {
  std::string end = advice.stretch.end;
  Survey survey(view.census, revision, from, advice);
  Scan scan(view.reader, {from, end, end.empty() ? KeyRange::Kind::unbounded : KeyRange::Kind::bounded},
            view.scanned(revision), &effort);
  for (bool first = true; scan.valid(); scan.pass(), ++keys, first = false) {
    const std::size_t units = Pace::of_a_row(scan.key().size() + scan.tail().size());
    if ((pace.spent() && !first) || !survey.take(scan.key(), units)) {
      end = scan.key();
      break;
    }
    pace.spend(units);
  }
  if (!effort.spent()) survey.finish(end);
  return end;
}

}  // namespace

bool count_keys(const View& view, std::int64_t revision, KeyRange& range, Pace& pace, std::int64_t& keys) {
  Effort unbounded(SIZE_MAX, SIZE_MAX);
  Effort& effort = view.effort != nullptr ? *view.effort : unbounded;
  const std::string& end = range.end;
  while (storage::lies_before(range.begin, end) && !effort.spent()) {
    if (pace.spent()) return false;
    const storage::Census::Advice advice = view.census != nullptr
                                               ? view.census->front(revision, range.begin, end)
                                               : storage::Census::Advice{{end, std::nullopt}};
    pace.spend(advice.units);
    effort.pass(advice.units * Effort::bytes_a_unit);
    keys += advice.stretch.keys.value_or(0);
    std::string reached = advice.stretch.keys
                              ? advice.stretch.end
                              : read_stretch(view, revision, range.begin, advice, effort, pace, keys);
    if (reached == end) break;
    range.begin = std::move(reached);
  }
  return true;
}

}  // namespace quorate::models::etcd
