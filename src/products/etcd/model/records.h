// The records of one range within an answer that is given in portions (portions.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/proto/rpc.pb.h"
#include "etcd/model/key_range.h"
#include "etcd/model/portions.h"
#include "etcd/model/store.h"

namespace quorate::models::etcd {

// A part of a range, and the revision that it is read at.
struct Stretch {
  KeyRange range;
  std::int64_t revision = 0;
};

class Records {
 public:
  // `stretches`, in the order of keys, stand for the request's range and revision. `field` is the number of
  // the records in their response.
  Records(const Moment& moment, etcdserverpb::RangeRequest request, std::vector<Stretch> stretches,
          std::uint32_t field);

  [[nodiscard]] bool sorts() const { return sorts_; }
  [[nodiscard]] bool sorts_much() const {  // the queue of a lock is read with a limit of 1
    const bool few = request_.limit() > 0 && request_.limit() <= 100;
    return sorts_ && (!few || request_.sort_target() == etcdserverpb::RangeRequest::VALUE);
  }
  // Both go on until `work` is spent, which counts bytes passed. True at the end.
  bool measure(std::size_t& work);
  bool write(std::size_t& work, std::string& out, std::size_t about, std::size_t most);
  void close_cursor() { scan_.reset(); }

  [[nodiscard]] std::size_t bytes() const { return bytes_; }  // that write() gives
  [[nodiscard]] std::size_t sorted_bytes() const { return sorted_bytes_; }
  [[nodiscard]] bool more() const { return more_; }
  [[nodiscard]] std::int64_t count() const;  // of all keys in the range, once it is measured

 private:
  struct Entry {
    std::string key;
    std::string value;        // if that is what is sorted by
    std::int64_t number = 0;  // likewise
    std::int64_t revision = 0;
    std::size_t bytes = 0;
    [[nodiscard]] std::size_t memory() const { return sizeof(Entry) + key.size() + value.size(); }
  };

  template <class Use>
  bool walk(std::size_t& work, Use use);
  [[nodiscard]] std::int64_t to_scan(std::int64_t revision) const;
  [[nodiscard]] bool passes(std::string_view tail) const;
  [[nodiscard]] bool before(const Entry& a, const Entry& b) const;
  void encode(std::string& out, std::string_view key, std::string_view tail) const;
  bool note(std::string_view key, std::string_view tail);
  void note_sorted(Entry entry, std::string_view tail);
  bool give(std::string_view key, std::string_view tail, std::string& out, std::size_t most);

  const Moment& moment_;
  etcdserverpb::RangeRequest request_;
  std::vector<Stretch> stretches_;
  std::uint32_t field_;
  bool sorts_;
  std::size_t stretch_ = 0;    // where a walk goes on
  std::string next_key_;       // likewise; empty: at the beginning of the stretch
  std::vector<Entry> sorted_;  // while it is measured, a heap with the last on top
  std::optional<Scan> scan_;   // at next_key_
  std::string scratch_;
  std::size_t sorted_bytes_ = 0;
  std::size_t bytes_ = 0;
  std::size_t taken_ = 0;  // records that are part of the answer
  std::size_t given_ = 0;
  std::size_t cut_at_ = 0;  // bytes given of the next record
  std::int64_t seen_ = 0;
  bool more_ = false;
};

}  // namespace quorate::models::etcd
