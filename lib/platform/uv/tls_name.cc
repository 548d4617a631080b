// Names are compared with their lengths, so a zero byte in a certificate cannot shorten one.

#include "platform/uv/tls_name.h"

#include <arpa/inet.h>
#include <openssl/x509v3.h>

#include <memory>

#include "util/typed_text.h"

namespace redlock::platform::uv {
namespace {

bool name_matches(const ASN1_STRING* certified, const std::string& name) {
  std::string pattern =
      util::lower_case({reinterpret_cast<const char*>(ASN1_STRING_get0_data(certified)),
                        static_cast<std::size_t>(ASN1_STRING_length(certified))});
  if (pattern.ends_with('.')) pattern.pop_back();
  if (pattern == name) return true;
  // A wildcard stands for one whole label, and at least two labels must follow it.
  const std::size_t dot = name.find('.');
  return dot != 0 && dot != name.rfind('.') && !is_ip_address(name) && pattern.starts_with('*') &&
         pattern.substr(1) == name.substr(dot);
}

}  // namespace

// [OpenSSL 1.1.1 takes 10.0.0.5.example.com for an address, too.]
bool is_ip_address(const std::string& host) noexcept {
  in6_addr bytes;
  return ::inet_pton(AF_INET, host.c_str(), &bytes) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &bytes) == 1;
}

std::string canonical_server_name(std::string_view name) {
  std::string_view bare = util::trim_blanks(name);
  if (bare.starts_with('[') && bare.ends_with(']')) bare = bare.substr(1, bare.size() - 2);
  if (bare.find(':') != bare.npos) bare = bare.substr(0, bare.find('%'));
  if (bare.ends_with('.')) bare.remove_suffix(1);
  return util::lower_case(bare.empty() ? name : bare);
}

bool certificate_has_name(X509& certificate, const std::string& name) {
  if (is_ip_address(name) && X509_check_ip_asc(&certificate, name.c_str(), 0) == 1) return true;
  const std::unique_ptr<GENERAL_NAMES, void (*)(GENERAL_NAMES*)> alternatives(
      static_cast<GENERAL_NAMES*>(
          X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)),
      GENERAL_NAMES_free);
  bool lists_hosts = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(alternatives.get()); ++i) {
    const GENERAL_NAME& one = *sk_GENERAL_NAME_value(alternatives.get(), i);
    if (one.type == GEN_DNS && !is_ip_address(name) && name_matches(one.d.dNSName, name)) {
      return true;
    }
    lists_hosts = lists_hosts || one.type == GEN_DNS || one.type == GEN_IPADD;
  }
  if (lists_hosts) return false;
  const X509_NAME* const subject = X509_get_subject_name(&certificate);
  for (int i = X509_NAME_entry_count(subject) - 1; i >= 0; --i) {
    const X509_NAME_ENTRY* const entry = X509_NAME_get_entry(subject, i);
    if (OBJ_obj2nid(X509_NAME_ENTRY_get_object(entry)) == NID_commonName) {
      return name_matches(X509_NAME_ENTRY_get_data(entry), name);
    }
  }
  return false;
}

}  // namespace redlock::platform::uv
