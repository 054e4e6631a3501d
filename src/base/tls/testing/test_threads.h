// Sees on which threads the handshakes of a context end. It is made before the first of them.
#pragma once

#include <atomic>
#include <memory>
#include <thread>

#include <openssl/ssl.h>

#include "tls/context.h"

namespace quorate::tls::testing {

class HandshakeThreads {
 public:
  explicit HandshakeThreads(Context& context) {
    SSL_CTX* native = context.current().native_handle();
    SSL_CTX_set_ex_data(native, index(), seen_);
    SSL_CTX_set_info_callback(native, [](const SSL* connection, int where, int) {
      auto& seen = *static_cast<Seen*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), index()));
      if (where == SSL_CB_HANDSHAKE_DONE)
        ++(std::this_thread::get_id() == seen.maker ? seen.here : seen.elsewhere);
    });
  }

  [[nodiscard]] bool any_done() const { return seen_->here + seen_->elsewhere != 0; }
  [[nodiscard]] bool only_others() const { return seen_->here == 0 && seen_->elsewhere != 0; }

 private:
  struct Seen {
    std::thread::id maker = std::this_thread::get_id();
    std::atomic<int> here = 0;
    std::atomic<int> elsewhere = 0;
  };
  static int index() {
    static const int its = SSL_CTX_get_ex_new_index(
        0, nullptr, nullptr, nullptr,
        [](void*, void* seen, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<Seen*>(seen); });
    return its;
  }

  Seen* seen_ = new Seen;  // the context's own, because a handshake may outlast this object
};

}  // namespace quorate::tls::testing
