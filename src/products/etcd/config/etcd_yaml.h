// etcd's configuration file (etcd.conf.yml) as the flags it stands for: each key is a flag's name, but for
// a few tables.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>

#include "config/setting.h"

namespace quorate::server {

using KnownFlag = std::function<bool(const std::string&)>;  // whether there is such a flag ("--name")

// In the order of the file; a key that is there twice is told twice. Keys without a value are left out. The
// error is one line: file:line: key: what is wrong.
[[nodiscard]] std::expected<std::vector<Setting>, std::string> settings_of_yaml(const std::string& text,
                                                                                const std::string& file,
                                                                                const KnownFlag& known);
[[nodiscard]] std::expected<std::vector<Setting>, std::string> read_etcd_settings(const std::string& file,
                                                                                  const KnownFlag& known);

// The same as words of a command line: "--name=n1" for `name: n1`.
[[nodiscard]] std::expected<std::vector<std::string>, std::string> flags_of_yaml(
    const std::string& text, const std::string& file, const std::function<bool(const std::string&)>& known);
[[nodiscard]] std::expected<std::vector<std::string>, std::string> read_etcd_yaml(
    const std::string& file, const std::function<bool(const std::string&)>& known);

}  // namespace quorate::server
