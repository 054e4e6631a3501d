#include "zookeeper/api/counts.h"

#include <functional>

namespace quorate::api::zookeeper {

void Triggers::note(std::int64_t zxid, std::string_view record) {
  const std::size_t which = std::hash<std::string_view>()(record);
  if (zxid != zxid_ || which != record_) {
    earlier_ = all();
    told_ = 0;
    zxid_ = zxid;
    record_ = which;
  }
  ++told_;
}

Summary Triggers::all() const {
  Summary all = earlier_;
  if (told_ != 0) all.note(static_cast<double>(told_));
  return all;
}

void Leadership::note(bool known, bool leads, std::uint64_t changes, Clock::time_point now) {
  led_changes_ = led(changes);
  changes_ = changes;
  if (!known && known_) ++lookings;
  if (known && !known_) {
    const double took = std::chrono::duration<double, std::milli>(now - since_).count();
    elections.note(took);
    if (leads) won.note(took);
  }
  if (known != known_ || leads != leads_) since_ = now;
  known_ = known;
  leads_ = leads;
}

void Counts::note_event(std::int32_t type, std::int64_t zxid, std::string_view record) {
  watch_bytes += record.size();
  if (const auto place = static_cast<std::size_t>(type - 1); place < triggers.size())
    triggers[place].note(zxid, record);
}

void Counts::note_plain(std::string_view host) {
  ++(host.starts_with("127.") || host == "::1" ? plain_local : plain_remote);
}

}  // namespace quorate::api::zookeeper
