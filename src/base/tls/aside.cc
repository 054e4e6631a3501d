#include "tls/aside.h"

#include <map>
#include <string>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

namespace quorate::tls {
namespace {

namespace asio = boost::asio;

// As a service of the io_context, its threads end before that does.
class Handshaker final : public asio::execution_context::service {
 public:
  static inline asio::execution_context::id id;  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

  explicit Handshaker(asio::execution_context& context) : service(context) {}

  void run(Whose whose, std::move_only_function<void()> job) {
    asio::post(threads_.try_emplace(whose, 1).first->second, std::move(job));
  }

 private:
  void shutdown() override { threads_.clear(); }

  std::map<Whose, asio::thread_pool> threads_;
};

}  // namespace

void shake_hands_aside(asio::io_context& io, Whose whose, std::shared_ptr<Channel> channel,
                       std::string_view cipher, std::move_only_function<void()> done) {
  asio::execution_context& context = io;
  asio::use_service<Handshaker>(context).run(
      whose, [work = asio::make_work_guard(io), channel = std::move(channel), cipher = std::string(cipher),
              done = std::move(done)]() mutable {
        std::exchange(channel, nullptr)->take_handshake(cipher);
        asio::post(work.get_executor(), std::move(done));
      });
}

}  // namespace quorate::tls
