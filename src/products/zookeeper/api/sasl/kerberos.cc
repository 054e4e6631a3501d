#include "zookeeper/api/sasl/kerberos.h"

#include <type_traits>
#include <utility>

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5.h>

namespace quorate::api::zookeeper::sasl {
namespace {

using Keys = std::shared_ptr<std::remove_pointer_t<gss_cred_id_t>>;

// The library only reads it.
gss_buffer_desc lent(std::string_view text) { return {text.size(), const_cast<char*>(text.data())}; }

std::string taken(gss_buffer_desc& buffer) {
  std::string text;
  if (buffer.length != 0) text.assign(static_cast<const char*>(buffer.value), buffer.length);
  OM_uint32 ignored = 0;
  gss_release_buffer(&ignored, &buffer);
  return text;
}

std::string gss_cause(OM_uint32 major, OM_uint32 minor) {
  OM_uint32 ignored = 0;
  OM_uint32 more = 0;
  gss_buffer_desc text{};
  gss_display_status(&ignored, minor != 0 ? minor : major, minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE,
                     GSS_C_NO_OID, &more, &text);
  return taken(text);
}

// The client shows a ticket. Then both agree on the protection of what follows: none, as in ZooKeeper.
class KerberosServer final : public Exchange {
 public:
  explicit KerberosServer(Keys keys) : keys_(std::move(keys)) {}
  ~KerberosServer() override {
    OM_uint32 ignored = 0;
    gss_delete_sec_context(&ignored, &context_, GSS_C_NO_BUFFER);
  }

  Step step(std::string_view token) override {
    if (offered_) return finish(token);
    return client_ ? offer() : accept(token);
  }

 private:
  static constexpr char unprotected = 1;

  Step accept(std::string_view token) {
    if (token.empty()) return std::unexpected("the client uses another mechanism than Kerberos");
    OM_uint32 minor = 0;
    OM_uint32 ignored = 0;
    gss_buffer_desc in = lent(token);
    gss_buffer_desc out{};
    gss_name_t name = GSS_C_NO_NAME;
    const OM_uint32 major =
        gss_accept_sec_context(&minor, &context_, keys_.get(), &in, GSS_C_NO_CHANNEL_BINDINGS, &name, nullptr,
                               &out, nullptr, nullptr, nullptr);
    std::string answer = taken(out);
    if (major == GSS_S_COMPLETE && gss_display_name(&ignored, name, &out, nullptr) == GSS_S_COMPLETE)
      client_ = taken(out);
    gss_release_name(&ignored, &name);
    if (!client_ && major != GSS_S_CONTINUE_NEEDED) return std::unexpected(gss_cause(major, minor));
    if (client_ && answer.empty()) return offer();
    return Progress{.token = std::move(answer)};
  }

  Step offer() {
    constexpr char layers_and_size[] = {unprotected, 1, 0, 0};  // 64 KiB, as Java says
    OM_uint32 minor = 0;
    gss_buffer_desc in = lent({layers_and_size, sizeof layers_and_size});
    gss_buffer_desc out{};
    const OM_uint32 major = gss_wrap(&minor, context_, 0, GSS_C_QOP_DEFAULT, &in, nullptr, &out);
    if (major != GSS_S_COMPLETE) return std::unexpected(gss_cause(major, minor));
    offered_ = true;
    return Progress{.token = taken(out)};
  }

  // Behind its choice the client may name another user. It gets its own name nevertheless.
  Step finish(std::string_view token) {
    OM_uint32 minor = 0;
    gss_buffer_desc in = lent(token);
    gss_buffer_desc out{};
    const OM_uint32 major = gss_unwrap(&minor, context_, &in, &out, nullptr, nullptr);
    const std::string choice = taken(out);
    if (GSS_ERROR(major) != 0) return std::unexpected(gss_cause(major, minor));
    if (choice.size() < 4 || (choice.front() & unprotected) == 0)
      return std::unexpected("the client wants SASL to protect its requests; only TLS does that");
    return Progress{.user = client_};
  }

  Keys keys_;
  gss_ctx_id_t context_ = GSS_C_NO_CONTEXT;
  std::optional<std::string> client_;
  bool offered_ = false;
};

class Kerberos final : public Mechanism {
 public:
  explicit Kerberos(Keys keys) : keys_(std::move(keys)) {}
  [[nodiscard]] std::unique_ptr<Exchange> begin() const override {
    return std::make_unique<KerberosServer>(keys_);
  }
  [[nodiscard]] std::string default_realm() const override {
    krb5_context context = nullptr;
    if (krb5_init_context(&context) != 0) return {};
    char* realm = nullptr;
    std::string name = krb5_get_default_realm(context, &realm) == 0 ? realm : "";
    krb5_free_default_realm(context, realm);
    krb5_free_context(context);
    return name;
  }

 private:
  Keys keys_;
};

}  // namespace

Opened open_kerberos(const std::string& principal, const std::string& keytab) {
  OM_uint32 minor = 0;
  OM_uint32 ignored = 0;
  gss_buffer_desc text = lent(principal);
  gss_name_t name = GSS_C_NO_NAME;
  OM_uint32 major = gss_import_name(&minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &name);
  const std::string file = "FILE:" + keytab;
  gss_key_value_element_desc place{"keytab", file.c_str()};
  const gss_key_value_set_desc store{1, &place};
  gss_cred_id_t keys = GSS_C_NO_CREDENTIAL;
  if (major == GSS_S_COMPLETE) {
    major = gss_acquire_cred_from(&minor, name, GSS_C_INDEFINITE, gss_mech_set_krb5, GSS_C_ACCEPT,
                                  keytab.empty() ? GSS_C_NO_CRED_STORE : &store, &keys, nullptr, nullptr);
  }
  gss_release_name(&ignored, &name);
  if (major != GSS_S_COMPLETE) {
    return std::unexpected("Kerberos finds no key of " + principal + " in " +
                           (keytab.empty() ? "the system's keytab" : keytab) + ": " +
                           gss_cause(major, minor));
  }
  return std::make_unique<Kerberos>(Keys(keys, [](gss_cred_id_t all) {
    OM_uint32 unused = 0;
    gss_release_cred(&unused, &all);
  }));
}

}  // namespace quorate::api::zookeeper::sasl
