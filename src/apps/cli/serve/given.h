// What a server is told, wherever it is written: on the command line, in etcd's variables, in etcd's YAML
// file. For each option one value counts: the last of its kind, and a typed one before a variable.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <CLI/App.hpp>

#include "config/setting.h"

namespace quorate::cli {

class Given {
 public:
  explicit Given(const CLI::App& app) : app_(app) {}

  // As Go's flag package reads them: "-name x" is "--name=x", and what follows a flag that wants a value is
  // it.
  void type(const std::vector<std::string>& words);
  // `variables`: "ETCD_NAME=n1" and others, of which only etcd's count.
  void read_environment(const char* const* variables);
  // In place of everything else.
  void read_file(const std::string& file, const std::vector<server::Setting>& settings);

  [[nodiscard]] std::string value(const std::string& flag) const;  // empty: none
  [[nodiscard]] bool has_bare(const std::string& flag) const { return is_bare(find(flag)); }
  [[nodiscard]] bool any() const { return !chosen_.empty(); }
  [[nodiscard]] std::string places() const;              // where all of it is written: "ETCD_NAME, --debug"
  [[nodiscard]] std::vector<std::string> words() const;  // for the parser of options
  // A message that begins with an option, as its writer knows it: "ETCD_MAX_TXN_OPS: ...".
  [[nodiscard]] std::string as_written(const std::string& message) const;

  std::vector<std::string> warnings;  // of what counts for nothing

 private:
  using Option = const CLI::Option*;
  [[nodiscard]] Option find(const std::string& name) const;
  [[nodiscard]] bool is_bare(Option option) const;

  const CLI::App& app_;
  std::string file_;
  std::map<std::string, server::Setting> chosen_;  // by the option's first name
  std::vector<std::string> rest_;                  // flags without a value, and words of no meaning
};

}  // namespace quorate::cli
