// Authenticated broadcast (Dolev and Strong, "Authenticated Algorithms for Byzantine Agreement", 1983): one
// node speaks, and all who are honest take the same from it, however many others lie. It takes f + 1 rounds
// of known length, and signatures.
//
// The first member speaks. Without a word of it, or with two, the value is the empty one.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/agreement.h"

namespace quorate::dolev_strong {

struct Signature {
  NodeId node;
  Bytes signature;  // of the value, with all signatures before it
};
struct Relay {
  static constexpr const char* name = "Relay";
  Bytes value;
  std::vector<Signature> signatures;  // the speaker's first
};
BOOST_DESCRIBE_STRUCT(Signature, (), (node, signature))
BOOST_DESCRIBE_STRUCT(Relay, (), (value, signatures))
using Message = std::variant<Relay>;

class DolevStrong {
 public:
  using Message = dolev_strong::Message;
  using Request = agreement::Request;
  using Event = agreement::Event;
  using Out = Outbox<Message, Event>;

  explicit DolevStrong(agreement::Settings settings);

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

 private:
  void accept(Env& env, const Relay& relay, bool own, Out& out);

  agreement::Settings settings_;
  std::size_t rounds_;
  Instant begin_;  // of round 1, at all nodes: they start together
  std::set<std::string> extracted_;
  std::optional<Bytes> wish_;
  bool decided_ = false;
};

[[nodiscard]] std::unique_ptr<agreement::Protocol> make_dolev_strong(const agreement::Settings& settings,
                                                                     Recovered recovered);
// Traitors who hold each other's keys. A speaker among them shows one value to all, and another one to a
// single node, as late as it still counts. They forge a word of an honest one, come too late, and sign twice.
[[nodiscard]] std::unique_ptr<agreement::Protocol> make_late_liar(const agreement::Settings& settings,
                                                                  Recovered recovered);

// What traitors need, too.
void sign(Relay& relay, NodeId as, const agreement::Settings& settings);
[[nodiscard]] Instant first_round(const agreement::Settings& settings, Instant now);
[[nodiscard]] std::size_t rounds_of(const agreement::Settings& settings);

}  // namespace quorate::dolev_strong
