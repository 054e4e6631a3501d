// What a workload puts on a machine: one group of its node, and the eyes of the judges on it. A tenant
// outlives the machine's processes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/config.h"
#include "node/tap.h"
#include "sim/kernel/event_queue.h"

namespace quorate::sim {

// As a tap it hears what the node tells of its group.
class Tenant : public node::Tap {
 public:
  // Its processes.
  virtual void configure(node::Config& config) = 0;  // adds its group to the next one
  virtual void stopped() {}                          // also after a start that failed
  virtual void written_off() {}                      // there will be none any more
  virtual void resumes() {}                          // after a pause, in front of what waited
  virtual void harmed(Moment /*until*/) {}           // by a slow disk, or a clock that jumps

  // Frames. The tenant hands its own to the network.
  virtual void sends(NodeId to, Bytes frame) = 0;
  virtual void sends_on(KeyspaceId /*channel*/, NodeId to, Bytes frame) { sends(to, std::move(frame)); }
  virtual void arrives(const Event& /*frame*/) {}
  virtual void misses(std::uint32_t /*from*/) {}

  // Its disk.
  virtual void appends(Ticket /*ticket*/, const std::vector<Write>& /*writes*/) {}
  virtual void durable(Ticket /*upto*/) {}  // the group is about to hear it
  virtual void state_durable(Index /*upto*/) {}
  virtual void flush_ended() {}  // see node::Io::end_flush
  // A new log has taken the place of a damaged one, which had these records.
  virtual void log_given_up(const std::map<RecordKey, Bytes>& /*records*/) {}

  virtual void turned() {}                         // a turn of the node is over
  virtual void handled(const Event& /*event*/) {}  // one of its group, or of the whole machine
  // A client's operation reaches the node. `run` is false if the process dies before it looks at it.
  virtual void operation(std::uint64_t /*number*/, bool /*run*/) {}
};

}  // namespace quorate::sim
