#include "backup/file.h"

#include <algorithm>
#include <utility>

#include "etcd/model/exchange/store_reader.h"
#include "process/memory_budget.h"
#include "replica/state_inspection.h"
#include "server/logless.h"
#include "server/models.h"
#include "storage/backup.h"
#include "storage/crc32c.h"
#include "storage/memory_engine.h"
#include "storage/posix_disk.h"
#include "storage/seal.h"

namespace quorate::backup {
namespace {

// Tells how many bytes have been read of a file.
class MeteredFile final : public storage::File {
 public:
  MeteredFile(std::unique_ptr<storage::File> file, Progress progress)
      : file_(std::move(file)), progress_(std::move(progress)) {}

  storage::IoResult<std::string> read(std::uint64_t offset, std::size_t length) override {
    if (progress_) progress_(read_ += length);
    return file_->read(offset, length);
  }
  storage::IoResult<void> write(std::uint64_t at, std::string_view data) override {
    return file_->write(at, data);
  }
  storage::IoResult<void> sync() override { return file_->sync(); }
  storage::IoResult<void> allocate(std::uint64_t bytes) override { return file_->allocate(bytes); }
  storage::IoResult<void> truncate(std::uint64_t bytes) override { return file_->truncate(bytes); }
  storage::IoResult<std::uint64_t> size() override { return file_->size(); }

 private:
  std::unique_ptr<storage::File> file_;
  Progress progress_;
  std::uint64_t read_ = 0;
};

// Keeps nothing. Loading a file into it checks every record, and needs no room for the state.
class DiscardingEngine final : public storage::Engine {
 public:
  explicit DiscardingEngine(std::unique_ptr<storage::Engine> empty) : empty_(std::move(empty)) {}

  bool get(storage::Table, std::string_view, std::string&) const override { return false; }
  std::unique_ptr<storage::Cursor> cursor(storage::Table table) const override {
    return empty_->cursor(table);
  }
  void put(storage::Table, std::string_view, Bytes) override {}
  void erase(storage::Table, std::string_view) override {}
  FlushJob begin_flush() override { return empty_->begin_flush(); }
  State snapshot() const override { return empty_->snapshot(); }
  std::uint64_t bytes_on_disk() const override { return 0; }
  std::uint64_t bytes_in_use() const override { return 0; }
  std::uint64_t bytes_unflushed() const override { return 0; }
  Compaction compaction() override { return empty_->compaction(); }

