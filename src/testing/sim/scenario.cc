#include "sim/scenario.h"

#include <algorithm>
#include <map>
#include <memory>
#include <sstream>

#include <fmt/format.h>

#include "sim/theatre/theatre.h"

namespace quorate::sim {

namespace {

const std::map<std::string_view, std::unique_ptr<Theatre> (*)(const Words&)> stages{
    {"protocol", make_log_theatre},
    {"agreement", make_agreement_theatre},
    {"commit", make_commit_theatre},
    {"gossip", make_gossip_theatre},
    {"simulate", make_arena_theatre}};

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

class Runner {
 public:
  explicit Runner(Trace* trace) : trace_(trace) {}

  ScenarioResult run(std::string_view text) {
    bool output = false;  // within a command's old output, which ends with an empty line
    std::istringstream lines{std::string(text)};
    for (std::string line; std::getline(lines, line);) {
      if (++number_ == 1 && line.starts_with("\xef\xbb\xbf"))
        line.erase(0, 3);  // as some editors begin a file
      if (line.ends_with('\r')) line.pop_back();
      if (output) {
        output = !line.empty();
      } else if (line == "----") {
        output = true;
      } else {
        result_.text += line + "\n";
        read(line);
      }
    }
    if (theatre_) result_.story.cast = theatre_->cast();
    return std::move(result_);
  }

 private:
  void read(const std::string& line) {
    if (!line.empty() && line[0] == '#') {
      const std::string said = line.substr(std::min<std::size_t>(2, line.size()));
      chapter_ += (chapter_.empty() ? "" : " ") + said;
      return;
    }
    if (!chapter_.empty() && shown_) chapter();
    chapter_.clear();
    Words words = words_of(line);
    if (!words.empty()) std::ranges::transform(words[0], words[0].begin(), [](char c) { return lower(c); });
    if (!words.empty()) act(words);
  }

  void stage(std::unique_ptr<Theatre> theatre) {
    const Moment from = theatre_ ? theatre_->moment() : Moment();
    const bool first = !std::exchange(theatre_, std::move(theatre));
    if (trace_ == nullptr) return;
    theatre_->record(trace_, from);
    if (!first) return;
    for (const auto& chapter : result_.story.happenings) theatre_->chapter(chapter.text);
  }

  void chapter() {
    result_.story.happenings.push_back({Happening::Kind::chapter, {}, {}, chapter_});
    if (theatre_) theatre_->chapter(chapter_);
  }

  void act(const Words& words) {
    std::string out;
    try {
      command(words);
    } catch (const Usage& usage) {
      out = "FAILED " + usage.what + "\n";
      mistake(usage.what);
    }
    std::string happened;
    for (auto& each : theatre_ ? theatre_->take() : std::vector<Happening>()) {
      happened += quorate::sim::line(each);
      if (each.kind == Happening::Kind::event && each.text.starts_with("FAILED "))
        mistake(fmt::format("node {} {}", each.at.value, each.text));
      if (shown_) result_.story.happenings.push_back(std::move(each));
    }
    out = happened + out;
    if (!out.empty()) result_.text += "----\n" + out + "\n";
  }

  void mistake(const std::string& why) {
    result_.mistakes.push_back(fmt::format("line {}: {}", number_, why));
  }

  void command(const Words& words) {
    if (words[0] == "show" || words[0] == "hide") {
      shown_ = words[0] == "show";
    } else if (const auto made = stages.find(words[0]); made != stages.end()) {
      unstaged_ = true;
      stage(made->second(words));
      unstaged_ = false;
    } else if (unstaged_) {
      return;
    } else if (!theatre_) {
      unstaged_ = true;
      throw Usage{"a scenario begins with its protocol, as in: protocol raft"};
    } else {
      theatre_->direct(words);
    }
  }

  Trace* trace_;
  std::size_t number_ = 0;  // of the line
  ScenarioResult result_;
  std::unique_ptr<Theatre> theatre_;
  std::string chapter_;
  bool shown_ = true;
  bool unstaged_ = false;  // the protocol is wrong or missing: one mistake, not one on each line
};

}  // namespace

ScenarioResult run_scenario(std::string_view text, Trace* trace) { return Runner(trace).run(text); }

}  // namespace quorate::sim
