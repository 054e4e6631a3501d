#include "zookeeper/api/sasl/digest_md5.h"

#include <array>
#include <cctype>
#include <cstddef>
#include <cstring>
#include <mutex>
#include <set>
#include <utility>
#include <vector>

#include <sasl/sasl.h>
#include <sasl/saslplug.h>

#ifdef QUORATE_STATIC_SASL
// These take the place of the archive's loader of plug-ins. That one would link every mechanism, with the
// libraries of three databases and of LDAP.
extern "C" {
sasl_server_plug_init_t digestmd5_server_plug_init;
sasl_client_plug_init_t digestmd5_client_plug_init;
int _sasl_load_plugins(const void*, const sasl_callback_t*, const sasl_callback_t*) { return SASL_OK; }
int _sasl_get_plugin(const char*, const sasl_callback_t*, void**) { return SASL_FAIL; }
int _sasl_locate_entry(void*, const char*, void**) { return SASL_FAIL; }
int _sasl_done_with_plugins() { return SASL_OK; }
}
#endif

namespace quorate::api::zookeeper::sasl {
namespace {

// ZooKeeper's clients have both built in.
constexpr const char* digest_service = "zookeeper";
constexpr const char* digest_host = "zk-sasl-md5";
constexpr const char* digest_name = "DIGEST-MD5";
constexpr const char* password_store = "quorate";
constexpr sasl_security_properties_t no_protection{};

// The library keeps all callbacks under one type.
template <class Function>
sasl_callback_t callback(unsigned long id, Function* function, void* context = nullptr) {
  return {id, reinterpret_cast<int (*)()>(reinterpret_cast<void (*)()>(function)), context};
}
constexpr sasl_callback_t last_callback{SASL_CB_LIST_END, nullptr, nullptr};

int log_nothing(void*, int, const char*) { return SASL_OK; }

int tell_option(void*, const char*, const char* option, const char** value, unsigned* size) {
  if (std::string_view(option) != "auxprop_plugin") return SASL_FAIL;
  *value = password_store;
  if (size != nullptr) *size = static_cast<unsigned>(std::strlen(*value));
  return SASL_OK;
}

// The system's settings for SASL do not count, nor do its other mechanisms.
int choose_file(void*, const char* file, sasl_verify_type_t type) {
  return type == SASL_VRFY_PLUGIN && std::string_view(file).contains("digestmd5") ? SASL_OK : SASL_CONTINUE;
}

const sasl_callback_t* library_callbacks() {
  static const std::array all{callback(SASL_CB_LOG, &log_nothing), callback(SASL_CB_GETOPT, &tell_option),
                              callback(SASL_CB_VERIFYFILE, &choose_file), last_callback};
  return all.data();
}

// A client may ask to act for another user. It gets its own name nevertheless.
int allow_proxy(sasl_conn_t*, void*, const char*, unsigned, const char*, unsigned, const char*, unsigned,
                propctx*) {
  return SASL_OK;
}

// A store of passwords has no context for each connection. So it borrows that of allow_proxy.
int find_password(void*, sasl_server_params_t* server, unsigned flags, const char* user, unsigned size) {
  if ((flags & SASL_AUXPROP_AUTHZID) != 0) return SASL_OK;
  sasl_callback_ft unused = nullptr;
  void* context = nullptr;
  const sasl_utils_t& library = *server->utils;
  if (library.getcallback(library.conn, SASL_CB_PROXY_POLICY, &unused, &context) != SASL_OK ||
      context == nullptr)
    return SASL_FAIL;
  const auto& passwords = *static_cast<const Passwords*>(context);
  const auto found = passwords.find(std::string(user, size));
  if (found == passwords.end()) return SASL_NOUSER;
  return library.prop_set(server->propctx, SASL_AUX_PASSWORD, found->second.c_str(), 0);
}

int open_password_store(const sasl_utils_t*, int, int* version, sasl_auxprop_plug_t** plug, const char*) {
  static std::string name = password_store;
  static sasl_auxprop_plug_t store{0, 0, nullptr, nullptr, &find_password, name.data(), nullptr};
  *version = SASL_AUXPROP_PLUG_VERSION;
  *plug = &store;
  return SASL_OK;
}

int start_server_library() {
  int result = sasl_server_init(library_callbacks(), "quorate");
#ifdef QUORATE_STATIC_SASL
  if (result == SASL_OK) result = sasl_server_add_plugin(digest_name, &digestmd5_server_plug_init);
#endif
  if (result == SASL_OK) result = sasl_auxprop_add_plugin(password_store, &open_password_store);
  return result;
}

int start_client_library() {
  int result = sasl_client_init(library_callbacks());
#ifdef QUORATE_STATIC_SASL
  if (result == SASL_OK) result = sasl_client_add_plugin(digest_name, &digestmd5_client_plug_init);
#endif
  return result;
}

// Cyrus has state for the whole process, and no lock of its own. Keyspaces run on several threads.
std::mutex& library_lock() {
  static std::mutex lock;
  return lock;
}

// What both sides have in common.
class CyrusExchange : public Exchange {
 public:
  CyrusExchange() = default;
  ~CyrusExchange() override {
    const std::lock_guard lock(library_lock());
    sasl_dispose(&connection_);
  }

