// The label of a backup file says what the file is a backup of. It is placed where earlier releases and
// etcd's tools do not look, so they read a labelled file like any other (docs/design/formats.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "core/ids.h"
#include "storage/disk.h"

namespace quorate::backup {

struct Label {
  std::string keyspace{};
  std::string model{};
  std::string protocol{};
  ClusterId cluster{};
  // How far the backup reaches: the index of the last log entry, the number of the last final block of a
  // chain, or the round of a keyspace by gossip.
  std::uint64_t position = 0;
  std::int64_t time = 0;  // when the backup began, in seconds since 1970
  // No quorum has confirmed that the backup holds every write that was acknowledged before it began.
  bool may_be_behind = false;
  friend bool operator==(const Label&, const Label&) = default;
};

[[nodiscard]] std::int64_t unix_seconds();
[[nodiscard]] std::string utc_text(std::int64_t seconds);  // "2026-03-01T02:00:00Z"

// A file in etcd's format has its label in the unused part of its first page. bbolt clears that part when it
// writes the page again, so the label does not outlive a restore by etcd.
inline constexpr std::size_t label_offset = 1024;
inline constexpr std::size_t label_bytes = 3072;
[[nodiscard]] std::string encode(const Label& label);  // exactly label_bytes, padded with zeroes

// A file of rows has its label in a page that follows the rows. That page ends with a copy of the last bytes
// of the rows, which hold their count, because a reader looks for the count at the end of the file.
inline constexpr std::size_t row_count_bytes = 8;
[[nodiscard]] std::string label_page(const Label& label, std::string_view row_count);

// Returns no label for a file of etcd or of a release before 0.4, and an error for one that can not be read.
[[nodiscard]] std::expected<std::optional<Label>, std::string> read_label(storage::File& file);

}  // namespace quorate::backup
