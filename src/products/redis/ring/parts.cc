#include "redis/ring/parts.h"

#include <algorithm>

#include <xxhash.h>

#include "core/codec.h"

namespace quorate::eventual {
namespace {

constexpr char head_mark = '\0';  // no other row begins so: it would have no cells

bool bit_at(const std::string& bits, Part part) {
  return part < part_count && (static_cast<unsigned char>(bits[part / 8U]) >> (part % 8U) & 1) != 0;
}

void set_bit(std::string& bits, Part part, bool set) {
  if (bit_at(bits, part) != set) bits[part / 8U] = static_cast<char>(bits[part / 8U] ^ (1 << (part % 8U)));
}

bool has_kind(const Value& value, Kind kind) { return std::ranges::count(value, kind, &Cell::kind) != 0; }

// A copy that had the time to live and only some members could remove both, and the others would live for
// ever. One that learnt of its removal without that of the members would show them again.
bool has_only_members(const Value& value) { return std::ranges::all_of(value, &Cell::is_member); }

}  // namespace

Part part_of(std::string_view member) {
  return static_cast<Part>(XXH3_64bits(member.data(), member.size()) % part_count);
}

Parts parts_of(const Value& value) {
  Parts parts;
  for (const Cell& cell : value) {
    if (cell.is_member()) parts.push_back(part_of(cell.name.view()));
  }
  return parts;
}

std::uint64_t bytes_of_members(const Value& value) {
  std::uint64_t bytes = 0;
  for (const Cell& cell : value) bytes += cell.is_member() ? codec::encoded_size(cell) : 0;
  return bytes;
}

void Head::count(Part part, std::uint64_t its_hash, const Value& its_cells, bool added) {
  const std::uint64_t sign = added ? 1 : UINT64_MAX;
  hash += sign * its_hash;
  bytes += sign * bytes_of_members(its_cells);
  for (const Cell& cell : its_cells) (cell.kind == Kind::field ? fields : members) += sign;
  set_bit(used, part, added && !its_cells.empty());
  set_bit(live, part, added && std::ranges::any_of(its_cells, &Cell::live));
}

bool Head::has(Part part) const { return bit_at(used, part); }

Parts Head::parts() const {
  Parts all;
  for (Part part = 0; part < part_count; ++part) {
    if (has(part)) all.push_back(part);
  }
  return all;
}

std::optional<Part> Head::first_live() const {
  for (Part part = 0; part < part_count; ++part) {
    if (bit_at(live, part)) return part;
  }
  return std::nullopt;
}

bool Head::is_plain() const { return has_only_members(cells) && (fields == 0 || members == 0); }

Bytes row_of_head(const Head& head) { return Bytes::adopt(head_mark + codec::encode(head).str()); }

std::optional<Head> head_in(std::string_view row) {
  if (!row.starts_with(head_mark)) return std::nullopt;
  auto head = codec::decode<Head>(Bytes::copy(row.substr(1)));
  if (!head || head->used.size() != part_count / 8 || head->live.size() != part_count / 8)
    return std::nullopt;
  return *std::move(head);
}

std::size_t bytes_behind(std::string_view row) {
  const auto head = head_in(row);
  return row.size() + (head ? head->bytes : 0);
}

bool shows_shape(const Value& merged, Part witness) {
  const auto proves = [witness](const Cell& cell) {
    return cell.is_member() && cell.live() && part_of(cell.name.view()) == witness;
  };
  return has_only_members(merged) && !(has_kind(merged, Kind::field) && has_kind(merged, Kind::member)) &&
         std::ranges::any_of(merged, proves);
}

}  // namespace quorate::eventual
