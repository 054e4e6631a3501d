#include "lab/film.h"

#include <map>
#include <set>
#include <utility>

#include <boost/json.hpp>

#include "core/entry.h"
#include "lab/film_facts.h"
#include "observatory/brief.h"
#include "sim/trace/readable.h"
#include "sim/trace/trace.h"
#include "sim/trace/trace_reader.h"

namespace quorate::lab {
namespace {

namespace json = boost::json;
using Line = sim::Trace::Line;

std::uint64_t number(const json::object& fields, std::string_view name) {
  const auto* value = fields.if_contains(name);
  return value == nullptr ? 0 : value->to_number<std::uint64_t>();
}

class Cutter {
 public:
  void take(const sim::TraceLine& line) {
    const std::string_view event = line.event;
    const json::object& fields = *line.fields;
    if (event == "run") {
      Line(film_, line.at, event)
          .field("title", std::string(fields.at("title").as_string()))
          .field("repeat", std::string(fields.at("repeat").as_string()));
    } else if (event == "send") {
      auto& arrivals = on_their_way_[{line.node.value, number(fields, "to")}];
      for (const auto& at : fields.at("arrives").as_array()) arrivals.insert(at.to_number<std::int64_t>());
      Line(film_, line.at, event)
          .field("node", line.node.value)
          .field("to", number(fields, "to"))
          .json("arrives", json::serialize(fields.at("arrives")))
          .field("says", line.says)
          .json("claim", claim_in(fields.at("message")));
    } else if (event == "deliver") {
      deliver(line);
    } else if (event == "persist") {
      for (const auto& write : fields.at("writes").as_array()) written(line, write.as_object());
      Line(film_, line.at, "written")
          .field("node", line.node.value)
          .field("ticket", number(fields, "ticket"));
    } else if (event == "persisted") {
      Line(film_, line.at, "durable")
          .field("node", line.node.value)
          .field("ticket", number(fields, "number"));
    } else if (event == "start") {
      start(line);
    } else if (event == "leader") {
      lead(line, number(fields, "leader"), number(fields, "epoch"));
    } else if (event == "event") {
      told(line);
    } else if (event == "links") {
      Line(film_, line.at, event).json("cut", json::serialize(fields.at("cut")));
    } else if (event == "invoke" || event == "return") {
      client(line);
    } else if (event == "membership" || event == "generation" || event == "refused" || event == "warning") {
      say(line, "remark");
    } else if (event == "down" || event == "fault" || event == "heal" || event == "phase" ||
               event == "chapter" || event == "failure" || event == "unmet" || event == "stage" ||
               event == "traitor") {
      say(line, event);
    }
    for_pictures(line);
    state(line);
    last_ = line.at;
  }

  std::string finish() { return film_.finish(); }

 private:
  void say(const sim::TraceLine& line, std::string_view event) {
    Line out(film_, line.at, event);
    if (!line.node.none()) out.field("node", line.node.value);
    out.field("says", line.says);
  }

  void for_pictures(const sim::TraceLine& line) {
    const json::object& fields = *line.fields;
    if (line.event == "countdown") {
      Line(film_, line.at, line.event)
          .field("node", line.node.value)
          .field("left", number(fields, "left"))
          .field("whole", number(fields, "whole"));
    } else if (line.event == "timer") {
      Line(film_, line.at, line.event)
          .field("node", line.node.value)
          .field("number", number(fields, "number"));
    } else if (line.event == "membership") {
      fact(line, fact_in(fields.at("members")));
    } else if (line.event == "event" || line.event == "news") {
      fact(line, fact_in(fields.at("what")));
    }
  }

  void fact(const sim::TraceLine& line, const std::optional<Fact>& found) {
    if (found) Line(film_, line.at, found->event).field("node", line.node.value).json("is", found->json);
  }

