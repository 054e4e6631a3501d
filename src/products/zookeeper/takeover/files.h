// Files as ZooKeeper keeps them: read whole, and as it compressed them.
#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::server::takeover::zookeeper {

// An error names the file.
[[nodiscard]] std::expected<std::string, std::string> read_file(const std::filesystem::path& file);
// What a snapshot named .gz or .snappy holds. Nothing for another name, or if it can not be unpacked.
[[nodiscard]] std::optional<std::string> unpacked(const std::filesystem::path& file, std::string_view bytes);
// Whether a process of this host has it open for writing. Linux tells that only to its owner and to root.
[[nodiscard]] bool being_written(const std::filesystem::path& file);

struct NumberedFile {
  std::int64_t zxid = 0;  // behind the dot, in hex: of a snapshot the last in it, of a log the first
  std::filesystem::path path;
  friend auto operator<=>(const NumberedFile&, const NumberedFile&) = default;
};
// Those named KIND.ZXID, in order.
[[nodiscard]] std::vector<NumberedFile> numbered_files(const std::filesystem::path& directory,
                                                       std::string_view kind);

// Adler-32. `before` is that of the bytes in front of these.
[[nodiscard]] std::int64_t checksum(std::string_view bytes, std::int64_t before = 1);

}  // namespace quorate::server::takeover::zookeeper
