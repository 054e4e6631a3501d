// On SIGHUP a node reads its TOML file again, and applies the settings that can change while it runs. It
// names the others in its log. A file with a mistake changes nothing, and the signal never ends the node.
#pragma once

#include <string>

#include <boost/asio/signal_set.hpp>

#include "server/services.h"

namespace quorate::server {

class Reloader {
 public:
  // It changes the keyspaces of `config`, which `services` refers to. `pool` may be null.
  Reloader(runtime::Node& node, cluster::Pool* pool, Config& config, Services& services);
  ~Reloader();
  Reloader(const Reloader&) = delete;
  Reloader& operator=(const Reloader&) = delete;

 private:
  void await_signal();
  [[nodiscard]] std::expected<void, std::string> read_file();

  runtime::Node& node_;
  cluster::Pool* pool_;
  Config& config_;
  Services& services_;
  std::string at_start_;  // the text of the file; empty if the node has no TOML file
  std::string last_;      // as last read
  boost::asio::signal_set signals_;
};

}  // namespace quorate::server
