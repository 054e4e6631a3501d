#include "cluster/policy.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/codec.h"
#include "core/id_text.h"
#include "core/one_line.h"

namespace quorate::cluster {
namespace {

constexpr const char* release_note = "/release";
constexpr const char* guard_note = "/guard";
constexpr const char* token_note = "/policy/token";
constexpr std::string_view policy_notes = "/policy/";
constexpr std::string_view name_notes = "/policy/name/";
constexpr std::string_view revoked_notes = "/policy/revoked/";

constexpr std::size_t longest_entry = 260;  // a host's name with its prefix
constexpr std::size_t longest_note = 300;   // that the directory accepts
constexpr std::size_t most_entries = 4096;

struct StoredPolicy {
  Admits admits = Admits::certificate;
  std::vector<std::string> names{};
  std::vector<std::string> revoked{};
};
BOOST_DESCRIBE_STRUCT(StoredPolicy, (), (admits, names, revoked))

// The directory accepts only printable characters in a note, and no space. A common name may have any.
std::string escaped_for_note(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool plain = c > ' ' && c <= '~' && c != '%';
    out += plain ? std::string(1, c) : fmt::format("%{:02x}", static_cast<unsigned char>(c));
  }
  return out;
}

std::string unescaped_note(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<unsigned char>(text[at]);
    if (byte == '%' && at + 2 < text.size()) {
      std::from_chars(&text[at + 1], &text[at + 1] + 2, byte, 16);
      at += 2;
    }
    out.push_back(static_cast<char>(byte));
  }
  return out;
}

bool is_name_entry(std::string_view entry) {
  const auto has = [entry](std::string_view prefix) { return entry.starts_with(prefix) && entry != prefix; };
  return (has(common_name_prefix) || has(host_name_prefix)) && entry.size() <= longest_entry &&
         std::ranges::none_of(entry, [](unsigned char c) { return c < ' '; });
}

bool is_serial_entry(std::string_view entry) {
  const std::string_view serial = entry.substr(0, entry.find('@'));
  const std::string_view issuer = entry.substr(serial.size());
  return !serial.empty() && serial.size() <= 64 && (serial == "0" || serial.front() != '0') &&
         serial.find_first_not_of("0123456789ABCDEF") == std::string_view::npos &&
         (issuer.empty() ||
          (issuer.size() == 9 && issuer.find_first_not_of("0123456789abcdef", 1) == std::string_view::npos));
}

}  // namespace

bool has_stored_policy(const Atlas& atlas) {
  const KeyspaceRow* directory = atlas.keyspace(directory_serial);
  return directory != nullptr && !directory->spec.settings.empty();
}

std::expected<Policy, std::string> stored_policy(const Atlas& atlas) {
  if (!has_stored_policy(atlas)) return Policy();
  const auto stored =
      codec::decode<StoredPolicy>(Bytes::copy(atlas.keyspace(directory_serial)->spec.settings));
  if (!stored || stored->admits > Admits::nobody)
    return std::unexpected("the pool's policy can not be read: run the release that wrote it");
  return Policy{stored->admits,
                {stored->names.begin(), stored->names.end()},
                {stored->revoked.begin(), stored->revoked.end()}};
}

std::string stored_form(const Policy& policy) {
  return codec::encode(StoredPolicy{policy.admits,
                                    {policy.names.begin(), policy.names.end()},
                                    {policy.revoked.begin(), policy.revoked.end()}})
      .str();
}

std::expected<Policy, std::string> changed(Policy policy, const SetPolicy& change) {
  const auto refuse = [](const std::string& entry, const char* why) {
    return std::unexpected("'" + one_line(entry.substr(0, longest_entry)) + "' " + why);
  };
  policy.admits = change.admits.value_or(policy.admits);
  if (policy.admits > Admits::nobody)
    return std::unexpected("a pool admits by certificate, by token, or nobody");
  for (const std::string& name : change.disallow) {
    if (policy.names.erase(name) == 0) return refuse(name, "is not among the names that were allowed");
  }
  for (const std::string& serial : change.unrevoke) {
    if (policy.revoked.erase(serial) == 0)
      return refuse(serial, "is not among the certificates that were revoked");
  }
  for (const std::string& name : change.allow) {
    if (!is_name_entry(name)) return refuse(name, "is no name: write cn:COMMON-NAME or host:HOST");
    policy.names.insert(name);
  }
  for (const std::string& serial : change.revoke) {
    if (!is_serial_entry(serial)) return refuse(serial, "is no serial number of a certificate");
    policy.revoked.insert(serial);
  }
  if (policy.names.size() > most_entries || policy.revoked.size() > most_entries)
    return std::unexpected(
        fmt::format("a policy has at most {0} names and {0} revoked certificates", most_entries));
  return policy;
}

Policy configured_policy(const Atlas& atlas) {
  Policy all;
  for (const auto& [id, row] : atlas.nodes()) {
    for (const auto& [note, value] : row.machine.listens) {
      if (note == token_note) all.admits = Admits::token;
      if (note.starts_with(name_notes)) all.names.insert(unescaped_note(note.substr(name_notes.size())));
      if (note.starts_with(revoked_notes)) all.revoked.insert(note.substr(revoked_notes.size()));
    }
  }
  return all;
}

void note_policy(Machine& machine, const Policy& configured) {
  auto& notes = machine.listens;
  std::erase_if(notes, [](const auto& each) { return each.first.starts_with(policy_notes); });
  notes[release_note] = "0.4";
  if (configured.admits != Admits::certificate) notes[token_note];
  const auto note = [&notes](std::string_view kind, const std::string& entry) {
    // A name that is cut short fits no certificate, which errs on the safe side.
    notes[(std::string(kind) + escaped_for_note(entry)).substr(0, longest_note)];
  };
  for (const std::string& name : configured.names) note(name_notes, name);
  for (const std::string& serial : configured.revoked) note(revoked_notes, serial);
}

std::string noted_guard(const Machine& machine) {
  const auto note = machine.listens.find(guard_note);
  return note == machine.listens.end() ? std::string() : note->second;
}

void note_guard(Machine& machine, const std::string& keyspace) { machine.listens[guard_note] = keyspace; }

bool is_upgraded(const Machine& machine) { return machine.listens.contains(release_note); }

std::expected<void, std::string> all_nodes_upgraded(const Atlas& atlas) {
  for (const auto& [id, row] : atlas.nodes()) {
    if (row.duty == Duty::removed || is_upgraded(row.machine)) continue;
    return std::unexpected(
        fmt::format("node {} is not known to run release 0.4 or later: upgrade it, or remove it",
                    row.machine.name.empty() ? to_hex(id) : row.machine.name));
  }
  return {};
}

}  // namespace quorate::cluster
