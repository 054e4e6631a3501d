#include "ethereum/model/block.h"

#include <algorithm>

namespace quorate::models::ethereum {
namespace {

struct Leaf {
  std::string path;  // a nibble in each byte
  std::string_view item;
};

// The Yellow Paper's hex-prefix encoding (appendix C).
std::string packed(std::string_view nibbles, bool leaf) {
  const std::size_t odd = nibbles.size() % 2;
  std::string bytes(1, static_cast<char>((leaf ? 0x20 : 0) | (odd != 0 ? 0x10 | nibbles[0] : 0)));
  for (std::size_t i = odd; i < nibbles.size(); i += 2)
    bytes.push_back(static_cast<char>(nibbles[i] << 4 | nibbles[i + 1]));
  return bytes;
}

// Appendix D. The leaves are sorted, agree in `depth` nibbles, and no path begins another.
std::string trie_node(std::span<const Leaf> leaves, std::size_t depth) {
  const std::string_view first = std::string_view(leaves.front().path).substr(depth);
  rlp::Writer node;
  if (leaves.size() == 1) return node.bytes(packed(first, true)).bytes(leaves.front().item).as_list();
  const auto refer = [&node](const std::string& child) {
    child.size() < Hash::size ? node.encoded(child) : node.bytes(keccak(child).view());
  };
  std::size_t shared = 0;
  while (first[shared] == leaves.back().path[depth + shared]) ++shared;
  if (shared != 0) {
    node.bytes(packed(first.substr(0, shared), false));
    refer(trie_node(leaves, depth + shared));
    return node.as_list();
  }
  for (char nibble = 0; nibble < 16; ++nibble) {
    std::size_t count = 0;
    while (count < leaves.size() && leaves[count].path[depth] == nibble) ++count;
    refer(count == 0 ? "\x80" : trie_node(leaves.first(count), depth + 1));
    leaves = leaves.subspan(count);
  }
  return node.bytes("").as_list();
}

rlp::Writer written(const std::vector<Log>& logs) {
  rlp::Writer all;
  for (const Log& log : logs) {
    rlp::Writer topics;
    for (const Hash& topic : log.topics) topics.bytes(topic.view());
    all.list(rlp::Writer().bytes(log.address.view()).list(topics).bytes(log.data));
  }
  return all;
}

}  // namespace

void add_to(Bloom& bloom, const Log& log) {
  const auto add = [&bloom](std::string_view text) {
    const Hash hash = keccak(text);
    for (std::size_t i = 0; i < 6; i += 2) {
      const std::uint64_t bit = Word::of(hash.view().substr(i, 2)).low() % 2048;
      char& byte = bloom.bytes[Bloom::size - 1 - bit / 8];
      byte = static_cast<char>(byte | 1 << bit % 8);
    }
  };
  add(log.address.view());
  for (const Hash& topic : log.topics) add(topic.view());
}

Hash list_root(std::span<const std::string> items) {
  if (items.empty()) return keccak("\x80");
  std::vector<Leaf> leaves;
  const auto add = [&](std::size_t index) {
    Leaf& leaf = leaves.emplace_back(Leaf{{}, items[index]});
    rlp::Writer key;
    for (const char byte : key.number(index).items())
      leaf.path.append({static_cast<char>(byte >> 4 & 15), static_cast<char>(byte & 15)});
  };
  // In the order of their RLP, 0 stands between 127 and 128.
  for (std::size_t index = 1; index < std::min<std::size_t>(items.size(), 128); ++index) add(index);
  add(0);
  for (std::size_t index = 128; index < items.size(); ++index) add(index);
  return keccak(trie_node(leaves, 0));
}

Hash no_ommers() { return keccak("\xc0"); }

std::string Header::encoded() const {
  rlp::Writer fields;
  fields.bytes(parent.view()).bytes(no_ommers().view()).bytes(coinbase.view()).bytes(state_root.view());
  fields.bytes(transactions_root.view()).bytes(receipts_root.view()).bytes(bloom.view()).number(difficulty);
  fields.number(number).number(gas_limit).number(gas_used).number(timestamp).bytes(extra);
  fields.bytes(mix_hash.view()).bytes(nonce.view()).number(base_fee);
  // No withdrawals, no blobs, no beacon chain.
  return fields.bytes(list_root({}).view()).number(0).number(0).bytes(Hash().view()).as_list();
}

Header Header::read(rlp::Reader fields) {
  Header header;
  header.parent = fields.fixed<Hash>();
  fields.bytes();
  header.coinbase = fields.fixed<Address>();
  for (Hash* root : {&header.state_root, &header.transactions_root, &header.receipts_root})
    *root = fields.fixed<Hash>();
  header.bloom = fields.fixed<Bloom>();
  header.difficulty = fields.word();
  for (std::uint64_t* each : {&header.number, &header.gas_limit, &header.gas_used, &header.timestamp})
    *each = fields.number();
  header.extra = fields.bytes();
  header.mix_hash = fields.fixed<Hash>();
  header.nonce = fields.fixed<Fixed<8>>();
  header.base_fee = fields.word();
  return header;
}

Environment Header::environment(std::uint64_t chain_id) const {
  return {chain_id, number, timestamp, gas_limit, base_fee, coinbase, mix_hash};
}

Block Block::sealed(const Header& header, std::uint64_t transactions, std::size_t body) {
  const std::string encoded = header.encoded();
  constexpr std::size_t empty_lists = 2;  // ommers and withdrawals
  return {header, keccak(encoded), transactions,
          rlp::size_with_head(encoded.size() + rlp::size_with_head(body) + empty_lists)};
}

// Blocks come when there are transactions and have no pace, so the base fee has nothing to follow.
Header Block::successor(std::uint64_t timestamp) const {
  Header next;
  next.parent = next.mix_hash = hash;
  next.coinbase = header.coinbase;
  next.state_root = header.state_root;
  next.number = header.number + 1;
  next.gas_limit = header.gas_limit;
  next.timestamp = std::max(timestamp, header.timestamp);
  next.base_fee = header.base_fee;
  return next;
}

std::string Block::row() const {
  return rlp::Writer().bytes(hash.view()).number(transactions).number(size).encoded(header.encoded()).items();
}

Block Block::of_row(std::string_view row) {
  bool sound = true;
  rlp::Reader fields(row, sound);
  Block block;
  block.hash = fields.fixed<Hash>();
  block.transactions = fields.number();
  block.size = fields.number();
  block.header = Header::read(fields.list());
  return block;
}

std::string Record::receipt() const {
  rlp::Writer fields;
  fields.number(success ? 1 : 0).number(cumulative_gas).bytes(bloom.view()).list(written(logs));
  return transaction.type == 0 ? fields.as_list() : static_cast<char>(transaction.type) + fields.as_list();
}

std::string Record::row() const {
  rlp::Writer fields;
  fields.bytes(transaction.raw.view()).bytes(transaction.sender.view()).number(success ? 1 : 0);
  fields.number(gas_used).number(cumulative_gas).number(first_log);
  if (!logs.empty()) fields.bytes(bloom.view()).list(written(logs));
  return fields.items();
}

Record Record::of_row(std::string_view row) {
  bool sound = true;
  rlp::Reader fields(row, sound);
  Record record;
  record.transaction = decode_transaction(Bytes::copy(fields.bytes())).value_or(Transaction());
  record.transaction.sender = fields.fixed<Address>();
  record.success = fields.number() != 0;
  for (std::uint64_t* each : {&record.gas_used, &record.cumulative_gas, &record.first_log})
    *each = fields.number();
  if (!fields.more()) return record;
  record.bloom = fields.fixed<Bloom>();
  for (rlp::Reader logs = fields.list(); logs.more();) {
    rlp::Reader parts = logs.list();
    Log& log = record.logs.emplace_back();
    log.address = parts.fixed<Address>();
    for (rlp::Reader topics = parts.list(); topics.more();) log.topics.push_back(topics.fixed<Hash>());
    log.data = parts.bytes();
  }
  return record;
}

}  // namespace quorate::models::ethereum
