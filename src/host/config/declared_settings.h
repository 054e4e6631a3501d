// Each model declares in one table which keys of [[keyspace]] it has, and how each can change while the
// keyspace runs. A key that only other models declare is refused. The keys that concern the replica and not
// its service, such as `heartbeat`, are in no table: every model has them, and they change with a restart.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/config.h"

namespace quorate::server {

class Section;

enum class Applies : std::uint8_t {
  at_once,    // clients stay connected
  reconnect,  // the service is opened again, so its clients connect again
  reload,     // likewise, but it is each node's own: it changes by its file and SIGHUP alone
  restart,    // only a start of the node reads it
  no_effect,  // the model ignores it. Release 0.3 took it, so a file that has it still starts, with a warning
};

struct DeclaredSetting {
  std::string_view key;  // with dots; it stands for all keys below it that have no row of their own
  Applies applies = Applies::restart;
  void (*copy)(const Keyspace& from, Keyspace& to) = nullptr;  // the fields that it sets, if it can change
};

template <auto... Fields>
void copy_fields([[maybe_unused]] const Keyspace& from, [[maybe_unused]] Keyspace& to) {
  ((to.*Fields = from.*Fields), ...);
}

struct ModelSettings {
  std::string_view model;
  std::vector<DeclaredSetting> settings;  // beside `quota`, `tls`, `hosts` and `cors`, which all have
  // The files and directories that its service reads when it opens. TLS follows its files by itself.
  std::vector<std::string> (*files)(const Keyspace& keyspace) = nullptr;
};

// Rows that several models have.
inline constexpr DeclaredSetting max_request_bytes_setting{"max_request_bytes", Applies::reconnect,
                                                           &copy_fields<&Keyspace::max_request_bytes>};
inline constexpr DeclaredSetting max_txn_ops_setting{"max_txn_ops", Applies::reconnect,
                                                     &copy_fields<&Keyspace::max_txn_ops>};
[[nodiscard]] std::vector<DeclaredSetting> with_http2_settings(std::vector<DeclaredSetting> own);

[[nodiscard]] std::vector<DeclaredSetting> settings_of_model(std::string_view model);  // the common ones too
[[nodiscard]] Applies how_it_applies(std::string_view model, std::string_view key);
[[nodiscard]] std::vector<std::string> files_of(const Keyspace& keyspace);

void refuse_other_models_keys(Section& section, const std::string& model);
[[nodiscard]] std::vector<std::string> keys_without_effect(const Keyspace& keyspace);  // that it was given
[[nodiscard]] std::string has_no_effect(const std::string& key, const std::string& model);  // in words

}  // namespace quorate::server
