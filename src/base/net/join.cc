#include "net/join.h"

#include <memory>
#include <utility>

#include <boost/asio/steady_timer.hpp>

#include "net/connection.h"
#include "net/dial.h"
#include "net/login_target.h"

namespace quorate::net {
namespace {

// Its timer keeps it alive.
class Joiner final : public ConnectionOwner, public std::enable_shared_from_this<Joiner> {
 public:
  Joiner(boost::asio::io_context& context, Question question, Invited done)
      : question_(std::move(question)), done_(std::move(done)), timer_(context) {}

  void give_up_after(std::chrono::milliseconds limit) {
    timer_.expires_after(limit);
    timer_.async_wait([self = shared_from_this()](const boost::system::error_code&) {
      self->finish(std::unexpected(to_string(self->question_.member) + ": no answer in time"));
    });
  }

  void dialled(std::expected<std::unique_ptr<Stream>, std::string> stream, Login login) {
    if (!done_) return;
    if (!stream) return finish(std::unexpected(stream.error()));
    link_ = std::make_shared<Connection>(std::move(*stream), *this, std::make_shared<Traffic>(), 1U << 20U);
    link_->start(std::move(login));
    link_->send_control(question_.hello);
  }

 private:
  void control(Connection& connection, Control message) override {
    if (auto* invite = std::get_if<Invite>(&message)) return finish(std::move(*invite));
    const auto* refuse = std::get_if<Refuse>(&message);
    closed(connection, refuse != nullptr ? refuse->words : "unexpected answer");
  }
  void frame(Connection&, KeyspaceId, Bytes) override {}
  void closed(Connection& connection, const std::string& reason) override {
    finish(std::unexpected(connection.remote() + ": " + reason));
  }

  void finish(std::expected<Invite, std::string> answer) {
    if (link_) link_->close();
    timer_.cancel();
    if (const auto done = std::exchange(done_, nullptr)) done(std::move(answer));
  }

  Question question_;
  Invited done_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<Connection> link_;
};

}  // namespace

void ask(boost::asio::io_context& context, const Question& question, std::chrono::milliseconds limit,
         const std::shared_ptr<tls::Context>& tls, std::shared_ptr<const Secrets> secrets, Invited done) {
  const auto joiner = std::make_shared<Joiner>(context, question, std::move(done));
  joiner->give_up_after(limit);
  secrets = for_target(secrets, question.hello.claims);  // who has secrets asks a server about itself
  dial(context, question.member, limit, tls,
       [joiner, secrets = std::move(secrets)](std::expected<std::unique_ptr<Stream>, std::string> stream) {
         joiner->dialled(std::move(stream), Login(secrets, true));
       });
}

std::expected<Invite, std::string> ask_to_join(const Address& member, const Hello& hello,
                                               std::chrono::milliseconds limit,
                                               const std::shared_ptr<tls::Context>& tls) {
  return ask_all({{member, hello}}, limit, tls).front();
}

std::vector<std::expected<Invite, std::string>> ask_all(const std::vector<Question>& questions,
                                                        std::chrono::milliseconds limit,
                                                        const std::shared_ptr<tls::Context>& tls) {
  std::vector<std::expected<Invite, std::string>> answers(questions.size());
  std::size_t open = questions.size();
  boost::asio::io_context context(1);
  for (std::size_t i = 0; i < questions.size(); ++i) {
    ask(context, questions[i], limit, tls, nullptr, [&, i](std::expected<Invite, std::string> answer) {
      answers[i] = std::move(answer);
      --open;
    });
  }
  while (open != 0 && context.run_one() != 0) {
  }
  return answers;
}

}  // namespace quorate::net
