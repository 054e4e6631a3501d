// Commands that a client numbers and signs, and the receipt that every node gives for them
// (docs/adr/0014-signed-clients.md). The signed form is the public key, the signature, then the encoded
// Batch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "crypto/key.h"

namespace quorate::models::etcd {

inline constexpr std::size_t most_batch_commands = 512;
inline constexpr const char* signed_clients_ability = "signed clients";

struct Batch {
  std::uint64_t session = 0;  // random, so that several processes may share a key
  std::uint64_t number = 0;   // rises within a session
  std::uint64_t seen = 0;     // Receipt::count of an earlier receipt
  std::string realm{};        // Receipt::realm of an earlier receipt
  std::string user{};         // the node that proposes the batch checks it against the client's token
  std::uint64_t auth_revision = 0;
  std::vector<Bytes> commands{};
};
BOOST_DESCRIBE_STRUCT(Batch, (), (session, number, seen, realm, user, auth_revision, commands))

struct Receipt {
  enum class Verdict : std::uint8_t {
    applied,
    other_realm,  // not applied: sign it again for `realm`
    forgotten,    // not applied now, and the keyspace can not tell what happened to it earlier
  };
  Verdict verdict = Verdict::applied;
  std::uint64_t count = 0;  // of the batches that the keyspace has applied
  std::string realm{};      // changes with each list of writers
  // Encoded Results. A batch ends early once they are large: commands without a result were not applied.
  std::vector<Bytes> results{};
};
BOOST_DESCRIBE_STRUCT(Receipt, (), (verdict, count, realm, results))

// The request of Op::set_writers, and the body of the result of Op::list_writers.
struct Writers {
  std::vector<std::string> keys{};  // none: every client may write, signed or not
};
BOOST_DESCRIBE_STRUCT(Writers, (), (keys))

struct SignedBatch {
  std::string key;
  Bytes signature;
  std::string name;  // SHA-256 of the key and the encoded batch
  Batch batch;

  // Does not check the signature.
  [[nodiscard]] static std::optional<SignedBatch> parse(const Bytes& signed_form);
  [[nodiscard]] bool genuine() const;
};

struct SignedForm {
  std::string name;  // as in SignedBatch
  std::string form;
};
[[nodiscard]] SignedForm sign(const crypto::Key& key, const Batch& batch);

}  // namespace quorate::models::etcd
