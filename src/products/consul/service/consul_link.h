// What a client agent and a server say on their link: a tunnel of the relay, beside those of the agent's HTTP
// clients. Each message is in the wire codec, behind four bytes of length. Add fields at the end.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "consul/model/records.h"
#include "core/codec.h"

namespace quorate::server::consul_link {

struct Hello {  // the agent's first words
  std::string node{};
};
BOOST_DESCRIBE_STRUCT(Hello, (), (node))

struct Call {
  enum class What : std::uint8_t { command, dns_by_udp, dns_by_tcp };
  std::uint64_t number = 0;
  What what = What::command;
  Bytes bytes{};
};
BOOST_DESCRIBE_STRUCT(Call, (), (number, what, bytes))

struct Answer {
  std::uint64_t number = 0;
  Bytes bytes{};  // empty: it has failed
};
BOOST_DESCRIBE_STRUCT(Answer, (), (number, bytes))

// Of the catalog, an agent gets only what it needs of its own node. The share of a command comes before its
// answer.
struct Share {
  bool whole = false;                          // else it adds to the one before
  std::optional<models::consul::Node> node{};  // none: the catalog does not have it
  bool server = false;                         // it is listed as one
  models::consul::Names filed_services{};      // only in a whole one
  std::map<std::string, std::optional<models::consul::Check>> checks{};
};
BOOST_DESCRIBE_STRUCT(Share, (), (whole, node, server, filed_services, checks))

using FromAgent = std::variant<Hello, Call>;
using FromServer = std::variant<Answer, Share>;

template <class Message>
void append(std::string& out, const Message& message) {
  const Bytes bytes = codec::encode(message);
  for (const unsigned shift : {24U, 16U, 8U, 0U}) out.push_back(static_cast<char>(bytes.size() >> shift));
  out.append(bytes.view());
}

// Takes the whole messages from the front of `input`. False: one can not be read.
template <class Message, class Hear>
[[nodiscard]] bool take(std::string& input, Hear hear) {
  constexpr std::size_t head = 4;
  std::string_view rest = input;
  while (rest.size() >= head) {
    std::size_t size = 0;
    for (const unsigned char byte : rest.substr(0, head)) size = size << 8U | byte;
    if (rest.size() - head < size) break;
    auto message = codec::decode<Message>(Bytes::copy(rest.substr(head, size)));
    if (!message) return false;
    std::visit(hear, std::move(*message));
    rest.remove_prefix(head + size);
  }
  input.erase(0, input.size() - rest.size());
  return true;
}

}  // namespace quorate::server::consul_link
