// A node that `quorate serve --join` starts: it has no keyspace of its own, and gets all from the pool.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "config/config.h"
#include "joining/applicant.h"
#include "joining/porter.h"
#include "runtime/data_directory.h"
#include "tls/context.h"

namespace quorate::server {

using joining::Joined;

[[nodiscard]] joining::Terms terms_of(const Config& config);  // for those who ask this node
[[nodiscard]] std::expected<void, std::string> check_pooled_log(const Config& config);

// Waits until the node is let in. Fills in what `config` leaves open: its host, its name, its addresses.
[[nodiscard]] std::expected<Joined, std::string> join_pool(Config& config,
                                                           const runtime::DataDirectory& directory,
                                                           const std::shared_ptr<tls::Context>& dial_tls);

}  // namespace quorate::server
