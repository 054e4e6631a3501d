#include "zookeeper/takeover/files.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <fstream>

#include <fcntl.h>
#include <linux/magic.h>
#include <snappy.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <zlib.h>

#include "zookeeper/model/jute.h"

namespace quorate::server::takeover::zookeeper {

namespace {

namespace fs = std::filesystem;

std::optional<std::string> inflated(std::string_view packed) {
  constexpr int with_gzip_header = 15 + 16;
  z_stream stream{};
  if (inflateInit2(&stream, with_gzip_header) != Z_OK) return std::nullopt;
  std::string out;
  std::string part(std::size_t{1} << 20U, '\0');
  int state = Z_OK;
  while (state == Z_OK) {
    if (stream.avail_in == 0) {
      const std::size_t next = std::min(packed.size(), std::size_t{1} << 30U);
      if (next == 0) break;  // cut off
      stream.next_in =
          reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));  // zlib does not write there
      stream.avail_in = static_cast<uInt>(next);
      packed.remove_prefix(next);
    }
    stream.next_out = reinterpret_cast<Bytef*>(part.data());
    stream.avail_out = static_cast<uInt>(part.size());
    state = inflate(&stream, Z_NO_FLUSH);
    out.append(part, 0, part.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  return state == Z_STREAM_END ? std::optional(std::move(out)) : std::nullopt;
}

// The frames of snappy-java: a magic word, two versions, then each block behind its length.
std::optional<std::string> unsnapped(std::string_view packed) {
  constexpr std::string_view magic("\x82SNAPPY\0", 8);
  if (!packed.starts_with(magic)) return std::nullopt;
  models::znode::jute::Reader in(packed.substr(magic.size()));
  in.int32();
  in.int32();
  std::string out;
  std::string block;
  while (in.ok() && !in.left().empty()) {
    const std::string_view next = in.text();
    if (!in.ok() || !snappy::Uncompress(next.data(), next.size(), &block)) return std::nullopt;
    out += block;
  }
  return in.ok() ? std::optional(std::move(out)) : std::nullopt;
}

}  // namespace

std::expected<std::string, std::string> read_file(const fs::path& file) {
  std::error_code error;
  const auto size = fs::file_size(file, error);
  if (error) return std::unexpected(file.string() + ": " + error.message());
  std::string bytes(size, '\0');
  std::ifstream in(file, std::ios::binary);
  if (!in || !in.read(bytes.data(), static_cast<std::streamsize>(size)))
    return std::unexpected(file.string() + ": it can not be read: " + std::strerror(errno));
  return bytes;
}

std::optional<std::string> unpacked(const fs::path& file, std::string_view bytes) {
  if (file.extension() == ".gz") return inflated(bytes);
  return file.extension() == ".snappy" ? unsnapped(bytes) : std::nullopt;
}

// ZooKeeper locks nothing. But the kernel refuses a lease for reading while a file has a writer (fcntl(2)).
bool being_written(const fs::path& file) {
  const int descriptor = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return false;
  ::fcntl(descriptor, F_SETSIG, SIGURG);  // the usual signal for a broken lease would end this process
  const bool refused = ::fcntl(descriptor, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
  // NFS refuses it also where the server has not delegated the file.
  struct statfs system{};
  const bool remote = ::fstatfs(descriptor, &system) == 0 && system.f_type == NFS_SUPER_MAGIC;
  ::close(descriptor);
  return refused && !remote;
}

std::vector<NumberedFile> numbered_files(const fs::path& directory, std::string_view kind) {
  std::vector<NumberedFile> found;
  std::error_code error;
  fs::directory_iterator file(directory, error);
  for (const fs::directory_iterator end; !error && file != end; file.increment(error)) {
    const std::string name = file->path().filename().string();
    if (!name.starts_with(kind) || name.size() <= kind.size() + 1 || name[kind.size()] != '.') continue;
    const char* digits = name.data() + kind.size() + 1;
    std::uint64_t zxid = 0;
    const auto [end_of_number, wrong] = std::from_chars(digits, name.data() + name.size(), zxid, 16);
    const bool whole = end_of_number == name.data() + name.size() || *end_of_number == '.';
    if (wrong == std::errc() && whole) found.push_back({static_cast<std::int64_t>(zxid), file->path()});
  }
  std::ranges::sort(found);
  return found;
}

std::int64_t checksum(std::string_view bytes, std::int64_t before) {
  return static_cast<std::int64_t>(
      adler32_z(static_cast<uLong>(before), reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

}  // namespace quorate::server::takeover::zookeeper
