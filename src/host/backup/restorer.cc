#include "backup/restorer.h"

#include <atomic>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "backup/file.h"
#include "cluster/rules.h"
#include "runtime/links.h"
#include "server/pool/setup.h"
#include "server/restore.h"
#include "storage/posix_disk.h"

namespace quorate::backup {
namespace {

using RestoreState = quoratepb::BackupRestoreState;

// A comment, which every release keeps in the settings and ignores.
constexpr std::string_view restore_mark = "# restored from a backup: ";
constexpr std::size_t restore_id_digits = 16;
constexpr std::uint64_t room_for_each_byte = 3;  // the file, the state, and the engine's compactions
constexpr Duration longest_pause_of_upload = 30s;

struct RestoreCancelled {};

std::filesystem::path restores_in(const std::string& data_directory) {
  return std::filesystem::path(data_directory) / "restores";
}

// A state that was ready may belong to a keyspace that this node has not heard of yet, so it is kept for a
// while.
void erase_old_restores(const std::string& data_directory) {
  namespace fs = std::filesystem;
  const auto long_ago = fs::file_time_type::clock::now() - std::chrono::hours(24);
  std::error_code error;
  std::error_code ignored;
  std::vector<fs::path> old;
  for (fs::directory_iterator it(restores_in(data_directory), error), end; !error && it != end;
       it.increment(error)) {
    const bool ready =
        fs::exists(it->path() / "state", ignored) && !fs::exists(it->path() / "backup", ignored);
    if (!ready || it->last_write_time(ignored) < long_ago) old.push_back(it->path());
  }
  for (const fs::path& path : old) fs::remove_all(path, ignored);
}

}  // namespace

struct Restorer::Job {
  explicit Job(boost::asio::io_context& io) : pause(io) {}

  // On the worker's thread. Returns an error, or an empty text.
  std::string load(const server::Config& config, const server::Keyspace& keyspace,
                   const std::stop_token& stop) try {
    const std::string path = (directory / "backup").string();
    const auto progress = [&](std::uint64_t read) {
      if (stop.stop_requested()) throw RestoreCancelled();
      bytes = read;
    };
    const auto status = status_of(path, true, progress);
    if (!status) return status.error();
    if (!status->flaw.empty()) return "the file is not whole: " + status->flaw;
    bytes = 0;
    stage = RestoreState::LOADING;
    const server::RestoreOptions options{
        .passed_revisions = bump_revision,
        .warn = [this](const std::string& words) { warnings.push_back(words); },
        .progress = [&](const std::string&, std::uint64_t read) { progress(read); }};
    const auto made =
        server::prepare_keyspace(config, keyspace, path, options, (directory / "state").string());
    if (!made) return made.error();
    if (*made) login.Clear();
    std::filesystem::remove(path);
    for (const auto& each : {directory, directory.parent_path(), directory.parent_path().parent_path()}) {
      if (const auto synced = storage::sync_directory_at(each.string()); !synced) return synced.error().what;
    }
    return {};
  } catch (const RestoreCancelled&) {
    return "the node stops";
  } catch (const std::exception& failure) {
    return failure.what();
  }

