#include "etcd/config/etcd_yaml.h"

#include <algorithm>
#include <fstream>
#include <optional>
#include <span>
#include <sstream>

#include <yaml-cpp/yaml.h>

#include "config/config.h"

namespace quorate::server {
namespace {

struct YamlMistake {  // thrown and caught within this file only
  std::string words;
};

// Keys below a table that are flags of another name; the others have the table's prefix.
struct Renamed {
  const char* key;
  const char* flag;
};
constexpr Renamed of_clients[] = {{"crl-file", "--client-crl-file"},
                                  {"allowed-cn", "--client-cert-allowed-cn"},
                                  {"allowed-hostname", "--client-cert-allowed-hostname"},
                                  {"skip-client-san-verification", "--peer-skip-client-san-verification"}};
constexpr Renamed of_peers[] = {{"allowed-cn", "--peer-cert-allowed-cn"},
                                {"allowed-hostname", "--peer-cert-allowed-hostname"}};

struct Table {
  const char* name;
  const char* prefix;
  std::span<const Renamed> renamed;
};
constexpr Table tables[] = {{"client-transport-security", "--", of_clients},
                            {"peer-transport-security", "--peer-", of_peers},
                            {"socket-options", "--socket-", {}},
                            {"discovery-config", "--discovery-", {}}};

class Reader {
 public:
  Reader(const std::string& file, const KnownFlag& known) : file_(file), known_(known) {}

  std::vector<Setting> settings(const YAML::Node& root) {
    if (!root.IsMap() && !root.IsNull()) fail(root, "", "must be a table of etcd's settings");
    for (const auto& entry : root) {
      const std::string key = name(entry.first);
      const auto* table = std::ranges::find(tables, key, &Table::name);
      if (table == std::end(tables)) {
        add("--" + key, entry.first, entry.second, key);
      } else {
        add_all(*table, entry.second);
      }
    }
    return std::move(settings_);
  }

 private:
  [[nodiscard]] std::string place(const YAML::Node& at, const std::string& key) const {
    return file_ + ":" + std::to_string(at.Mark().line + 1) + (key.empty() ? "" : ": " + key);
  }
  [[noreturn]] void fail(const YAML::Node& at, const std::string& key, const std::string& why) const {
    throw YamlMistake{place(at, key) + ": " + why};
  }

  [[nodiscard]] std::string name(const YAML::Node& key) const {
    if (!key.IsScalar() || key.Scalar().empty()) fail(key, "", "a key must be a word");
    return key.Scalar();
  }

  // trusted-ca-file of peer-transport-security is --peer-trusted-ca-file.
  void add_all(const Table& table, const YAML::Node& entries) {
    if (entries.IsNull()) return;
    if (!entries.IsMap()) fail(entries, table.name, "must be a table");
    for (const auto& entry : entries) {
      const std::string key = name(entry.first);
      const auto renamed = std::ranges::find(table.renamed, key, &Renamed::key);
      add(renamed == table.renamed.end() ? table.prefix + key : renamed->flag, entry.first, entry.second,
          std::string(table.name).append(".").append(key));
    }
  }

  void add(const std::string& flag, const YAML::Node& at, const YAML::Node& value, const std::string& key) {
    if (!known_(flag)) fail(at, key, "unknown key (docs/guide/configuration.md lists etcd's flags)");
    std::string text;
    if (value.IsSequence()) {
      for (const auto& element : value) {
        if (!element.IsScalar()) fail(element, key, "must be a list of words");
        text += (text.empty() ? "" : ",") + element.Scalar();
      }
    } else if (value.IsScalar()) {
      text = trimmed(value.Scalar());
    } else if (!value.IsNull()) {
      fail(value, key, "must be a word, a number or a list");
    }
    if (!text.empty()) settings_.push_back({flag, text, place(at, key)});
  }

  const std::string& file_;
  const KnownFlag& known_;
  std::vector<Setting> settings_;
};

// YAML is indented with spaces. Where the parser stumbles over a tab, it tells of what it expected instead.
std::optional<int> tab_near(const std::string& text, int line) {
  std::istringstream lines(text);
  std::string each;
  for (int at = 0; at <= line + 1 && std::getline(lines, each); ++at) {
    const bool indented = each.find_first_of('\t') < each.find_first_not_of(" \t\r");
    if (at >= line - 1 && indented && !trimmed(each).empty()) return at;
  }
  return std::nullopt;
}

}  // namespace

std::expected<std::vector<Setting>, std::string> settings_of_yaml(const std::string& text,
                                                                  const std::string& file,
                                                                  const KnownFlag& known) {
  const auto wrong = [&](int line, const std::string& why) {
    return std::unexpected(one_line(file + ":" + std::to_string(line + 1) + ": " + why));
  };
  try {
    return Reader(file, known).settings(YAML::Load(text));
  } catch (const YamlMistake& mistake) {
    return std::unexpected(one_line(mistake.words));
  } catch (const YAML::Exception& error) {
    if (const auto tab = tab_near(text, error.mark.line))
      return wrong(*tab, "not valid YAML: the line begins with a tab; indent it with spaces");
    const bool colon = error.msg == YAML::ErrorMsg::MAP_VALUE;
    return wrong(error.mark.line, "not valid YAML: " + error.msg +
                                      (colon ? "; a value with a colon and a blank in it needs quotes" : ""));
  }
}

std::expected<std::vector<Setting>, std::string> read_etcd_settings(const std::string& file,
                                                                    const KnownFlag& known) {
  std::ifstream stream(file);
  std::ostringstream text;
  if (!stream || !(text << stream.rdbuf())) {
    return std::unexpected("--config-file: " + one_line(file) + " can not be read");
  }
  return settings_of_yaml(text.str(), file, known);
}

namespace {

std::expected<std::vector<std::string>, std::string> as_words(
    const std::expected<std::vector<Setting>, std::string>& settings) {
  if (!settings) return std::unexpected(settings.error());
  std::vector<std::string> words;
  for (const auto& setting : *settings) words.push_back(setting.flag + "=" + setting.value);
  return words;
}

}  // namespace

std::expected<std::vector<std::string>, std::string> flags_of_yaml(
    const std::string& text, const std::string& file, const std::function<bool(const std::string&)>& known) {
  return as_words(settings_of_yaml(text, file, known));
}

std::expected<std::vector<std::string>, std::string> read_etcd_yaml(
    const std::string& file, const std::function<bool(const std::string&)>& known) {
  return as_words(read_etcd_settings(file, known));
}

}  // namespace quorate::server
