#include "zookeeper/api/sasl/names.h"

#include <optional>
#include <regex>
#include <stdexcept>
#include <utility>
#include <vector>

namespace quorate::api::zookeeper::sasl {
namespace {

using NameParts = std::vector<std::string>;  // the realm, the name, and perhaps the host

// Matching takes stack for each character.
constexpr std::size_t longest_name = 1024;

struct NameRule {
  std::size_t parts = 0;  // 0: DEFAULT
  std::string format = {};
  std::optional<std::regex> match = {};
  std::optional<std::regex> from = {};
  std::string to = {};
  bool everywhere = false;

  [[nodiscard]] std::optional<std::string> apply(const NameParts& name, const std::string& realm) const {
    if (parts == 0) return name[0] == realm ? std::optional(name[1]) : std::nullopt;
    if (name.size() != parts + 1) return std::nullopt;
    std::string text;
    for (std::size_t i = 0; i < format.size(); ++i)
      text += format[i] == '$' ? name[static_cast<std::size_t>(format[++i] - '0')] : format.substr(i, 1);
    if (match && !std::regex_match(text, *match)) return std::nullopt;
    if (!from) return text;
    using namespace std::regex_constants;
    return std::regex_replace(text, *from, to, everywhere ? format_default : format_first_only);
  }
};

// Some of Java's syntax would mean something else here, and so give a principal another's name.
std::regex pattern_of(const std::string& text) {
  static const std::regex javas_own(R"(\\[^dDwWsSbB[:punct:]]|&&|[*+?}]\+|\[[^\]]*\[)");
  static const std::regex escaped_sign(R"(\\[[:punct:]])");
  if (std::regex_search(std::regex_replace(text, escaped_sign, "x"), javas_own))
    throw std::invalid_argument("it uses syntax that only Java's regular expressions have");
  return std::regex(text);
}

NameRule rule_of(const std::smatch& found) {
  if (!found[1].matched) return {};
  NameRule rule{
      .parts = std::stoul(found[1]), .format = found[2], .to = found[5], .everywhere = found[6].matched};
  const std::regex stray(R"(\$(?![0-)" + found.str(1) + R"(](?!\d)))");
  if (std::regex_search(rule.format, stray)) throw std::invalid_argument("a $ in its format names no part");
  if (std::regex_search(rule.to, std::regex(R"(\\|\$(?!\d))")))
    throw std::invalid_argument("its replacement may hold only text, and groups such as $1");
  if (found[3].matched) rule.match = pattern_of(found[3]);
  if (found[4].matched) rule.from = pattern_of(found[4]);
  return rule;
}

// Throws what is wrong with the rule behind those in `rules`.
void read_rules(const std::string& text, std::vector<NameRule>& rules) {
  const std::regex syntax(
      R"(\s*(?:DEFAULT|RULE:\[([12]):([^\]]*)\](?:\(([^)]*)\))?(?:s/([^/]*)/([^/]*)/(g)?)?)\s*)");
  std::smatch found;
  for (auto rest = text.begin(); rest != text.end(); rest = found[0].second) {
    const auto end = text.end() - rest > std::ptrdiff_t{longest_name} ? rest + longest_name : text.end();
    if (!std::regex_search(rest, end, found, syntax, std::regex_constants::match_continuous) ||
        (found[0].second == end && end != text.end()))
      throw std::invalid_argument("it is neither DEFAULT nor like RULE:[2:$1@$0](.*@REALM)s/@.*//");
    rules.push_back(rule_of(found));
  }
}

// Empty for what is no principal.
NameParts parts_of(const std::string& principal) {
  static const std::regex syntax("([^/@]*)(?:/([^/@]*))?@([^/@]*)");
  std::smatch found;
  if (principal.size() > longest_name || !std::regex_match(principal, found, syntax)) return {};
  NameParts parts{found.str(3), found.str(1)};
  if (found[2].matched) parts.push_back(found[2]);
  return parts;
}

}  // namespace

std::expected<Naming, std::string> make_naming(const Settings& settings, std::string default_realm) {
  std::vector<NameRule> rules;
  try {
    read_rules(settings.name_rules, rules);
  } catch (const std::exception& error) {
    return std::unexpected("security.auth_to_local: rule " + std::to_string(rules.size() + 1) + ": " +
                           error.what());
  }
  return [rules = std::move(rules), realm = std::move(default_realm), with_host = !settings.remove_host,
          with_realm = !settings.remove_realm](const std::string& principal) -> std::string {
    const NameParts parts = parts_of(principal);
    if (parts.empty()) return principal;
    for (const NameRule& rule : rules) {
      const auto name = rule.apply(parts, realm);
      if (!name) continue;
      if (name->find_first_of("/@") != std::string::npos) break;
      return *name + (with_host && parts.size() == 3 ? "/" + parts[2] : "") +
             (with_realm ? "@" + parts[0] : "");
    }
    return principal;
  };
}

}  // namespace quorate::api::zookeeper::sasl
