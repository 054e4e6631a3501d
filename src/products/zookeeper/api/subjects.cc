#include "zookeeper/api/subjects.h"

#include <algorithm>
#include <memory>

#include <openssl/x509.h>

namespace quorate::api::zookeeper {

namespace {

std::vector<std::string_view> cut_where_unescaped(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  std::size_t begin = 0;
  for (std::size_t i = 0; i < text.size(); i += text[i] == '\\' ? 2 : 1) {
    if (text[i] != separator) continue;
    parts.push_back(text.substr(begin, i - begin));
    begin = i + 1;
  }
  parts.push_back(text.substr(begin));
  return parts;
}

// `joins`: it shares a part of the name with the attribute in front of it.
bool add_attribute(X509_NAME* name, std::string_view attribute, bool joins) {
  const std::size_t equals = attribute.find('=');
  if (equals == std::string_view::npos) return false;
  const std::string key(attribute.substr(0, equals));
  const std::string value(attribute.substr(equals + 1));
  const auto add = [&](int type, const unsigned char* bytes, long size) {
    return X509_NAME_add_entry_by_txt(name, key == "STREET" ? "street" : key.c_str(), type, bytes,
                                      static_cast<int>(size), -1, joins ? -1 : 0) == 1;
  };
  if (!value.starts_with('#')) {
    std::vector<unsigned char> plain;
    for (std::size_t i = 0; i < value.size(); ++i) {
      if (value.compare(i, 3, "\\00") == 0) return false;
      plain.push_back(static_cast<unsigned char>(value[value[i] == '\\' ? ++i : i]));
    }
    return add(V_ASN1_UTF8STRING, plain.data(), std::ssize(plain));
  }
  long size = 0;
  unsigned char* der = OPENSSL_hexstr2buf(value.c_str() + 1, &size);
  const unsigned char* next = der;
  ASN1_STRING* decoded = der == nullptr ? nullptr : d2i_ASN1_PRINTABLE(nullptr, &next, size);
  const bool added = decoded != nullptr && add(ASN1_STRING_type(decoded), ASN1_STRING_get0_data(decoded),
                                               ASN1_STRING_length(decoded));
  ASN1_STRING_free(decoded);
  OPENSSL_free(der);
  return added;
}

std::string as_openssl_spells(std::string_view subject) {
  const std::unique_ptr<X509_NAME, decltype(&X509_NAME_free)> name(X509_NAME_new(), &X509_NAME_free);
  auto parts = cut_where_unescaped(subject, ',');
  std::ranges::reverse(parts);
  for (const std::string_view part : parts) {
    bool joins = false;
    for (const std::string_view attribute : cut_where_unescaped(part, '+')) {
      if (!add_attribute(name.get(), attribute, joins)) return {};
      joins = true;
    }
  }
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new(BIO_s_mem()), &BIO_free);
  X509_NAME_print_ex(text.get(), name.get(), 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  char* bytes = nullptr;
  const auto size = BIO_get_mem_data(text.get(), &bytes);
  return size <= 0 ? std::string() : std::string(bytes, static_cast<std::size_t>(size));
}

}  // namespace

std::vector<std::string> spellings_of(std::string_view subject) {
  if (subject.empty()) return {};
  std::vector<std::string> all{std::string(subject)};
  if (std::string other = as_openssl_spells(subject); !other.empty() && other != subject)
    all.push_back(std::move(other));
  return all;
}

}  // namespace quorate::api::zookeeper
