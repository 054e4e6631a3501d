// `quorate keyspace set --set KEY=VALUE`: the settings of a running keyspace.
#pragma once

#include "api/proto/pool.pb.h"
#include "command/command.h"

namespace quorate::cli {

// Adds --set and --unset, which fill in `amend`. That must outlive the parsing.
void add_setting_flags(CLI::App& set, quoratepb::PoolAmend& amend);

// Returns when every node that answers serves the keyspace with the new settings. Throws Failure if one can
// not.
void change_settings(const Command& command, const quoratepb::PoolAmend& amend);

}  // namespace quorate::cli