  Step step(std::string_view token) final {
    constexpr std::size_t longest_token = 4096;  // by the RFC
    if (token.size() > longest_token) return std::unexpected("a token of DIGEST-MD5 has at most 4096 bytes");
    const std::lock_guard lock(library_lock());
    // As in Java, the first token says nothing.
    const int result = connection_ == nullptr ? start() : next(std::string(token));
    if (result == SASL_NOUSER) return std::unexpected("the JAAS file has no such user");
    if (result == SASL_BADAUTH) return std::unexpected("the password is wrong, or the token is malformed");
    if (result != SASL_OK && result != SASL_CONTINUE)
      return std::unexpected(sasl_errstring(result, nullptr, nullptr));
    Progress progress{.token = out_ == nullptr ? std::string() : std::string(out_, out_size_)};
    if (result == SASL_CONTINUE) return progress;
    const void* user = nullptr;
    if (sasl_getprop(connection_, SASL_AUTHUSER, &user) != SASL_OK)
      return std::unexpected("no user is named");
    progress.user = static_cast<const char*>(user);
    return progress;
  }

 protected:
  virtual int start() = 0;
  virtual int next(const std::string& token) = 0;

  std::vector<sasl_callback_t> callbacks_;
  sasl_conn_t* connection_ = nullptr;
  const char* out_ = nullptr;  // the connection owns it
  unsigned out_size_ = 0;
};

// RFC 2831 §2.1.2 allows each directive once. Cyrus would take the last, and lose the memory of the first.
bool repeats_a_directive(std::string_view token) {
  std::set<std::string> seen;
  std::string name;
  bool in_value = false;
  bool in_quotes = false;
  for (std::size_t at = 0; at < token.size(); ++at) {
    const auto c = static_cast<unsigned char>(token[at]);
    if (in_quotes) {
      if (c == '\\') ++at;
      in_quotes = c != '"';
    } else if (c == ',') {
      in_value = false;
      name.clear();
    } else if (in_value) {
      in_quotes = c == '"';
    } else if (c == '=') {
      if (!seen.insert(name).second) return true;
      in_value = true;
    } else if (c > ' ') {
      name += static_cast<char>(std::tolower(c));
    }
  }
  return false;
}

class DigestServer final : public CyrusExchange {
 public:
  explicit DigestServer(std::shared_ptr<Passwords> passwords) : passwords_(std::move(passwords)) {
    callbacks_ = {callback(SASL_CB_PROXY_POLICY, &allow_proxy, passwords_.get()), last_callback};
  }

