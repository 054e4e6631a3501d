// For tests and fuzzers: replicas in lockstep, on a network that a script controls. A script makes a traitor
// by changing one replica's messages, or by stopping that replica and speaking in its name.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/lockstep.h"
#include "replog/byzantine/test_keys.h"

namespace quorate::byzantine {

inline byzantine_log::Settings test_settings(std::uint64_t voters = 4, std::uint64_t learners = 0) {
  byzantine_log::Settings settings;
  for (std::uint64_t id = 1; id <= voters + learners; ++id)
    settings.initial.members.push_back({NodeId(id), id <= voters ? Role::voter : Role::learner, {}});
  settings.domain = Bytes::literal("test");
  return settings;
}

template <class Message>
class TestCluster : public byzantine_log::Lockstep {
 public:
  explicit TestCluster(const byzantine_log::Factory& make, byzantine_log::Settings settings = test_settings())
      : Lockstep({[this](NodeId from, Send<Bytes>& send) { return carry(from, send); },
                  [this](NodeId at, const byzantine_log::Event& event) { note(at, event); }}) {
    for (const Member& member : settings.initial.members) {
      settings.self = member.id;
      settings.keys = std::make_shared<TestKeys>(std::vector{member.id});
      add(make(settings, {}));
    }
  }

  void say(NodeId from, const std::vector<NodeId>& to, const Message& message) {
    for (const NodeId node : to) input(node, Receive<Bytes>{from, codec::encode(message)});
    run();
  }
  void command(NodeId client, std::string_view text) {
    propose(client, text);
    run();
  }
  void wait(int heartbeats) {
    for (int i = 0; i < heartbeats; ++i) tick(byzantine_log::Settings().heartbeat);
  }

  std::function<bool(NodeId from, NodeId to, Message& message)> network;  // false: lost
  std::map<NodeId, std::vector<std::string>> executed;                    // commands
  std::map<NodeId, NodeId> leader;
  std::map<NodeId, std::string> halted;

 private:
  bool carry(NodeId from, Send<Bytes>& send) {
    if (!network) return true;
    Message message = codec::decode<Message>(send.message).value();
    if (!network(from, send.to, message)) return false;
    send.message = codec::encode(message);
    return true;
  }
  void note(NodeId at, const byzantine_log::Event& event) {
    if (const auto* changed = std::get_if<byzantine_log::LeaderChanged>(&event)) leader[at] = changed->leader;
    if (const auto* halt = std::get_if<byzantine_log::Halt>(&event)) halted[at] = halt->reason;
    const auto* committed = std::get_if<byzantine_log::Committed>(&event);
    if (committed == nullptr) return;
    for (const Entry& entry : committed->entries) {
      if (entry.kind == EntryKind::payload) executed[at].push_back(entry.payload.str());
    }
  }
};

}  // namespace quorate::byzantine
