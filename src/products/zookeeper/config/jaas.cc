#include "zookeeper/config/jaas.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <strings.h>

namespace quorate::server {
namespace {

using JavaProperties = std::map<std::string, std::string>;

struct JaasMistake {
  std::string words;
};

// The tokens are those of Java's StreamTokenizer, as its reader of login files sets it up.
class JaasReader {
 public:
  JaasReader(std::string_view text, const JavaProperties& properties) : rest_(text), properties_(properties) {
    if (rest_.starts_with("\xef\xbb\xbf")) rest_.remove_prefix(3);
  }

  JaasSections sections() {
    JaasSections all;
    while (skip_blanks()) {
      const auto [section, fresh] = all.try_emplace(text("the name of a section"));
      if (!fresh) fail("a section of this name is there already");
      expect('{');
      while (!accept('}')) section->second.push_back(login_module());
      expect(';');
    }
    return all;
  }

 private:
  JaasModule login_module() {
    JaasModule found;
    found.name = word("the class of a login module, or }");
    found.line = line_;
    constexpr const char* flags[] = {"required", "requisite", "sufficient", "optional"};
    constexpr const char* wanted = "required, requisite, sufficient or optional";
    const std::string flag = word(wanted);
    if (std::ranges::none_of(flags, [&](const char* known) { return strcasecmp(known, flag.c_str()) == 0; }))
      fail(fmt::format("{} is expected", wanted));
    while (!accept(';')) {
      const std::string key = text("an option, or the ; behind the last one,");
      expect('=');
      found.options[key] = expanded(text("a value in double quotes"));
    }
    return found;
  }

  // False at the end of the file. For Java, a single slash also begins a comment.
  bool skip_blanks() {
    while (!rest_.empty()) {
      if (rest_.starts_with("/*")) {
        const std::size_t end = rest_.find("*/", 2);
        skip(end == std::string_view::npos ? rest_.size() : end + 2);
      } else if (rest_.front() == '/') {
        skip(std::min(rest_.find_first_of("\r\n"), rest_.size()));
      } else if (static_cast<unsigned char>(rest_.front()) <= ' ') {
        skip(1);
      } else {
        return true;
      }
    }
    return false;
  }

  void skip(std::size_t bytes) {
    line_ += static_cast<int>(std::ranges::count(rest_.substr(0, bytes), '\n'));
    rest_.remove_prefix(bytes);
  }

  bool accept(char sign) {
    if (!skip_blanks() || rest_.front() != sign) return false;
    skip(1);
    return true;
  }

  void expect(char sign) {
    if (!accept(sign)) fail(fmt::format("{} is expected", sign));
  }

  std::string word(std::string_view wanted) {
    const auto is_letter = [](unsigned char c) {
      return std::isalnum(c) != 0 || c >= 0x80 || std::string_view("$_-*.").contains(static_cast<char>(c));
    };
    skip_blanks();
    std::string found(rest_.begin(), std::ranges::find_if_not(rest_, is_letter));
    if (found.empty()) fail(fmt::format("{} is expected", wanted));
    skip(found.size());
    return found;
  }

  std::string text(std::string_view wanted) {
    if (!accept('"')) return word(wanted);
    std::string found;
    for (char c = next_in_quotes(); c != '"'; c = next_in_quotes()) {
      if (c == '\n' || c == '\r') fail("the line ends within quotes");
      if (c == '\\') {
        unescape(found);
      } else {
        found.push_back(c);
      }
    }
    return found;
  }

  char next_in_quotes() {
    if (rest_.empty()) fail("the file ends within quotes");
    const char c = rest_.front();
    rest_.remove_prefix(1);
    return c;
  }

  void unescape(std::string& into) {
    const auto is_octal = [](char c) { return c >= '0' && c <= '7'; };
    const char first = next_in_quotes();
    if (!is_octal(first)) {
      const std::size_t place = std::string_view("abfnrtv").find(first);
      return into.push_back(place == std::string_view::npos ? first : "\a\b\f\n\r\t\v"[place]);
    }
    auto code = static_cast<unsigned>(first - '0');
    for (int more = first <= '3' ? 2 : 1; more > 0 && !rest_.empty() && is_octal(rest_.front()); --more)
      code = code * 8 + static_cast<unsigned>(next_in_quotes() - '0');
    if (code >= 0x80) {  // as UTF-8
      into.push_back(static_cast<char>(0xc0U | (code >> 6U)));
      code = 0x80U | (code & 0x3fU);
    }
    into.push_back(static_cast<char>(code));
  }

  // Java leaves ${{…}} as it is, and a ${ that is never closed.
  [[nodiscard]] std::string expanded(std::string_view value) const {
    std::string out;
    for (std::size_t open = value.find("${"); open != std::string_view::npos; open = value.find("${")) {
      const bool literal = value.substr(open).starts_with("${{");
      const std::size_t close = value.find(literal ? "}}" : "}", open);
      if (close == std::string_view::npos) break;
      out.append(value.substr(0, literal ? close + 1 : open));
      if (!literal) out.append(property(std::string(value.substr(open + 2, close - open - 2))));
      value.remove_prefix(close + 1);
    }
    return out.append(value);
  }

  [[nodiscard]] std::string property(const std::string& name) const {
    if (name == "/") return name;
    const auto found = properties_.find(name);
    if (found == properties_.end()) fail("a value holds ${NAME}, and JVMFLAGS has no -DNAME");
    return found->second;
  }

  [[noreturn]] void fail(std::string_view why) const { throw JaasMistake{fmt::format("{}: {}", line_, why)}; }

  std::string_view rest_;
  const JavaProperties& properties_;
  int line_ = 1;
};

}  // namespace

JavaProperties java_properties() {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return std::string(value == nullptr ? "" : value);
  };
  std::error_code ignored;
  JavaProperties all{{"user.home", variable("HOME")},
                     {"user.name", variable("USER")},
                     {"user.dir", std::filesystem::current_path(ignored).string()},
                     {"file.separator", "/"}};
  std::istringstream words(variable("SERVER_JVMFLAGS") + " " + variable("JVMFLAGS"));
  for (std::string word; words >> word;) {
    const std::size_t equals = word.find('=');
    if (word.starts_with("-D") && equals != std::string::npos)
      all[word.substr(2, equals - 2)] = word.substr(equals + 1);
  }
  return all;
}

std::expected<JaasSections, std::string> parse_jaas(std::string_view text, const JavaProperties& properties) {
  try {
    return JaasReader(text, properties).sections();
  } catch (const JaasMistake& mistake) {
    return std::unexpected(mistake.words);
  }
}

std::expected<JaasSections, std::string> read_jaas(std::string_view location) {
  // A second = tells Java to read no other file.
  for (const std::string_view prefix : {"=", "file://", "file:"}) {
    if (location.starts_with(prefix)) location.remove_prefix(prefix.size());
  }
  const std::string name(location);
  std::error_code ignored;
  if (std::filesystem::is_directory(name, ignored)) return std::unexpected(name + " is a directory");
  const std::ifstream file(name);
  if (!file) return std::unexpected(fmt::format("{} can not be read: {}", name, std::strerror(errno)));
  std::ostringstream text;
  text << file.rdbuf();
  auto sections = parse_jaas(text.str(), java_properties());
  if (!sections) return std::unexpected(name + ":" + sections.error());
  return sections;
}

}  // namespace quorate::server
