#include "net/join.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include <boost/asio/io_context.hpp>

#include "net/connection.h"
#include "net/dial.h"

namespace quorate::net {
namespace {

class Joiner final : public ConnectionOwner {
 public:
  void control(Connection& connection, Control message) override {
    if (auto* invite = std::get_if<Invite>(&message)) {
      answer = std::move(*invite);
    } else if (auto* refuse = std::get_if<Refuse>(&message)) {
      answer = std::unexpected(connection.remote() + ": " + refuse->words);
    } else {
      answer = std::unexpected(connection.remote() + ": unexpected answer");
    }
    connection.close();
  }
  void frame(Connection&, KeyspaceId, Bytes) override {}
  void closed(Connection& connection, const std::string& reason) override {
    if (!answer) answer = std::unexpected(connection.remote() + ": " + reason);
  }

  std::optional<std::expected<Invite, std::string>> answer;
  std::shared_ptr<Connection> link;
};

}  // namespace

std::expected<Invite, std::string> ask_to_join(const Address& member, const Hello& hello,
                                               std::chrono::milliseconds limit,
                                               const std::shared_ptr<tls::Context>& tls) {
  return ask_all({{member, hello}}, limit, tls).front();
}

std::vector<std::expected<Invite, std::string>> ask_all(const std::vector<Question>& questions,
                                                        std::chrono::milliseconds limit,
                                                        const std::shared_ptr<tls::Context>& tls) {
  boost::asio::io_context context(1);
  std::vector<Joiner> joiners(questions.size());
  for (std::size_t i = 0; i < questions.size(); ++i) {
    dial(context, questions[i].member, limit, tls,
         [&joiner = joiners[i],
          &hello = questions[i].hello](std::expected<std::unique_ptr<Stream>, std::string> stream) {
           if (!stream) {
             joiner.answer = std::unexpected(stream.error());
             return;
           }
           joiner.link = std::make_shared<Connection>(std::move(*stream), joiner, std::make_shared<Traffic>(),
                                                      1U << 20U);
           joiner.link->start();
           joiner.link->send_control(hello);
         });
  }
  const auto deadline = std::chrono::steady_clock::now() + limit;
  const auto answered = [](const Joiner& joiner) { return joiner.answer.has_value(); };
  while (!std::ranges::all_of(joiners, answered) && context.run_one_until(deadline) != 0) {
  }
  std::vector<std::expected<Invite, std::string>> answers;
  for (std::size_t i = 0; i < questions.size(); ++i) {
    if (joiners[i].link) joiners[i].link->close();
    answers.push_back(
        joiners[i].answer.value_or(std::unexpected(to_string(questions[i].member) + ": no answer in time")));
  }
  return answers;
}

}  // namespace quorate::net
