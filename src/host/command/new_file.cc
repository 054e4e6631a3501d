#include "command/new_file.h"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "command/command.h"

namespace quorate::cli {

NewFile::NewFile(std::string path) : path_(std::move(path)), part_(path_ + ".part") {
  fd_ = open(part_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd_ < 0) fail("create");
}

NewFile::~NewFile() {
  if (fd_ < 0) return;
  close(fd_);
  unlink(part_.c_str());
}

void NewFile::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const auto n = ::write(fd_, bytes.data(), bytes.size());
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) fail("write");
    bytes.remove_prefix(static_cast<std::size_t>(n));
  }
}

void NewFile::publish() {
  if (fsync(fd_) != 0) fail("flush");
  if (std::rename(part_.c_str(), path_.c_str()) != 0) fail("rename");
  close(fd_);
  fd_ = -1;
}

void NewFile::fail(std::string_view what) const {
  throw Failure{kIo, fmt::format("cannot {} {}: {}", what, part_, std::strerror(errno))};
}

}  // namespace quorate::cli
