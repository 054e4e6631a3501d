// The logins of a port. Their steps run on a thread of their own, because Kerberos reads and writes files.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "zookeeper/api/sasl/mechanism.h"
#include "zookeeper/api/sasl/settings.h"

namespace quorate::api::zookeeper::sasl {

class Logins {
 public:
  // Null if the settings name no mechanism.
  [[nodiscard]] static std::expected<std::unique_ptr<Logins>, std::string> open(boost::asio::io_context& io,
                                                                                const Settings& settings);
  Logins() = default;
  Logins(const Logins&) = delete;
  Logins& operator=(const Logins&) = delete;
  virtual ~Logins() = default;

  [[nodiscard]] virtual std::shared_ptr<Exchange> begin() const = 0;
  // `done` is called on the reactor. It gets the user's name as access lists have it.
  virtual void step(std::shared_ptr<Exchange> exchange, std::string token,
                    std::function<void(Step)> done) = 0;
};

}  // namespace quorate::api::zookeeper::sasl
