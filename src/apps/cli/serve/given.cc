#include "cli/serve/given.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

namespace quorate::cli {
namespace {

using server::Setting;

bool is_letter(char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; }

bool looks_like_a_flag(const std::string& word) {
  return word.size() > 1 && word[0] == '-' && (word[1] == '-' || is_letter(word[1]));
}

// Whether the word after an option is its value. Release 0.1 took `--strict-reconfig-check true`.
bool takes(const CLI::Option& option, const std::string& word) {
  if (option.get_items_expected_max() == 0) return word == "true" || word == "false";
  return option.get_items_expected_min() > 0 || !looks_like_a_flag(word);
}

bool is_number(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

// The first of its names; that of an option that the help leaves out, too.
std::string name_of(const CLI::Option& option) {
  const auto& names = option.get_lnames();
  return names.empty() ? option.get_name() : "--" + names.front();
}

std::string flag_of_variable(std::string_view name) {
  std::string flag = "--";
  for (const char c : name)
    flag += c == '_' ? '-' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return flag;
}

}  // namespace

Given::Option Given::find(const std::string& name) const { return app_.get_option_no_throw(name); }

bool Given::is_bare(Option option) const {
  return option != nullptr &&
         std::ranges::any_of(rest_, [&](const auto& word) { return find(word) == option; });
}

void Given::type(const std::vector<std::string>& words) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const auto equals = word.find('=');
    std::string name = word.substr(0, equals);
    if (name.size() > 2 && name[0] == '-' && is_letter(name[1])) name.insert(name.begin(), '-');
    const Option option = looks_like_a_flag(name) ? find(name) : nullptr;
    const bool value_follows = option != nullptr && equals == std::string::npos && i + 1 < words.size() &&
                               takes(*option, words[i + 1]);
    if (option == nullptr || (equals == std::string::npos && !value_follows)) {
      // A word of no meaning, or a flag by itself: it says "true", or lacks its value.
      if (option != nullptr) chosen_.erase(name_of(*option));
      rest_.push_back(option == nullptr ? word : name);
      continue;
    }
    std::erase_if(rest_, [&](const auto& earlier) { return find(earlier) == option; });
    const std::string value(server::trimmed(value_follows ? words[++i] : word.substr(equals + 1)));
    chosen_[name_of(*option)] = {name, value, name};
  }
}

void Given::read_environment(const char* const* variables) {
  constexpr const char* typed_only[] = {"--config", "--config-file", "--help", "--version"};
  constexpr std::string_view prefix = "ETCD_";
  for (; *variables != nullptr; ++variables) {
    const std::string_view variable = *variables;
    const auto equals = variable.find('=');
    if (!variable.starts_with(prefix) || equals == std::string_view::npos) continue;
    const std::string name(variable.substr(0, equals));
    const std::string value(server::trimmed(variable.substr(equals + 1)));
    // The first names a file with everything, the second lets etcd run where it was not tested.
    if (value.empty() || name == "ETCD_CONFIG_FILE" || name == "ETCD_UNSUPPORTED_ARCH") continue;
    const std::string flag = flag_of_variable(name.substr(prefix.size()));
    const Option option = find(flag);
    if (option == nullptr || std::ranges::find(typed_only, name_of(*option)) != std::end(typed_only)) {
      warnings.push_back(name + " is no setting, and changes nothing");
    } else if (!is_bare(option)) {
      chosen_.try_emplace(name_of(*option), Setting{flag, value, name});
    }
  }
}

std::string Given::places() const {
  std::string all;
  const auto add = [&](const std::string& place) { all += (all.empty() ? "" : ", ") + place; };
  for (const auto& word : rest_) add(word);
  for (const auto& [name, setting] : chosen_) {
    if (name != "--config-file") add(setting.where);
  }
  return all;
}

// Its durations are numbers of nanoseconds, as Go's YAML has them; with units they are taken too.
void Given::read_file(const std::string& file, const std::vector<Setting>& settings) {
  if (const auto others = places(); !others.empty())
    warnings.push_back(file + " counts alone, without " + others);
  chosen_.clear();
  rest_.clear();
  file_ = file;
  for (Setting setting : settings) {
    const Option option = find(setting.flag);
    if (option->get_type_name() == "TIME" && is_number(setting.value)) setting.value += "ns";
    auto& chosen = chosen_[name_of(*option)];
    if (!chosen.flag.empty()) warnings.push_back(setting.where + " is there twice; the last one counts");
    chosen = std::move(setting);
  }
}

std::string Given::value(const std::string& flag) const {
  const auto found = chosen_.find(flag);
  return found == chosen_.end() ? "" : found->second.value;
}

std::vector<std::string> Given::words() const {
  auto words = rest_;
  for (const auto& [name, setting] : chosen_) {
    if (!setting.value.empty()) words.push_back(name + "=" + setting.value);
  }
  return words;
}

std::string Given::as_written(const std::string& message) const {
  const auto end = std::min(message.find_first_of(": "), message.size());
  const Option option = message.starts_with("--") ? find(message.substr(0, end)) : nullptr;
  const auto found = option == nullptr ? chosen_.end() : chosen_.find(name_of(*option));
  if (found != chosen_.end()) return found->second.where + message.substr(end);
  return (file_.empty() ? "" : file_ + ": ") + message;
}

}  // namespace quorate::cli
