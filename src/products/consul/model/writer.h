// Carries out one command. Whatever it refuses is taken back, so a step may refuse after others have written.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "consul/model/store.h"

namespace quorate::models::consul {

class Writer {
 public:
  Writer(Store& store, std::optional<Duration> agreed_time) : store_(store), agreed_time_(agreed_time) {}
  [[nodiscard]] Result carry_out(Command command);
  [[nodiscard]] std::optional<Result> foresee(const Command& command);  // a refusal; it changes nothing
  void plant();                                                         // what every state begins with

 private:
  struct Refusal {  // never leaves carry_out()
    Fault fault;
    std::string why;
  };
  [[noreturn]] static void refuse(std::string why, Fault fault = Fault::refused);
  static void require(bool allowed);
  // The indexes of a record that is written now.
  template <class T>
  [[nodiscard]] Indexes after(const T* before) const {
    return {before == nullptr ? store_.now() : before->index.create, store_.now()};
  }
  // False if `record` is what is there; else it gets its indexes.
  template <class T>
  [[nodiscard]] bool changes(T& record, const T* before) const {
    if (before != nullptr) record.index = before->index;
    if (before != nullptr && record == *before) return false;
    record.index = after(before);
    return true;
  }

  // writer.cc
  void run(const Tick& tick);
  void run(Txn& txn);
  void run(const Remove& remove);

  // rights.cc
  void check_rights(const Tick& /*tick*/) {}  // only servers send these three
  void check_rights(const Join& /*join*/) {}
  void check_rights(const NodeHealth& /*health*/) {}
  void check_rights(const KeyOp& op);
  void check_rights(const Txn& txn);
  void check_rights(const Register& request);
  void check_rights(const Deregister& request);
  void check_rights(const UpdateCheck& update);
  void check_rights(const CreateSession& create);
  void check_rights(const RenewSession& renew);
  void check_rights(const SetQuery& set);
  void check_rights(const SetPolicy& set);
  void check_rights(const SetToken& set);
  void check_rights(const Remove& remove);

  // catalog_writes.cc
  [[nodiscard]] bool may_deregister(const Deregister& request);  // false: there is no such thing
  [[nodiscard]] const Check& check_to_update(const UpdateCheck& update) const;
  void require_service_and_right(const Host& host, const Check& check) const;
  void run(Register& request);
  void run(const Deregister& request);
  void run(UpdateCheck& update);
  void run(Join& join);
  void run(const NodeHealth& health);
  void in_txn(CatalogOp& op);
  void tell_of(const CatalogOp& op);
  [[nodiscard]] const Host& host_named(std::string_view node) const;
  void require_right(const Host& host, const Check& check) const;
  void require_right(const CatalogOp& op) const;
  [[nodiscard]] bool writes_node(Resource resource, const std::string& name) const;
  void set_node(Node node);
  void set_service(const Host& host, Service service);
  void register_check(const Host& host, Check check);
  void set_check(const Host& host, Check check);
  void set_status(const Host& host, Check check, Status status, std::string output);
  void check_is_due(Due due, std::string_view subject);
  void remove_check(const Host& host, const std::string& id);
  void remove_service(const Host& host, const std::string& id);
  void remove_node(const Host& host);

  // key_writes.cc
  void run(KeyOp& op);
  void in_txn(KeyOp& op);
  [[nodiscard]] bool write_key(Verb verb, Entry& entry);
  void erase_tree(const std::string& prefix);

  // session_writes.cc
  [[nodiscard]] const Session& session_to_renew(const RenewSession& renew) const;
  void require_settable(const SetQuery& set) const;
  void require_removable_query(const std::string& id) const;
  void run(CreateSession& create);
  void run(const RenewSession& renew);
  void run(SetQuery& set);
  void end_session(const std::string& id);
  void end_sessions(const Directory::Pairs& of, const std::string& owner);
  void remove_query(const std::string& id);

  // acl_writes.cc
  void require_no_bootstrap_yet() const;
  void run(SetPolicy& set);
  void run(SetToken& set);
  void create_token(Token token);
  void remove_policy(const std::string& id);
  void remove_token(const std::string& accessor);

  Store& store_;
  std::optional<Duration> agreed_time_;
  std::shared_ptr<const Authorizer> may_ = Authorizer::everything();
  Result result_;
  bool in_txn_ = false;
  std::size_t bytes_read_ = 0;  // of keys and values, by a transaction
};

}  // namespace quorate::models::consul
