#include "zookeeper/model/quotas.h"

#include <algorithm>
#include <charconv>

#include "zookeeper/model/paths.h"
#include "zookeeper/model/tables.h"

namespace quorate::models::znode {

std::optional<QuotaText> QuotaText::parse(std::string_view text) {
  QuotaText all;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(",;"), text.size());
    std::string_view pair = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (pair.empty()) continue;
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos) return std::nullopt;
    std::string_view digits = pair.substr(equals + 1);
    if (digits.ends_with('=')) digits.remove_suffix(1);  // which made old clients stop reading there
    std::int64_t value = -1;
    const auto [stop, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (!digits.empty() && (error != std::errc() || stop != digits.data() + digits.size()))
      return std::nullopt;
    all.set(pair.substr(0, equals), value);
  }
  return all;
}

std::int64_t QuotaText::get(std::string_view name) const {
  const auto number = numbers_.find(name);
  return number == numbers_.end() ? -1 : number->second;
}

std::string QuotaText::text() const {
  std::string text = "count=" + std::to_string(get("count")) + ",bytes=" + std::to_string(get("bytes"));
  bool first = true;
  for (const auto& [name, value] : numbers_) {
    if (name == "count" || name == "bytes") continue;
    if (std::exchange(first, false)) text += '=';
    text += ';' + name + '=' + std::to_string(value);
  }
  return text;
}

std::string_view quota_subject(std::string_view path, std::string_view name) {
  if (!path.starts_with(quota_path) || path.size() <= quota_path.size() + 1 + name.size()) return {};
  path.remove_prefix(quota_path.size());
  if (!path.starts_with('/') || !path.ends_with(name)) return {};
  path.remove_suffix(name.size());
  if (!path.ends_with('/')) return {};
  path.remove_suffix(1);
  return path;
}

std::string quota_node(std::string_view subject, std::string_view name) {
  return std::string(quota_path).append(subject).append("/").append(name);
}

void Quotas::load(const storage::Reader& state) {
  subjects_.clear();
  scan(state, table::nodes, std::string(quota_path) + '/', [&](std::string_view path, std::string_view) {
    if (const auto subject = quota_subject(path, limits_name); !subject.empty()) subjects_.emplace(subject);
    return true;
  });
}

ByNamespace<QuotaSums> Quotas::sums(const storage::Reader& state) const {
  // Clients write these numbers, so a sum may wrap, as it does in Java.
  const auto add = [](std::int64_t& sum, std::int64_t more) {
    sum = static_cast<std::int64_t>(static_cast<std::uint64_t>(sum) + static_cast<std::uint64_t>(more));
  };
  ByNamespace<QuotaSums> all;
  for (const std::string& subject : subjects_) {
    const auto text_of = [&](std::string_view name) {
      const auto node = read_node(state, quota_node(subject, name));
      return node && node->data ? QuotaText::parse(node->data->view()) : std::nullopt;
    };
    QuotaSums& sums = in_namespace(all, subject);
    if (const auto limits = text_of(limits_name)) {
      const auto limit = [&](std::string_view hard, std::string_view soft) {
        return limits->get(limits->get(hard) > -1 ? hard : soft);
      };
      add(sums.count_limit, limit("countHardLimit", "count"));
      add(sums.bytes_limit, limit("byteHardLimit", "bytes"));
    }
    if (const auto stats = text_of(stats_name)) {
      add(sums.count, stats->get("count"));
      add(sums.bytes, stats->get("bytes"));
    }
  }
  return all;
}

}  // namespace quorate::models::znode
