// A witness translates a protocol's records and messages into terms that all protocols share. The simulator's
// judges and the fuzzers use only these terms. Each protocol has a witness in its folder, so no other code
// knows its encoding.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/mp11/algorithm.hpp>

#include "core/alternatives.h"
#include "core/byzantine_log.h"
#include "core/choices.h"
#include "core/codec.h"
#include "core/entry.h"
#include "core/generate.h"
#include "core/ids.h"
#include "core/replicated_log.h"
#include "core/rng.h"

namespace quorate::witness {

// A proposal's number: ordered as the protocol orders them, and never used by two nodes.
struct Ballot {
  std::uint64_t round = 0;
  NodeId node;
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
  [[nodiscard]] bool none() const { return round == 0; }
};
inline std::string to_string(const Ballot& ballot) {
  return std::to_string(ballot.round) + "." + quorate::to_string(ballot.node);
}

// Commitments of a node. It must never act against one that it has recorded. It may send one only after the
// record is durable. A commitment without a `slot` holds in all slots.
struct Vote {  // it is in this epoch, and gave its vote in it to `to`, if to anybody
  Epoch epoch;
  NodeId to;
};
struct Begun {  // it will begin neither this ballot again nor one below it
  Index slot;
  Ballot ballot;
};
struct Promised {  // it accepts nothing below this ballot
  Index slot;
  Ballot ballot;
};
struct Accepted {  // The node accepted this entry, which enters the log if it is chosen.
                   // Messages may leave the entry out.
  Index slot;
  Ballot ballot;
  EntryKind kind = EntryKind::noop;
  Bytes payload;
  bool learnt = false;  // or it was told that this was chosen, and need not have accepted it
};
struct AcceptedAgain {  // the value that it holds there, under a later ballot
  Index slot;
  Ballot ballot;
};
struct HandsOver {};  // of a message alone: its receiver is to lead next
struct Released {     // a record is erased that bound it in this slot
  Index slot;
};
// Of Order::certificates. In this view and phase the node stands for this value in these slots, and for no
// other. There a Promised without a slot says that it endorses nothing new in a view below the ballot's
// round.
struct Endorsed {
  Epoch view;
  std::uint8_t phase = 0;   // from 0
  Index first;              // none: a view has one value, wherever that comes to stand
  std::uint64_t slots = 1;  // a message may name only the first
  std::string digest;
};
using Pledge = std::variant<Vote, Begun, Promised, Accepted, AcceptedAgain, HandsOver, Released, Endorsed>;
using Pledges = std::vector<Pledge>;

// A member asks the leader on behalf of its own clients' reads, or is answered.
struct Read {
  std::uint64_t id = 0;  // the same in both; of the asker
  bool answered = false;
  replicated_log::ReadMode mode{};  // of who asks
  Index index;                      // of the answer: reads are fresh once it is applied; none: it was refused
};

// How entries get their place. It decides which properties are judged (check/, sim/judges/checks.h).
enum class Order : std::uint8_t {
  log,           // nodes copy the log of a leader, elected by a quorum whose logs are not ahead of its own
  slots,         // a quorum of acceptors accepts each entry in its slot, under one ballot
  certificates,  // n - f of n nodes endorse each entry, in each phase
};

struct Nature {
  Order order = Order::log;
  bool epochs = true;             // each epoch has at most one leader
  bool reads_take_slots = false;  // a read is answered by a slot that is decided after it was asked
  std::uint64_t window = 0;       // a change of members is in force so many slots behind its own
  // Of Order::certificates: an entry is committed by the last of so many phases, in so many views in a row.
  std::uint8_t phases = 1;
  std::uint8_t views_in_a_row = 1;
};

}  // namespace quorate::witness

namespace quorate {

class Witness {
 public:
  explicit Witness(witness::Nature nature) : nature_(nature) {}
  Witness(const Witness&) = delete;
  Witness& operator=(const Witness&) = delete;
  virtual ~Witness() = default;

  [[nodiscard]] const witness::Nature& nature() const { return nature_; }

  // The commitments in one atomic group of writes, or in all records recovered at startup.
  virtual void written(std::span<const Write> writes, witness::Pledges& into) const = 0;
  // What a message tells its receiver that the sender is bound to.
  virtual void told(const Bytes& message, witness::Pledges& into) const = 0;

  [[nodiscard]] virtual std::optional<witness::Read> read(const Bytes& /*message*/) const { return {}; }

  // Which kind of message it is, without decoding it: below `kinds`, and equal for equal kinds.
  static constexpr std::uint8_t kinds = 48;
  [[nodiscard]] virtual std::uint8_t kind(const Bytes& message) const = 0;
  // What a proposed value says, where it is more than the payload of an entry.
  [[nodiscard]] virtual std::string value_in_words(std::string_view value) const {
    return std::string(value);
  }

  // The protocol with bounds of its own that are so small that a run reaches them; none: it has no others.
  [[nodiscard]] virtual replicated_log::Factory confined(Rng& /*rng*/) const { return {}; }
  // The same in the place of Descriptor::make_byzantine.
  [[nodiscard]] virtual byzantine_log::Factory confined_byzantine(Rng& /*rng*/) const { return {}; }

  // A well-formed message that no honest node would have sent. One that carries a value carries this one, if
  // it is not empty.
  [[nodiscard]] virtual Bytes forge(Choices& choices, const Bytes& value) const = 0;
  // Everything that the protocol encodes.
  [[nodiscard]] virtual std::vector<codec::Sample> samples() const = 0;

 private:
  witness::Nature nature_;
};

// Of a protocol whose messages are the alternatives of `Message`; `More` is what else it encodes.
template <class Message, class... More>
class WitnessOf : public Witness {
 public:
  using Witness::Witness;

  void told(const Bytes& message, witness::Pledges& into) const override {
    if (!binds(kind(message))) return;
    if (const auto decoded = codec::decode<Message>(message)) bound(*decoded, into);
  }
  // The codec writes a variant as its alternative's number first.
  [[nodiscard]] std::uint8_t kind(const Bytes& message) const override {
    const auto first = message.empty() ? 0U : static_cast<unsigned char>(*message.data());
    return static_cast<std::uint8_t>(std::min(first, most_alternatives - 1U));
  }
  [[nodiscard]] Bytes forge(Choices& choices, const Bytes& value) const override {
    auto message = codec::generate<Message>(choices);
    if (!value.empty()) {
      with_alternative(message, [&](auto& m) {
        if constexpr (requires { m.value = value; }) m.value = value;
      });
    }
    return codec::encode(message);
  }
  [[nodiscard]] std::vector<codec::Sample> samples() const override {
    return {codec::sample_of<Message>(), codec::sample_of<More>()...};
  }

 protected:
  static constexpr unsigned most_alternatives = 16;
  static_assert(std::variant_size_v<Message> < most_alternatives);
  template <class M>
  static constexpr std::uint8_t kind_of = boost::mp11::mp_find<Message, M>::value;

  // Whether messages of this kind, the number of an alternative, bind their sender to anything.
  [[nodiscard]] virtual bool binds(std::uint8_t /*kind*/) const { return false; }
  virtual void bound(const Message& /*message*/, witness::Pledges& /*into*/) const {}
};

}  // namespace quorate
