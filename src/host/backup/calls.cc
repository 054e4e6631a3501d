#include "backup/calls.h"

#include <algorithm>
#include <utility>

#include "admin/service.h"
#include "api/proto/backup.pb.h"
#include "backup/downloads.h"
#include "backup/restorer.h"
#include "backup/sender.h"
#include "cluster/names.h"
#include "server/models.h"
#include "server/pool/report.h"

namespace quorate::backup {
namespace {

using SaveRequest = quoratepb::BackupSaveRequest;

constexpr long most_saves = 4;  // at one port; each keeps a whole state from being compacted

class SaveCall final : public http::CallStream {
 public:
  SaveCall(http::Call& call, StreamPtr file, std::shared_ptr<bool> place)
      : call_(&call),
        place_(std::move(place)),
        sender_(std::move(file),
                {[this] { return call_->has_room(); }, [this](Next piece) { take(std::move(piece)); }}) {}

  void writable() override { sender_.resume(); }

 private:
  void take(Next piece) {
    const http::CallPtr call(call_);  // sending may end the call, and with it this object
    if (!piece) {
      const bool damaged = piece.error().kind == Error::Kind::damaged;
      return call->finish({damaged ? http::Code::data_loss : http::Code::unavailable, piece.error().message});
    }
    quoratepb::BackupPiece message;
    message.set_data(std::move(piece->bytes));
    message.set_total(piece->total);
    call->send({}, Bytes::adopt(message.SerializeAsString()));
    if (piece->last) call->finish({});
  }

  http::Call* call_;
  std::shared_ptr<bool> place_;
  Sender sender_;
};

// `places` has an owner for each save that is under way.
void send_file(http::Call& call, const std::shared_ptr<bool>& places,
               const std::function<StreamPtr()>& open) {
  if (places.use_count() > most_saves)
    return call.finish({http::Code::resource_exhausted, "too many backups are being taken at this node"});
  auto stream = std::make_unique<SaveCall>(call, open(), places);
  SaveCall& attached = *stream;
  call.attach(std::move(stream));
  if (call.open()) attached.writable();
}

bool keyspace_has_login(const admin::Service& service) {
  const server::Keyspace& config = service.premises().config;
  if (config.tls && config.tls->verify && !config.tls->certificate_optional) return true;
  return service.subject().asks() != dashboard::Asks::nothing;
}

// The pool has no row for a keyspace that it can not place, such as a chain. It only knows which nodes serve
// one.
void add_unplaced(quoratepb::PoolSurveyResponse& list, const cluster::Atlas& atlas,
                  const server::Config& config) {
  const auto listed = [&list](const std::string& name) {
    return std::ranges::find(*list.mutable_keyspaces(), name, &quoratepb::PoolKeyspace::name);
  };
  const quoratepb::PoolSurveyResponse files = server::report_on_files(config);
  for (const quoratepb::PoolKeyspace& keyspace : files.keyspaces()) {
    if (listed(keyspace.name()) == list.mutable_keyspaces()->end()) *list.add_keyspaces() = keyspace;
  }
  for (const auto& [id, node] : atlas.nodes()) {
    for (const auto& [name, url] : node.machine.listens) {
      if (!cluster::is_plain_name(name) || listed(name) != list.mutable_keyspaces()->end()) continue;
      quoratepb::PoolKeyspace& keyspace = *list.add_keyspaces();
      keyspace.set_name(name);
      keyspace.set_from_file(true);
      keyspace.set_tls(url.starts_with("https"));
      keyspace.add_addresses(url);
    }
  }
}

// A node that is cut off may not know of the newest keyspaces, so the directory must confirm the list.
void list_keyspaces(const server::Premises& premises, const http::CallPtr& call, bool without_quorum) {
  if (premises.pool == nullptr || !premises.pool->founded())
    return admin::reply(*call, server::report_on_files(premises.node_config));
  const auto answer = [&premises, call](const std::expected<void, cluster::Refusal>& fresh) {
    if (!call->open()) return;
    if (!fresh) {
      return call->finish(
          {http::Code::unavailable, "the list of keyspaces may be out of date: " + fresh.error().words +
                                        ". Ask another node, or add --without-quorum"});
    }
    quoratepb::PoolSurveyRequest request;
    request.set_for_backup(true);
    auto list = server::report_on(*premises.pool, {}, request, premises.node_config);
    add_unplaced(list, premises.pool->atlas(), premises.node_config);
    admin::reply(*call, list);
  };
  without_quorum ? answer({}) : premises.pool->refresh(answer);
}

void answer_restore(http::Call& call, const Restorer::State& state) {
  state ? admin::reply(call, *state) : call.finish({http::Code::failed_precondition, state.error()});
}

}  // namespace

void add_backup_calls(admin::Service& service) {
  using admin::Needs;
  const server::Premises& premises = service.premises();
  Access& access = *premises.backups;
  access.has_login = [&service] { return keyspace_has_login(service); };

  service.add_stream<SaveRequest>(
      "/quoratepb.Backup/Save", Needs::keyspace_operator,
      [&premises, &access, places = std::make_shared<bool>()](const http::CallPtr& call,
                                                              const SaveRequest& request) {
        if (!request.keyspace().empty() && request.keyspace() != premises.config.name)
          return call->finish(
              {http::Code::invalid_argument, "this port serves keyspace '" + premises.config.name + "'"});
        send_file(*call, places, [&] {
          return access.service->begin_backup(
              label_for(premises.node, premises.config, request.without_quorum()));
        });
      });
  service.add_stream<SaveRequest>(
      "/quoratepb.Backup/SaveKeyspace", Needs::pool_operator,
      [&access, places = std::make_shared<bool>()](const http::CallPtr& call, const SaveRequest& request) {
        send_file(*call, places, [&] {
          return access.downloads->open({request.keyspace(), request.without_quorum(), !access.has_login()});
        });
      });
  service.add<quoratepb::BackupListRequest>(
      "/quoratepb.Backup/List", Needs::pool_operator,
      [&premises](const http::CallPtr& call, const quoratepb::BackupListRequest& request) {
        list_keyspaces(premises, call, request.without_quorum());
      });

  static constexpr const char* no_pool = "this node can be in no pool, so it takes no new keyspace";
  service.add<quoratepb::BackupRestoreRequest>(
      "/quoratepb.Backup/BeginRestore", Needs::pool_operator,
      [&access](const http::CallPtr& call, const quoratepb::BackupRestoreRequest& request) {
        if (access.restorer == nullptr) return answer_restore(*call, std::unexpected(no_pool));
        access.restorer->begin(request,
                               [call](const Restorer::State& state) { answer_restore(*call, state); });
      });
  service.add<quoratepb::BackupUpload>(
      "/quoratepb.Backup/ContinueRestore", Needs::pool_operator,
      [&access](const http::CallPtr& call, const quoratepb::BackupUpload& upload) {
        answer_restore(
            *call, access.restorer != nullptr ? access.restorer->go_on(upload) : std::unexpected(no_pool));
      });
}

}  // namespace quorate::backup
