// The log of a member of an etcd cluster: the files of its member/wal (etcd: server/storage/wal). A file is a
// row of records, each behind its length (8 bytes, little endian; the highest says how many bytes fill it
// up), and each with the CRC-32C of all data up to it. Behind the last are zeroes, or what a crash left of
// one.
#pragma once

#include <cstdint>
#include <deque>
#include <expected>
#include <string>

#include "core/ids.h"

namespace quorate::server::takeover {

struct EtcdEntry {
  Index index;
  Epoch term;
  bool of_members = false;  // a raftpb.ConfChange; else a request, or nothing
  std::string data;
};

struct EtcdLog {
  NodeId node;
  ClusterId cluster;
  // Where it ends: who is behind in this is elected by nobody who is not.
  struct End {
    Epoch term;
    Index index;
    friend auto operator<=>(const End&, const End&) = default;
  } end;
  std::deque<EtcdEntry> entries;  // those behind what was asked for
  std::deque<EtcdEntry> changes;  // all that the log still has of members
};

// The entries behind `from`. An error names the file and what is wrong with it.
[[nodiscard]] std::expected<EtcdLog, std::string> read_etcd_log(const std::string& directory, Index from);

}  // namespace quorate::server::takeover
