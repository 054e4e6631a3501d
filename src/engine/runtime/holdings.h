// What stands in a node's directories, looked at before anything there is opened. A path that does not exist
// holds nothing; one that can not be looked at is an error, for it may hold something.
#pragma once

#include <expected>
#include <string>
#include <vector>

namespace quorate::runtime {

// Whether a log was begun in this directory.
[[nodiscard]] std::expected<bool, std::string> holds_log(const std::string& path);

// Whether a keyspace's state was begun below this directory, which may be a file system of its own.
[[nodiscard]] std::expected<bool, std::string> holds_states(const std::string& path);

// The keyspaces whose state was begun there.
[[nodiscard]] std::expected<std::vector<std::string>, std::string> states_held(const std::string& path);

// The data model of the keyspace whose state is in this directory; empty if none is noted.
[[nodiscard]] std::expected<std::string, std::string> noted_model(const std::string& path);
// False if the disk refuses. The note is a file's name, so no crash leaves half of it.
[[nodiscard]] bool note_model(const std::string& path, const std::string& model);

}  // namespace quorate::runtime
