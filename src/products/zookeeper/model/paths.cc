#include "zookeeper/model/paths.h"

#include <array>
#include <cstdint>

namespace quorate::models::znode {

namespace {

constexpr std::uint32_t no_character = 0xffff;

// Takes one character off the front; no_character where there is no UTF-8, or one beyond the first plane.
std::uint32_t take_character(std::string_view& text) {
  const auto byte = [&](std::size_t i) {
    return static_cast<std::uint32_t>(static_cast<unsigned char>(text[i]));
  };
  const std::uint32_t first = byte(0);
  const std::size_t length = first < 0x80                    ? 1
                             : first >= 0xc2 && first < 0xe0 ? 2
                             : first >= 0xe0 && first < 0xf0 ? 3
                                                             : 0;
  if (length == 0 || length > text.size()) return no_character;
  std::uint32_t character = length == 1 ? first : first & (0x7fU >> length);
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0U) != 0x80U) return no_character;
    character = character << 6U | (byte(i) & 0x3fU);
  }
  if (length == 3 && character < 0x800) return no_character;
  text.remove_prefix(length);
  return character;
}

bool may_stand_in_path(std::uint32_t character) {
  const bool control = character <= 0x1f || (character >= 0x7f && character <= 0x9f);
  const bool surrogate_or_private = character >= 0xd800 && character <= 0xf8ff;
  return !control && !surrogate_or_private && character < 0xfff0;
}

}  // namespace

bool is_path(std::string_view path) {
  if (path.empty() || path.front() != '/') return false;
  if (path == root_path) return true;
  while (!path.empty()) {
    path.remove_prefix(1);  // the slash
    const std::string_view part = path.substr(0, path.find('/'));
    if (part.empty() || part == "." || part == "..") return false;
    for (std::string_view left = part; !left.empty();) {
      if (!may_stand_in_path(take_character(left))) return false;
    }
    path.remove_prefix(part.size());
  }
  return true;
}

std::string_view parent_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 ? root_path : path.substr(0, slash);
}

std::string_view name_of(std::string_view path) { return path.substr(path.rfind('/') + 1); }

std::string child_path(std::string_view parent, std::string_view name) {
  std::string path;
  path.reserve(parent.size() + 1 + name.size());
  if (parent != root_path) path.append(parent);
  path.push_back('/');
  path.append(name);
  return path;
}

bool is_system_path(std::string_view path) {
  constexpr std::array all{root_path, system_path, quota_path, config_path};
  for (const std::string_view one : all) {
    if (path == one) return true;
  }
  return false;
}

}  // namespace quorate::models::znode
