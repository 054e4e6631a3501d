// Consul's services, nodes and keys, as a token permits.
#include <fmt/ranges.h>

#include "consul/api/routes.h"
#include "consul/model/store.h"
#include "consul/service/consul_config.h"
#include "observatory/log_subject.h"
#include "proof/text.h"

namespace quorate::server {
namespace {

namespace consul = models::consul;

constexpr std::size_t most_sections = 200;

std::vector<std::string> consul_keys_of(const Bytes& command) {
  const auto decoded = consul::decode_command(command);
  const auto* op = decoded ? std::get_if<consul::KeyOp>(&decoded->operation) : nullptr;
  if (const auto* txn = decoded ? std::get_if<consul::Txn>(&decoded->operation) : nullptr;
      txn != nullptr && !txn->ops.empty())
    op = std::get_if<consul::KeyOp>(&txn->ops.back());
  if (op == nullptr) return {};
  return {op->entry.key};
}

dashboard::Subject::Told<void> judge_consul(const Bytes& answer) {
  const consul::Result result = consul::decode_result(answer);
  if (result.fault != consul::Fault::none) return std::unexpected(result.why);
  if (!result.done) return std::unexpected(dashboard::changed_meanwhile);
  return {};
}

dashboard::Level level_of(consul::Status status) {
  using dashboard::Level;
  return status == consul::Status::passing   ? Level::fine
         : status == consul::Status::warning ? Level::warning
                                             : Level::critical;
}

// Not a check's definition: its headers may hold secrets.
void add_checks(dashboard::Section& section, const std::vector<const consul::Check*>& checks) {
  for (const consul::Check* check : checks) {
    const std::string& output = check->latest_output();
    section.facts.push_back({check->name.empty() ? check->id : check->name,
                             fmt::format("{}{}{}", consul::to_string(check->status),
                                         output.empty() ? "" : ": ", output.substr(0, 1024))});
  }
}

dashboard::Section section_of(const consul::Instance& instance) {
  const consul::Service& service = instance.service;
  dashboard::Section section{fmt::format("{} on {}", service.id, instance.node().name),
                             level_of(instance.status()),
                             {{"address", fmt::format("{}:{}", instance.address(), service.port)}}};
  if (!service.tags.empty())
    section.facts.push_back({"tags", fmt::format("{}", fmt::join(service.tags, ", "))});
  for (const auto& [name, value] : service.meta) section.facts.push_back({name, value});
  add_checks(section, instance.host->node_checks);
  add_checks(section, instance.checks);
  return section;
}

class ConsulSubject final : public LogSubject<consul::ConsulModel> {
 public:
  using LogSubject::LogSubject;

  void describe(dashboard::Replica& replica) override {
    const consul::Catalog& catalog = model().catalog();
    replica.quota = served_.config.quota;
    if (replica.quota != 0) replica.bytes = model().bytes();
    replica.facts = {{"services", std::to_string(catalog.offers().size())},
                     {"instances", std::to_string(catalog.instance_count())},
                     {"sessions", std::to_string(model().directory().sessions.size())}};
  }
  KeysOf keys_of() const override { return &consul_keys_of; }
  dashboard::Asks asks() override {
    return served_.config.consul->acl ? dashboard::Asks::token : dashboard::Asks::nothing;
  }

  void log_in(const dashboard::Login& login, LoggedIn done) override {
    dashboard::Viewer viewer{.proof = login.secret};
    if (const auto rights = model().authorizer(caller_of(viewer))) {
      const bool known =
          !login.secret.empty() || rights->reads(consul::Resource::service, consul::server_service);
      viewer.rank = rights->reads(consul::Resource::operator_) ? Rank::admin
                    : known                                    ? Rank::user
                                                               : Rank::stranger;
    }
    done(std::move(viewer));
  }

