// ZooKeeper's tree, as its access lists permit. A viewer has no `ip` identity, and a login is a `digest`.
#include <chrono>

#include "observatory/log_subject.h"
#include "proof/text.h"
#include "zookeeper/model/configuration.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/paths.h"
#include "zookeeper/model/tables.h"
#include "zookeeper/model/znode_model.h"
#include "zookeeper/service/zookeeper_logins.h"

namespace quorate::server {
namespace {

namespace znode = models::znode;

std::vector<std::string> znode_keys_of(const Bytes& command) {
  using znode::OpCode;
  const auto decoded = codec::decode<znode::Command>(command);
  const auto* request = decoded ? std::get_if<znode::Request>(&*decoded) : nullptr;
  if (request == nullptr) return {};
  znode::jute::Reader in(request->body.view());
  znode::MultiHeader first{.type = static_cast<OpCode>(request->type)};
  if (first.type == OpCode::multi) znode::jute::read(in, first);
  const bool writes = first.type == OpCode::set_data || first.type == OpCode::create ||
                      first.type == OpCode::create2 || first.type == OpCode::delete_node;
  const std::string_view path = writes ? in.text() : "";
  if (!znode::is_path(path)) return {};
  return {std::string(path)};
}

dashboard::Subject::Told<void> judge_znode(const Bytes& answer) {
  switch (const znode::Error error = znode::parse_answer(answer).error) {
    case znode::Error::ok: return {};
    case znode::Error::no_auth: return std::unexpected(dashboard::not_permitted);
    case znode::Error::bad_version:
    case znode::Error::node_exists: return std::unexpected(dashboard::changed_meanwhile);
    case znode::Error::no_node: return std::unexpected("The znode, or its parent, is not there.");
    case znode::Error::not_empty: return std::unexpected("The znode has children.");
    default: return std::unexpected(fmt::format("ZooKeeper's error {}.", static_cast<int>(error)));
  }
}

class ZnodeSubject final : public LogSubject<znode::ZnodeModel> {
 public:
  using LogSubject::LogSubject;

  void describe(dashboard::Replica& replica) override {
    const znode::Statistics now = model().statistics();
    replica.bytes = now.data_bytes;
    replica.quota = served_.config.quota;
    replica.facts = {{"znodes", std::to_string(now.nodes)},
                     {"ephemerals", std::to_string(now.ephemerals)},
                     {"sessions", std::to_string(now.sessions)}};
  }
  KeysOf keys_of() const override { return &znode_keys_of; }
  dashboard::Asks asks() override {
    return settings().digest_algorithm.empty() ? dashboard::Asks::nothing : dashboard::Asks::user;
  }

  // As in ZooKeeper, every password proves some identity.
  void log_in(const dashboard::Login& login, LoggedIn done) override {
    dashboard::Viewer viewer{Rank::admin};
    if (!login.name.empty() && !settings().digest_algorithm.empty()) {
      viewer.name = login.name;
      viewer.proof =
          znode::digest_identity(login.name + ":" + login.secret, settings().digest_algorithm.c_str()).id;
    }
    const std::set<std::string> required = required_proofs(settings());
    const bool proven = required.contains("digest") || required.contains("digest:" + viewer.proof);
    if (!required.empty() && (viewer.proof.empty() || !proven)) viewer = {};
    done(std::move(viewer));
  }

  // As for a change of protocol on ZooKeeper's own port: where there is no super user, nobody may write
  // /zookeeper/config, and the administrators of the root decide.
  dashboard::Authority authority(const dashboard::Login& /*login*/,
                                 const dashboard::Viewer& viewer) override {
    if (std::ranges::count(identities_of(viewer), znode::super_identity()) != 0)
      return dashboard::Authority::full;
    const Zookeeper& config = settings();
    const bool has_super =
        !config.super_digest.empty() || !config.super_subject.empty() || !config.sasl.super_users.empty();
    const bool manages = has_super ? may(viewer, read(znode::config_path), znode::permission::write)
                                   : may(viewer, read(znode::root_path), znode::permission::admin);
    return manages ? dashboard::Authority::manager : dashboard::Authority::none;
  }
  // The tree can not be read in the middle of a long command. The last answer stands then.
  bool open_to_anybody() override {
    if (!busy()) {
      root_is_open_ = settings().required_schemes.empty() &&
                      may({}, read(znode::root_path), znode::permission::read | znode::permission::create);
    }
    return root_is_open_;
  }

