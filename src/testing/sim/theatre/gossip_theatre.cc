// News for everybody on the stage: "gossip NAME [OPTION=VALUE]".
#include "sim/theatre/standalone_theatre.h"

namespace quorate::sim {

namespace {

namespace ds = dissemination;

struct GossipPart {
  std::map<std::string, std::string> known;  // what it was told
};

class GossipTheatre final : public Staged<ds::Protocol, GossipPart> {
 public:
  GossipTheatre(ds::Factory make, std::map<std::string, std::string> options)
      : make_(std::move(make)), options_(std::move(options)) {}

  void run(const Words& words) override {
    const std::string& verb = words[0];
    if (verb == "nodes") return found(number(word(words, 1)));
    if (verb == "publish") return publish(actor(word(words, 1)), word(words, 2), word(words, 3));
    if (verb == "expect") return expect(words);
    Staged::run(words);
  }

 private:
  std::unique_ptr<ds::Protocol> make(Actor& a) override {
    return make_({.self = a.id, .members = members_, .options = options_}, a.disk.contents());
  }
  void happened(Actor& a, const ds::Event& event) override {
    const auto* news = std::get_if<ds::Delivered>(&event);
    if (news == nullptr) return;
    a.part.known[news->key.str()] = news->value.str();
    if (trace_ != nullptr)
      Trace::Line(*trace_, moment_, "news").field("node", a.id.value).json("what", codec::to_json(*news));
    say(a.id, "has {} = {}", news->key.str(), news->value.str());
  }

  void found(std::uint64_t count) {
    for (std::uint64_t i = 1; i <= count; ++i) members_.push_back(NodeId(i));
    for (const NodeId id : members_) start(actor(id));
  }
  void publish(Actor& a, const std::string& key, const std::string& value) {
    say(a.id, "is told {} = {}", key, value);
    ask(a, ds::Publish{Bytes::copy(key), Bytes::copy(value)});
  }
  void expect(const Words& words) {
    if (words.size() != 5 || words[1] != "known") throw Usage{"expect wants: known 1 KEY VALUE"};
    const Actor& a = actor(words[2]);
    const auto known = a.part.known.find(words[3]);
    check(known != a.part.known.end() && known->second == words[4], a.id,
          fmt::format("to know {} = {}: it knows {}", words[3], words[4],
                      known == a.part.known.end() ? "no value" : known->second));
  }

  ds::Factory make_;
  std::map<std::string, std::string> options_;
  std::vector<NodeId> members_;
};

}  // namespace

std::unique_ptr<Theatre> make_gossip_theatre(const Words& words) {
  return make_standalone_theatre<GossipTheatre, ds::Factory>(words);
}

}  // namespace quorate::sim
