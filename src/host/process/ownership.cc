#include "process/ownership.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <functional>
#include <memory>
#include <string_view>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/wal_format.h"

namespace quorate::server {
namespace {

namespace fs = std::filesystem;

// Others' files in the same directory keep their owner: etcd's data, a configuration, lost+found.
bool is_of_a_node(std::string_view name) {
  namespace wal = storage::wal;
  constexpr std::string_view names[] = {"LOCK",       "identity",    "log",         "state",
                                        "restoring",  "node.key",    "member.keys", "foreign-files",
                                        "fixtures",   "old-cluster", "pool.seed",   "starts",
                                        "peer-marks", "outdated",    "last-stop"};
  return std::ranges::count(names, name) != 0 || name.starts_with("new-cluster.") ||
         name.starts_with("recovered-") || wal::parse_segment_name(name) || wal::parse_spare_name(name) ||
         wal::parse_newest_name(name) || wal::parse_damaged_name(name);
}

// The owner may change the tree meanwhile. So each file is held by a descriptor, and no link is followed:
// else root could be made to give any file away.
struct Giving {
  uid_t user;
  gid_t group;
  int error = 0;

  // `within` gets the descriptor of a directory, before that is given away.
  void give(int directory, const char* name, const std::function<void(int)>& within) {
    const int file = ::openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (file < 0) return;
    struct stat status{};
    if (::fstat(file, &status) == 0) {
      if (S_ISDIR(status.st_mode)) within(file);
      const bool plain = S_ISDIR(status.st_mode) || (S_ISREG(status.st_mode) && status.st_nlink == 1);
      if (plain && status.st_uid == 0 && ::fchownat(file, "", user, group, AT_EMPTY_PATH) != 0) error = errno;
    }
    ::close(file);
  }

  void give_entries(int directory, bool only_the_nodes) {
    const int readable = ::openat(directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (readable < 0) return;
    const std::unique_ptr<DIR, int (*)(DIR*)> entries(::fdopendir(readable), ::closedir);
    if (!entries) return (void)::close(readable);
    while (const dirent* entry = ::readdir(entries.get())) {
      const std::string_view name = entry->d_name;
      if (only_the_nodes ? is_of_a_node(name) : name != "." && name != "..")
        give(directory, entry->d_name, [this](int below) { give_entries(below, false); });
    }
  }

  // The directories on the way, and the node's files at its end.
  void give_along(int directory, fs::path::iterator next, const fs::path::iterator& end) {
    if (next == end || next->empty() || *next == ".") return give_entries(directory, true);
    give(directory, next->c_str(), [&](int below) { give_along(below, std::next(next), end); });
  }
};

}  // namespace

OwnerKeeper::Place OwnerKeeper::look_at(const std::string& directory) {
  std::error_code ignored;
  const fs::path whole = fs::weakly_canonical(fs::absolute(directory, ignored), ignored);
  fs::path path = whole;
  while (path.has_relative_path() && !fs::exists(path, ignored)) path = path.parent_path();
  const int existing = ::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
  struct stat status{};
  if (existing < 0 || ::fstat(existing, &status) != 0) return {};
  return {directory, existing, whole.lexically_relative(path), status.st_uid, status.st_gid};
}

OwnerKeeper::OwnerKeeper(const std::string& data, const std::string& log) {
  if (::geteuid() != 0) return;
  places_.push_back(look_at(data));
  if (log.empty()) return;
  Place& apart = places_.emplace_back(look_at(log));
  if (apart.user != 0 || apart.rest == ".") return;
  apart.user = places_.front().user;
  apart.group = places_.front().group;
}

OwnerKeeper::~OwnerKeeper() {
  for (const auto& [directory, existing, rest, user, group] : places_) {
    if (existing < 0) continue;
    Giving giving{user, group};
    if (user != 0) giving.give_along(existing, rest.begin(), rest.end());
    ::close(existing);
    if (giving.error == 0) continue;
    std::fprintf(stderr, "Warning: files in %s still belong to root, and not to the user %u: %s\n",
                 directory.c_str(), user, std::strerror(giving.error));
  }
}

}  // namespace quorate::server
