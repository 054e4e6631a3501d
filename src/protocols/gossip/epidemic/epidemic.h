// Epidemics (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", 1987): direct mail,
// anti-entropy, and rumour mongering with all its variations.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/dissemination.h"
#include "gossip/epidemic/database.h"

namespace quorate::epidemic {

struct Mail {  // direct mail, or what anti-entropy found missing
  static constexpr const char* name = "Mail";
  std::vector<Item> items;
};
struct Summary {  // begins an exchange of anti-entropy
  static constexpr const char* name = "Summary";
  Database::Summary sums;
};
struct Versions {  // what the asked one has in the buckets that differ
  static constexpr const char* name = "Versions";
  std::vector<std::uint64_t> buckets;
  std::vector<Version> versions;
};
struct Wanted {
  static constexpr const char* name = "Wanted";
  std::vector<Bytes> keys;
};
struct Rumours {
  static constexpr const char* name = "Rumours";
  std::vector<Item> items;
};
struct Feedback {  // which of them the receiver knew before this cycle
  static constexpr const char* name = "Feedback";
  std::vector<Version> known;
  std::vector<Version> news;
};
struct AskRumours {  // pull
  static constexpr const char* name = "AskRumours";
};
BOOST_DESCRIBE_STRUCT(Mail, (), (items))
BOOST_DESCRIBE_STRUCT(Summary, (), (sums))
BOOST_DESCRIBE_STRUCT(Versions, (), (buckets, versions))
BOOST_DESCRIBE_STRUCT(Wanted, (), (keys))
BOOST_DESCRIBE_STRUCT(Rumours, (), (items))
BOOST_DESCRIBE_STRUCT(Feedback, (), (known, news))
BOOST_DESCRIBE_STRUCT(AskRumours, (), ())
using Message = std::variant<Mail, Summary, Versions, Wanted, Rumours, Feedback, AskRumours>;

enum class Direction : std::uint8_t { push, pull, push_pull };

struct Options {
  Duration interval = 100ms;                   // of a cycle
  std::size_t fanout = 1;                      // partners in each
  std::size_t view = 0;                        // so many others it ever speaks to; 0: all
  bool mail = false;                           // news go to all at once, by whoever publishes
  std::uint64_t anti_entropy = 1;              // every so many-th cycle; 0: never
  bool rumours = false;                        // news are told on while they are hot
  Direction direction = Direction::push_pull;  // of anti-entropy; of rumours: push, or pull
  bool feedback = true;  // a contact counts where it was useless; else each does (blind)
  bool counter = true;   // interest is lost at the k-th one; else by a coin, with chance 1/k
  bool reset = false;    // a useful contact begins the count anew
  std::uint64_t k = 3;
  std::uint64_t keep = 100;     // cycles, of a death certificate
  std::uint64_t retention = 2;  // nodes that keep it ten times as long
};

class Epidemic {
 public:
  using Message = epidemic::Message;
  using Request = dissemination::Request;
  using Event = dissemination::Event;
  using Out = Outbox<Message, Event>;

  Epidemic(dissemination::Settings settings, Options options, const Recovered& recovered);

  void start(Env& env, Out& out);
  void step(Env& env, const Input<Message, Request>& input, Out& out);
  [[nodiscard]] std::optional<std::string> check_invariants() const { return std::nullopt; }
  [[nodiscard]] std::string describe() const;

 private:
  bool take(Env& env, const Item& item, Out& out);
  void cycle(Env& env, Out& out);
  void expire(Env& env, Out& out);
  void lose_interest(Env& env, const std::string& key, bool useless);
  [[nodiscard]] std::vector<Item> hot() const;
  [[nodiscard]] NodeId partner(Env& env) const;
  [[nodiscard]] bool retains(const std::string& key) const;

  void on(Env& env, NodeId from, const Mail& m, Out& out);
  void on(Env& env, NodeId from, const Summary& m, Out& out);
  void on(Env& env, NodeId from, const Versions& m, Out& out);
  void on(Env& env, NodeId from, const Wanted& m, Out& out);
  void on(Env& env, NodeId from, const Rumours& m, Out& out);
  void on(Env& env, NodeId from, const Feedback& m, Out& out);
  void on(Env& env, NodeId from, const AskRumours& m, Out& out);

  dissemination::Settings settings_;
  Options options_;
  Database database_;
  std::vector<NodeId> others_;
  std::map<std::string, std::uint64_t> hot_;  // keys, and the contacts that counted
  std::uint64_t cycles_ = 0;
};

[[nodiscard]] std::unique_ptr<dissemination::Protocol> make_anti_entropy(
    const dissemination::Settings& settings, Recovered recovered);
[[nodiscard]] std::unique_ptr<dissemination::Protocol> make_rumour(const dissemination::Settings& settings,
                                                                   Recovered recovered);

}  // namespace quorate::epidemic
