#include "etcd/api/errors.h"

namespace quorate::api::etcd {

Status status_of(models::etcd::Error error) {
  using models::etcd::Error;
  switch (error) {
    case Error::none: return {};
    case Error::empty_key: return fault::empty_key;
    case Error::key_not_found: return fault::key_not_found;
    case Error::value_provided: return fault::value_provided;
    case Error::lease_provided: return fault::lease_provided;
    case Error::too_many_ops: return fault::too_many_ops;
    case Error::duplicate_key: return fault::duplicate_key;
    case Error::compacted: return fault::compacted;
    case Error::future_revision: return fault::future_revision;
    case Error::lease_not_found: return fault::lease_not_found;
    case Error::lease_exists: return fault::lease_exists;
    case Error::lease_ttl_too_large: return fault::lease_ttl_too_large;
    case Error::invalid_sort_option: return fault::invalid_sort_option;
    case Error::malformed: return fault::malformed;
    case Error::too_large: return fault::response_too_large;
    case Error::no_space: return fault::no_space;
    case Error::corrupt: return fault::corrupt;
    case Error::root_user_missing: return fault::root_user_missing;
    case Error::root_role_missing: return fault::root_role_missing;
    case Error::user_exists: return fault::user_exists;
    case Error::user_empty: return fault::user_empty;
    case Error::user_not_found: return fault::user_not_found;
    case Error::role_exists: return fault::role_exists;
    case Error::role_not_found: return fault::role_not_found;
    case Error::role_empty: return fault::role_empty;
    case Error::role_not_granted: return fault::role_not_granted;
    case Error::permission_not_given: return fault::permission_not_given;
    case Error::permission_not_granted: return fault::permission_not_granted;
    case Error::permission_denied: return fault::permission_denied;
    case Error::authentication_failed: return fault::authentication_failed;
    case Error::auth_not_enabled: return fault::auth_not_enabled;
    case Error::auth_old_revision: return fault::auth_old_revision;
    case Error::invalid_auth_management: return fault::invalid_auth_management;
    case Error::writer_not_listed:
      return {Code::permission_denied,
              "quorate: only listed client keys may write: see 'quorate proxy --help'"};
    case Error::sharded:
      return {Code::unavailable,
              "quorate: the keys are in shards now, or a transaction holds them; nothing was written"};
    case Error::unavailable:
    case Error::refused: break;
  }
  return {Code::internal, "unknown result"};
}

Status status_of(const models::etcd::Result& result) {
  using models::etcd::Error;
  if (result.error != Error::unavailable && result.error != Error::refused) return status_of(result.error);
  return {result.error == Error::refused ? Code::failed_precondition : Code::unavailable, result.body.str()};
}

Status status_of(replica::Failure failure) {
  using replica::Failure;
  switch (failure) {
    case Failure::no_leader: return fault::no_leader;
    case Failure::overloaded: return fault::too_many_requests;
    case Failure::change_pending: return fault::change_pending;
    case Failure::not_ready: return fault::learner_not_ready;
    case Failure::invalid:
      return {Code::failed_precondition, "etcdserver: the request can not be carried out"};
    case Failure::timed_out: return fault::timed_out;
    case Failure::stopping: return fault::stopped;
    case Failure::unhealthy: return fault::unhealthy;
    case Failure::unseconded: return {Code::failed_precondition, replica::to_string(failure)};
  }
  return {Code::internal, "unknown failure"};
}

Status as_of_library(Status status) {
  if (status.code != Code::unavailable) status.code = Code::unknown;
  return status;
}

}  // namespace quorate::api::etcd
