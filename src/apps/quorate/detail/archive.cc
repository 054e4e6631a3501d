#include "quorate/detail/archive.h"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include <boost/endian/conversion.hpp>
#include <fcntl.h>
#include <unistd.h>
#include <xxhash.h>

#include "core/codec.h"
#include "quorate/detail/host.h"
#include "storage/posix_disk.h"

namespace quorate::embedding {
namespace {

constexpr std::string_view first_line = "quorate pool backup 1\n";
constexpr std::uint64_t largest_part = 1U << 30U;

using PartHead = std::array<unsigned char, 16>;  // the size of a part, and its sum

// Each sum covers all parts so far, so none can be missing or out of place.
std::uint64_t sum_of(std::string_view part, std::uint64_t before) {
  return XXH3_64bits_withSeed(part.data(), part.size(), before);
}

}  // namespace

ArchiveWriter::ArchiveWriter(std::string path)
    : path_(std::move(path)),
      partial_(path_ + ".partXXXXXX"),
      file_(::mkostemp(partial_.data(), O_CLOEXEC)) {}

ArchiveWriter::~ArchiveWriter() {
  if (file_ < 0) return;
  ::close(file_);
  ::unlink(partial_.c_str());
}

Result<> ArchiveWriter::failed() const {
  return invalid(path_ + " can not be written: " + std::generic_category().message(errno));
}

Result<> ArchiveWriter::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(file_, bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return failed();
    if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

Result<> ArchiveWriter::add(const Part& part) {
  if (file_ < 0) return invalid(path_ + " can not be created");
  std::string record(::lseek(file_, 0, SEEK_CUR) == 0 ? first_line : "");
  const Bytes bytes = codec::encode(part);
  PartHead head{};
  boost::endian::store_little_u64(head.data(), bytes.size());
  boost::endian::store_little_u64(head.data() + 8, sum_ = sum_of(bytes.view(), sum_));
  return write(record.append(head.begin(), head.end()).append(bytes.view()));
}

Result<> ArchiveWriter::finish() {
  if (auto added = add(End{}); !added) return added;
  if (::fsync(file_) != 0 || ::rename(partial_.c_str(), path_.c_str()) != 0) return failed();
  const auto synced = storage::sync_directory_at(std::filesystem::absolute(path_).parent_path());
  return synced ? Result<>() : invalid(synced.error().what);
}

Result<> read_archive(const std::string& path, const std::function<Result<>(Part)>& take) {
  std::ifstream file(path, std::ios::binary);
  if (!file) return invalid(path + " can not be read: " + std::generic_category().message(errno));
  std::string bytes(first_line.size(), '\0');
  if (!file.read(bytes.data(), std::ssize(bytes)) || bytes != first_line)
    return invalid(path + " is no backup of a pool, or is of a later release");
  for (std::uint64_t sum = 0;;) {
    PartHead head{};
    if (!file.read(reinterpret_cast<char*>(head.data()), head.size())) break;
    const std::uint64_t size = boost::endian::load_little_u64(head.data());
    if (size > largest_part) break;
    bytes.resize(size);
    if (!file.read(bytes.data(), std::ssize(bytes))) break;
    sum = sum_of(bytes, sum);
    auto part = codec::decode<Part>(Bytes::copy(bytes));
    if (!part || sum != boost::endian::load_little_u64(head.data() + 8)) break;
    if (std::holds_alternative<End>(*part)) return {};
    if (auto taken = take(*std::move(part)); !taken) return taken;
  }
  return invalid(path + " is damaged or cut short");
}

}  // namespace quorate::embedding
