// The stream of an accepted connection. While TLS is turned on one node at a time, a port takes both kinds.
#pragma once

#include <memory>

#include "net/stream.h"

namespace quorate::net {

// `tls`: what the port's address says. It does not count where the context accepts plain text too.
[[nodiscard]] std::unique_ptr<Stream> accepted_stream(boost::asio::ip::tcp::socket socket, bool tls,
                                                      const std::shared_ptr<tls::Context>& context);

}  // namespace quorate::net
