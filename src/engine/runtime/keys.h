// A node's own key, and the keys of the members of its Byzantine keyspaces. Two files in the data directory:
//
//   node.key      the private key, made at the first start: 64 hexadecimal digits
//   member.keys   a line `ID KEY` for each member. An operator may write it; the node adds what it learns.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "core/keyring.h"
#include "crypto/key.h"

namespace quorate::runtime {

// The key of the node in this directory; a new one if there is none.
[[nodiscard]] std::expected<crypto::Key, std::string> own_key(const std::string& directory);
[[nodiscard]] std::string key_text(const std::string& key);  // as member.keys has it
// For the owner alone, and whole or not at all. The name begins with a slash.
[[nodiscard]] std::expected<void, std::string> write_private(const std::string& directory, const char* name,
                                                             const std::string& text);

class Keys final : public Keyring {
 public:
  static std::expected<std::shared_ptr<Keys>, std::string> open(const std::string& directory, NodeId self);
  Keys(std::string directory, NodeId self, crypto::Key own);

  [[nodiscard]] const crypto::Key& own() const { return own_; }
  [[nodiscard]] std::string of(NodeId member) const;  // its public key; empty if none is known
  // Takes in the lines of members that have no key here yet.
  [[nodiscard]] std::expected<void, std::string> read();
  // From now on this is the member's key, also if the file can not be written.
  [[nodiscard]] std::expected<void, std::string> keep(NodeId member, const std::string& key);

  [[nodiscard]] std::vector<NodeId> held() const override { return {self_}; }
  [[nodiscard]] Bytes sign(NodeId as, std::string_view text) const override;
  [[nodiscard]] bool verify(NodeId by, std::string_view text, const Bytes& signature) const override;

 private:
  std::string directory_;
  NodeId self_;
  crypto::Key own_;
  std::map<NodeId, crypto::Key> members_;
  mutable std::mutex changing_;  // members_: other threads call verify()
};

}  // namespace quorate::runtime
