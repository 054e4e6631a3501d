// `quorate verify`, and the receipt of `quorate put`.
#include <optional>

#include <fmt/format.h>

#include "api/proto/log.pb.h"
#include "cli/proof/files.h"
#include "cli/proof/proof.h"
#include "command/new_file.h"
#include "etcd/model/caller.h"
#include "etcd/model/etcd_model.h"
#include "proof/audit.h"
#include "proof/receipt.h"
#include "server/proof/outcomes.h"

namespace quorate::cli {
namespace {

struct ReceiptedPut {
  etcdserverpb::PutRequest request;
  std::string user;
  server::EtcdOutcome outcome;
};

std::optional<ReceiptedPut> put_of(const proof::Receipt& receipt) {
  const auto outcome = server::etcd_outcome(receipt.outcome);
  std::string_view command = receipt.command;
  models::etcd::Caller caller;
  if (!outcome || !take_caller(command, caller) ||
      !command.starts_with(static_cast<char>(models::etcd::Op::put)))
    return std::nullopt;
  ReceiptedPut put{{}, std::string(caller.user), *outcome};
  if (!put.request.ParseFromString(std::string(command.substr(1)))) return std::nullopt;
  return put;
}

template <class T>
T valid(proof::Parsed<T> parsed, const std::string& file) {
  if (!parsed) throw Failure{kError, fmt::format("{} is not valid: {}", file, parsed.error())};
  return *std::move(parsed);
}

// Quoted, so that a value can not pass for a line of the report.
std::string quoted_bytes(const Command& command, std::string_view bytes) {
  return command.hex() ? command.shown(bytes) : fmt::format("{:?}", bytes);
}

struct Trust {
  proof::Keys keys;
  bool retired_too = false;

