#include "command/help/suggest.h"

#include <algorithm>
#include <cctype>
#include <numeric>
#include <utility>

namespace quorate::cli {
namespace {

struct Synonym {
  std::string_view typed;
  std::string_view meant;
};

// What the same is called elsewhere: etcd's v2 client, databases, shells.
constexpr Synonym synonyms[] = {
    {"add", "member add"},
    {"backup", "snapshot save"},
    {"cluster-health", "endpoint health"},
    {"delete", "del"},
    {"grant", "lease grant"},
    {"health", "endpoint health"},
    {"list", "get --prefix"},
    {"ls", "get --prefix"},
    {"members", "member list"},
    {"mk", "put"},
    {"read", "get"},
    {"remove", "del"},
    {"restore", "snapshot restore"},
    {"rm", "del"},
    {"run", "dev"},
    {"server", "serve"},
    {"set", "put"},
    {"start", "serve"},
    {"update", "put"},
    {"write", "put"},
};

// Letters to insert, drop, replace or swap with their neighbour until one is the other.
std::size_t distance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> before(b.size() + 1);
  std::vector<std::size_t> last(b.size() + 1);
  std::iota(last.begin(), last.end(), 0);
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::vector<std::size_t> row(b.size() + 1, i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
        row[j] = std::min(row[j], before[j - 2] + 1);
    }
    before = std::exchange(last, std::move(row));
  }
  return last.back();
}

}  // namespace

std::string suggestion(std::string_view typed, const std::vector<std::string>& verbs) {
  std::string word(typed);
  for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  const auto known = std::ranges::find(synonyms, word, &Synonym::typed);
  if (known != std::end(synonyms)) return std::string(known->meant);
  std::string nearest;
  std::size_t least = word.size() < 4 ? 2 : 3;  // less than that many letters may be wrong
  for (const auto& verb : verbs) {
    const std::size_t wrong = word.size() > 2 && verb.starts_with(word) ? 0 : distance(word, verb);
    if (wrong >= least || wrong >= verb.size()) continue;
    least = wrong;
    nearest = verb;
  }
  return nearest;
}

}  // namespace quorate::cli
