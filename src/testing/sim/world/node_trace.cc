// What a node's trace tells of each of its steps.
#include "core/codec.h"
#include "sim/world/node.h"

namespace quorate::sim {

void Node::trace_frame(Trace::Line& line, const Bytes& frame) {
  const auto decoded = codec::decode<replica::Frame>(frame);
  if (!decoded) {
    line.field("message", "malformed");
    return;
  }
  static constexpr const char* names[] = {"protocol",
                                          "Forward",
                                          "ForwardRefused",
                                          "ForwardReconfigure",
                                          "ForwardTransfer",
                                          "ForwardAnswer",
                                          "SnapshotChunk",
                                          "SnapshotAck",
                                          "DigestAsk",
                                          "DigestTold",
                                          "GenerationBegun",
                                          "AskRest",
                                          "Rest",
                                          "Standing",
                                          "AskOffer",
                                          "Offer",
                                          "AskSignature",
                                          "SignatureTold",
                                          "Charter",
                                          "AskRenewal",
                                          "Present",
                                          "Sounding",
                                          "Ballast",
                                          "Vouch",
                                          "Packed"};
  static_assert(std::size(names) == std::variant_size_v<replica::Frame>);
  line.field("frame", names[decoded->index()]);
  if (const auto* inner = std::get_if<replica::ProtocolFrame>(&*decoded)) {
    line.json("message", is_open() ? replica().protocol().explain(inner->message) : "null");
  } else {
    line.json("message", codec::to_json(*decoded));
  }
}

void Node::handled(const Event& event) {
  if (stage_->trace == nullptr) return;
  static constexpr const char* names[] = {"deliver", "timer",   "sync", "persisted",
                                          "flush",   "flushed", "pump"};
  const char* name = event.kind == EventKind::worked ? "worked" : names[static_cast<std::size_t>(event.kind)];
  Trace::Line line(*stage_->trace, stage_->now, name);
  line.field("node", id().value);
  if (event.kind == EventKind::deliver) {
    line.field("from", event.number);
    trace_frame(line, event.frame);
  } else if (event.number != 0) {
    line.field("number", event.number);
  }
  if (is_open())
    line.field("state", replica().protocol().describe()).field("applied", replica().applied().value);
  if (const auto& reason = machine().halted()) line.field("halted", *reason);
}

}  // namespace quorate::sim
