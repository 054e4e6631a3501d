#include "joining/marks.h"

#include <filesystem>
#include <fstream>

#include <spdlog/spdlog.h>

#include "runtime/holdings.h"
#include "storage/posix_disk.h"

namespace quorate::joining {
namespace {

constexpr const char* mark_name = "/pool.member";

}  // namespace

void mark_as_pooled(const std::string& directory) {
  const std::string mark = directory + mark_name;
  std::error_code ignored;
  if (std::filesystem::exists(mark, ignored) ||
      (std::ofstream(mark) && storage::sync_directory_at(directory)))
    return;
  spdlog::warn("{} can not be written; the next start tries again", mark);
}

bool has_lost_its_log(const std::string& directory, const std::string& log_directory) {
  std::error_code ignored;
  return std::filesystem::exists(directory + mark_name, ignored) &&
         !runtime::holds_log(log_directory).value_or(true);
}

}  // namespace quorate::joining