  const std::uint64_t id = runtime::random_number();
  cluster::Spec spec;                   // with all the replicas that it is to have
  quoratepb::PoolChangeResponse login;  // that the pool gives the keyspace
  std::uint64_t size = 0;
  std::int64_t bump_revision = 0;
  std::filesystem::path directory;
  std::ofstream file;
  boost::asio::steady_timer pause;
  std::atomic<RestoreState::Stage> stage = RestoreState::RECEIVING;
  std::atomic<std::uint64_t> bytes = 0;
  std::vector<std::string> warnings;  // the worker's, until it has ended
  bool over = false;
  std::string error;
  std::jthread worker;  // last, so that it is joined first
};

Restorer::Restorer(runtime::Node& node, cluster::Pool& pool, const server::Config& config, Plan plan)
    : node_(node), pool_(pool), config_(config), plan_(std::move(plan)) {
  erase_old_restores(config_.data);
}

Restorer::~Restorer() = default;

// A request that will be refused founds no pool.
void Restorer::begin(const quoratepb::BackupRestoreRequest& request, std::function<void(const State&)> done) {
  if (!pool_.founded()) {
    quoratepb::PoolChangeResponse login;
    if (const auto planned = plan_(request.keyspace(), login); !planned)
      return done(std::unexpected(planned.error()));
  }
  pool_.refresh([this, request, done = std::move(done),
                 alive = std::weak_ptr(alive_)](const std::expected<void, cluster::Refusal>& fresh) {
    if (!alive.expired()) done(fresh ? accept(request) : std::unexpected(fresh.error().words));
  });
}

Restorer::State Restorer::accept(const quoratepb::BackupRestoreRequest& request) {
  if (job_ && !job_->over)
    return std::unexpected("this node is restoring keyspace '" + job_->spec.name +
                           "': wait, or ask another node");
  if (request.size() == 0 || request.bump_revision() < 0 || request.bump_revision() > std::int64_t{1} << 62U)
    return std::unexpected("the file is empty, or the revision is to be raised by too much");
  quoratepb::PoolChangeResponse login;
  const auto planned = plan_(request.keyspace(), login);
  if (!planned) return std::unexpected(planned.error());
  const auto effect = cluster::effect_of(*planned, pool_.atlas());
  if (!effect) return std::unexpected(effect.error());
  const cluster::Spec& spec = effect->keyspaces.front().spec;
  if (const auto here = creation_here(spec); !here) return std::unexpected(here.error());
  if (node_.low_on_space() || node_.free_bytes() / room_for_each_byte < request.size())
    return std::unexpected(
        fmt::format("this node needs {} times the size of the file free on its disk, and has {} bytes",
                    room_for_each_byte, node_.free_bytes()));
  erase_old_restores(config_.data);
  job_ = std::make_shared<Job>(node_.context());
  const std::string id = fmt::format("{:016x}", job_->id);
  job_->spec = spec;
  job_->login = login;
  job_->spec.settings = fmt::format("{}{}\n{}", restore_mark, id, spec.settings);
  job_->size = request.size();
  job_->bump_revision = request.bump_revision();
  job_->directory = restores_in(config_.data) / id;
  std::error_code ignored;  // the file tells
  std::filesystem::create_directories(job_->directory, ignored);
  std::filesystem::permissions(job_->directory, std::filesystem::perms::owner_all, ignored);
  job_->file.open(job_->directory / "backup", std::ios::binary);
  quoratepb::BackupUpload nothing;
  nothing.set_id(job_->id);
  return go_on(nothing);
}

// Placement takes the nodes that it is told to avoid last.
std::expected<cluster::Create, std::string> Restorer::creation_here(cluster::Spec spec) const {
  const cluster::Atlas& atlas = pool_.atlas();
  spec.replicas = 1;
  cluster::Create create{std::move(spec)};
  for (const auto& [id, row] : atlas.nodes()) {
    if (id != node_.id() && atlas.has(id)) create.avoid.push_back(id);
  }
  const auto effect = cluster::effect_of(create, atlas);
  if (!effect) return std::unexpected(effect.error());
  const std::vector<NodeId>& founders = effect->keyspaces.front().founders;
  if (founders.size() == 1 && atlas.node_of(founders.front()) == node_.id()) return create;
  return std::unexpected("this node takes no new replicas: name another one with --endpoints");
}

Restorer::State Restorer::go_on(const quoratepb::BackupUpload& upload) {
  if (!job_ || job_->id != upload.id()) {
    return std::unexpected(
        "this node does not know the restore. It has restarted, or the connection now leads to another node. "
        "`quorate keyspace list` shows whether the keyspace was created");
  }
  Job& job = *job_;
  if (!job.over && job.stage == RestoreState::RECEIVING) {
    const std::string& data = upload.data();
    if (upload.offset() != job.bytes || data.size() > job.size - job.bytes) {
      end("a piece of the file has arrived out of order");
    } else if (!job.file.write(data.data(), std::ssize(data)).flush()) {
      end("the file can not be written to " + job.directory.string());
    } else {
      (job.bytes += data.size()) == job.size ? prepare() : watch_uploader();
    }
  }
  if (!job.error.empty()) return std::unexpected(job.error);
  RestoreState state;
  state.set_id(job.id);
  state.set_stage(job.stage);
  state.set_bytes(job.bytes);
  if (job.over) state.mutable_warnings()->Assign(job.warnings.begin(), job.warnings.end());
  return state;
}

void Restorer::watch_uploader() {
  job_->pause.expires_after(longest_pause_of_upload);
  job_->pause.async_wait([this, weak = std::weak_ptr(job_)](boost::system::error_code cancelled) {
    if (!cancelled && !weak.expired() && !job_->over && job_->stage == RestoreState::RECEIVING)
      end("the rest of the file did not arrive");
  });
}

void Restorer::prepare() {
  Job& job = *job_;
  job.file.close();
  job.bytes = 0;
  job.stage = RestoreState::CHECKING;
  auto keyspace = server::keyspace_of(job.spec, config_);
  if (!keyspace) return end(keyspace.error());
  job.worker = std::jthread([this, &job, config = config_, keyspace = *std::move(keyspace),
                             alive = std::weak_ptr(alive_)](const std::stop_token& stop) {
    boost::asio::post(node_.context(), [this, alive, error = job.load(config, keyspace, stop)] {
      if (!alive.expired()) error.empty() ? create() : end(error);
    });
  });
}

void Restorer::create() {
  job_->stage = RestoreState::CREATING;
  auto creation = creation_here(job_->spec);
  if (!creation) return end(creation.error());
  pool_.change(*std::move(creation), [this, alive = std::weak_ptr(alive_)](
                                         const std::expected<void, cluster::Refusal>& created) {
    if (alive.expired()) return;
    if (created) return grow();
    if (created.error().final) return end(created.error().words);
    end(fmt::format("{}. If the keyspace appears, it has the data and one replica: run `quorate keyspace "
                    "set {} --replicas {}`",
                    created.error().words, job_->spec.name, job_->spec.replicas),
        true);
  });
}

// The node may have begun to drain just before the keyspace was created. It would then be empty, at another
// node.
void Restorer::grow() {
  const cluster::KeyspaceRow* row = pool_.atlas().keyspace_named(job_->spec.name);
  if (row == nullptr) return end("the keyspace was dropped meanwhile");
  const bool here = pool_.atlas().node_of(row->founders.front()) == node_.id();
  if (const auto taken = here ? take_prepared_state(config_.data, *row) : std::expected<void, std::string>();
      !taken)
    return end(taken.error(), true);
  cluster::Change change = cluster::Drop{row->serial};
  if (here) change = cluster::Amend{.serial = row->serial, .replicas = job_->spec.replicas};
  pool_.change(std::move(change), [this, here, alive = std::weak_ptr(alive_)](
                                      const std::expected<void, cluster::Refusal>& changed) {
    if (alive.expired()) return;
    const std::string& name = job_->spec.name;
    if (here && changed) return end({});
    end(here ? fmt::format("the keyspace has the data, but only one replica: {}. Run `quorate keyspace "
                           "set {} --replicas {}`",
                           changed.error().words, name, job_->spec.replicas)
             : fmt::format("this node has stopped taking replicas. Drop keyspace '{}' if it is there, "
                           "and restore it at another node",
                           name));
  });
}

void Restorer::end(std::string error, bool keep_files) {
  Job& job = *job_;
  job.over = true;
  job.error = std::move(error);
  job.file.close();
  if (job.error.empty()) job.stage = RestoreState::DONE;
  job.error.empty() ? spdlog::info("keyspace {}: restored from a backup", job.spec.name)
                    : spdlog::warn("keyspace {}: its restore has failed: {}", job.spec.name, job.error);
  std::error_code ignored;
  if (!keep_files) std::filesystem::remove_all(job.directory, ignored);
}

std::expected<void, std::string> take_prepared_state(const std::string& data_directory,
                                                     const cluster::KeyspaceRow& row) {
  namespace fs = std::filesystem;
  const std::string& settings = row.spec.settings;
  if (row.founders.size() != 1 || !settings.starts_with(restore_mark)) return {};
  const std::string id = settings.substr(restore_mark.size(), restore_id_digits);
  if (id.size() != restore_id_digits || id.find_first_not_of("0123456789abcdef") != std::string::npos)
    return {};
  const fs::path states = fs::path(data_directory) / "state";
  for (const std::string_view suffix : {node::companion_suffix, std::string_view()}) {
    const fs::path prepared = restores_in(data_directory) / id / std::string("state").append(suffix);
    std::error_code error;
    if (!fs::exists(prepared, error) && !error) continue;
    fs::create_directories(states, error);
    fs::rename(prepared, states / node::state_of_seat(row.founders.front()).append(suffix), error);
    if (error) return std::unexpected("rename " + prepared.string() + ": " + error.message());
    if (const auto synced = storage::sync_directory_at(states.string()); !synced)
      return std::unexpected(synced.error().what);
  }
  return {};
}

}  // namespace quorate::backup
