// What the page can ask. dashboard/page/api.ts has the other end.
#include <algorithm>
#include <utility>

#include "dashboard/json.h"
#include "dashboard/overview.h"
#include "observatory/call.h"
#include "observatory/observatory.h"
#include "registry/registry.h"
#include "runtime/links.h"

namespace quorate::server {
namespace shown {

struct Session {
  std::string keyspace{};
  dashboard::Asks asks{};
  bool admitted = false;
  std::string name{};
  std::vector<dashboard::Shelf> shelves{};
  bool dev = false;
  std::vector<std::string> protocols{};  // that a button may choose
};
BOOST_DESCRIBE_STRUCT(Session, (), (keyspace, asks, admitted, name, shelves, dev, protocols))

struct Listing {
  std::vector<dashboard::Row> rows{};
  std::string next{};
};
BOOST_DESCRIBE_STRUCT(Listing, (), (rows, next))

// A change to or from a protocol whose members may lie must be asked of several members.
std::vector<std::string> protocols_for_buttons() {
  std::vector<std::string> names;
  for (const Descriptor& protocol : registry::served()) {
    if (protocol.faults == FaultModel::crash) names.emplace_back(protocol.name);
  }
  return names;
}

}  // namespace shown

// A call's count of references belongs to one thread. `call = call` makes a capture that can be moved, so
// that a completion passes other threads without touching that count.
using Rank = dashboard::Viewer::Rank;
using SurveyPtr = std::shared_ptr<const dashboard::Survey>;

bool DashboardPages::sees_all(const dashboard::Viewer& viewer) const {
  return place_.runs_pool && viewer.rank == Rank::admin;
}

bool DashboardPages::allows_edits() const {
  return place_.node_config.dashboard == "write" || place_.observatory.is_dev();
}

void DashboardPages::dispatch(const CallPtr& call) {
  if (call->name == "session") return session(call);
  if (call->viewer.rank == Rank::stranger) return call->refuse(401, "This keyspace needs a login.");
  if (call->name == "overview") return overview(call);
  if (call->name == "record") return record(call);
  if (call->name == "dev" && place_.observatory.is_dev()) return dev(call);
  using Browse = void (DashboardPages::*)(const CallPtr&);
  const Browse browse = call->name == "list"      ? &DashboardPages::list
                        : call->name == "item"    ? &DashboardPages::item
                        : call->name == "changes" ? &DashboardPages::changes
                        : call->name == "edit"    ? &DashboardPages::edit
                                                  : nullptr;
  if (browse == nullptr) return call->refuse(404, "The dashboard has no such call.");
  if (!place_.config.gateway)
    return call->refuse(403, "The gateway of this keyspace is off, and so is its browser.");
  if (subject_->busy()) return call->refuse(503, "A long command is being applied.");
  (this->*browse)(call);
}

void DashboardPages::session(const CallPtr& call) {
  shown::Session session{.keyspace = place_.config.name,
                         .asks = subject_->asks(),
                         .admitted = call->viewer.rank != Rank::stranger,
                         .name = call->viewer.name,
                         .dev = place_.observatory.is_dev() && call->viewer.rank == Rank::admin};
  if (session.admitted && place_.config.gateway) session.shelves = subject_->shelves();
  for (dashboard::Shelf& shelf : session.shelves) shelf.editable = shelf.editable && allows_edits();
  if (session.dev) session.protocols = shown::protocols_for_buttons();
  call->answer(dashboard::json_of(session));
}

// A large pool makes a large answer, and the reactor must not wait for it.
void DashboardPages::answer_aside(const CallPtr& call, std::move_only_function<std::string()> make) {
  auto json = std::make_shared<std::string>();
  place_.lane.io().work(
      {}, [json, make = std::move(make)]() mutable { *json = make(); },
      [json, call = call] { call->answer(std::move(*json)); });
}

void DashboardPages::overview(const CallPtr& call) {
  const auto span = call->text("span") == "hour" ? dashboard::Span::hour : dashboard::Span::minutes;
  place_.observatory.survey(span, [this, call = call](SurveyPtr survey) {
    if (!call->open()) return;
    dashboard::Sight sight{
        .keyspace = place_.config.name, .whole = sees_all(call->viewer), .find = call->text("find")};
    if (call->flag("bundle")) {
      sight.most_keyspaces = SIZE_MAX;
    } else if (place_.config.gateway && !subject_->busy()) {
      sight.readable = dashboard::keys_in(*survey, sight.keyspace);
      std::erase_if(sight.readable,
                    [&](const Bytes& key) { return !subject_->may_see(call->viewer, key.view()); });
    }
    answer_aside(call, [survey = std::move(survey), sight = std::move(sight)] {
      return dashboard::json_of(dashboard::overview_of(*survey, sight));
    });
  });
}

void DashboardPages::record(const CallPtr& call) {
  const std::uint64_t ms = call->number("ms");
  if (ms == 0 || ms > static_cast<std::uint64_t>(dashboard::longest_recording / 1ms))
    return call->refuse(400, "A recording takes 1 to 10000 ms.");
  place_.observatory.survey(dashboard::Span::minutes, [this, call = call, ms](SurveyPtr survey) {
    if (!call->open()) return;
    const dashboard::Replica* keyspace = dashboard::replica_in_sight(
        *survey, {.keyspace = place_.config.name, .whole = sees_all(call->viewer)}, call->text("keyspace"));
    if (keyspace == nullptr) return call->refuse(404, "No node that answers has such a keyspace.");
    std::set<NodeId> nodes;
    for (const dashboard::Seat& seat : keyspace->seats) nodes.insert(seat.node);
    auto recorded = [this, call = call, survey, keyspace](dashboard::Tapes tapes) {
      if (!call->open()) return;
      if (tapes.empty())
        return call->refuse(409, "No member has recorded it. Each makes at most two recordings at once.");
      std::set<Bytes> readable;
      const bool names_keys =
          keyspace->keyspace == place_.config.name && place_.config.gateway && !subject_->busy();
      for (const auto& [node, tape] : tapes) {
        for (const dashboard::Take& take : tape.takes) {
          if (names_keys && !take.key.empty()) readable.insert(take.key);
        }
      }
      std::erase_if(readable, [&](const Bytes& key) { return !subject_->may_see(call->viewer, key.view()); });
      answer_aside(call, [survey, keyspace, tapes = std::move(tapes), readable = std::move(readable)] {
        return dashboard::film_of(*survey, *keyspace, tapes, readable);
      });
    };
    place_.observatory.record(keyspace->keyspace, std::move(nodes), std::chrono::milliseconds(ms),
                              std::move(recorded));
  });
}

void DashboardPages::list(const CallPtr& call) {
  constexpr std::size_t longest_search = 256;
  constexpr std::size_t most_bookmarks = 256;
  dashboard::Query query{call->text("shelf"), call->bytes("folder"), call->text("search"),
                         call->bytes("from")};
  if (query.search.size() > longest_search) return call->refuse(400, "A search has at most 256 bytes.");
  if (const std::string from = call->text("from"); from.starts_with('#')) {
    const auto bookmark = std::ranges::find(bookmarks_, from, [](const auto& each) { return each.first; });
    if (bookmark == bookmarks_.end()) return call->refuse(410, "This node has forgotten that page.");
    query.from = bookmark->second;
  }
  subject_->list_then(
      call->viewer, query, [this, call = call](dashboard::Subject::Told<dashboard::Page> page) {
        if (!call->open()) return;
        if (!page) return call->refuse(403, page.error());
        shown::Listing listing{std::move(page->rows), proof::to_base64(page->next)};
        if (page->next_is_secret && !page->next.empty()) {
          if (bookmarks_.size() == most_bookmarks) bookmarks_.pop_front();
          listing.next =
              bookmarks_.emplace_back(fmt::format("#{:x}", runtime::random_number()), page->next).first;
        }
        call->answer(dashboard::json_of(listing));
      });
}

void DashboardPages::item(const CallPtr& call) {
  subject_->item_then(call->viewer, call->text("shelf"), call->bytes("key"),
                      [this, call = call](dashboard::Subject::Told<dashboard::Item> item) {
                        if (!call->open()) return;
                        if (!item) return call->refuse(403, item.error());
                        const bool cut = !item->versions.empty() &&
                                         item->versions.front().value.size() != item->versions.front().size;
                        item->deletable =
                            item->found && (item->deletable || item->editable) && allows_edits();
                        item->editable = item->editable && allows_edits() && !cut;
                        call->answer(dashboard::json_of(*item));
                      });
}

void DashboardPages::changes(const CallPtr& call) {
  call->answer(
      dashboard::json_of(subject_->changes(call->viewer, call->bytes("folder"), call->number("since"))));
}

void DashboardPages::edit(const CallPtr& call) {
  if (!allows_edits())
    return call->refuse(403, "The dashboard is read-only. node.dashboard = \"write\" allows changes.");
  dashboard::Edit edit{call->text("shelf"), call->bytes("key"), std::nullopt, call->text("stamp")};
  if (edit.key.empty()) return call->refuse(400, "A change needs a key.");
  if (!call->flag("delete")) {
    edit.value = proof::from_base64(call->text("value"));
    if (!edit.value || !call->fields.contains("value"))
      return call->refuse(400, "A change needs a value in base64.");
    if (edit.key.size() + edit.value->size() > place_.config.max_request_bytes)
      return call->refuse(413, "That is more than max_request_bytes allows.");
  }
  subject_->edit(call->viewer, edit, [call = call](const dashboard::Subject::Told<void>& done) {
    done ? call->answer("{}") : call->refuse(409, done.error());
  });
}

void DashboardPages::dev(const CallPtr& call) {
  if (call->viewer.rank != Rank::admin) return call->refuse(403, dashboard::not_permitted);
  if (const std::string protocol = call->text("protocol"); !protocol.empty()) {
    if (std::ranges::count(shown::protocols_for_buttons(), protocol) == 0)
      return call->refuse(400, "The buttons have no such protocol.");
    return place_.observatory.change_protocol(place_.config.name, protocol, [call = call](const auto& now) {
      now ? call->answer("{}") : call->refuse(409, "The protocol was not changed: " + now.error());
    });
  }
  dashboard::DevOrder order{.node = call->number("node"), .other = call->number("other")};
  if (!boost::describe::enum_from_string(call->text("deed").c_str(), order.deed))
    return call->refuse(400, "The buttons have no such deed.");
  call->answer("{}");
  place_.observatory.order(order);
}

}  // namespace quorate::server
