#include "replog/hotstuff/tail.h"

#include <algorithm>
#include <functional>
#include <optional>

#include "core/codec.h"
#include "replog/byzantine/replica.h"
#include "replog/hotstuff/notary.h"
#include "replog/hotstuff/records.h"

namespace quorate::hotstuff {
namespace {

// The digest of the last executed block. It is empty at the beginning of the log.
Digest last_executed_block(const Recovered& log) {
  const Index base = log.snapshot ? log.snapshot->index : Index();
  for (auto entry = log.log.rbegin(); entry != log.log.rend() && entry->index > base; ++entry) {
    if (!entry->payload.empty()) return digest_of(entry->payload);
  }
  const auto record = log.records.find(byzantine::founded_key);
  if (record == log.records.end()) return {};
  const auto founded = codec::decode<Founded>(record->second);
  return founded ? founded->foundation.history : Digest();
}

// The blocks after `tip` up to `end`, the latest first. Nothing if they do not lead to `tip`.
std::optional<std::vector<Block>> branch_between(const Digest& tip, Digest end,
                                                 const std::map<Digest, Block>& blocks) {
  std::vector<Block> branch;
  while (end != tip) {
    const auto block = blocks.find(end);
    if (block == blocks.end()) return std::nullopt;
    branch.push_back(block->second);
    end = block->second.justify.block;
  }
  return branch;
}

}  // namespace

// The certified block of the highest view extends every block that was committed before it.
std::vector<Entry> voted_tail(const Recovered& log, std::span<const std::map<RecordKey, Bytes>> votes) {
  std::map<Digest, Block> blocks;
  std::map<Epoch, Digest, std::greater<>> certified;
  for (const auto& records : votes) {
    for (const auto& [key, bytes] : records) {
      if (key == promise_key) {
        if (const auto promise = codec::decode<Promise>(bytes))
          certified[promise->highest.view] = promise->highest.block;
      }
      if (!key.starts_with(block_prefix)) continue;
      if (const auto block = codec::decode<Block>(bytes)) {
        blocks[digest_of(bytes)] = *block;
        certified[block->justify.view] = block->justify.block;
      }
    }
  }
  const Digest tip = last_executed_block(log);
  Index last = log.snapshot ? log.snapshot->index : Index();
  if (!log.log.empty()) last = std::max(last, log.log.back().index);
  std::vector<Entry> tail;
  for (const auto& [view, end] : certified) {
    const auto branch = branch_between(tip, end, blocks);
    if (!branch) continue;
    for (auto block = branch->rbegin(); block != branch->rend(); ++block) {
      tail.push_back({block->view, ++last, EntryKind::payload, codec::encode(*block)});
      for (std::size_t slot = 1; slot < block->requests.size(); ++slot)
        tail.push_back({block->view, ++last, EntryKind::noop, {}});
    }
    break;
  }
  return tail;
}

}  // namespace quorate::hotstuff
