// The connections to all nodes of a keyspace. No node is trusted to answer, to read, or to be brief.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/client.h"
#include "http/rpc.h"
#include "quorum/quorum.h"

namespace quorate::proxy {

using client::Metadata;
using http::Code;
using http::Status;
using Answer = std::expected<std::string, Status>;  // an encoded response
using Done = std::function<void(Answer)>;

struct Request {
  std::string_view path;  // must outlive the client
  std::string message{};
  Metadata metadata{};
};

// Callbacks come from the loop, never from within the call that set them. None comes after the destructor.
class Nodes {
 public:
  using Id = std::uint64_t;  // of a call; 0: none
  using Span = std::chrono::nanoseconds;
  static constexpr std::uint32_t most_message_bytes = 128U << 20U;

  Nodes(client::Loop& loop, client::Options options);
  ~Nodes();
  Nodes(const Nodes&) = delete;
  Nodes& operator=(const Nodes&) = delete;

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  // f + 1: one of so many nodes is honest.
  [[nodiscard]] std::size_t witnesses() const { return quorum::byzantine_faults(size()) + 1; }
  // n - f: so many nodes can be waited for.
  [[nodiscard]] std::size_t most() const { return quorum::byzantine_quorum(size()); }
  [[nodiscard]] const std::string& name(std::size_t node) const { return options_.endpoints[node].text; }
  [[nodiscard]] Span patience() const { return options_.command_timeout; }
  [[nodiscard]] client::Loop& loop() { return loop_; }

  // Calls `done` once. A node that is silent for `patience` is unavailable.
  void ask(std::size_t node, const Request& request, Span patience, Done done);
  // A stream that begins with the request's message.
  Id open(std::size_t node, const Request& request, std::function<void(std::string_view)> on_message,
          Done on_end);
  void send(Id stream, std::string_view message);
  void close(Id stream);
  void after(Span delay, std::function<void()> then);

  // The highest value that f + 1 nodes reach. Of n - f values, it lies between two honest ones.
  [[nodiscard]] std::int64_t vouched(std::vector<std::int64_t> values) const;
  void note_term(std::size_t node, std::int64_t term) { terms_[node] = term; }
  [[nodiscard]] std::int64_t term() const { return vouched(terms_); }
  // The node gave another receipt than the agreed one.
  void note_dissent(std::size_t node);
  [[nodiscard]] std::uint64_t dissents(std::size_t node) const { return nodes_[node].dissents; }

 private:
  struct Link;
  struct Call;
  struct Node {
    std::vector<std::shared_ptr<Link>> links;
    client::Time redial_at;
    std::string failure;  // of the last dial
    std::uint64_t dissents = 0;
  };

  Call& start(std::size_t node, const Request& request, bool unary, Done done);
  std::expected<std::shared_ptr<Link>, std::string> link_to(std::size_t node);
  void dialled(std::size_t node, Link& link, const client::Status& status);
  void end(Id id, Status status);
  void expire();

  client::Loop& loop_;
  client::Options options_;
  std::vector<Node> nodes_;
  std::vector<std::int64_t> terms_;
  std::map<Id, std::shared_ptr<Call>> calls_;
  std::map<Id, client::Loop::Handle> timers_;
  Id last_id_ = 0;
  client::Loop::Handle expiry_;
};

}  // namespace quorate::proxy