  // Former signers keep their keys, and nothing ties what they sign to the tree of today.
  [[nodiscard]] proof::Certificate accept(proof::Parsed<proof::Certificate> checked,
                                          const std::string& file) const {
    auto certificate = valid(std::move(checked), file);
    if (retired_too || certificate.set.number >= keys.back().set.number) return certificate;
    throw Failure{kError,
                  fmt::format("{} is signed by set {}, which has retired. Its members could have made it "
                              "up since. If you had the file before that, or still trust them, add "
                              "--accept-retired",
                              file, certificate.set.number)};
  }
};

int report_receipt(const Command& command, const std::string& file, const proof::Receipt& receipt,
                   const Trust& trust) {
  const auto certificate = trust.accept(check_receipt(receipt, trust.keys), file);
  const auto put = put_of(receipt);
  if (put && put->outcome.error != 0)
    throw Failure{kError, fmt::format("{} shows a put that the cluster refused", file)};
  print(fmt::format("valid receipt\nlog: {}\ncheckpoint: {}\nentry: {}\n", certificate.checkpoint.origin,
                    in_words(certificate), receipt.index));
  if (!put) {
    print(fmt::format("command: {}\noutcome: {}\n", proof::in_hex(receipt.command),
                      proof::in_hex(receipt.outcome)));
    return kOk;
  }
  const auto& request = put->request;
  print(fmt::format("revision: {}\nkey: {}\nvalue: {}\n", put->outcome.revision,
                    quoted_bytes(command, request.key()),
                    request.ignore_value() ? "left as it was" : quoted_bytes(command, request.value())));
  if (request.lease() != 0) print(fmt::format("lease: {:x}\n", request.lease()));
  if (!put->user.empty()) print(fmt::format("user: {}\n", quoted_bytes(command, put->user)));
  return kOk;
}

int report_keys(const proof::Keys& keys) {
  print(fmt::format("log: {}\n", keys.front().set.origin));
  for (const auto& [set, signatures] : keys) {
    print(fmt::format("set {}, from size {}: a quorum is {} of {} voters\n", set.number, set.from, set.quorum,
                      set.voters));
    for (const auto& [member, key] : set.keys)
      print(fmt::format("  member {:x}: {}\n", member, proof::in_hex(key)));
  }
  return kOk;
}

int report_file(const Command& command, const std::string& file, const Trust& trust) {
  const proof::Keys& keys = trust.keys;
  const std::string text = read_proof_file(file);
  if (text.starts_with(proof::receipt_heading))
    return report_receipt(command, file, valid(proof::parse_receipt(text), file), trust);
  if (text.starts_with(proof::signers_heading))
    return report_keys(valid(follow(keys, valid(proof::parse_keys(text), file)), file));
  if (text.starts_with(proof::fork_heading)) {
    const auto [smaller, larger] = valid(proof::check_fork(text, keys), file);
    print(fmt::format("valid evidence of a fork\nlog: {}\ncheckpoint: {}\ncheckpoint: {}\n",
                      larger.checkpoint.origin, in_words(smaller), in_words(larger)));
    return kOk;
  }
  const auto certificate = trust.accept(proof::check_checkpoint(text, keys), file);
  print(fmt::format("valid checkpoint\nlog: {}\ncheckpoint: {}\n", certificate.checkpoint.origin,
                    in_words(certificate)));
  return kOk;
}

// By the keys that the receipt itself names. Whose those are is for `verify` to say.
proof::Parsed<void> check_own_receipt(const std::string& text, const etcdserverpb::PutRequest& request,
                                      std::int64_t revision) {
  const auto receipt = proof::parse_receipt(text);
  if (!receipt) return std::unexpected(receipt.error());
  const auto keys = proof::parse_keys(receipt->keys);
  if (!keys) return std::unexpected(keys.error());
  if (const auto checked = check_receipt(*receipt, *keys); !checked) return std::unexpected(checked.error());
  const auto put = put_of(*receipt);
  if (!put || put->request.SerializeAsString() != request.SerializeAsString() || put->outcome.error != 0 ||
      put->outcome.revision != revision)
    return std::unexpected("it is of another write");
  return {};
}

}  // namespace

int verify_file(std::vector<std::string> args) {
  Command command("verify", "Check a receipt of the verifiable log, without any server.", R"(EXAMPLES
  quorate verify greeting.tlog-proof --keys log.keys
                                                of quorate put --receipt; shows the write and counts the signers
  quorate verify checkpoint --keys log.keys     a copy of /log/checkpoint, or the evidence of quorate audit
  quorate verify --keys log.keys                lists the members' keys, as quorate key prints them

log.keys is a copy of /log/keys that you trust. Later keys are followed from there.
A receipt shows that a write happened, not that its value is still the current one.)");
  std::string file;
  std::string keys_file;
  Trust trust;
  command.app().add_option("file", file, "a receipt, a checkpoint, evidence of a fork, or later keys");
  command.app().add_option("--keys", keys_file, "the keys that you trust")->type_name("FILE")->required();
  command.app().add_flag("--accept-retired", trust.retired_too, "trust the former sets of signers too");
  return command.run(std::move(args), [&] {
    if (command.format() != Format::simple) throw Failure{kBadFeature, "verify has only --write-out=simple"};
    trust.keys = read_trusted_keys(keys_file);
    return file.empty() ? report_keys(trust.keys) : report_file(command, file, trust);
  });
}

etcdserverpb::PutResponse put_with_receipt(const Command& command, const etcdserverpb::PutRequest& request,
                                           const std::string& file) {
  constexpr client::Rpc<etcdserverpb::PutRequest, quoratepb::LogPutResponse> rpc{"/quoratepb.Log/Put"};
  NewFile out(file);  // first: a receipt can not be asked for again
  const auto answer = command.connect()->call(rpc, request);
  if (!answer && answer.error().code == client::Code::unimplemented)
    throw Failure{kError, "this server gives no receipts, so nothing was put: ask a node of a later Quorate"};
  const auto response = expect(answer);
  const std::int64_t revision = response.put().header().revision();
  if (response.receipt().empty()) {
    throw Failure{kError, fmt::format("the put happened at revision {}, but has no receipt: {}", revision,
                                      proof::excerpt(response.problem()))};
  }
  if (const auto checked = check_own_receipt(response.receipt(), request, revision); !checked)
    throw Failure{kError,
                  "the server's receipt is false, so the put may not have happened: " + checked.error()};
  out.write(response.receipt());
  out.publish();
  return response.put();
}

}  // namespace quorate::cli
