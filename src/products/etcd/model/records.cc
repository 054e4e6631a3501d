#include "etcd/model/records.h"

#include <algorithm>
#include <utility>

#include "etcd/model/read.h"
#include "etcd/model/wire.h"

namespace quorate::models::etcd {

using etcdserverpb::RangeRequest;

namespace {

void spend(std::size_t& work, std::string_view tail) {
  constexpr std::size_t of_a_row = 512;
  work -= std::min(work, of_a_row + tail.size());
}

}  // namespace

Records::Records(const Moment& moment, RangeRequest request, std::vector<Stretch> stretches,
                 std::uint32_t field)
    : moment_(moment),
      request_(std::move(request)),
      stretches_(std::move(stretches)),
      field_(field),
      sorts_(!request_.count_only() && (request_.sort_target() != RangeRequest::KEY ||
                                        request_.sort_order() == RangeRequest::DESCEND)) {}

std::int64_t Records::to_scan(std::int64_t revision) const {
  return moment_.settled && revision == moment_.revision ? 0 : revision;
}

// True at the end of the range. Where `use` says no, the walk stops, and the next one begins at that row. A
// cursor holds the engine's memory for as long as the client takes, so it stays open only in the past. There
// a new one would pass all keys that were deleted since, each time.
template <class Use>
bool Records::walk(std::size_t& work, Use use) {
  for (; stretch_ < stretches_.size(); ++stretch_, next_key_.clear(), scan_.reset()) {
    KeyRange range = stretches_[stretch_].range;
    if (!next_key_.empty()) range.begin = next_key_;
    const std::int64_t revision = to_scan(stretches_[stretch_].revision);
    if (!scan_) scan_.emplace(*moment_.rows, std::move(range), revision);
    for (; scan_->valid(); scan_->next()) {
      if (work == 0 || !use(scan_->key(), scan_->tail())) {
        next_key_ = scan_->key();
        if (revision == 0) scan_.reset();
        return false;
      }
      spend(work, scan_->tail());
    }
  }
  return true;
}

bool Records::passes(std::string_view tail) const {
  const Record record = decode_tail(tail);
  const auto within = [](std::int64_t revision, std::int64_t least, std::int64_t most) {
    return (least == 0 || revision >= least) && (most == 0 || revision <= most);
  };
  return within(record.mod, request_.min_mod_revision(), request_.max_mod_revision()) &&
         within(record.create, request_.min_create_revision(), request_.max_create_revision());
}

// Ties are broken by key, as in every other answer.
bool Records::before(const Entry& a, const Entry& b) const {
  const auto target = request_.sort_target();
  const auto order = target == RangeRequest::KEY     ? a.key <=> b.key
                     : target == RangeRequest::VALUE ? a.value <=> b.value
                                                     : a.number <=> b.number;
  if (order == 0) return a.key < b.key;
  return request_.sort_order() == RangeRequest::DESCEND ? order > 0 : order < 0;
}

void Records::encode(std::string& out, std::string_view key, std::string_view tail) const {
  if (!request_.keys_only()) return append_key_value(out, field_, key, tail);
  Record record = decode_tail(tail);
  record.value = {};
  append_key_value(out, field_, key, encode_tail(record));
}

bool Records::measure(std::size_t& work) {
  const auto use = [this](std::string_view key, std::string_view tail) { return note(key, tail); };
  const bool over = request_.count_only() || walk(work, use) || (more_ && !sorts_);
  std::string().swap(scratch_);
  if (!over) return false;
  std::ranges::sort(sorted_, [this](const Entry& a, const Entry& b) { return before(a, b); });
  stretch_ = 0;
  scan_.reset();
  next_key_.clear();
  return true;
}

bool Records::note(std::string_view key, std::string_view tail) {
  ++seen_;
  if (!passes(tail)) return true;
  more_ = request_.limit() > 0 && std::cmp_equal(taken_, request_.limit());
  if (more_ && !sorts_) return false;
  scratch_.clear();
  encode(scratch_, key, tail);
  bytes_ += scratch_.size();
  ++taken_;
  if (sorts_) note_sorted({std::string(key), {}, 0, stretches_[stretch_].revision, scratch_.size()}, tail);
  return true;
}

void Records::note_sorted(Entry entry, std::string_view tail) {
  const Record record = decode_tail(tail);
  switch (request_.sort_target()) {
    case RangeRequest::VERSION: entry.number = record.version; break;
    case RangeRequest::CREATE: entry.number = record.create; break;
    case RangeRequest::MOD: entry.number = record.mod; break;
    case RangeRequest::VALUE: entry.value = record.value; break;
    default: break;
  }
  const auto order = [this](const Entry& a, const Entry& b) { return before(a, b); };
  sorted_bytes_ += entry.memory();
  sorted_.push_back(std::move(entry));
  std::ranges::push_heap(sorted_, order);
  if (!more_) return;
  std::ranges::pop_heap(sorted_, order);
  sorted_bytes_ -= sorted_.back().memory();
  bytes_ -= sorted_.back().bytes;
  --taken_;
  sorted_.pop_back();
}

std::int64_t Records::count() const {
  if (!request_.count_only() && (sorts_ || !more_)) return seen_;
  std::int64_t keys = 0;
  for (const auto& [range, revision] : stretches_) {
    RangeRequest counting;
    counting.set_key(range.begin);
    counting.set_range_end(range.kind == KeyRange::Kind::unbounded ? std::string(1, '\0') : range.end);
    counting.set_revision(revision);
    counting.set_count_only(true);
    std::string body;
    read_range(counting,
               View{*moment_.rows, moment_.revision, moment_.compacted, nullptr, moment_.settled,
                    moment_.census.get()},
               body);
    for (wire::Fields fields(body); fields.next();) keys += fields.integer();  // its one field
  }
  return keys;
}

// False if only a part of the record fits.
bool Records::give(std::string_view key, std::string_view tail, std::string& out, std::size_t most) {
  const std::size_t begins = out.size();
  encode(out, key, tail);
  out.erase(begins, cut_at_);
  if (out.size() > most) {
    out.resize(most);
    cut_at_ += most - begins;
    return false;
  }
  cut_at_ = 0;
  ++given_;
  return true;
}

bool Records::write(std::size_t& work, std::string& out, std::size_t about, std::size_t most) {
  const auto wanted = [&] { return given_ < taken_ && out.size() < about; };
  if (!sorts_ && wanted()) {
    walk(work, [&](std::string_view key, std::string_view tail) {
      return wanted() && (!passes(tail) || give(key, tail, out, most));
    });
  }
  while (sorts_ && work != 0 && wanted()) {
    const Entry& entry = sorted_[given_];
    const Scan scan(*moment_.rows, KeyRange::of(entry.key, {}), to_scan(entry.revision));
    spend(work, scan.tail());
    give(entry.key, scan.tail(), out, most);
  }
  if (given_ == taken_) scan_.reset();
  return given_ == taken_;
}

}  // namespace quorate::models::etcd
