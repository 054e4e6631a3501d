#include "consul/api/checks/network.h"

#include <cerrno>
#include <system_error>

#include <boost/asio/post.hpp>
#include <fcntl.h>

#include "net/lookup.h"

namespace quorate::api::checks {

Pending Network::soon(Found found, std::function<void(Found)> done) {
  auto pending = std::make_shared<bool>();
  boost::asio::post(io_, [weak = std::weak_ptr(pending), found = std::move(found), done = std::move(done)] {
    if (!weak.expired()) done(found);
  });
  return pending;
}

Pending Network::resolve(const std::string& host, std::function<void(Found)> done) {
  boost::system::error_code not_literal;
  const auto literal = boost::asio::ip::make_address(host, not_literal);
  if (!not_literal) return soon(std::vector{literal}, std::move(done));
  const auto lookup = net::Lookup::of(host);
  if (!lookup) return soon(std::unexpected(lookup.error()), std::move(done));
  const int own = ::fcntl((*lookup)->descriptor(), F_DUPFD_CLOEXEC, 0);  // others may wait for it too
  if (own < 0) return soon(std::unexpected(std::generic_category().message(errno)), std::move(done));
  auto ended = std::make_shared<boost::asio::posix::stream_descriptor>(io_, own);
  ended->async_wait(boost::asio::posix::stream_descriptor::wait_read,
                    [weak = std::weak_ptr(ended), lookup = *lookup,
                     done = std::move(done)](const boost::system::error_code&) {
                      if (!weak.expired()) done(lookup->take());
                    });
  return ended;
}

Pending Network::dial(std::vector<boost::asio::ip::tcp::endpoint> addresses, net::Connected done) {
  auto connecting = net::Connecting::to_any(io_, std::move(addresses), std::move(done));
  return {connecting.get(), [connecting](void*) { connecting->cancel(); }};
}

}  // namespace quorate::api::checks
