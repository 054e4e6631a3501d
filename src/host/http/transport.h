// Bytes to and from one client: plain TCP or TLS behind one interface, so that the protocols above are not
// templates. Reads go to a buffer shared by all connections of a reactor: an idle connection holds none.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "core/ids.h"
#include "tls/context.h"

namespace quorate::http {

using Tcp = boost::asio::ip::tcp;

class Share;

class Transport {
 public:
  class Observer : public std::enable_shared_from_this<Observer> {
   public:
    Observer() = default;
    Observer(const Observer&) = delete;
    Observer& operator=(const Observer&) = delete;
    virtual ~Observer() = default;
    virtual void received(std::string_view data) = 0;
    virtual void drained() = 0;  // everything written has been taken, after write() gave false
    virtual void lost() = 0;     // closed by the peer, or failed; nothing follows
  };

  Transport() = default;
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;
  virtual ~Transport() = default;

  virtual void start() = 0;
  // Takes all of `data`; false: some of it waits for the client, drained() follows.
  virtual bool write(std::string_view data) = 0;
  [[nodiscard]] virtual bool blocked() const = 0;
  [[nodiscard]] virtual std::size_t unsent() const = 0;
  virtual void pause_reading() = 0;
  virtual void resume_reading() = 0;
  virtual void close() = 0;                                        // no more calls to the observer
  [[nodiscard]] virtual std::string remote() const { return {}; }  // "host:port", if there is such a thing
  [[nodiscard]] virtual bool secure() const { return false; }      // TLS; known once something was received
  // Of the certificate that the client has shown, as RFC 2253 writes it; empty: none.
  [[nodiscard]] virtual std::string subject() const { return {}; }
  // Whom the client's certificate names, where it was checked.
  [[nodiscard]] virtual std::string_view certificate_name() const { return {}; }
  [[nodiscard]] virtual NodeId relayed_by() const { return {}; }  // the node that the client has dialled
};

std::unique_ptr<Transport> make_plain_transport(Tcp::socket socket, Transport::Observer& observer,
                                                Share* share = nullptr);
// With `or_plain`, a client that does not begin with a handshake goes on in plain text.
std::unique_ptr<Transport> make_tls_transport(Tcp::socket socket, Transport::Observer& observer,
                                              tls::Context& context, bool or_plain = false,
                                              Share* share = nullptr);
[[nodiscard]] std::string remote_of(const Tcp::socket& socket);
// To agree on with clients over TLS (ALPN), the preferred one first.
inline const std::vector<std::string> http_protocols = {"h2", "http/1.1"};

}  // namespace quorate::http
