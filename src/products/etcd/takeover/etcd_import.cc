#include "etcd/takeover/etcd_import.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include <sys/file.h>

#include "etcd/model/etcd_model.h"
#include "etcd/model/exchange/layout.h"
#include "etcd/model/exchange/snapshot_writer.h"
#include "etcd/model/exchange/store_reader.h"
#include "etcd/model/store.h"
#include "etcd/takeover/etcd_log.h"
#include "etcd/takeover/etcd_members.h"
#include "server/restore.h"
#include "storage/posix_disk.h"
#include "storage/rocks_engine.h"
#include "storage/seal.h"

namespace quorate::server::takeover {

namespace {

namespace fs = std::filesystem;
namespace exchange = models::etcd::exchange;

using Done = std::expected<void, std::string>;

constexpr std::size_t piece_bytes = 1U << 20U;

using Lock = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

// What one member had.
struct Source {
  std::string directory;
  Lock lock{nullptr, std::fclose};
  std::unique_ptr<storage::File> file;
  std::optional<storage::bolt::Reader> store;
  Index applied;  // by the store
  std::set<NodeId> voters;
  EtcdLog log;
};

// etcd locks its store while it runs. This lock also keeps it from starting during the import.
Done lock_store(Source& source, const fs::path& path) {
  source.lock.reset(std::fopen(path.c_str(), "re"));
  if (source.lock && ::flock(::fileno(source.lock.get()), LOCK_SH | LOCK_NB) == 0) return {};
  const std::error_code error(errno, std::generic_category());
  if (error == std::errc::operation_would_block)
    return std::unexpected(source.directory +
                           ": etcd still runs on it, for member/snap/db is locked. Stop etcd first");
  return std::unexpected("lock " + path.string() + ": " + error.message());
}

Done open_store(Source& source, const fs::path& path) {
  auto file = storage::open_to_read(path.string());
  if (!file) return std::unexpected(file.error().what);
  auto reader = storage::bolt::Reader::open(**file);
  if (!reader) return std::unexpected(path.string() + ": " + reader.error());
  const auto applied = exchange::applied_of(*reader);
  if (!applied) return std::unexpected(path.string() + ": " + applied.error());
  source.file = std::move(*file);
  source.store = std::move(*reader);
  source.applied = *applied;
  return {};
}

// A store that a leader had sent, and that the member had not put in its place yet: named by its index.
std::optional<fs::path> received_store(const fs::path& snapshots, Index newer_than) {
  std::optional<fs::path> newest;
  std::error_code error;
  for (fs::directory_iterator it(snapshots, error), end; !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename().string();
    std::uint64_t index = 0;
    const auto read = std::from_chars(name.data(), name.data() + name.size(), index, 16);
    if (read.ec != std::errc() || std::string_view(read.ptr) != ".snap.db" || Index(index) <= newer_than)
      continue;
    newer_than = Index(index);
    newest = it->path();
  }
  return newest;
}

std::expected<Source, std::string> open_source(const EtcdDirectory& given) {
  const std::string& directory = given.data;
  std::error_code error;
  fs::path member = fs::path(directory) / "member";
  if (!fs::exists(member, error) && fs::exists(fs::path(directory) / "snap", error)) member = directory;
  const fs::path snapshots = member / "snap";
  if (!fs::exists(snapshots / "db", error))
    return std::unexpected(directory + ": this is no data directory of etcd, for it has no member/snap/db");
  const fs::path wal = given.log.empty() ? member / "wal" : fs::path(given.log);
  if (!fs::exists(wal, error))
    return std::unexpected(directory + ": its log is not in " + wal.string() +
                           ". Name etcd's --wal-dir with --log-dir");
  Source source;
  source.directory = directory;
  if (auto locked = lock_store(source, snapshots / "db"); !locked) return std::unexpected(locked.error());
  if (auto opened = open_store(source, snapshots / "db"); !opened) return std::unexpected(opened.error());
  if (const auto received = received_store(snapshots, source.applied)) {
    if (auto opened = open_store(source, *received); !opened) return std::unexpected(opened.error());
  }
  auto log = read_etcd_log(wal.string(), source.applied);
  if (!log) return std::unexpected(log.error());
  source.log = std::move(*log);
  auto voters = etcd_voters(snapshots, *source.store, source.applied, source.log);
  if (!voters) return std::unexpected(directory + ": " + voters.error());
  source.voters = std::move(*voters);
  return source;
}

std::expected<std::vector<Source>, std::string> open_all(const std::vector<EtcdDirectory>& directories) {
  std::vector<Source> sources;
  for (const auto& directory : directories) {
    auto source = open_source(directory);
    if (!source) return std::unexpected(source.error());
    for (const auto& other : sources) {
      if (other.log.cluster != source->log.cluster)
        return std::unexpected(directory.data + " and " + other.directory + " are of different clusters");
      if (other.log.node == source->log.node)
        return std::unexpected(directory.data + " and " + other.directory + " are of the same member");
    }
    sources.push_back(std::move(*source));
  }
  return sources;
}

// The store tells the oldest version among the members, with 0 for its patch number.
std::expected<EtcdRelease, std::string> release_of(storage::bolt::Reader& store) {
  EtcdRelease release;
  const auto pair = [&](std::string_view, std::string_view key, std::string_view value) {
    if (key == "clusterVersion") release.minor = EtcdRelease::parse(value).value_or(release).minor;
    return Done();
  };
  const auto wanted = [](std::string_view name) { return name == exchange::bucket::cluster; };
  if (const auto read = store.read(pair, wanted); !read) return std::unexpected(read.error());
  return release;
}

Done apply_log(Source& source, std::optional<EtcdRelease> named, storage::Engine& engine) {
  const auto told = release_of(*source.store);
  if (!told) return std::unexpected(told.error());
  if (named && named->minor < told->minor)
    return std::unexpected("its data is of etcd 3." + std::to_string(told->minor) +
                           ", which is newer than --etcd-version");
  return replay_etcd_log(source.log.entries, named.value_or(*told), engine);
}

Done write_snapshot(const storage::Engine& engine, const EtcdLog::End& end,
                    const std::function<void(std::string_view)>& write) {
  const auto model = models::etcd::EtcdModel::create();
  exchange::SnapshotWriter snapshot(engine.snapshot(), {end.index, end.term, {}}, model->inspection());
  while (!snapshot.measure(piece_bytes)) {
  }
  if (const auto& flaw = snapshot.flaw())
    return std::unexpected("the imported state is incomplete: " + *flaw);
  storage::Sha256 hash;
  for (std::string piece; !snapshot.done(); piece.clear()) {
    snapshot.fill(piece, piece_bytes);
    hash.add(piece);
    write(piece);
  }
  write(hash.sum());
  return {};
}

std::expected<Imported, std::string> take(Source& source, std::optional<EtcdRelease> release,
                                          const std::string& scratch,
                                          const std::function<void(std::string_view)>& write) {
  storage::RocksHome home(scratch);
  const auto engine = home.create_staging();
  if (!engine) return std::unexpected(engine.error().what);
  const auto taken = exchange::take_store(*source.store, **engine);
  if (!taken) return std::unexpected(source.directory + ": " + taken.error());
  if (auto applied = apply_log(source, release, **engine); !applied)
    return std::unexpected(source.directory + ": " + applied.error());
  if (const auto failure = (*engine)->failure()) return std::unexpected(failure->what);
  if (auto written = write_snapshot(**engine, source.log.end, write); !written)
    return std::unexpected(written.error());
  return Imported{.revision = models::etcd::load_state(**engine).revision,
                  .from = source.directory,
                  .members = source.voters.size(),
                  .warnings = warnings_of_store(**engine)};
}

}  // namespace

std::expected<Imported, std::string> import_etcd(const std::vector<EtcdDirectory>& directories,
                                                 std::optional<EtcdRelease> release,
                                                 const std::string& scratch,
                                                 const std::function<void(std::string_view)>& write) {
  auto sources = open_all(directories);
  if (!sources) return std::unexpected(sources.error());
  Source& elected =
      *std::ranges::max_element(*sources, {}, [](const Source& source) { return source.log.end; });
  auto imported = take(elected, release, scratch, write);
  std::error_code ignored;
  fs::remove_all(scratch, ignored);
  if (!imported) return imported;
  const auto voted = [&](const Source& source) { return elected.voters.contains(source.log.node); };
  imported->found = static_cast<std::size_t>(std::ranges::count_if(*sources, voted));
  return imported;
}

}  // namespace quorate::server::takeover
