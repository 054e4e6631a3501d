#include "proof/audit.h"

#include <utility>

#include <fmt/format.h>

#include "proof/tiles.h"

namespace quorate::proof {
namespace {

using Kind = Auditor::Finding::Kind;

// The root that a tree had at a smaller size, proven.
struct Prefix {
  Hash root{};
  Path proof;
};

std::expected<Prefix, Unfetched> prefix_from(const Fetch& server, const Head& tree, std::uint64_t size) {
  Unfetched trouble{fmt::format("its tiles are not those of the signed tree of size {}", tree.size), true};
  const Subtrees subtrees = from_tiles(tree.size, [&](const Tile& tile) -> std::optional<std::string> {
    auto hashes = server(tile_path(tile));
    if (hashes) return *std::move(hashes);
    // A mirror may drop a partial tile once it has the full one.
    if (tile.width != tile_width && hashes.error().refused) {
      if (const auto full = server(tile_path({tile.level, tile.index})))
        return full->substr(0, tile.width * hash_bytes);
    }
    trouble = {fmt::format("sizes {} and {} can not be compared without {}: {}", size, tree.size,
                           tile_path(tile), hashes.error().why),
               hashes.error().refused};
    return std::nullopt;
  });
  const auto root = root_of(subtrees, size);
  auto proof = root ? consistency_proof(subtrees, size, tree.size) : std::nullopt;
  if (!proof || !extends(tree, {size, *root}, *proof)) return std::unexpected(std::move(trouble));
  return Prefix{*root, *std::move(proof)};
}

// A server that lags lacks the larger tree. It is not to blame while one that has it can not be reached.
std::expected<Prefix, Unfetched> prefix_from_any(std::span<const Fetch> servers, std::size_t first,
                                                 const Head& tree, std::uint64_t size) {
  auto prefix = prefix_from(servers[first], tree, size);
  for (std::size_t i = 0; !prefix && i < servers.size(); ++i) {
    if (i == first) continue;
    auto other = prefix_from(servers[i], tree, size);
    if (other) return other;
    prefix.error().refused = prefix.error().refused && other.error().refused;
  }
  return prefix;
}

Auditor::Finding unfetched(Unfetched trouble) {
  return {trouble.refused ? Kind::wrong : Kind::unreached, std::move(trouble.why)};
}

Parsed<Keys> follow_text(const Keys& trusted, std::string_view offered) {
  const auto keys = parse_keys(offered);
  return keys ? follow(trusted, *keys) : keys;
}

}  // namespace

std::string Auditor::state() const { return note_ + std::string(divider) + to_text(keys_); }

Parsed<void> Auditor::resume(std::string_view state) {
  const auto note = take_part(state);
  auto keys = follow_text(keys_, state);
  if (!keys) return std::unexpected(keys.error());
  auto certificate = check_checkpoint(note, *keys);
  if (!certificate) return std::unexpected(certificate.error());
  keys_ = *std::move(keys);
  largest_ = *std::move(certificate);
  note_ = note;
  return {};
}

// The keys are fetched second, so that they are as new as the checkpoint.
Auditor::Finding Auditor::look(std::span<const Fetch> servers, std::size_t which) {
  const auto note = servers[which]("checkpoint");
  if (!note) return unfetched(note.error());
  const auto offered = servers[which]("keys");
  if (!offered) return unfetched(offered.error());
  auto keys = follow_text(keys_, *offered);
  if (!keys) return {Kind::wrong, "its keys: " + keys.error()};
  auto certificate = check_checkpoint(*note, *keys);
  if (!certificate) return {Kind::wrong, "its checkpoint: " + certificate.error()};

  const Head seen = certificate->checkpoint.head;
  const Head held = largest_ ? largest_->checkpoint.head : seen;
  const bool grown = seen.size >= held.size;
  const Head& smaller = grown ? held : seen;
  const Head& larger = grown ? seen : held;
  const auto prefix = seen.size == held.size ? Prefix{larger.root, {}}
                                             : prefix_from_any(servers, which, larger, smaller.size);
  if (!prefix) return unfetched(prefix.error());
  if (prefix->root != smaller.root) {
    return {
        Kind::fork,
        fmt::format("the log has forked: quorums have signed trees of sizes {} and {}, which differ within "
                    "their first {} entries",
                    smaller.size, larger.size, smaller.size),
        fmt::format("{1}{2}\n{3}{0}{4}{0}{5}{0}{6}", divider, fork_heading, to_base64(view(prefix->root)),
                    path_text(prefix->proof), grown ? note_ : *note, grown ? *note : note_, to_text(*keys))};
  }
  if (!grown && largest_) {
    // Later sets retire the earlier ones, which must not have signed beyond their end.
    if (const auto still = check_checkpoint(note_, *keys); !still)
      return {Kind::wrong, "its keys disown the largest checkpoint so far: " + still.error()};
  }
  keys_ = *std::move(keys);
  if (grown) {
    largest_ = *std::move(certificate);
    note_ = *note;
  }
  return {};
}

Parsed<Fork> check_fork(std::string_view evidence, const Keys& trusted) {
  std::string_view head = take_part(evidence);
  const auto first = take_part(evidence);
  const auto second = take_part(evidence);
  std::optional<Path> hashes;
  if (head.starts_with(fork_heading)) hashes = take_path(head = head.substr(fork_heading.size()));
  if (!hashes || hashes->empty()) return std::unexpected("it is no evidence of a fork");
  const auto keys = follow_text(trusted, evidence);
  if (!keys) return std::unexpected(keys.error());
  auto smaller = check_checkpoint(first, *keys);
  if (!smaller) return std::unexpected("its first checkpoint: " + smaller.error());
  auto larger = check_checkpoint(second, *keys);
  if (!larger) return std::unexpected("its second checkpoint: " + larger.error());
  const Head prefix{smaller->checkpoint.head.size, hashes->front()};
  hashes->erase(hashes->begin());
  if (!extends(larger->checkpoint.head, prefix, *hashes) || prefix == smaller->checkpoint.head)
    return std::unexpected("it does not show that its two checkpoints conflict");
  return Fork{*std::move(smaller), *std::move(larger)};
}

}  // namespace quorate::proof
