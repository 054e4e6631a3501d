// Writes a key of a PBFT or HotStuff keyspace and reads it back. It believes no single node.
//
//   quorate dev --protocol pbft
//   signed_client 127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379,127.0.0.1:42379 greeting hello
#include <iostream>
#include <string>

#include <proxy/client/client.h>

namespace {

int fail(const std::string& why) {
  std::cerr << why << '\n';
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  namespace client = quorate::client;
  namespace proxy = quorate::proxy;
  if (argc != 4) return fail("usage: signed_client ENDPOINTS KEY VALUE");
  const auto endpoints = client::parse_endpoints(argv[1]);
  if (!endpoints) return fail(endpoints.error());
  client::Options options;
  options.endpoints = *endpoints;
  client::Loop loop;
  const auto cluster = proxy::Client::create(loop, options, proxy::random_key());
  if (!cluster) return fail(cluster.error());

  etcdserverpb::PutRequest put;
  put.set_key(argv[2]);
  put.set_value(argv[3]);
  if (const auto done = (*cluster)->call(client::rpc::put, put); !done) return fail(done.error().message);

  etcdserverpb::RangeRequest get;
  get.set_key(argv[2]);
  const auto found = (*cluster)->call(client::rpc::range, get);
  if (!found) return fail(found.error().message);
  for (const auto& pair : found->kvs()) std::cout << pair.value() << '\n';
}