 private:
  std::unique_ptr<storage::Engine> empty_;
};

// etcd's own snapshots, and those of release 0.1 that have no row of another model, are of the first model.
const server::DataModel* usual_model() { return &server::data_models().front(); }

std::expected<Kind, std::string> kind_named_by(const Label& label) {
  const auto model = server::find_data_model(label.model);
  if (!model) return std::unexpected(model.error());
  const server::Logless* logless = server::find_logless(label.protocol);
  if (logless != nullptr && label.model != logless->model)
    return std::unexpected("the protocol " + label.protocol + " does not serve the model " + label.model);
  return Kind{.model = *model, .logless = logless, .label = label};
}

std::expected<Kind, std::string> kind_by_rows(const std::string& path) {
  Kind kind{.model = usual_model(), .has_rows = true};
  const auto read = storage::read_backup(path, [&](storage::Table table, std::string_view key, auto) {
    for (const server::DataModel& model : server::data_models()) {
      if (model.backup->marks != nullptr && model.backup->marks(table, key)) kind.model = &model;
    }
    for (const server::Logless& protocol : server::logless_protocols()) {
      if (protocol.backup->marks != nullptr && protocol.backup->marks(table, key)) kind.logless = &protocol;
    }
  });
  if (!read) return std::unexpected(read.error());
  if (kind.logless != nullptr) kind.model = *server::find_data_model(kind.logless->model);
  return kind;
}

std::unique_ptr<storage::Inspection> inspection_of(const Kind& kind, const models::Model& model) {
  if (kind.logless != nullptr) return kind.format().inspection();
  return std::make_unique<replica::StateInspection>(model.inspection());
}

std::expected<Status, std::string> status_of_rows(const std::string& path, const Kind& kind,
                                                  const Progress& progress) {
  storage::MemoryHome home;
  const auto small = home.open_live();
  if (!small) return std::unexpected(small.error().what);
  const Format& format = kind.format();
  const auto model = kind.model->make(server::MemoryBudget().answers);
  const auto inspection = inspection_of(kind, *model);
  Status status{.kind = kind};
  RowCounts rows{};
  bool marked = format.marks == nullptr;
  const auto read =
      storage::read_backup(path, [&](storage::Table table, std::string_view key, std::string_view value) {
        status.hash = storage::crc32c(value, storage::crc32c(key, status.hash));
        inspection->row(table, key, value);
        ++rows.at(static_cast<std::size_t>(table));
        marked = marked || format.marks(table, key);
        if (table == summary_table) (*small)->put(table, key, Bytes::copy(value));
        if (progress) progress(status.bytes += key.size() + value.size());
      });
  if (!read) return std::unexpected(read.error());
  // A keyspace that was never written to has no row of its model yet.
  if (!marked && read->rows != rows.front())
    return std::unexpected(path + ": its rows are not of the model " + kind.model->name + ", which it names");
  status.bytes = read->bytes;
  status.flaw = inspection->verdict().value_or("");
  const Summary summary = format.summary(**small, rows);
  status.revision = summary.revision;
  status.keys = summary.keys;
  return status;
}

std::expected<Status, std::string> status_of_etcd_file(const std::string& path, const Kind& kind,
                                                       bool checked, const Progress& progress) {
  const auto file = storage::open_to_read(path);
  if (!file) return std::unexpected(file.error().what);
  auto store = storage::bolt::Reader::open(**file);
  if (!store) return std::unexpected(path + ": this is no snapshot: " + store.error());
  const auto seal = checked ? storage::check_seal(**file) : storage::Seal::missing;
  if (!seal) return std::unexpected(seal.error().what);
  if (*seal == storage::Seal::broken)
    return std::unexpected(path + ": it is damaged or cut off: its SHA-256 does not match");
  const auto status = models::etcd::exchange::store_status(*store);
  if (!status) return std::unexpected(path + ": " + status.error());
  storage::MemoryHome home;
  auto empty = home.open_live();
  if (!empty) return std::unexpected(empty.error().what);
  DiscardingEngine nowhere(*std::move(empty));
  if (const auto loaded = load_etcd_file(path, nowhere, progress); !loaded)
    return std::unexpected(loaded.error());
  return Status{.kind = kind,
                .hash = status->hash,
                .revision = status->revision,
                .keys = status->pairs,
                .bytes = status->bytes,
                .version = status->version,
                .sealed = *seal == storage::Seal::sound};
}

}  // namespace

const Format& Kind::format() const { return logless != nullptr ? *logless->backup : *model->backup; }

std::expected<Kind, std::string> kind_of(const std::string& path) {
  const auto file = storage::open_to_read(path);
  if (!file) return std::unexpected(file.error().what);
  const bool has_rows = storage::is_backup(**file);
  const auto label = read_label(**file);
  if (!label) return std::unexpected(path + ": " + label.error());
  if (!*label) return has_rows ? kind_by_rows(path) : Kind{.model = usual_model()};
  auto kind = kind_named_by(**label);
  if (!kind) return std::unexpected(path + ": it is damaged, or of a later release: " + kind.error());
  if (!has_rows && kind->model != usual_model())
    return std::unexpected(path + ": it is in etcd's format, and names the model " + kind->model->name);
  kind->has_rows = has_rows;
  return kind;
}

std::expected<Status, std::string> status_of(const std::string& path, bool checked,
                                             const Progress& progress) {
  const auto kind = kind_of(path);
  if (!kind) return std::unexpected(kind.error());
  return kind->has_rows ? status_of_rows(path, *kind, progress)
                        : status_of_etcd_file(path, *kind, checked, progress);
}

std::expected<Index, std::string> load_etcd_file(const std::string& path, storage::Engine& state,
                                                 const Progress& progress) {
  auto file = storage::open_to_read(path);
  if (!file) return std::unexpected(file.error().what);
  MeteredFile metered(*std::move(file), progress);
  auto store = storage::bolt::Reader::open(metered);
  if (!store) return std::unexpected(path + ": this is no snapshot: " + store.error());
  const auto taken = models::etcd::exchange::take_store(*store, state);
  if (!taken) return std::unexpected(path + ": " + taken.error());
  return std::max(taken->applied, Index(1));
}

std::expected<std::uint64_t, std::string> save_state(const std::string& path, Label label, State state) {
  const auto kind = kind_named_by(label);
  if (!kind) return std::unexpected(kind.error());
  if (label.time == 0) label.time = unix_seconds();
  const auto model = kind->model->make(server::MemoryBudget().answers);
  const auto content = kind->format().content != nullptr ? kind->format().content : &rows_of;
  return write_file(path, *sealed(std::move(label), content(std::move(state), inspection_of(*kind, *model))));
}

}  // namespace quorate::backup
