#include "tls/revoked.h"

#include <algorithm>

#include <spdlog/spdlog.h>

namespace quorate::tls {

std::expected<Revoked, std::string> Revoked::read(const std::string& file) {
  auto lists = read_revocation_lists(file);
  if (!lists) return std::unexpected(std::move(lists.error()));
  for (const auto& list : *lists) {
    const ASN1_TIME* due = X509_CRL_get0_nextUpdate(list.get());
    if (due == nullptr || X509_cmp_current_time(due) >= 0) continue;
    spdlog::warn("TLS: {}: a newer list of revoked certificates is overdue; this one still counts", file);
    break;
  }
  Revoked revoked;
  revoked.lists_ = std::move(*lists);
  return revoked;
}

bool Revoked::contains(X509* certificate) const {
  const auto names_it = [&](const RevocationList& list) {
    X509_REVOKED* entry = nullptr;
    return X509_CRL_get0_by_serial(list.get(), &entry, X509_get_serialNumber(certificate)) == 1;
  };
  const auto is_of_issuer = [&](const RevocationList& list) {
    return X509_NAME_cmp(X509_CRL_get_issuer(list.get()), X509_get_issuer_name(certificate)) == 0;
  };
  if (std::ranges::none_of(lists_, is_of_issuer)) return std::ranges::any_of(lists_, names_it);
  return std::ranges::any_of(lists_, [&](const auto& list) { return is_of_issuer(list) && names_it(list); });
}

}  // namespace quorate::tls