 private:
  int start() override {
    int result = sasl_server_new(digest_service, digest_host, nullptr, nullptr, nullptr, callbacks_.data(),
                                 SASL_SUCCESS_DATA, &connection_);
    if (result == SASL_OK) result = sasl_setprop(connection_, SASL_SEC_PROPS, &no_protection);
    if (result == SASL_OK)
      result = sasl_server_start(connection_, digest_name, nullptr, 0, &out_, &out_size_);
    return result;
  }
  int next(const std::string& token) override {
    if (repeats_a_directive(token)) return SASL_BADAUTH;
    return sasl_server_step(connection_, token.c_str(), static_cast<unsigned>(token.size()), &out_,
                            &out_size_);
  }

  std::shared_ptr<Passwords> passwords_;
};

class DigestClient final : public CyrusExchange {
 public:
  DigestClient(std::string user, const std::string& password)
      : user_(std::move(user)), secret_(password.size() / sizeof(sasl_secret_t) + 2) {
    // The password runs on behind the struct.
    secret_.front().len = password.size();
    std::memcpy(reinterpret_cast<char*>(secret_.data()) + offsetof(sasl_secret_t, data), password.c_str(),
                password.size() + 1);
    callbacks_ = {callback(SASL_CB_AUTHNAME, &tell_user, this), callback(SASL_CB_USER, &tell_user, this),
                  callback(SASL_CB_PASS, &tell_password, this), last_callback};
  }

 private:
  static int tell_user(void* self, int, const char** user, unsigned* size) {
    *user = static_cast<DigestClient*>(self)->user_.c_str();
    if (size != nullptr) *size = static_cast<unsigned>(std::strlen(*user));
    return SASL_OK;
  }
  static int tell_password(sasl_conn_t*, void* self, int, sasl_secret_t** secret) {
    *secret = static_cast<DigestClient*>(self)->secret_.data();
    return SASL_OK;
  }

  int start() override {
    static const int started = start_client_library();
    if (started != SASL_OK) return started;
    int result = sasl_client_new(digest_service, digest_host, nullptr, nullptr, callbacks_.data(),
                                 SASL_SUCCESS_DATA, &connection_);
    if (result == SASL_OK) result = sasl_setprop(connection_, SASL_SEC_PROPS, &no_protection);
    if (result == SASL_OK)
      result = sasl_client_start(connection_, digest_name, nullptr, &out_, &out_size_, nullptr);
    return result;
  }
  int next(const std::string& token) override {
    return sasl_client_step(connection_, token.c_str(), static_cast<unsigned>(token.size()), nullptr, &out_,
                            &out_size_);
  }

  std::string user_;
  std::vector<sasl_secret_t> secret_;
};

class DigestMd5 final : public Mechanism {
 public:
  explicit DigestMd5(Passwords passwords) : passwords_(std::make_shared<Passwords>(std::move(passwords))) {}
  [[nodiscard]] std::unique_ptr<Exchange> begin() const override {
    return std::make_unique<DigestServer>(passwords_);
  }

 private:
  std::shared_ptr<Passwords> passwords_;
};

}  // namespace

Opened open_digest_md5(Passwords passwords) {
  static const int started = start_server_library();
  if (started != SASL_OK)
    return std::unexpected(std::string("Cyrus SASL does not start: ") +
                           sasl_errstring(started, nullptr, nullptr));
  std::unique_ptr<Mechanism> mechanism = std::make_unique<DigestMd5>(std::move(passwords));
  if (const auto trial = mechanism->begin()->step(""); !trial)
    return std::unexpected("Cyrus SASL offers no DIGEST-MD5 (Debian: libsasl2-modules): " + trial.error());
  return mechanism;
}

std::unique_ptr<Exchange> digest_md5_client(std::string user, const std::string& password) {
  return std::make_unique<DigestClient>(std::move(user), password);
}

}  // namespace quorate::api::zookeeper::sasl
