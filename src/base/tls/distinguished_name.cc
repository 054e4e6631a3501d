#include "tls/distinguished_name.h"

#include <algorithm>
#include <string_view>

#include <openssl/x509.h>

namespace quorate::tls {
namespace {

const char* keyword_of(const ASN1_OBJECT* type) {
  switch (OBJ_obj2nid(type)) {
    case NID_commonName: return "CN";
    case NID_countryName: return "C";
    case NID_localityName: return "L";
    case NID_stateOrProvinceName: return "ST";
    case NID_organizationName: return "O";
    case NID_organizationalUnitName: return "OU";
    case NID_streetAddress: return "STREET";
    case NID_domainComponent: return "DC";
    case NID_userId: return "UID";
    default: return nullptr;
  }
}

std::string dotted(const ASN1_OBJECT* type) {
  std::string text(static_cast<std::size_t>(std::max(0, OBJ_obj2txt(nullptr, 0, type, 1))), '\0');
  OBJ_obj2txt(text.data(), static_cast<int>(text.size() + 1), type, 1);
  return text;
}

std::string encoded_in_hex(const ASN1_STRING* value) {
  constexpr std::string_view digits = "0123456789abcdef";
  unsigned char* der = nullptr;
  const int size = i2d_ASN1_PRINTABLE(value, &der);
  std::string text = "#";
  for (int i = 0; i < size; ++i) text += {digits[der[i] >> 4U], digits[der[i] & 0xfU]};
  OPENSSL_free(der);
  return text;
}

std::string with_escapes(std::string_view value) {
  const std::size_t first = value.find_first_not_of(" \r");
  const std::size_t last = value.find_last_not_of(" \r");
  std::string text;
  for (std::size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      text += "\\00";
      continue;
    }
    if (i < first || i > last || std::string_view(",=+<>#;\"\\").contains(value[i])) text += '\\';
    text += value[i];
  }
  return text;
}

std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const char* keyword = keyword_of(type);
  if (keyword == nullptr) return dotted(type) + "=" + encoded_in_hex(value);
  constexpr unsigned long texts = B_ASN1_PRINTABLESTRING | B_ASN1_T61STRING | B_ASN1_IA5STRING |
                                  B_ASN1_GENERALSTRING | B_ASN1_BMPSTRING | B_ASN1_UTF8STRING;
  unsigned char* utf8 = nullptr;
  const int size =
      (ASN1_tag2bit(ASN1_STRING_type(value)) & texts) == 0 ? -1 : ASN1_STRING_to_UTF8(&utf8, value);
  const std::string text =
      size < 0 ? encoded_in_hex(value)
               : with_escapes({reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size)});
  OPENSSL_free(utf8);
  return keyword + ("=" + text);
}

}  // namespace

// The parts come last to first. Attributes that share a part keep their order.
std::string distinguished_name(const X509_NAME* name) {
  std::string text;
  for (int i = 0, count = X509_NAME_entry_count(name); i < count;) {
    const int set = X509_NAME_ENTRY_set(X509_NAME_get_entry(name, i));
    std::string part;
    for (; i < count && X509_NAME_ENTRY_set(X509_NAME_get_entry(name, i)) == set; ++i)
      part += (part.empty() ? "" : "+") + attribute_text(X509_NAME_get_entry(name, i));
    text.insert(0, text.empty() ? part : part + ",");
  }
  return text;
}

}  // namespace quorate::tls
