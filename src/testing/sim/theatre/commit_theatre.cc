// Atomic commit on the stage: "commit NAME [OPTION=VALUE]". Who is asked to vote says yes, unless told to
// refuse.
#include "core/alternatives.h"
#include "sim/theatre/standalone_theatre.h"

namespace quorate::sim {

namespace {

namespace ac = atomic_commit;

struct CommitPart {
  std::vector<ac::Request> answers;  // to the protocol, once its step is over
  bool refuses = false;
  bool promised = false;          // durably, and without an outcome
  std::optional<bool> committed;  // the last outcome
};

class CommitTheatre final : public Staged<ac::Protocol, CommitPart> {
 public:
  CommitTheatre(ac::Factory make, std::map<std::string, std::string> options)
      : make_(std::move(make)), options_(std::move(options)) {}

  void run(const Words& words) override {
    const std::string& verb = words[0];
    if (verb == "nodes") return found(number(word(words, 1)));
    if (verb == "begin") return begin(actor(word(words, 1)), node_list(word(words, 2)));
    if (verb == "refuse") return void(actor(word(words, 1)).part.refuses = true);
    if (verb == "expect") return expect(words);
    Staged::run(words);
  }

 private:
  std::unique_ptr<ac::Protocol> make(Actor& a) override {
    return make_(
        {.self = a.id, .members = members_, .faulty = (members_.size() - 1) / 2, .options = options_},
        a.disk.contents());
  }

  void happened(Actor& a, const ac::Event& event) override {
    with_alternative(event, [&](const auto& e) { on(a, e); });
  }
  void on(Actor& a, const ac::AskVote& asked) {
    a.part.promised = !a.part.refuses;
    say(a.id, "{} its part of {}", a.part.refuses ? "refuses" : "promises", to_string(asked.id));
    a.part.answers.emplace_back(ac::Vote{asked.id, !a.part.refuses, {}});
  }
  void on(Actor& a, const ac::InDoubt& doubt) {
    a.part.promised = true;
    say(a.id, "had promised {}, and does not know its outcome", to_string(doubt.id));
  }
  void on(Actor& a, const ac::Outcome& outcome) {
    a.part.promised = false;
    a.part.committed = outcome.committed;
    say(a.id, "{} {}", outcome.committed ? "commits" : "aborts", to_string(outcome.id));
    a.part.answers.emplace_back(ac::Done{outcome.id});
  }
  void on(Actor& a, const ac::Ended& ended) {
    say(a.id, "tells its client: {}", ended.committed ? "committed" : "aborted");
  }
  void stepped(Actor& a) override {
    for (auto& answer : std::exchange(a.part.answers, {})) ask(a, std::move(answer));
  }

  void found(std::uint64_t count) {
    for (std::uint64_t i = 1; i <= count; ++i) members_.push_back(NodeId(i));
    for (const NodeId id : members_) start(actor(id));
  }

  void begin(Actor& a, const std::vector<NodeId>& nodes) {
    ac::Begin wanted{++asked_, {}};
    for (const NodeId id : nodes) wanted.parts.push_back({id, Bytes::copy("work")});
    say(a.id, "begins a transaction");
    ask(a, std::move(wanted));
  }

  void expect(const Words& words) {
    const std::string what = joined(Words(words.begin() + 1, words.end() - 1));
    const Actor& a = actor(words.back());
    if (what == "committed") return check(a.part.committed == true, a.id, "to have committed");
    if (what == "aborted") return check(a.part.committed == false, a.id, "to have aborted");
    if (what == "in doubt") return check(a.part.promised, a.id, "to be in doubt");
    throw Usage{"expect wants: committed 1, aborted 1, or in doubt 1"};
  }

  ac::Factory make_;
  std::map<std::string, std::string> options_;
  std::vector<NodeId> members_;
  std::uint64_t asked_ = 0;
};

}  // namespace

std::unique_ptr<Theatre> make_commit_theatre(const Words& words) {
  return make_standalone_theatre<CommitTheatre, ac::Factory>(words);
}

}  // namespace quorate::sim
