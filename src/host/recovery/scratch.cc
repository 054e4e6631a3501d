#include "recovery/scratch.h"

#include <cerrno>
#include <cstdlib>

#include "process/descriptors.h"
#include "recovery/or_throw.h"

namespace quorate::recovery {

Scratch::Scratch(const std::filesystem::path& prefix) {
  std::string name = prefix.string() + "XXXXXX";
  if (::mkdtemp(name.data()) == nullptr) {
    throw std::filesystem::filesystem_error("a scratch directory can not be made", prefix,
                                            std::error_code(errno, std::generic_category()));
  }
  path_ = name;
  // All shards of a keyspace are open at once.
  server::raise_descriptor_limit();
  config_.open_files = 32;
  config_.shared_cache = storage::make_shared_cache(config_.cache_bytes);
  config_.unreadable = [](const std::string& what) { throw std::runtime_error(what); };
}

Scratch::~Scratch() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

std::string Scratch::empty_state() { return path_ / std::to_string(++states_); }

std::string Scratch::copy_of(const std::string& state) {
  namespace fs = std::filesystem;
  std::string copy = empty_state();
  if (!fs::exists(state)) return copy;
  fs::create_directory(copy);
  for (fs::recursive_directory_iterator entry(state), end; entry != end; ++entry) {
    const fs::path name = entry->path().lexically_relative(state);
    if (name == "damaged") {
      entry.disable_recursion_pending();
    } else if (entry->is_directory()) {
      fs::create_directory(copy / name);
    } else if (name.extension() == ".sst") {
      fs::create_symlink(fs::absolute(entry->path()), copy / name);
    } else {
      fs::copy_file(entry->path(), copy / name);
      fs::permissions(copy / name, fs::perms::owner_write, fs::perm_options::add);
    }
  }
  return copy;
}

std::unique_ptr<storage::GrowingHome> Scratch::home(const std::string& state) const {
  return std::make_unique<storage::GrowingHome>(state, config_);
}

OpenState Scratch::open(const std::string& state) const {
  OpenState opened{home(state), nullptr};
  opened.engine = or_throw(opened.home->open_live());
  return opened;
}

}  // namespace quorate::recovery