  // Whoever may add a node or take a backup gets every token, so that takes the right to write tokens.
  dashboard::Authority authority(const dashboard::Login& /*login*/,
                                 const dashboard::Viewer& viewer) override {
    const auto caller = caller_of(viewer);
    const bool manages = rights_of(viewer)->writes(consul::Resource::acl) &&
                         !(caller && api::consul::has_expired(model().directory(), caller->secret));
    return manages ? dashboard::Authority::full : dashboard::Authority::none;
  }
  bool open_to_anybody() override {
    const auto rights = rights_of({});
    return rights->reads(consul::Resource::key, "") || rights->writes(consul::Resource::service, "");
  }

  bool may_see(const dashboard::Viewer& viewer, std::string_view key) override {
    return rights_of(viewer)->reads(consul::Resource::key, key);
  }
  std::vector<dashboard::Shelf> shelves() override { return {{"services"}, {"nodes"}, {"keys", "/", true}}; }

  Told<dashboard::Page> list(const dashboard::Viewer& viewer, const dashboard::Query& query) override {
    const auto rights = rights_of(viewer);
    dashboard::Pager pager(query, query.shelf == "keys" ? '/' : '\0');
    const auto walk = [&](const auto& all, auto visit) {
      auto at = all.lower_bound(pager.from());
      for (; at != all.end() && pager.wants(); ++at) visit(at->first, at->second);
      if (at == all.end()) pager.end();
    };
    if (query.shelf == "services") {
      walk(model().catalog().offers(),
           [&](const auto& name, const auto& offer) { take_service(pager, *rights, name, offer); });
    } else if (query.shelf == "nodes") {
      walk(model().catalog().hosts(),
           [&](const auto& name, const auto& host) { take_host(pager, *rights, name, host); });
    } else {
      take_keys(pager, *rights);
    }
    return pager.page();
  }

  Told<dashboard::Item> item(const dashboard::Viewer& viewer, const std::string& shelf,
                             const std::string& key) override {
    const auto rights = rights_of(viewer);
    if (shelf == "services") return with_instances({}, *rights, model().catalog().instances(key));
    if (shelf == "nodes") return host_item(*rights, key);
    if (!rights->reads(consul::Resource::key, key)) return std::unexpected(dashboard::not_permitted);
    dashboard::Item item{.editable = rights->writes(consul::Resource::key, key)};
    const auto entry = model().entry(key);
    if (!entry) return item;
    item.found = true;
    item.stamp = std::to_string(entry->index.modify);
    item.facts = {{"created at index", std::to_string(entry->index.create)},
                  {"flags", std::to_string(entry->flags)}};
    if (!entry->session.empty()) item.facts.push_back({"locked by session", entry->session});
    item.versions = {dashboard::version_of("index " + item.stamp, entry->value.view())};
    return item;
  }

  void edit(const dashboard::Viewer& viewer, const dashboard::Edit& edit, Edited done) override {
    if (edit.key.starts_with('/')) return done(std::unexpected("A key of Consul does not begin with /."));
    if (edit.value && edit.value->size() > served_.config.consul->kv_max_value_size)
      return done(std::unexpected("That is more than kv_max_value_size allows."));
    const auto before = model().entry(edit.key);
    consul::KeyOp op{edit.value ? consul::Verb::cas : consul::Verb::erase_cas,
                     {.key = edit.key,
                      .value = Bytes::copy(edit.value.value_or("")),
                      .flags = before ? before->flags : 0,
                      .index = {.modify = proof::from_decimal(edit.stamp).value_or(0)}}};
    propose(consul::encode({std::move(op), caller_of(viewer)}), edit.value.has_value(), &judge_consul,
            std::move(done));
  }

 private:
  [[nodiscard]] std::optional<consul::Caller> caller_of(const dashboard::Viewer& viewer) const {
    const Consul& config = *served_.config.consul;
    if (!config.acl) return std::nullopt;
    return consul::Caller{viewer.proof.empty() ? config.default_token : viewer.proof, config.default_allow,
                          config.datacenter};
  }
  [[nodiscard]] std::shared_ptr<const consul::Authorizer> rights_of(const dashboard::Viewer& viewer) const {
    auto rights = model().authorizer(caller_of(viewer));
    return rights ? rights : std::make_shared<const consul::Authorizer>(false);
  }

