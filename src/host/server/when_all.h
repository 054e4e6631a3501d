// Waits for many things at once: each holds a copy of the result until it is over.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

namespace quorate::server {

// `done` is posted when the last copy has gone.
[[nodiscard]] inline std::shared_ptr<void> when_all(boost::asio::io_context& io, std::function<void()> done) {
  return {nullptr, [&io, done = std::move(done)](void*) {
            if (!io.stopped()) boost::asio::post(io, done);
          }};
}

}  // namespace quorate::server
