#include "backup/log.h"

#include <utility>

#include "replica/state_inspection.h"

namespace quorate::backup {

Label label_for(const node::Node& node, const server::Keyspace& config, bool without_quorum) {
  return {.keyspace = config.name,
          .model = config.model,
          .protocol = config.protocol,
          .cluster = node.cluster(),
          .time = unix_seconds(),
          .may_be_behind = without_quorum};
}

StreamPtr of_log(node::Keyspace& keyspace, Label label, std::function<StreamPtr()> content) {
  if (!content) {
    content = [&keyspace] {
      return rows_of(keyspace.engine().snapshot(),
                     std::make_unique<replica::StateInspection>(keyspace.model().inspection()));
    };
  }
  // The stream owns `content`, which may refer to a service that has gone by the time that the read ends.
  auto owned = std::make_shared<std::function<StreamPtr()>>(std::move(content));
  return opened_by([&keyspace, label = std::move(label), owned = std::move(owned)](Opened opened) {
    if (label.may_be_behind && (!keyspace.replayed() || keyspace.replica().applied().none())) {
      return opened(std::unexpected(Error{
          .message = "this member has not applied all of its log, and can not without a leader. Stop it and "
                     "run `quorate snapshot save FILE --data-dir DIR`"}));
    }
    auto begin = [&keyspace, its = label, make = std::weak_ptr(owned),
                  opened = std::move(opened)](const replica::Outcome<Index>& confirmed) mutable {
      if (!confirmed)
        return opened(std::unexpected(unconfirmed("no quorum has confirmed that this member is up to date")));
      keyspace.when_settled([&keyspace, its, make, opened = std::move(opened)]() mutable {
        const auto wanted = make.lock();
        if (!wanted) return;
        its.protocol = keyspace.protocol_name();
        its.position = keyspace.replica().applied().value;
        opened(sealed(its, (*wanted)()));
      });
    };
    label.may_be_behind ? begin(Index()) : keyspace.read(replicated_log::ReadMode::quorum, std::move(begin));
  });
}

}  // namespace quorate::backup
