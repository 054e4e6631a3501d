#include "cli/simulator.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/server_verbs.h"
#include "command/command.h"

namespace quorate::cli {
namespace {

constexpr int not_installed = 1;

std::string simulator_path() {
  std::error_code error;
  const auto self = std::filesystem::read_symlink("/proc/self/exe", error);
  return (self.parent_path() / "quorate-sim").string();
}

std::vector<char*> pointers(std::vector<std::string>& words) {
  std::vector<char*> out;
  for (auto& word : words) out.push_back(word.data());
  out.push_back(nullptr);
  return out;
}

std::string read_all(int from) {
  std::string out;
  std::array<char, 4096> some{};
  for (ssize_t count = 0; (count = read(from, some.data(), some.size())) > 0;)
    out.append(some.data(), static_cast<std::size_t>(count));
  return out;
}

// For the shells' completion: a line for each option, name and help with a tab between; a line for each verb,
// and behind it those of its options.
Described described_by_simulator(std::vector<std::string> words) {
  Described out;
  words.emplace_back("--describe");
  const std::string lines = told_by_simulator(std::move(words));
  for (std::size_t at = 0; at < lines.size();) {
    const std::size_t end = std::min(lines.find('\n', at), lines.size());
    const std::size_t tab = std::min(lines.find('\t', at), end);
    const std::string name = lines.substr(at, tab - at);
    const std::string help = lines.substr(std::min(tab + 1, end), end - std::min(tab + 1, end));
    if (name.starts_with('-')) {
      (out.subcommands.empty() ? out : out.subcommands.back()).options.emplace_back(name, help);
    } else {
      out.subcommands.push_back({name, help, {}, {}});
    }
    at = end + 1;
  }
  return out;
}

int become_simulator(const char* verb, std::vector<std::string> words) {
  const std::string path = simulator_path();
  words.insert(words.begin(), path);
  execv(path.c_str(), pointers(words).data());
  if (errno == ENOENT) execv((path + "-build").c_str(), pointers(words).data());  // only in a checkout
  std::fprintf(stderr,
               "quorate %s: the simulator is a program of its own, and %s is not there.\n"
               "In a checkout, tools/build quorate-sim builds it.\n",
               verb, path.c_str());
  return not_installed;
}

}  // namespace

std::string told_by_simulator(std::vector<std::string> words) {
  const std::string path = simulator_path();
  std::array<int, 2> ends{};
  if (access(path.c_str(), X_OK) != 0 || pipe2(ends.data(), O_CLOEXEC) != 0) return {};
  words.insert(words.begin(), path);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  pid_t child = 0;
  const int failed = posix_spawn(&child, path.c_str(), &actions, nullptr, pointers(words).data(), environ);
  posix_spawn_file_actions_destroy(&actions);
  close(ends[1]);
  std::string out = failed == 0 ? read_all(ends[0]) : "";
  close(ends[0]);
  if (failed == 0) waitpid(child, nullptr, 0);
  return out;
}

int sim(std::vector<std::string> args) {
  if (described([] { return described_by_simulator({}); })) return kOk;
  return become_simulator("sim", std::move(args));
}

int lab(std::vector<std::string> args) {
  if (described([] { return described_by_simulator({"lab"}); })) return kOk;
  args.insert(args.begin(), "lab");
  return become_simulator("lab", std::move(args));
}

}  // namespace quorate::cli
