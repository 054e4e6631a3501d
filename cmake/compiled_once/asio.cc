// Asio's reactor, scheduler and sockets. BOOST_ASIO_SEPARATE_COMPILATION leaves them out of every other unit.
#include <boost/asio/impl/src.hpp>
#include <boost/asio/ssl/impl/src.hpp>