  bool may_see(const dashboard::Viewer& viewer, std::string_view key) override {
    const std::string_view path = path_of(key);
    return znode::is_path(path) && finds(viewer, path);
  }
  std::vector<dashboard::Shelf> shelves() override { return {{"znodes", "/", !settings().audit}}; }

  Told<dashboard::Page> list(const dashboard::Viewer& viewer, const dashboard::Query& query) override {
    const std::string_view parent = path_of(query.folder);
    const auto above = znode::is_path(parent) ? read(parent) : std::nullopt;
    if (!above) return dashboard::Page();
    if (!may(viewer, above, znode::permission::read)) return std::unexpected(dashboard::not_permitted);
    if (!query.search.empty()) return search(viewer, query);
    dashboard::Page page;
    const std::string prefix = znode::child_key(parent, "");
    const auto child = served_.keyspace.engine().cursor(znode::table::children);
    std::size_t bytes = 0;
    for (child->seek(prefix + query.from); child->valid() && child->key().starts_with(prefix);
         child->next()) {
      const std::string_view name = child->key().substr(prefix.size());
      if (page.rows.size() == dashboard::rows_of_a_page || bytes > (1U << 20U)) {
        page.next = name;
        break;
      }
      const std::string path = znode::child_path(parent, name);
      dashboard::Row& row = page.rows.emplace_back(dashboard::Row{.key = Bytes::copy(path)});
      const auto node = read(path);
      if (!node) continue;
      bytes += node->size();
      if (may(viewer, node, znode::permission::read)) {
        fill(row, *node);
      } else {
        row.note = "no right to read";
      }
    }
    return page;
  }

  Told<dashboard::Item> item(const dashboard::Viewer& viewer, const std::string&,
                             const std::string& key) override {
    const auto node = znode::is_path(key) ? read(key) : std::nullopt;
    if (!node) return dashboard::Item{.editable = !settings().audit};
    if (!may(viewer, node, znode::permission::read)) return std::unexpected(dashboard::not_permitted);
    static constexpr std::array kinds{"persistent", "ephemeral", "container", "with a time to live"};
    const znode::Stat stat = znode::stat_of(*node, znode::read_family(served_.keyspace.engine(), key, *node));
    dashboard::Item item{.found = true,
                         .editable = !settings().audit && may(viewer, node, znode::permission::write),
                         .stamp = std::to_string(static_cast<std::uint32_t>(node->version)),
                         .facts = {{"kind", kinds.at(static_cast<std::size_t>(znode::kind_of(node->owner)))},
                                   {"children", std::to_string(stat.num_children)},
                                   {"created", date_of(stat.ctime / 1000)},
                                   {"changed", date_of(stat.mtime / 1000)},
                                   {"zxid", fmt::format("0x{:x}", stat.mzxid)}},
                         .versions = {dashboard::version_of(fmt::format("version {}", node->version),
                                                            node->data ? node->data->view() : "")}};
    return item;
  }

