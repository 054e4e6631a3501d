// The engines of a GrowingHome whose state is small when they are opened.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <utility>

#include "storage/growing_home.h"
#include "storage/small_state.h"
#include "storage/state_folder.h"

namespace quorate::storage {

struct GrowingHome::Lease {
  Lease(std::shared_ptr<StateFolder> in, std::string file) : folder(std::move(in)), name(std::move(file)) {}

  const std::shared_ptr<StateFolder> folder;
  const std::string name;            // of the small state's file
  std::atomic<bool> dropped{false};  // the state was discarded: its engine must leave the disk alone
};

// The database that a live state moves into, until it is whole.
inline constexpr const char* growing_name = "growing";

// A flush moves it into a database.
[[nodiscard]] std::unique_ptr<Engine> growing_live_engine(const std::shared_ptr<GrowingHome::Lease>& lease,
                                                          SmallState::Shared state);
// A write moves it into a database: a received state is not flushed before its end, and may be of any size.
[[nodiscard]] std::unique_ptr<Engine> growing_staging_engine(const std::shared_ptr<GrowingHome::Lease>& lease,
                                                             SmallState::Shared state);

}  // namespace quorate::storage
