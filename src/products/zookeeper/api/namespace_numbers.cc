#include "zookeeper/api/namespace_numbers.h"

#include <iterator>
#include <map>
#include <utility>

#include <fmt/format.h>

namespace quorate::api::zookeeper {

namespace {

using models::znode::QuotaSums;
using models::znode::Tally;
using models::znode::Use;

constexpr std::pair<const char*, Tally Use::*> sizes_by_name[] = {{"read_per_namespace", &Use::reads},
                                                                  {"write_per_namespace", &Use::writes}};
constexpr std::pair<const char*, std::int64_t QuotaSums::*> quotas_by_name[] = {
    {"quota_count_limit_per_namespace", &QuotaSums::count_limit},
    {"quota_bytes_limit_per_namespace", &QuotaSums::bytes_limit},
    {"quota_count_usage_per_namespace", &QuotaSums::count},
    {"quota_bytes_usage_per_namespace", &QuotaSums::bytes}};
constexpr const char* refusals_name = "quota_exceeded_error_per_namespace";

// Tools cut a line of mntr at the first blank, or take only these characters.
std::string name_in_mntr(std::string_view space, const char* name) {
  std::string out;
  for (const char c : space) {
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       c == '_' || c == '-' || c == '.';
    out += plain ? std::string(1, c) : fmt::format("_{:02X}", static_cast<unsigned char>(c));
  }
  return out + '_' + name;
}

// A path is UTF-8 without control characters.
std::string label_of(std::string_view space) {
  std::string out = "{key=\"";
  for (const char c : space) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"}";
}

}  // namespace

// Two namespaces may have one name here, such as "a b" and "a_20b". They are added up.
void add_namespaces(std::vector<Named>& all, const models::znode::ZnodeModel& model) {
  std::map<std::string, Tally> sizes;
  std::map<std::string, std::uint64_t> singles;  // unsigned, so that a sum of any limits is defined
  for (const auto& [space, use] : model.namespaces.used) {
    for (const auto& [name, which] : sizes_by_name) {
      if ((use.*which).count != 0) sizes[name_in_mntr(space, name)].add(use.*which);
    }
    if (use.over_quota != 0) singles[name_in_mntr(space, refusals_name)] += use.over_quota;
  }
  for (const auto& [space, sums] : model.quota_sums()) {
    for (const auto& [name, which] : quotas_by_name)
      singles[name_in_mntr(space, name)] += static_cast<std::uint64_t>(sums.*which);
  }
  for (const auto& [name, tally] : sizes) {
    add_summary(all, name,
                {.count = tally.count,
                 .sum = static_cast<double>(tally.sum),
                 .least = static_cast<double>(tally.least),
                 .most = static_cast<double>(tally.most)});
  }
  for (const auto& [name, value] : singles) all.push_back({name, static_cast<std::int64_t>(value)});
}

void write_namespaces(std::string& out, const models::znode::ZnodeModel& model) {
  const auto to = std::back_inserter(out);
  for (const auto& [name, which] : sizes_by_name) {
    fmt::format_to(to, "# TYPE {} summary\n", name);
    for (const auto& [space, use] : model.namespaces.used) {
      if (const Tally& tally = use.*which; tally.count != 0)
        fmt::format_to(to, "{0}_count{1} {2}\n{0}_sum{1} {3}\n", name, label_of(space), tally.count,
                       tally.sum);
    }
  }
  fmt::format_to(to, "# TYPE {} counter\n", refusals_name);
  for (const auto& [space, use] : model.namespaces.used) {
    if (use.over_quota != 0) fmt::format_to(to, "{}{} {}\n", refusals_name, label_of(space), use.over_quota);
  }
  const auto quotas = model.quota_sums();
  for (const auto& [name, which] : quotas_by_name) {
    fmt::format_to(to, "# TYPE {} gauge\n", name);
    for (const auto& [space, sums] : quotas)
      fmt::format_to(to, "{}{} {}\n", name, label_of(space), sums.*which);
  }
}

}  // namespace quorate::api::zookeeper
