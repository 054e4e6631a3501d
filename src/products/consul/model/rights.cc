// Foresees which commands their callers' rights rule out, without carrying them out. Each check here is one
// that the command would also fail in the same state. What passes is judged in full when it is applied.
#include <utility>

#include "consul/model/writer.h"

namespace quorate::models::consul {

std::optional<Result> Writer::foresee(const Command& command) {
  if (!command.caller) return std::nullopt;
  try {
    may_ = store_.authorizer(*command.caller);
    if (!may_) refuse("ACL not found", Fault::denied);
    std::visit([this](const auto& operation) { check_rights(operation); }, command.operation);
  } catch (Refusal& refusal) {
    result_ = {.fault = refusal.fault, .why = std::move(refusal.why), .done = false};
  }
  result_.index = store_.state.index;
  return result_.done || (result_.why.empty() && result_.errors.empty()) ? std::nullopt
                                                                         : std::optional(std::move(result_));
}

void Writer::check_rights(const KeyOp& op) {
  const std::string& key = op.entry.key;
  if (op.verb == Verb::erase_tree) return require(may_->writes_all_keys(key));
  if (key.empty() || op.verb == Verb::get || op.verb == Verb::get_tree || op.verb == Verb::get_or_empty)
    return;
  const bool only_reads = op.verb == Verb::check_index || op.verb == Verb::check_session;
  require(only_reads ? may_->reads(Resource::key, key) : may_->writes(Resource::key, key));
}

void Writer::check_rights(const Txn& txn) {
  for (std::uint32_t i = 0; i < txn.ops.size(); ++i) {
    try {
      if (const auto* of_key = std::get_if<KeyOp>(&txn.ops[i])) check_rights(*of_key);
      const auto* of_catalog = std::get_if<CatalogOp>(&txn.ops[i]);
      if (of_catalog != nullptr && of_catalog->verb != Verb::get) require_right(*of_catalog);
    } catch (Refusal& refusal) {
      result_.errors.push_back({i, std::move(refusal.why)});
      result_.done = false;
    }
  }
}

void Writer::check_rights(const Register& request) {
  const Host* host = store_.catalog.host(request.node.name);
  if (!request.by_agent && (host == nullptr || !request.skip_node_update)) {
    Node node = request.node;  // one that is registered as it is takes no right
    node.agent = host != nullptr ? host->node.agent : NodeId();
    if (host != nullptr && node.id.empty()) node.id = host->node.id;
    if (changes(node, host != nullptr ? &host->node : nullptr))
      require(writes_node(Resource::node, node.name));
  }
  if (request.service) require(may_->writes(Resource::service, request.service->name));
  for (Check check : request.checks) {
    if (host == nullptr || (request.service && check.service_id == request.service->id)) continue;
    check.by_agent = request.by_agent;
    require_service_and_right(*host, check);
  }
}

void Writer::check_rights(const Deregister& request) { (void)may_deregister(request); }
void Writer::check_rights(const UpdateCheck& update) { (void)check_to_update(update); }
void Writer::check_rights(const CreateSession& create) {
  require(writes_node(Resource::session, create.session.node));
}
void Writer::check_rights(const RenewSession& renew) { (void)session_to_renew(renew); }
void Writer::check_rights(const SetQuery& set) { require_settable(set); }
void Writer::check_rights(const SetPolicy& /*set*/) { require(may_->writes(Resource::acl)); }

void Writer::check_rights(const SetToken& set) {
  if (set.how == SetToken::How::bootstrap) return require_no_bootstrap_yet();
  if (set.how != SetToken::How::initial) require(may_->writes(Resource::acl));
}

void Writer::check_rights(const Remove& remove) {
  if (remove.what == Remove::What::query) return require_removable_query(remove.id);
  if (remove.what != Remove::What::session) return require(may_->writes(Resource::acl));
  if (const Session* session = find(store_.directory.sessions, remove.id))
    require(may_->writes(Resource::session, session->node));
}

}  // namespace quorate::models::consul
