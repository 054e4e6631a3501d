#include "recovery/node_directory.h"

#include <algorithm>
#include <filesystem>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "cluster/copy.h"
#include "cluster/pool.h"
#include "recovery/or_throw.h"
#include "runtime/holdings.h"
#include "runtime/restore.h"
#include "storage/posix_disk.h"
#include "storage/wal_recovery.h"

namespace quorate::recovery {
namespace {

using storage::IoResult;

// The log's recovery rewrites the last batch to make it durable. These two classes drop such writes.
class UnwrittenFile final : public storage::File {
 public:
  explicit UnwrittenFile(std::unique_ptr<storage::File> file) : file_(std::move(file)) {}

  IoResult<std::string> read(std::uint64_t offset, std::size_t length) override {
    return file_->read(offset, length);
  }
  IoResult<std::uint64_t> size() override { return file_->size(); }
  IoResult<void> write(std::uint64_t /*offset*/, std::string_view /*data*/) override { return {}; }
  IoResult<void> sync() override { return {}; }
  IoResult<void> allocate(std::uint64_t /*size*/) override { return {}; }
  IoResult<void> truncate(std::uint64_t /*size*/) override { return {}; }

 private:
  std::unique_ptr<storage::File> file_;
};

class UnwrittenDisk final : public storage::Disk {
 public:
  explicit UnwrittenDisk(std::string path) : path_(std::move(path)) {}

  IoResult<std::unique_ptr<storage::File>> open(const std::string& name) override {
    auto file = storage::open_to_read(path_ + "/" + name);
    if (!file) return file;
    return std::make_unique<UnwrittenFile>(std::move(*file));
  }
  IoResult<std::vector<std::string>> list() override {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(path_))
      names.push_back(entry.path().filename());
    std::ranges::sort(names);
    return names;
  }
  IoResult<std::unique_ptr<storage::File>> create(const std::string& /*name*/) override {
    return std::make_unique<UnwrittenFile>(or_throw(storage::open_to_read("/dev/null")));
  }
  IoResult<void> rename(const std::string& /*from*/, const std::string& /*to*/) override { return {}; }
  IoResult<void> remove(const std::string& /*name*/) override { return {}; }
  IoResult<void> sync_directory() override { return {}; }
  IoResult<Space> space() override { return Space(); }

 private:
  std::string path_;
};

void read_log(NodeDirectory& directory) {
  const runtime::Identity& identity = directory.identity;
  const std::string path = directory.location.log_path();
  UnwrittenDisk disk(path);
  auto log = storage::wal::recover(disk, {identity.cluster, identity.node});
  if (log) return (void)(directory.logs = std::move(log->keyspaces));
  const std::string why = "the log in " + path + ": " + log.error().what;
  if (log.error().kind != storage::WalError::Kind::corrupt) throw std::runtime_error(why);
  directory.damage = why;
  auto saved = storage::Wal::salvage(disk, {.cluster = identity.cluster, .node = identity.node});
  if (!saved) return;
  for (auto& [group, records] : saved->records) directory.logs[group].records = std::move(records);
}

}  // namespace

DirectoryLock::DirectoryLock(const std::string& directory)
    : file_(::open((directory + "/LOCK").c_str(), O_RDONLY | O_CLOEXEC)) {
  if (file_ < 0 || ::flock(file_, LOCK_EX | LOCK_NB) == 0) return;
  ::close(file_);
  throw std::runtime_error(directory + " is in use by another process. Stop the node first");
}

DirectoryLock::~DirectoryLock() {
  if (file_ >= 0) ::close(file_);
}

NodeDirectory NodeDirectory::read(const Location& location, bool log_may_be_lost) {
  UnwrittenDisk disk(location.data);
  const auto identity = runtime::load_identity(disk);
  if (!identity) throw std::runtime_error(location.data + ": " + identity.error());
  if (!*identity || runtime::restore_unfinished(location.data))
    throw std::runtime_error(location.data + " holds no member's data; 'quorate import etcd' takes etcd's");
  NodeDirectory directory{.location = location, .identity = **identity};
  directory.states = or_throw(runtime::states_held(location.data + "/state"));
  if (or_throw(runtime::holds_log(location.log_path()))) {
    read_log(directory);
  } else if (log_may_be_lost) {
    directory.damage = location.log_path() + " holds no log";
  } else {
    throw std::runtime_error(
        location.log_path() +
        " holds no log. If the log is elsewhere, name it with --wal-dir or link it there. If "
        "it is lost, `quorate recover --log-is-lost` takes what was flushed");
  }
  directory.atlas =
      or_throw(cluster::read_copy(directory.log_of(node::keyspace_id(cluster::Pool::group)).records));
  return directory;
}

const Recovered& NodeDirectory::log_of(KeyspaceId group) const {
  static const Recovered none;
  const auto found = logs.find(group);
  return found == logs.end() ? none : found->second;
}

bool NodeDirectory::holds_state(const std::string& state) const {
  return std::ranges::count(states, state) != 0;
}

}  // namespace quorate::recovery
