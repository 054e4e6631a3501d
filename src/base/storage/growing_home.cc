#include "storage/growing_home.h"

#include <filesystem>
#include <utility>

#include "storage/growing_engine.h"
#include "storage/small_state.h"
#include "storage/state_folder.h"

namespace quorate::storage {
namespace {

std::unexpected<IoError> still_open(const char* operation, const GrowingHome::Lease& lease) {
  return std::unexpected(
      IoError{IoErrorKind::failed,
              std::string(operation) + " " + lease.folder->at(lease.name) + ": an engine is still open"});
}

// The process that wrote the file may have died before its name was durable, and the caller relies on
// what it holds.
IoResult<SmallState::Shared> read_for_good(const StateFolder& folder, const std::string& name) {
  if (auto synced = folder.sync(); !synced) return std::unexpected(synced.error());
  return SmallState::read(folder.at(name));
}

}  // namespace

GrowingHome::GrowingHome(std::string path, RocksConfig config, BeforeStep before_step)
    : folder_(std::make_shared<StateFolder>(std::move(path), std::move(config), std::move(before_step))) {}
GrowingHome::~GrowingHome() = default;

IoResult<std::unique_ptr<Engine>> GrowingHome::open_live() {
  if (const auto open = live_.lock()) return still_open("open", *open);
  const auto name = folder_->settle();
  if (!name) return std::unexpected(name.error());
  (void)folder_->remove(growing_name);  // what a crash left of a move
  if (std::error_code ignored; std::filesystem::is_directory(folder_->at(*name), ignored))
    return folder_->open_live_database(*name);
  auto state = folder_->has(*name) ? read_for_good(*folder_, *name) : SmallState::empty();
  if (!state) return std::unexpected(state.error());
  const auto lease = std::make_shared<Lease>(folder_, *name);
  live_ = lease;
  return growing_live_engine(lease, std::move(*state));
}

IoResult<std::unique_ptr<Engine>> GrowingHome::create_staging() {
  if (auto settled = folder_->settle(); !settled) return std::unexpected(settled.error());
  discard_staging();
  auto state = SmallState::empty();
  if (auto made = folder_->replace_file(StateFolder::small_staging, state->file()); !made)
    return std::unexpected(made.error());
  const auto lease = std::make_shared<Lease>(folder_, StateFolder::small_staging);
  staging_ = lease;
  return growing_staging_engine(lease, std::move(state));
}

IoResult<std::unique_ptr<Engine>> GrowingHome::open_staging() {
  if (const auto open = staging_.lock()) return still_open("open", *open);
  if (auto settled = folder_->settle(); !settled) return std::unexpected(settled.error());
  if (!folder_->has(StateFolder::small_staging)) {
    if (folder_->has(StateFolder::staging)) return folder_->open_database(StateFolder::staging);
    return std::unexpected(IoError{IoErrorKind::not_found,
                                   "open " + folder_->at(StateFolder::staging) + ": no received snapshot"});
  }
  auto state = read_for_good(*folder_, StateFolder::small_staging);
  if (!state) return std::unexpected(state.error());
  const auto lease = std::make_shared<Lease>(folder_, StateFolder::small_staging);
  staging_ = lease;
  return growing_staging_engine(lease, std::move(*state));
}

IoResult<void> GrowingHome::promote_staging() {
  for (const auto& open : {live_.lock(), staging_.lock()}) {
    if (open) return still_open("promote", *open);
  }
  if (!folder_->has(StateFolder::small_staging)) return folder_->promote(StateFolder::staging);
  if (auto gone = folder_->remove(StateFolder::staging); !gone) return gone;  // it never had a whole flush
  return folder_->promote(StateFolder::small_staging);
}

void GrowingHome::discard_staging() {
  if (const auto open = std::exchange(staging_, {}).lock()) open->dropped = true;
  folder_->discard_staging();
}

IoResult<void> GrowingHome::set_aside_live() {
  if (const auto open = live_.lock()) return still_open("set aside", *open);
  return folder_->set_aside_live();
}

}  // namespace quorate::storage
