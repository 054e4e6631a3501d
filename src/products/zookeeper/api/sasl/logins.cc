#include "zookeeper/api/sasl/logins.h"

#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "zookeeper/api/sasl/digest_md5.h"
#include "zookeeper/api/sasl/kerberos.h"
#include "zookeeper/api/sasl/names.h"

namespace quorate::api::zookeeper::sasl {
namespace {

class ThreadedLogins final : public Logins {
 public:
  ThreadedLogins(boost::asio::io_context& io, std::unique_ptr<Mechanism> mechanism, Naming naming)
      : io_(io), mechanism_(std::move(mechanism)), naming_(std::move(naming)) {}

  [[nodiscard]] std::shared_ptr<Exchange> begin() const override { return mechanism_->begin(); }

  void step(std::shared_ptr<Exchange> exchange, std::string token, std::function<void(Step)> done) override {
    boost::asio::post(thread_, [this, exchange = std::move(exchange), token = std::move(token),
                                done = std::move(done)]() mutable {
      Step made = exchange->step(token);
      if (made && made->user) made->user = naming_(*made->user);
      boost::asio::post(io_, [done = std::move(done), made = std::move(made)] { done(made); });
    });
  }

 private:
  boost::asio::io_context& io_;
  std::unique_ptr<Mechanism> mechanism_;
  Naming naming_;
  boost::asio::thread_pool thread_{1};  // last, so that it ends first
};

}  // namespace

std::expected<std::unique_ptr<Logins>, std::string> Logins::open(boost::asio::io_context& io,
                                                                 const Settings& settings) {
  if (settings.method == Method::none) return nullptr;
  Opened mechanism = settings.method == Method::kerberos ? open_kerberos(settings.principal, settings.keytab)
                                                         : open_digest_md5(settings.passwords);
  if (!mechanism) return std::unexpected(mechanism.error());
  auto naming = make_naming(settings, (*mechanism)->default_realm());
  if (!naming) return std::unexpected(naming.error());
  return std::make_unique<ThreadedLogins>(io, std::move(*mechanism), std::move(*naming));
}

}  // namespace quorate::api::zookeeper::sasl
