// Backups of a ledger on a chain. With a log, Ethereum's model is saved like any other (backup/log.h).
#pragma once

#include <boost/asio/io_context.hpp>

#include "backup/stream.h"
#include "ethereum/ledger/participant.h"

namespace quorate::server {

// The file holds the node's state: all final blocks, and the later ones that it follows. `participant` must
// outlive the stream.
[[nodiscard]] backup::StreamPtr backup_of_chain(boost::asio::io_context& io,
                                                const ledger::Participant& participant, backup::Label label);

}  // namespace quorate::server
