#include "sim/trace/trace_story.h"

#include <algorithm>
#include <array>
#include <map>
#include <tuple>
#include <utility>

#include <boost/json.hpp>

#include "sim/trace/trace_reader.h"

namespace quorate::sim {
namespace {

using Kind = Happening::Kind;

class Reader {
 public:
  void read(const TraceLine& line) {
    if (line.event == "deliver") {
      message(Kind::message, id(line, "from"), line.node, line.says);
    } else if (line.event == "send" && line.fields->at("arrives").as_array().empty()) {
      message(Kind::lost, line.node, id(line, "to"), line.says);
    } else if (line.event == "event") {
      told(line);
    } else if (line.event == "invoke" || line.event == "refused") {
      add(Kind::event, line.node, {}, line.says);
    } else if (line.event == "traitor") {
      add(Kind::event, line.node, {}, "is a traitor");
    } else if (line.event == "down") {
      add(Kind::event, line.node, {}, "crashes");
    } else if (line.event == "leader" && id(line, "leader") == line.node) {
      add(Kind::event, line.node, {}, "leads");
    } else if (line.event == "start") {
      const bool again = std::ranges::find(story.cast, line.node) != story.cast.end();
      if (again) return add(Kind::event, line.node, {}, "starts again");
      story.cast.push_back(line.node);
    } else if (line.event == "failure") {
      failure = "FAILED " + line.says;
    }
  }

  Story story;
  std::string failure;  // which stands at the end, whatever the same step brought behind it

 private:
  static NodeId id(const TraceLine& line, std::string_view name) {
    return NodeId(line.fields->at(name).to_number<std::uint64_t>());
  }

  void told(const TraceLine& line) {
    if (line.says.starts_with("MembershipChanged")) return;
    if (!line.says.starts_with("LeaderChanged")) return add(Kind::event, line.node, {}, line.says);
    if (line.says.find("leader=" + std::to_string(line.node.value) + " ") != std::string::npos)
      add(Kind::event, line.node, {}, "leads");
  }

  void message(Kind kind, NodeId from, NodeId to, const std::string& text) {
    static constexpr std::array<std::string_view, 5> idle{"Receipt", "Heartbeat", "Hello", "Status",
                                                          "NewTransaction"};
    const std::string type = text.substr(0, text.find(' '));
    if (std::ranges::find(idle, type) != idle.end()) return;
    if (std::exchange(said_[{from, to, type}], text) != text) add(kind, from, to, text);
  }
  void add(Kind kind, NodeId at, NodeId to, std::string text) {
    if (!text.empty()) story.happenings.push_back({kind, at, to, std::move(text)});
  }

  std::map<std::tuple<NodeId, NodeId, std::string>, std::string> said_;  // last, of each type on each link
};

}  // namespace

Story story_of(const std::string& trace, std::size_t most, Moment from) {
  Reader reader;
  (void)read_trace(trace, [&](const TraceLine& line) {
    if (line.at >= from || line.event == "start") reader.read(line);
  });
  auto& all = reader.story.happenings;
  const bool failed = !reader.failure.empty();
  if (failed) all.push_back({Kind::chapter, {}, {}, std::move(reader.failure)});
  const std::size_t superfluous = all.size() - std::min(all.size(), most);
  const auto superfluous_from = failed ? all.begin() : all.end() - static_cast<std::ptrdiff_t>(superfluous);
  all.erase(superfluous_from, superfluous_from + static_cast<std::ptrdiff_t>(superfluous));
  return std::move(reader.story);
}

}  // namespace quorate::sim
