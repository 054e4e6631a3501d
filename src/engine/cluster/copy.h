// A node's copy of the atlas. It lives in the records of the node's log, so the node starts and serves
// without the directory. It only moves forward, and nothing acts on a version before that is durable.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>

#include "cluster/site.h"

namespace quorate::cluster {

[[nodiscard]] std::expected<Atlas, std::string> read_copy(const std::map<RecordKey, Bytes>& records);

class Copy {
 public:
  explicit Copy(Site& site) : site_(&site) {}

  void offer(Delta delta);                   // dropped unless it follows, and none is being written
  void heard(NodeId from, Version version);  // asks for what is newer
  // The version before, if the atlas has changed by that.
  [[nodiscard]] std::optional<Version> persisted(Ticket upto);

 private:
  Site* site_;
  std::optional<Delta> writing_;
  Ticket ticket_;
  NodeId ahead_;  // the node that was last heard with a newer version than any here
  Version newest_ = 0;
  Instant asked_at_ = Instant::min();
};

}  // namespace quorate::cluster
