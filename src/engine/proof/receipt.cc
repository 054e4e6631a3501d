#include "proof/receipt.h"

#include <fmt/format.h>

namespace quorate::proof {
namespace {

constexpr std::size_t length_bytes = 4;

// The length of what the entry is the hash of, those bytes, and then the keys.
bool read_extra(std::string_view extra, Receipt& receipt) {
  if (extra.size() < length_bytes) return false;
  const std::uint64_t length = from_big_endian(extra.substr(0, length_bytes));
  extra.remove_prefix(length_bytes);
  if (length > extra.size() || length <= salt_bytes) return false;
  const auto opening = extra.substr(0, length);
  const std::uint64_t outcome = from_big_endian(opening.substr(salt_bytes, 1));
  if (salt_bytes + 1 + outcome > length) return false;
  receipt.salt = opening.substr(0, salt_bytes);
  receipt.outcome = opening.substr(salt_bytes + 1, outcome);
  receipt.command = opening.substr(salt_bytes + 1 + outcome);
  receipt.keys = extra.substr(length);
  return true;
}

}  // namespace

Hash entry_of(std::string_view salt, std::string_view outcome, std::string_view command) {
  const auto length = static_cast<char>(outcome.size());
  return crypto::digest_of({salt, {&length, 1}, outcome, command});
}

std::string to_text(const Receipt& receipt) {
  const std::string opening =
      receipt.salt + big_endian(receipt.outcome.size(), 1) + receipt.outcome + receipt.command;
  return fmt::format("{}extra {}\nindex {}\n{}\n{}", receipt_heading,
                     to_base64(big_endian(opening.size(), length_bytes) + opening + receipt.keys),
                     receipt.index, path_text(receipt.path), receipt.checkpoint);
}

Parsed<Receipt> parse_receipt(std::string_view text) {
  if (!text.starts_with(receipt_heading))
    return std::unexpected(fmt::format("it does not begin with \"{}\"", excerpt(receipt_heading)));
  text.remove_prefix(receipt_heading.size());
  Receipt receipt;
  if (!read_extra(from_base64(take_field(text, "extra").value_or("")).value_or(""), receipt))
    return std::unexpected("its line \"extra\" is changed, or missing");
  const auto index = from_decimal(take_field(text, "index").value_or(""));
  if (!index) return std::unexpected("its line \"index\" is changed, or missing");
  auto path = take_path(text);
  if (!path) return std::unexpected("a line of its proof is no hash");
  if (text.empty()) return std::unexpected("it is cut off in front of its checkpoint");
  receipt.index = *index;
  receipt.path = *std::move(path);
  receipt.checkpoint = text;
  return receipt;
}

Parsed<Certificate> check_receipt(const Receipt& receipt, const Keys& trusted) {
  const auto offered = parse_keys(receipt.keys);
  if (!offered) return std::unexpected("the keys in it: " + offered.error());
  const auto keys = follow(trusted, *offered);
  if (!keys) return std::unexpected(keys.error());
  auto certificate = check_checkpoint(receipt.checkpoint, *keys);
  if (!certificate) return certificate;
  const Hash leaf = leaf_hash(view(entry_of(receipt.salt, receipt.outcome, receipt.command)));
  if (!includes(certificate->checkpoint.head, receipt.index, leaf, receipt.path))
    return std::unexpected(fmt::format("its command is not entry {} of the signed tree", receipt.index));
  return certificate;
}

}  // namespace quorate::proof
