// How a kind of keyspace describes itself to the dashboard, and lets itself be browsed. A service makes one
// and gives it to Listeners::show(). The page knows no model: it shows shelves, rows and items.
//
// All calls are made on the keyspace's lane, or while all lanes stand still. They read this node's own state,
// so they need no quorum, and each does a bounded amount of work.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dashboard/report.h"

namespace quorate::dashboard {

// Who looks.

BOOST_DEFINE_ENUM_CLASS(Asks, nothing, user, token, password)  // at a login. A user has a password, too

struct Login {  // empty: nobody has logged in
  std::string name{};
  std::string secret{};
};

struct Viewer {
  // A stranger sees nothing. An admin of the keyspace that runs the pool sees the other keyspaces' health,
  // too.
  enum class Rank : std::uint8_t { stranger, user, admin };
  Rank rank = Rank::stranger;
  std::string name{};
  std::string proof{};  // the subject's own
};

// What a login may do through the admin service. A manager changes members, the protocol and the pool. Only
// full authority also reads all data, as a backup does.
enum class Authority : std::uint8_t { none, manager, full };

// What there is.

struct Shelf {  // "keys", "services"
  std::string name{};
  std::string separator{};  // of folders; empty: there are none
  bool editable = false;
  bool has_changes = false;  // else the page compares what it lists
};
BOOST_DESCRIBE_STRUCT(Shelf, (), (name, separator, editable, has_changes))

struct Query {
  std::string shelf{};
  std::string folder{};  // with its separator
  std::string search{};  // in all below the folder
  std::string from{};    // Page::next
};

struct Row {
  Bytes key{};
  bool item = true;
  bool folder = false;  // a znode may be both
  Bytes preview{};
  std::string note{};  // it changes whenever the item does, where the model can tell
  Level level = Level::note;
};
BOOST_DESCRIBE_STRUCT(Row, (), (key, item, folder, preview, note, level))

struct Page {
  std::vector<Row> rows{};      // may be none though there is more
  std::string next{};           // empty: that was all
  bool next_is_secret = false;  // it names a key that the viewer may not see
};

struct Version {
  std::string label{};
  Bytes value{};  // its beginning
  std::uint64_t size = 0;
};
BOOST_DESCRIBE_STRUCT(Version, (), (label, value, size))

struct Section {
  std::string title{};
  Level level = Level::note;
  std::vector<Fact> facts{};
};
BOOST_DESCRIBE_STRUCT(Section, (), (title, level, facts))

struct Item {
  bool found = false;
  bool editable = false;  // by this viewer
  std::string stamp{};    // for Edit
  std::vector<Fact> facts{};
  std::vector<Version> versions{};  // the present one first
  std::string remark{};             // what is left out
  std::vector<Section> sections{};
  bool deletable = false;  // also where it is not editable, which implies it
};
BOOST_DESCRIBE_STRUCT(Item, (), (found, editable, stamp, facts, versions, remark, sections, deletable))

struct Feed {
  std::vector<Row> rows{};  // the oldest first
  std::uint64_t upto = 0;   // ask on from here
  bool skipped = false;     // there were more than a page can show
};
BOOST_DESCRIBE_STRUCT(Feed, (), (rows, upto, skipped))

struct Edit {
  std::string shelf{};
  std::string key{};
  std::optional<std::string> value{};  // none: delete it
  std::string stamp{};  // of the item, which must not have changed; empty: it must not be there
};

class Subject {
 public:
  template <class T>
  using Told = std::expected<T, std::string>;
  using Edited = std::move_only_function<void(Told<void>)>;
  // The keys that a command writes. It may outlive the subject.
  using KeysOf = std::vector<std::string> (*)(const Bytes& command);

  Subject() = default;
  Subject(const Subject&) = delete;
  Subject& operator=(const Subject&) = delete;
  virtual ~Subject() = default;

  // Of a replicated log, the members, the leader, the progress and the rates are filled in already. Any other
  // kind fills in what it has of them.
  virtual void describe(Replica& replica) = 0;
  [[nodiscard]] virtual KeysOf keys_of() const { return nullptr; }
  // For recordings of a kind that is no replicated log: its message in a few words, without keys or values.
  [[nodiscard]] virtual std::string explain(const Bytes& /*frame*/) const { return {}; }

  [[nodiscard]] virtual Asks asks() = 0;
  // For every request. `done` is not called once the subject is gone; an error means "try again".
  virtual void log_in(const Login& login, std::move_only_function<void(Told<Viewer>)> done) = 0;
  [[nodiscard]] virtual bool may_see(const Viewer& viewer, std::string_view key) = 0;  // that it is there
  // `viewer` is what log_in() has made of `login`.
  [[nodiscard]] virtual Authority authority(const Login& /*login*/, const Viewer& viewer) {
    return viewer.rank == Viewer::Rank::admin ? Authority::full : Authority::none;
  }
  // Whether a client without a login can read or write data.
  [[nodiscard]] virtual bool open_to_anybody() { return asks() == Asks::nothing; }

  [[nodiscard]] virtual bool busy() { return false; }  // the following are asked again a moment later
  [[nodiscard]] virtual std::vector<Shelf> shelves() = 0;
  [[nodiscard]] virtual Told<Page> list(const Viewer& viewer, const Query& query) = 0;
  [[nodiscard]] virtual Told<Item> item(const Viewer& viewer, const std::string& shelf,
                                        const std::string& key) = 0;
  // The pages call these two. A kind whose data is at other nodes answers later, and needs those nodes.
  virtual void list_then(const Viewer& viewer, const Query& query,
                         std::move_only_function<void(Told<Page>)> done) {
    done(list(viewer, query));
  }
  virtual void item_then(const Viewer& viewer, const std::string& shelf, const std::string& key,
                         std::move_only_function<void(Told<Item>)> done) {
    done(item(viewer, shelf, key));
  }
  // `since` 0: the latest few.
  [[nodiscard]] virtual Feed changes(const Viewer& /*viewer*/, const std::string& /*folder*/,
                                     std::uint64_t /*since*/) {
    return {};
  }
  virtual void edit(const Viewer& /*viewer*/, const Edit& /*edit*/, Edited done) {
    done(std::unexpected("This keyspace can not be changed from the dashboard."));
  }
};

inline constexpr const char* not_permitted = "You have no right to this.";
inline constexpr const char* changed_meanwhile =
    "Somebody else has written this key meanwhile. Nothing was changed.";

}  // namespace quorate::dashboard
