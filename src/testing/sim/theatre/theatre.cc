#include "sim/theatre/theatre.h"

#include <charconv>
#include <sstream>

#include <fmt/ranges.h>

namespace quorate::sim {

namespace {

// Whether the words of `pattern` stand in the line of `happening`, in that order. A message that is lost
// matches only where the pattern says so.
bool matches(const Happening& happening, const Words& pattern) {
  if (happening.kind == Happening::Kind::lost && std::ranges::find(pattern, "lost") == pattern.end())
    return false;
  std::istringstream words(happening.kind == Happening::Kind::durable
                               ? fmt::format("{} writes {}", happening.at.value, happening.text)
                               : line(happening));
  auto wanted = pattern.begin();
  bool first = happening.kind != Happening::Kind::state;  // it names the node or the link
  for (std::string next; wanted != pattern.end() && words >> next; first = false) {
    if (next == *wanted || next == *wanted + ",") {
      ++wanted;
    } else if (first && wanted->find_first_not_of("0123456789->") == std::string::npos) {
      return false;
    }
  }
  return wanted == pattern.end();
}

}  // namespace

Words words_of(const std::string& line) {
  Words words;
  const auto of_nodes = [](const std::string& text) {
    return text.find_first_not_of("0123456789,->|") == std::string::npos;
  };
  std::istringstream split(line);
  for (std::string next; split >> next && next != "#";) {
    if (words.empty() || !of_nodes(next)) {
      words.push_back(next);
      continue;
    }
    const std::string last = words.back();
    if (of_nodes(last) &&
        (last.ends_with(',') || last.ends_with("->") || next.starts_with(',') || next.starts_with("->"))) {
      next.insert(0, last);
      words.pop_back();
    }
    while (!next.empty()) {
      words.push_back(next.substr(0, std::max<std::size_t>(next.find('|'), 1)));
      next.erase(0, words.back().size());
    }
  }
  return words;
}

std::uint64_t number(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size())
    throw Usage{fmt::format("'{}' is not a number", text)};
  return value;
}

NodeId node_id(std::string_view text) {
  const std::uint64_t value = number(text);
  if (value == 0) throw Usage{"there is no node 0"};
  return NodeId(value);
}

std::vector<NodeId> node_list(std::string_view text) {
  std::vector<NodeId> ids;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    ids.push_back(node_id(text.substr(0, comma)));
    text.remove_prefix(std::min(comma + 1, text.size()));
  }
  return ids;
}

Duration duration(std::string_view text) {
  if (!text.ends_with('s')) throw Usage{"a duration is written 300ms or 2s"};
  if (!text.ends_with("ms")) return std::chrono::seconds(number(text.substr(0, text.size() - 1)));
  return std::chrono::milliseconds(number(text.substr(0, text.size() - 2)));
}

const std::string& word(const Words& words, std::size_t at) {
  if (at >= words.size()) throw Usage{words[0] + " needs another argument"};
  return words[at];
}

std::string joined(const Words& words, std::size_t from) {
  return fmt::format("{}", fmt::join(words.begin() + static_cast<std::ptrdiff_t>(from), words.end(), " "));
}

void Theatre::direct(const Words& words) {
  const bool looks_back =
      words.size() > 1 && words[0] == "expect" && (words[1] == "seen" || words[1] == "unseen");
  if (!looks_back) return run(words);
  if (words.size() == 2) throw Usage{"expect " + words[1] + " needs words to look for, as in: 1 leads"};
  expect_seen(Words(words.begin() + 2, words.end()), words[1] == "seen");
}

void Theatre::expect_seen(const Words& pattern, bool wanted) {
  const auto found =
      std::ranges::find_if(seen_, [&](const Happening& each) { return matches(each, pattern); });
  if ((found != seen_.end()) == wanted) return;
  const std::vector<NodeId> all = cast();
  const NodeId somebody = all.empty() ? NodeId(1) : all.front();
  // Not told but retold: a later expectation must not find these words.
  retell({Happening::Kind::event,
          wanted ? somebody : found->at,
          {},
          wanted ? fmt::format("FAILED to see \"{}\" since the last caption", joined(pattern))
                 : fmt::format("FAILED to avoid \"{}\": there is {}", joined(pattern), found->text)});
}

void Theatre::chapter(const std::string& text) {
  seen_.clear();
  if (trace_ != nullptr) Trace::Line(*trace_, moment_, "chapter").field("what", text);
}

void Theatre::trace(const Happening& happening) {
  const auto& [kind, at, to, text] = happening;
  if (kind == Happening::Kind::message) {
    Trace::Line(*trace_, moment_ += 1ms, "deliver")
        .field("node", to.value)
        .field("from", at.value)
        .field("message", text);
  } else if (kind == Happening::Kind::lost) {
    Trace::Line(*trace_, moment_ += 1ms, "send")
        .field("node", at.value)
        .field("to", to.value)
        .json("arrives", "[]")
        .field("message", text);
  } else if (kind == Happening::Kind::event && text != "crashes" && text != "restarts") {  // told as lines
    Trace::Line(*trace_, moment_, "event").field("node", at.value).field("what", text);
  }
}

std::string told(const std::vector<Write>& writes, const ReadPayload& payload) {
  std::vector<std::string> parts;
  for (const Write& write : writes) {
    if (const auto* record = std::get_if<PutRecord>(&write)) {
      parts.push_back((record->value.empty() ? "no " : "") + record->key);
    } else if (const auto* append = std::get_if<AppendEntries>(&write)) {
      for (const Entry& entry : append->entries) parts.push_back(brief(codec::to_json(entry), payload));
    } else if (const auto* cut = std::get_if<TruncateFrom>(&write)) {
      parts.push_back(fmt::format("nothing from {} on", cut->index.value));
    } else {
      parts.push_back(fmt::format("the snapshot at {}", std::get<SnapshotTaken>(write).meta.index.value));
    }
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace quorate::sim