  // A new znode gets the access list of its parent.
  void edit(const dashboard::Viewer& viewer, const dashboard::Edit& edit, Edited done) override {
    if (settings().audit)
      return done(std::unexpected("The audit log would miss a change from the dashboard."));
    if (!znode::is_path(edit.key))
      return done(std::unexpected("A znode's path begins with / and has no empty part."));
    const auto stamp = proof::from_decimal(edit.stamp);
    const auto version = static_cast<std::int32_t>(stamp.value_or(0));
    znode::OpCode type = znode::OpCode::delete_node;
    std::string body = znode::jute::encode(znode::PathAndVersionRequest{edit.key, version});
    if (edit.value && stamp) {
      type = znode::OpCode::set_data;
      body = znode::jute::encode(znode::SetDataRequest{edit.key, *edit.value, version});
    } else if (edit.value) {
      const auto parent = read(znode::parent_of(edit.key));
      type = znode::OpCode::create;
      body = znode::jute::encode(
          znode::CreateRequest{edit.key, *edit.value, znode::load_acl(parent ? parent->acl : ""), 0});
    }
    if (body.size() > settings().max_request_bytes)
      return done(std::unexpected("That is more than jute.maxbuffer allows."));
    propose(znode::encode(znode::Request{.type = static_cast<std::int32_t>(type),
                                         .time = std::chrono::system_clock::now().time_since_epoch() / 1ms,
                                         .identities = identities_of(viewer),
                                         .body = Bytes::adopt(std::move(body)),
                                         .enforce_quota = settings().enforce_quota}),
            edit.value.has_value(), &judge_znode, std::move(done));
  }

 private:
  bool root_is_open_ = false;

  [[nodiscard]] const Zookeeper& settings() const { return served_.config.zookeeper; }
  [[nodiscard]] static std::string_view path_of(std::string_view folder) {
    return znode::named(folder.ends_with('/') ? folder.substr(0, folder.size() - 1) : folder);
  }
  [[nodiscard]] std::optional<znode::Node> read(std::string_view path) const {
    return znode::read_node(served_.keyspace.engine(), path);
  }
  [[nodiscard]] std::vector<znode::Identity> identities_of(const dashboard::Viewer& viewer) const {
    std::vector<znode::Identity> all;
    if (!viewer.proof.empty()) all.push_back({"digest", viewer.proof});
    if (settings().skip_acl || (!viewer.proof.empty() && viewer.proof == settings().super_digest))
      all.push_back(znode::super_identity());
    return all;
  }
  [[nodiscard]] bool may(const dashboard::Viewer& viewer, const std::optional<znode::Node>& node,
                         std::int32_t what) const {
    return node && znode::allows(node->acl, what, identities_of(viewer));
  }
  // Its name is known to who may list every znode above it.
  [[nodiscard]] bool finds(const dashboard::Viewer& viewer, std::string_view path) const {
    while (path != znode::root_path) {
      path = znode::parent_of(path);
      if (!may(viewer, read(path), znode::permission::read)) return false;
    }
    return true;
  }

  void fill(dashboard::Row& row, const znode::Node& node) const {
    row.folder = znode::read_family(served_.keyspace.engine(), row.key.view(), node).children > 0;
    if (node.data) row.preview = dashboard::preview_of(node.data->view());
    row.note = fmt::format("{}version {}",
                           znode::kind_of(node.owner) == znode::NodeKind::ephemeral ? "ephemeral, " : "",
                           node.version);
  }

  [[nodiscard]] dashboard::Page search(const dashboard::Viewer& viewer, const dashboard::Query& query) const {
    dashboard::Pager pager(query, '\0');
    std::pair<std::string, bool> parent;  // the last one, and whether its children are found
    const auto row = served_.keyspace.engine().cursor(znode::table::nodes);
    for (row->seek(pager.from()); pager.wants(); row->next()) {
      if (!row->valid()) {
        pager.end();
        break;
      }
      const std::string_view path = row->key();
      const auto node = znode::is_path(path) ? read(path) : std::nullopt;
      if (node && znode::parent_of(path) != parent.first)
        parent = {std::string(znode::parent_of(path)), finds(viewer, path)};
      if (!parent.second || !may(viewer, node, znode::permission::read)) {
        pager.pass(path);
      } else if (dashboard::Row* found = pager.take(path, node->data ? node->data->view() : "")) {
        fill(*found, *node);
      }
    }
    return pager.page();
  }
};

}  // namespace

SubjectPtr znode_subject(const Served& served) { return std::make_unique<ZnodeSubject>(served); }

}  // namespace quorate::server
