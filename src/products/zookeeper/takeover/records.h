// What ZooKeeper writes to its disk, in jute: records of its snapshots and of its log of transactions. Names
// are those of its own description, zookeeper.jute, in our spelling.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "zookeeper/model/jute.h"
#include "zookeeper/model/protocol.h"

namespace quorate::server::takeover::zookeeper {

using namespace models::znode;  // its protocol, whose records these are made of

// A zxid is an epoch, and behind it a counter that begins anew in each epoch.
[[nodiscard]] constexpr std::int64_t epoch_of(std::int64_t zxid) { return zxid >> 32U; }
[[nodiscard]] constexpr std::int64_t start_of_epoch(std::int64_t epoch) { return epoch << 32U; }

struct FileHeader {
  std::int32_t magic = 0;
  std::int32_t version = 0;
  std::int64_t database = 0;
};
BOOST_DESCRIBE_STRUCT(FileHeader, (), (magic, version, database))
inline constexpr std::int32_t snapshot_magic = 0x5a4b534e;  // ZKSN
inline constexpr std::int32_t log_magic = 0x5a4b4c47;       // ZKLG

struct StoredStat {  // StatPersisted; its cversion counts the children that were ever created
  std::int64_t czxid = 0;
  std::int64_t mzxid = 0;
  std::int64_t ctime = 0;
  std::int64_t mtime = 0;
  std::int32_t version = 0;
  std::int32_t cversion = 0;
  std::int32_t aversion = 0;
  std::int64_t ephemeral_owner = 0;
  std::int64_t pzxid = 0;
};
BOOST_DESCRIBE_STRUCT(StoredStat, (),
                      (czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeral_owner, pzxid))

struct StoredNode {
  std::string_view data;
  std::int64_t acl = 0;  // its number in the snapshot's table
  StoredStat stat;
};
BOOST_DESCRIBE_STRUCT(StoredNode, (), (data, acl, stat))
inline constexpr std::int64_t open_acl = -1;  // everybody may do everything; it is not in the table

struct TxnHeader {
  std::int64_t client = 0;  // the session
  std::int32_t cxid = 0;
  std::int64_t zxid = 0;
  std::int64_t time = 0;
  OpCode type{};
};
BOOST_DESCRIBE_STRUCT(TxnHeader, (), (client, cxid, zxid, time, type))

struct CreateTxnOfOld {  // before 3.4
  std::string_view path;
  std::string_view data;
  std::vector<Acl> acl;
  bool ephemeral = false;
};
BOOST_DESCRIBE_STRUCT(CreateTxnOfOld, (), (path, data, acl, ephemeral))

struct CreateTxn {
  std::string_view path;
  std::string_view data;
  std::vector<Acl> acl;
  bool ephemeral = false;
  std::int32_t parent_cversion = -1;  // -1: one more
};
BOOST_DESCRIBE_STRUCT(CreateTxn, (), (path, data, acl, ephemeral, parent_cversion))

struct CreateContainerTxn {
  std::string_view path;
  std::string_view data;
  std::vector<Acl> acl;
  std::int32_t parent_cversion = -1;
};
BOOST_DESCRIBE_STRUCT(CreateContainerTxn, (), (path, data, acl, parent_cversion))

struct CreateTtlTxn {
  std::string_view path;
  std::string_view data;
  std::vector<Acl> acl;
  std::int32_t parent_cversion = -1;
  std::int64_t ttl = 0;
};
BOOST_DESCRIBE_STRUCT(CreateTtlTxn, (), (path, data, acl, parent_cversion, ttl))

struct DeleteTxn {
  std::string_view path;
};
BOOST_DESCRIBE_STRUCT(DeleteTxn, (), (path))

struct SetDataTxn {
  std::string_view path;
  std::string_view data;
  std::int32_t version = 0;  // the new one
};
BOOST_DESCRIBE_STRUCT(SetDataTxn, (), (path, data, version))

struct SetAclTxn {
  std::string_view path;
  std::vector<Acl> acl;
  std::int32_t version = 0;
};
BOOST_DESCRIBE_STRUCT(SetAclTxn, (), (path, acl, version))

struct CreateSessionTxn {
  std::int32_t timeout = 0;
};
BOOST_DESCRIBE_STRUCT(CreateSessionTxn, (), (timeout))

struct CloseSessionTxn {  // from 3.6 on; before it is empty
  std::vector<std::string_view> paths;
};
BOOST_DESCRIBE_STRUCT(CloseSessionTxn, (), (paths))

struct PartTxn {
  OpCode type{};
  std::string_view data;
};
BOOST_DESCRIBE_STRUCT(PartTxn, (), (type, data))
struct MultiTxn {
  std::vector<PartTxn> parts;
};
BOOST_DESCRIBE_STRUCT(MultiTxn, (), (parts))

}  // namespace quorate::server::takeover::zookeeper
