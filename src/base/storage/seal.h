// Files that end with the SHA-256 of all that is in front of it, as `etcdctl snapshot save` writes them. What
// is in front is a multiple of 512 bytes: by that it is told whether there is one.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "storage/disk.h"

struct evp_md_ctx_st;

namespace quorate::storage {

inline constexpr std::uint64_t seal_bytes = 32;

class Sha256 {
 public:
  Sha256();
  void add(std::string_view bytes);
  [[nodiscard]] std::string sum();  // once, at the end

 private:
  struct Delete {
    void operator()(evp_md_ctx_st* context) const;
  };
  std::unique_ptr<evp_md_ctx_st, Delete> context_;
};

enum class Seal : std::uint8_t { missing, broken, sound };

// Reads all of the file.
[[nodiscard]] IoResult<Seal> check_seal(File& file);

}  // namespace quorate::storage
