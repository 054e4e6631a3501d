// How a node that joins a running cluster learns who it is: it tells a member its own peer URLs, and the
// member, once it has been told to add them, answers with cluster id, node id and the other members.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "net/address.h"
#include "net/frame.h"
#include "net/login.h"
#include "tls/context.h"

namespace quorate::net {

// Asks one member, with a Hello of the asker's peer URLs and perhaps who it claims to be; blocks until it
// answered or `limit` has passed. `tls` as in dial().
[[nodiscard]] std::expected<Invite, std::string> ask_to_join(
    const Address& member, const Hello& hello, std::chrono::milliseconds limit,
    const std::shared_ptr<tls::Context>& tls = nullptr);

struct Question {
  Address member;
  Hello hello;
};
// Does not block. `done` is called once, never from within the call.
using Invited = std::function<void(std::expected<Invite, std::string>)>;
void ask(boost::asio::io_context& context, const Question& question, std::chrono::milliseconds limit,
         const std::shared_ptr<tls::Context>& tls, std::shared_ptr<const Secrets> secrets, Invited done);

// Asks all at once, so that `limit` passes only once. The answers are in the order of the questions.
[[nodiscard]] std::vector<std::expected<Invite, std::string>> ask_all(
    const std::vector<Question>& questions, std::chrono::milliseconds limit,
    const std::shared_ptr<tls::Context>& tls);

}  // namespace quorate::net