  static void take_service(dashboard::Pager& pager, const consul::Authorizer& rights, const std::string& name,
                           const consul::Offer& offer) {
    std::array<std::size_t, 3> counts{};
    std::set<std::string_view> tags;
    for (const auto& [where, instance] : offer.instances) {
      if (!rights.sees(instance->node(), instance->service)) continue;
      ++counts.at(static_cast<std::size_t>(instance->status()));
      if (tags.size() < 32) tags.insert(instance->service.tags.begin(), instance->service.tags.end());
    }
    const std::size_t all = counts[0] + counts[1] + counts[2];
    if (all == 0) return pager.pass(name);
    dashboard::Row* row = pager.take(name, fmt::format("{}", fmt::join(tags, ", ")));
    if (row == nullptr) return;
    row->note = fmt::format("{} of {} passing", counts[0], all);
    row->level = level_of(counts[2] == all   ? consul::Status::critical
                          : counts[0] == all ? consul::Status::passing
                                             : consul::Status::warning);
  }

  static void take_host(dashboard::Pager& pager, const consul::Authorizer& rights, const std::string& name,
                        const consul::Host& host) {
    if (!rights.reads(consul::Resource::node, host.node.name)) return pager.pass(name);
    dashboard::Row* row = pager.take(name, host.node.address);
    if (row == nullptr) return;
    row->note = consul::to_string(status_of(host));
    row->level = level_of(status_of(host));
  }

  void take_keys(dashboard::Pager& pager, const consul::Authorizer& rights) const {
    const auto at = served_.keyspace.engine().cursor(consul::table::entries);
    for (at->seek(pager.from()); pager.wants(); at->seek(pager.from())) {
      if (!at->valid()) return pager.end();
      const auto entry =
          rights.reads(consul::Resource::key, at->key()) ? model().entry(at->key()) : std::nullopt;
      if (!entry) {
        pager.pass(at->key());
      } else if (dashboard::Row* row = pager.take(at->key(), entry->value.view())) {
        row->note = fmt::format("{}index {}", entry->session.empty() ? "" : "locked, ", entry->index.modify);
      }
    }
  }

  [[nodiscard]] static consul::Status status_of(const consul::Host& host) {
    consul::Status worst = consul::Status::passing;
    for (const consul::Check* check : host.node_checks) worst = std::max(worst, check->status);
    return worst;
  }

  [[nodiscard]] Told<dashboard::Item> host_item(const consul::Authorizer& rights,
                                                const std::string& name) const {
    const consul::Host* host = model().catalog().host(name);
    if (host == nullptr || !rights.reads(consul::Resource::node, host->node.name)) return dashboard::Item();
    dashboard::Item item{.found = true, .facts = {{"address", host->node.address}}};
    for (const auto& [field, value] : host->node.meta) item.facts.push_back({field, value});
    if (!host->node_checks.empty())
      add_checks(
          item.sections.emplace_back(dashboard::Section{"Checks of the node", level_of(status_of(*host))}),
          host->node_checks);
    std::vector<const consul::Instance*> instances;
    instances.reserve(host->services.size());
    for (const auto& [id, instance] : host->services) instances.push_back(&instance);
    return with_instances(std::move(item), rights, std::move(instances));
  }

  // The worst first.
  [[nodiscard]] static dashboard::Item with_instances(dashboard::Item item, const consul::Authorizer& rights,
                                                      std::vector<const consul::Instance*> instances) {
    std::erase_if(instances, [&](const auto* each) { return !rights.sees(each->node(), each->service); });
    std::ranges::stable_sort(instances, std::greater(), [](const auto* each) { return each->status(); });
    if (instances.size() > most_sections)
      item.remark = fmt::format("{} more instances are left out.", instances.size() - most_sections);
    instances.resize(std::min(instances.size(), most_sections));
    for (const consul::Instance* each : instances) item.sections.push_back(section_of(*each));
    item.found = item.found || !instances.empty();
    return item;
  }
};

}  // namespace

SubjectPtr consul_subject(const Served& served) { return std::make_unique<ConsulSubject>(served); }

}  // namespace quorate::server
