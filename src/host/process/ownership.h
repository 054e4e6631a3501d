// A service that runs as a user of its own can not use files that root has made in its directories.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include <sys/types.h>

namespace quorate::server {

// Lives while a tool writes into a node's directories. If root runs the tool, the node's files go to the
// owner of their directory in the end. A new directory goes to the owner of its parent.
class OwnerKeeper {
 public:
  explicit OwnerKeeper(const std::string& data, const std::string& log = {});
  OwnerKeeper(const OwnerKeeper&) = delete;
  OwnerKeeper& operator=(const OwnerKeeper&) = delete;
  ~OwnerKeeper();

 private:
  struct Place {
    std::string directory;
    int existing = -1;           // a descriptor of it, or of the nearest directory above it
    std::filesystem::path rest;  // the way from there
    uid_t user = 0;
    gid_t group = 0;
  };
  static Place look_at(const std::string& directory);

  std::vector<Place> places_;
};

}  // namespace quorate::server
