#include "pod/backups.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "command/command.h"
#include "command/verbs.h"
#include "core/id_text.h"
#include "net/address.h"
#include "pod/kubernetes.h"
#include "pod/volume.h"
#include "storage/posix_disk.h"

namespace quorate::cli::pod {
namespace {

namespace fs = std::filesystem;

constexpr const char* incomplete_suffix = ".incomplete";  // of a backup that lacks some keyspaces

// The oldest first. What somebody has renamed is no backup of ours, and stays.
std::vector<std::string> backups_in(const std::string& directory, const std::string& suffix = {}) {
  const auto shape = [](std::string name) {
    std::ranges::replace_if(name, [](char c) { return c >= '0' && c <= '9'; }, '0');
    return name;
  };
  std::vector<std::string> names;
  for (const auto& entry : fs::directory_iterator(directory)) {
    const std::string name = entry.path().filename().string();
    if (shape(name) == shape(time_as_name() + suffix)) names.push_back(name);
  }
  std::ranges::sort(names);
  return names;
}

// Of Jobs that were killed. A younger one may be a Job's that somebody has started by hand.
void erase_halves(const std::string& directory) {
  const auto long_ago = fs::file_time_type::clock::now() - std::chrono::hours(24);
  for (const auto& entry : fs::directory_iterator(directory)) {
    if (entry.path().extension() == ".part" && entry.last_write_time() < long_ago)
      fs::remove_all(entry.path());
  }
}

std::vector<std::string> words_to_save(const Spec& spec, const std::string& target) {
  std::vector<std::string> words{
      "save",        "--all",
      target,        "--command-timeout=30",
      "--endpoints", net::to_url({spec.service, spec.keyspaces.front().port, spec.client_tls})};
  const std::string files = spec.secrets + "/clients";
  if (spec.client_tls) words.insert(words.end(), {"--cacert", files + "/ca.crt"});
  if (spec.client_certificates)
    words.insert(words.end(), {"--cert", files + "/tls.crt", "--key", files + "/tls.key"});
  if (const std::string root = spec.secret("root"); !root.empty())
    words.insert(words.end(), {"--user", "root:" + root});
  std::error_code absent;
  for (const auto& entry : fs::directory_iterator(spec.secrets + "/users", absent)) {
    const std::string key = entry.path().filename().string();
    if (key.starts_with("login."))
      words.insert(words.end(), {"--login", key.substr(6) + "=" + spec.secret(key)});
  }
  // The first one for a keyspace counts. Root's password is no business of the others.
  for (std::size_t i = 1; i < spec.keyspaces.size(); ++i)
    words.insert(words.end(), {"--login", spec.keyspaces[i].name + "="});
  return words;
}

void check_stopped(const Spec& spec) {
  if (const Scale scale = Kubernetes(spec).scale(); scale.wanted != 0 || scale.present != 0)
    throw Failure{kError, "nothing is restored while there are pods: kubectl scale statefulset " + spec.set +
                              " --replicas 0"};
}

}  // namespace

int back_up(const Spec& spec, const std::string& directory, std::size_t kept) {
  erase_halves(directory);
  const std::string time = time_as_name();
  const std::string half = directory + "/" + time + "-" + spec.name + ".part";
  const int code = snapshot(words_to_save(spec, half));
  if (code != kOk && !fs::exists(half + "/incomplete.json")) {
    fs::remove_all(half);
    return code;
  }
  // One keyspace that fails every night must not leave the others without a backup. Incomplete backups are
  // counted apart, so that they never displace a complete one.
  const std::string suffix = code == kOk ? "" : incomplete_suffix;
  const std::string name = time + suffix;
  fs::rename(half, directory + "/" + name);
  if (const auto synced = storage::sync_directory_at(directory); !synced)
    throw Failure{kIo, synced.error().what};
  std::vector<std::string> names = backups_in(directory, suffix);
  std::erase(names, name);  // whatever the clock says
  for (; names.size() >= kept; names.erase(names.begin())) fs::remove_all(directory + "/" + names.front());
  for (const std::string& older : backups_in(directory, incomplete_suffix)) {
    if (code == kOk) fs::remove_all(fs::path(directory) / older);
  }
  print(fmt::format("The backup is {}. Earlier ones: {}\n", name,
                    names.empty() ? "none" : fmt::format("{}", fmt::join(names, ", "))));
  return code;
}

// The old cluster is untouched until the record names the new one.
int restore(const Spec& spec, const std::string& directory, std::string name) {
  check_stopped(spec);
  const std::vector<std::string> names = backups_in(directory);
  if (name.empty() && !names.empty()) name = names.back();
  if (name.empty() || !fs::is_directory(directory + "/" + name))
    throw Failure{kError, names.empty() ? "there is no backup"
                                        : fmt::format("there is no backup {}; there are {}", name,
                                                      fmt::join(names, ", "))};
  const std::string fresh = spec.volume + "/restoring";
  const std::string file = fresh + ".toml";
  fs::remove_all(fresh);
  if (const auto written = storage::write_durably(file, founder_text(spec, 0, fresh)); !written)
    throw Failure{kIo, written.error().what};
  std::vector<std::string> words{"restore", directory + "/" + name,       "--config",
                                 file,      "--bump-revision=1000000000", "--mark-compacted"};
  if (name.ends_with(incomplete_suffix)) words.emplace_back("--incomplete");
  const int code = snapshot(std::move(words));
  fs::remove(file);
  if (code != kOk) return code;
  check_stopped(spec);
  const Kubernetes kubernetes(spec);
  const KeyspaceSpec& first = spec.keyspaces.front();
  kubernetes.amend(kubernetes.record(), {{"cluster", to_hex(identity_in(fresh).value().cluster)},
                                         {"token", ""},
                                         {"restored", name},
                                         {"fixed." + first.name, first.fixed}});
  if (fs::exists(spec.data())) set_aside(spec);
  move_durably(spec, fresh, spec.data());
  print(fmt::format("Backup {} is restored. Scale the StatefulSet {} up.\n", name, spec.set));
  return kOk;
}

}  // namespace quorate::cli::pod
