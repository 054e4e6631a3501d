#include "observatory/observatory.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/codec.h"
#include "observatory/meter.h"
#include "observatory/workshop.h"
#include "runtime/clock.h"
#include "runtime/links.h"

namespace quorate::server {
namespace observed {

struct Ask {
  std::uint64_t id = 0;
  dashboard::Span span = dashboard::Span::minutes;
};
struct Told {
  std::uint64_t id = 0;
  dashboard::WallTime clock{};
  dashboard::Report report{};
};
struct Record {
  std::uint64_t id = 0;
  std::string keyspace{};
  Duration length{};
};
struct Taped {
  std::uint64_t id = 0;
  std::optional<dashboard::Tape> tape{};
};
using Message = std::variant<Ask, Told, Record, Taped>;

BOOST_DESCRIBE_STRUCT(Ask, (), (id, span))
BOOST_DESCRIBE_STRUCT(Told, (), (id, clock, report))
BOOST_DESCRIBE_STRUCT(Record, (), (id, keyspace, length))
BOOST_DESCRIBE_STRUCT(Taped, (), (id, tape))

constexpr Duration patience = 2s;
constexpr Duration fresh_for = 500ms;  // so many viewers cost no more than one

KeyspaceId channel() { return runtime::keyspace_id("/dashboard"); }

}  // namespace observed

Observatory::Observatory(runtime::Node& node, const cluster::Pool* pool, const Config& config)
    : node_(node),
      logbook_(node, pool, config),
      trials_(node, pool, config, logbook_),
      workshop_(Workshop::inherited(node)) {
  node_.wiring().tune_in(observed::channel(),
                         [this](NodeId from, const Bytes& frame) { receive(from, frame); });
}

Observatory::~Observatory() { node_.wiring().tune_in({}, nullptr); }

void Observatory::at_home(std::move_only_function<void()> call) {
  node_.lanes().home().run([alive = std::weak_ptr(alive_), call = std::move(call)]() mutable {
    if (!alive.expired()) call();
  });
}

void Observatory::later(Duration time, std::move_only_function<void()> call) {
  auto timer = std::make_shared<boost::asio::steady_timer>(node_.context(), time);
  timer->async_wait(
      [timer, alive = std::weak_ptr(alive_), call = std::move(call)](boost::system::error_code) mutable {
        if (!alive.expired()) call();
      });
}

void Observatory::receive(NodeId from, const Bytes& frame) {
  auto message = codec::decode<observed::Message>(frame);
  if (!message) return;
  if (auto* told = std::get_if<observed::Told>(&*message)) {
    for (auto& [span, surveying] : surveys_) {
      if (surveying.id != told->id || surveying.awaited.erase(from) == 0) continue;
      logbook_.learn_name(from, told->report.name);
      const dashboard::WallTime clock = std::clamp<Duration>(told->clock, 0s, 24h * 365 * 140);
      surveying.survey->answers[from] = {std::move(told->report),
                                         dashboard::clock_ahead(surveying.survey->at, clock, wall_time())};
      return surveying.awaited.empty() ? end(surveying) : void();
    }
  } else if (auto* taped = std::get_if<observed::Taped>(&*message)) {
    const auto recording = recordings_.find(taped->id);
    if (recording == recordings_.end() || recording->second.awaited.erase(from) == 0) return;
    if (taped->tape) recording->second.tapes[from] = *std::move(taped->tape);
    if (recording->second.awaited.empty()) end_recording(taped->id);
  } else if (!logbook_.nodes().contains(from)) {
    return;  // it was removed, or has not joined yet
  } else if (const auto* ask = std::get_if<observed::Ask>(&*message)) {
    make_report(ask->span, [this, from, id = ask->id](dashboard::Report report) {
      observed::Told answer{id, wall_time(), std::move(report)};
      node_.send(from, observed::channel(), codec::encode(observed::Message(std::move(answer))));
    });
  } else if (const auto* record = std::get_if<observed::Record>(&*message)) {
    tape(from, record->id, record->keyspace, record->length);
  }
}

void Observatory::survey(dashboard::Span span, Surveyed done) {
  at_home([this, span, done = node_.lanes().home().back(std::move(done))]() mutable {
    Surveying& surveying = surveys_[span];
    if (surveying.waiting.empty() && surveying.survey &&
        runtime::now() - surveying.ended < observed::fresh_for)
      return done(surveying.survey);
    surveying.waiting.push_back(std::move(done));
    if (surveying.waiting.size() == 1) begin(surveying, span);
  });
}

void Observatory::make_report(dashboard::Span span, std::function<void(dashboard::Report)> done) {
  trials_.run([this, span, done = std::move(done)] {
    dashboard::Report report = logbook_.report(span);
    trials_.add_to(report);
    done(std::move(report));
  });
}

void Observatory::begin(Surveying& surveying, dashboard::Span span) {
  surveying.id = node_.io().env().rng.next();
  surveying.survey = std::make_shared<dashboard::Survey>(dashboard::Survey{
      .self = node_.id(), .span = span, .nodes = logbook_.nodes(), .placed = logbook_.placed()});
  dashboard::Survey& survey = *surveying.survey;
  survey.at = wall_time();
  const Bytes ask = codec::encode(observed::Message(observed::Ask{surveying.id, span}));
  for (const auto& [id, known] : survey.nodes) {
    if (id == node_.id() || !node_.is_linked(id)) continue;
    surveying.awaited.insert(id);
    node_.send(id, observed::channel(), ask);
  }
  surveying.awaited.insert(node_.id());
  later(observed::patience, [this, &surveying, id = surveying.id] {
    if (surveying.id != id || surveying.awaited.empty()) return;
    if (surveying.awaited.contains(node_.id()))
      surveying.survey->answers[node_.id()] = {logbook_.report(surveying.survey->span)};
    end(surveying);
  });
  make_report(span, [this, &surveying, id = surveying.id](dashboard::Report report) {
    if (surveying.id != id || surveying.awaited.erase(node_.id()) == 0) return;
    surveying.survey->answers[node_.id()] = {std::move(report)};
    if (surveying.awaited.empty()) end(surveying);
  });
}

void Observatory::end(Surveying& surveying) {
  surveying.awaited.clear();
  surveying.ended = runtime::now();
  if (workshop_) surveying.survey->dev = workshop_->state();
  const std::shared_ptr<const dashboard::Survey> survey = surveying.survey;
  later(observed::fresh_for, [&surveying, id = surveying.id] {
    if (surveying.id == id) surveying.survey.reset();
  });
  for (Surveyed& done : std::exchange(surveying.waiting, {})) done(survey);
}

void Observatory::record(std::string keyspace, std::set<NodeId> nodes, Duration length, Recorded done) {
  at_home([this, keyspace = std::move(keyspace), nodes = std::move(nodes), length,
           done = node_.lanes().home().back(std::move(done))]() mutable {
    const std::uint64_t id = node_.io().env().rng.next();
    std::erase_if(nodes, [this](NodeId node) { return node != node_.id() && !node_.is_linked(node); });
    recordings_[id] = {.awaited = nodes, .done = std::move(done)};
    later(length + observed::patience, [this, id] { end_recording(id); });
    const Bytes ask = codec::encode(observed::Message(observed::Record{id, keyspace, length}));
    for (const NodeId node : nodes)
      node == node_.id() ? tape(node, id, keyspace, length) : node_.send(node, observed::channel(), ask);
  });
}

void Observatory::tape(NodeId asker, std::uint64_t id, const std::string& keyspace, Duration length) {
  const auto meter = [this, keyspace]() -> Meter* {
    node_.lanes().gather();
    runtime::Keyspace* replica = logbook_.replica(keyspace);
    return replica != nullptr ? &logbook_.meter_of(*replica) : nullptr;
  };
  const auto answer = [this, asker, id](std::optional<dashboard::Tape> tape) {
    Bytes frame = codec::encode(observed::Message(observed::Taped{id, std::move(tape)}));
    asker == node_.id() ? receive(asker, frame) : node_.send(asker, observed::channel(), std::move(frame));
  };
  Meter* found = meter();
  if (node_.halted()) return answer(std::nullopt);
  length = std::clamp<Duration>(length, 0s, dashboard::longest_recording);
  if (wiretap_.can_record(keyspace)) {  // first: gossip has a log too, but only for its members
    if (!wiretap_.begin_tape(id, keyspace)) return answer(std::nullopt);
    return later(length, [this, answer, id] { answer(wiretap_.end_tape(id)); });
  }
  if (found == nullptr || !found->begin_tape(id)) return answer(std::nullopt);
  later(length, [meter, answer, id] {
    Meter* its = meter();
    answer(its != nullptr ? its->end_tape(id) : std::nullopt);
  });
}

void Observatory::end_recording(std::uint64_t id) {
  if (auto recording = recordings_.extract(id)) recording.mapped().done(std::move(recording.mapped().tapes));
}

void Observatory::order(const dashboard::DevOrder& order) {
  at_home([this, order] { workshop_->order(order); });
}

void Observatory::change_protocol(std::string keyspace, std::string protocol, Changed done) {
  at_home([this, keyspace = std::move(keyspace), protocol = std::move(protocol),
           done = node_.lanes().home().back(std::move(done))]() mutable {
    runtime::Keyspace* replica = logbook_.replica(keyspace);
    if (replica == nullptr) return done(std::unexpected("the keyspace has left this node"));
    node_.change_protocol(*replica, protocol, std::move(done));
  });
}

}  // namespace quorate::server