  void deliver(const sim::TraceLine& line) {
    const std::uint64_t from = number(*line.fields, "from");
    auto& arrivals = on_their_way_[{from, line.node.value}];
    if (!arrivals.empty() && *arrivals.begin() <= line.at.count()) {
      arrivals.erase(arrivals.begin());
    } else {  // where somebody chooses what arrives next, it was on its way since the last step
      Line(film_, last_, "send")
          .field("node", from)
          .field("to", line.node.value)
          .json("arrives", "[" + std::to_string(line.at.count()) + "]")
          .field("says", line.says);
    }
    Line(film_, line.at, "deliver")
        .field("node", line.node.value)
        .field("from", from)
        .field("says", line.says);
  }

  // Of what goes to the disk, the log; the rest is told by the state.
  void written(const sim::TraceLine& line, const json::object& write) {
    if (const auto* entries = write.if_contains("entries")) {
      for (const auto& entry : entries->as_array()) append(line, entry.as_object());
    } else if (const auto* meta = write.if_contains("meta")) {
      Line(film_, line.at, "forget")
          .field("node", line.node.value)
          .field("upto", number(meta->as_object(), "index"));
    } else if (write.contains("key")) {
      fact(line, block_in(write));
    } else if (write.contains("index")) {
      Line(film_, line.at, "truncate").field("node", line.node.value).field("from", number(write, "index"));
    }
  }

  void append(const sim::TraceLine& line, const json::object& entry) {
    const std::string whole = sim::brief(json::serialize(entry), sim::readable);  // epoch.index:what
    Line(film_, line.at, "append")
        .field("node", line.node.value)
        .field("index", number(entry, "index"))
        .field("epoch", number(entry, "epoch"))
        .field("says", std::string_view(whole).substr(whole.find(':') + 1));
  }

  void start(const sim::TraceLine& line) {
    Line out(film_, line.at, "start");
    out.field("node", line.node.value);
    if (!line.fields->contains("log_last")) return;
    out.field("first", number(*line.fields, "log_first")).field("last", number(*line.fields, "log_last"));
  }

  void lead(const sim::TraceLine& line, std::uint64_t leader, std::uint64_t epoch) {
    Line(film_, line.at, "leader")
        .field("node", line.node.value)
        .field("leader", leader)
        .field("epoch", epoch);
  }

  void told(const sim::TraceLine& line) {
    const auto* what = line.fields->at("what").if_object();
    if (what != nullptr && what->contains("leader") && what->contains("epoch"))
      return lead(line, number(*what, "leader"), number(*what, "epoch"));
    say(line, "note");
  }

  // An answer is told at the node that was asked.
  void client(const sim::TraceLine& line) {
    const std::uint64_t client = number(*line.fields, "client");
    if (!line.node.none()) asked_[client] = line.node.value;
    const std::string who = "client " + std::to_string(client) + " ";
    Line(film_, line.at, line.event == "return" ? "answer" : "ask")
        .field("node", asked_[client])
        .field("client", client)
        .field("says", line.says.starts_with(who) ? line.says.substr(who.size()) : line.says);
  }

  void state(const sim::TraceLine& line) {
    const auto* state = line.fields->if_contains("state");
    if (state == nullptr || !state->is_string()) return;
    const std::string text(state->as_string());
    const std::uint64_t applied = number(*line.fields, "applied");
    auto& known = states_[line.node.value];
    if (known == std::pair(text, applied)) return;
    known = {text, applied};
    Line(film_, line.at, "state")
        .field("node", line.node.value)
        .field("says", text)
        .field("applied", applied);
  }

  sim::Trace film_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::multiset<std::int64_t>>
      on_their_way_;  // from, to: when
  sim::Moment last_{};
  std::map<std::uint64_t, std::uint64_t> asked_;  // by each client: which node
  std::map<std::uint64_t, std::pair<std::string, std::uint64_t>> states_;
};

}  // namespace

std::optional<std::string> film_of(std::string_view trace) {
  Cutter cutter;
  if (!sim::read_trace(trace, [&](const sim::TraceLine& line) { cutter.take(line); })) return std::nullopt;
  return cutter.finish();
}

}  // namespace quorate::lab
