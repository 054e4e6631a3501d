// [keyspace.redis] of a configuration file. The names are Redis's where it has the setting.
#pragma once

#include <cstdint>
#include <string>

#include "core/time.h"

namespace quorate::server {

class Section;
struct Keyspace;
struct ModelSettings;

struct Redis {
  std::string password_file;
  std::string password;  // counts where no file is named. A pool shows it to its operators
  std::uint64_t maxclients = 10'000;
  Duration timeout = 24h;  // of an idle connection; its client may be gone without a word
};

[[nodiscard]] ModelSettings redis_settings();

void check_redis(Section& section);                      // of a [[keyspace]]
[[nodiscard]] Redis redis_of(const Keyspace& keyspace);  // whose table was checked

}  // namespace quorate::server
