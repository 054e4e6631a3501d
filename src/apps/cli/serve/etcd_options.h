// etcd's flags on a command line: those that count, those that are taken and change nothing, and those
// refused.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include <CLI/App.hpp>

#include "etcd/config/etcd_flags.h"

namespace quorate::cli {

class EtcdOptions {
 public:
  void add_to(CLI::App& app);

  [[nodiscard]] std::string first_given() const;  // of those that count; empty if there is none
  // The configuration they describe, with a note for each that changes nothing.
  [[nodiscard]] std::expected<server::Config, std::string> configure() const;

  server::EtcdFlags flags;

 private:
  // `names`: one, or an older one behind a comma.
  template <class T>
  void value(const std::string& names, T& to, const std::string& help, const char* type);
  void flag(const std::string& name, bool& to, const std::string& help);
  void add_cluster_flags();
  void add_limit_flags();
  void add_tls_flags();
  void keep(CLI::Option* option);

  CLI::App* app_ = nullptr;
  std::vector<CLI::Option*> counting_;
  std::vector<CLI::Option*> idle_;
  std::string unused_;
};

}  // namespace quorate::cli
