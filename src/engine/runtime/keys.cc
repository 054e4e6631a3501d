#include "runtime/keys.h"

#include <cerrno>
#include <charconv>
#include <fstream>
#include <sstream>
#include <utility>

#include <boost/algorithm/hex.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "storage/posix_disk.h"

namespace quorate::runtime {
namespace {

constexpr const char* own_file = "/node.key";
constexpr const char* members_file = "/member.keys";

std::string key_bytes(const std::string& text) {
  try {
    return boost::algorithm::unhex(text);
  } catch (const boost::algorithm::hex_decode_error&) {
    return {};
  }
}

// As a configuration has it, or with 0x as `member list` prints it.
NodeId member_id(std::string_view text) {
  const bool hex = text.starts_with("0x");
  if (hex) text.remove_prefix(2);
  NodeId id;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), id.value, hex ? 16 : 10);
  return error == std::errc() && end == text.end() ? id : NodeId();
}

}  // namespace

std::expected<void, std::string> write_private(const std::string& directory, const char* name,
                                               const std::string& text) {
  const std::string path = directory + name;
  const std::string fresh = path + ".new";
  const int file = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const bool written = file >= 0 && ::write(file, text.data(), text.size()) == std::ssize(text) &&
                       ::fsync(file) == 0 && ::rename(fresh.c_str(), path.c_str()) == 0;
  const std::error_code error(errno, std::generic_category());
  if (file >= 0) ::close(file);
  if (!written) return std::unexpected(path + " can not be written: " + error.message());
  if (auto synced = storage::sync_directory_at(directory); !synced)
    return std::unexpected(synced.error().what);
  return {};
}

std::string key_text(const std::string& key) { return boost::algorithm::hex_lower(key); }

std::expected<crypto::Key, std::string> own_key(const std::string& directory) {
  std::ifstream file(directory + own_file);
  if (!file && errno != ENOENT)
    return std::unexpected(directory + own_file +
                           " can not be read: " + std::generic_category().message(errno));
  std::string text;
  file >> text;
  if (auto kept = crypto::Key::from_seed(key_bytes(text))) return *std::move(kept);
  // Where others rely on a key that is lost, member.keys has it, and Keys::open() objects.
  const std::string seed = crypto::random_seed();
  if (auto written = write_private(directory, own_file, key_text(seed) + "\n"); !written)
    return std::unexpected(written.error());
  if (auto made = crypto::Key::from_seed(seed)) return *std::move(made);
  return std::unexpected("OpenSSL makes no Ed25519 keys here");
}

Keys::Keys(std::string directory, NodeId self, crypto::Key own)
    : directory_(std::move(directory)), self_(self), own_(std::move(own)), members_{{self, own_}} {}

std::expected<std::shared_ptr<Keys>, std::string> Keys::open(const std::string& directory, NodeId self) {
  auto own = own_key(directory);
  if (!own) return std::unexpected(own.error());
  auto keys = std::make_shared<Keys>(directory, self, *std::move(own));
  if (auto read = keys->read(); !read) return std::unexpected(read.error());
  return keys;
}

std::expected<void, std::string> Keys::read() {
  const std::string path = directory_ + members_file;
  std::ifstream file(path);
  if (!file && errno != ENOENT)
    return std::unexpected(path + " can not be read: " + std::generic_category().message(errno));
  int number = 0;
  for (std::string line; std::getline(file, line);) {
    if (++number == 1 && line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);
    std::istringstream words(line.substr(0, line.find('#')));
    std::string who;
    std::string text;
    if (!(words >> who)) continue;
    words >> text;
    const NodeId id = member_id(who);
    const auto key = crypto::Key::from_public(key_bytes(text));
    if (id.none() || !key || words >> text) {
      return std::unexpected(
          fmt::format("{}:{}: expected a member's id (decimal, or 0x and hexadecimal) and the 64 digits that "
                      "`quorate key` "
                      "prints, in UTF-8",
                      path, number));
    }
    if (id == self_ && key->public_bytes() != own_.public_bytes()) {
      return std::unexpected(
          fmt::format("{}:{}: this node's key is another than node.key holds. Restore node.key, or remove "
                      "this member and add "
                      "it again with an empty data directory",
                      path, number));
    }
    const std::lock_guard lock(changing_);
    members_.try_emplace(id, *key);
  }
  return {};
}

std::string Keys::of(NodeId member) const {
  const auto known = members_.find(member);
  return known == members_.end() ? std::string() : known->second.public_bytes();
}

std::expected<void, std::string> Keys::keep(NodeId member, const std::string& key) {
  const auto parsed = crypto::Key::from_public(key);
  if (!parsed) return std::unexpected("the key of node " + to_string(member) + " is no Ed25519 key");
  {
    const std::lock_guard lock(changing_);
    members_.insert_or_assign(member, *parsed);
  }
  if (auto others = read(); !others) return others;  // what an operator has added stays
  std::string text;
  for (const auto& [id, its] : members_) text += to_string(id) + " " + key_text(its.public_bytes()) + "\n";
  return write_private(directory_, members_file, text);
}

Bytes Keys::sign(NodeId as, std::string_view text) const {
  return as == self_ ? Bytes::adopt(own_.sign(text)) : Bytes();
}

bool Keys::verify(NodeId by, std::string_view text, const Bytes& signature) const {
  std::unique_lock lock(changing_);
  const auto known = members_.find(by);
  if (known == members_.end()) return false;
  const crypto::Key key = known->second;
  lock.unlock();
  return key.verify(text, signature.view());
}

}  // namespace quorate::runtime
