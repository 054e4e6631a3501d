// The few things that a pod asks of Kubernetes' API server, as its service account. Each call blocks, and
// throws Failure.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "pod/spec.h"

namespace quorate::cli::pod {

// The Secret SET-cluster. It outlives every volume, and names the one cluster whose pods may be ready.
//
//   cluster     its id; none before the first one has served
//   token       lets a pod join
//   restored    the cluster comes from a backup, and takes the place of all before it
//   fixed.NAME  KeyspaceSpec::fixed, as the keyspace began
struct Record {
  std::map<std::string, std::string> data;
  std::string version;

  [[nodiscard]] std::string get(const std::string& key) const {
    const auto found = data.find(key);
    return found == data.end() ? std::string() : found->second;
  }
};

struct Scale {
  std::uint32_t wanted = 0;
  std::uint32_t present = 0;
};

// Failure::code if the object is not there, or not for this pod. Asking again does not help.
inline constexpr int not_granted = 77;

class Kubernetes {
 public:
  explicit Kubernetes(const Spec& spec) : spec_(spec) {}

  [[nodiscard]] Scale scale() const;
  [[nodiscard]] std::string zone() const;
  [[nodiscard]] Record record() const;
  // An empty value erases its key. It fails if somebody has changed the record since it was read.
  void amend(const Record& read, const std::map<std::string, std::string>& changes) const;

 private:
  [[nodiscard]] std::string ask(const std::string& path, const std::string& patch = {}) const;
  [[nodiscard]] std::string record_path() const;

  const Spec& spec_;
};

}  // namespace quorate::cli::pod
