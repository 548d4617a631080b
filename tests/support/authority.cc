#include "authority.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <atomic>
#include <cstdio>
#include <filesystem>
#include <stdexcept>

namespace redlock::live {
namespace {

template <class T>
using owned = std::unique_ptr<T, void (*)(T*)>;

void must(bool ok) {
  if (!ok) throw std::runtime_error("OpenSSL makes no certificate");
}

owned<EVP_PKEY> new_key() {
  owned<EVP_PKEY> key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  must(key != nullptr);
  return key;
}

void extend(X509& c, int what, const std::string& value) {
  X509V3_CTX about;
  X509V3_set_ctx_nodb(&about);
  X509V3_set_ctx(&about, &c, &c, nullptr, nullptr, 0);
  const owned<X509_EXTENSION> extension(X509V3_EXT_conf_nid(nullptr, &about, what, value.c_str()),
                                        X509_EXTENSION_free);
  must(extension != nullptr && X509_add_ext(&c, extension.get(), -1) == 1);
}

owned<X509> certify(const std::string& name, EVP_PKEY& key, std::chrono::seconds left) {
  static std::atomic<long> serial = 1;
  owned<X509> c(X509_new(), X509_free);
  must(c != nullptr && X509_set_version(c.get(), X509_VERSION_3) == 1);
  ASN1_INTEGER_set(X509_get_serialNumber(c.get()), serial++);
  X509_gmtime_adj(X509_getm_notBefore(c.get()), -24L * 3600);
  X509_gmtime_adj(X509_getm_notAfter(c.get()), static_cast<long>(left.count()));
  must(X509_set_pubkey(c.get(), &key) == 1);
  std::basic_string<unsigned char> text(name.begin(), name.end());
  must(X509_NAME_add_entry_by_txt(X509_get_subject_name(c.get()), "CN", MBSTRING_UTF8, text.data(),
                                  -1, -1, 0) == 1);
  return c;
}

// In one step, since servers may be reading.
void write(const std::string& path, X509& c, EVP_PKEY* key) {
  const std::string draft = path + ".new";
  std::FILE* const file = std::fopen(draft.c_str(), "w");
  must(file != nullptr && PEM_write_X509(file, &c) == 1);
  must(key == nullptr ||
       PEM_write_PrivateKey(file, key, nullptr, nullptr, 0, nullptr, nullptr) == 1);
  must(std::fclose(file) == 0);
  std::filesystem::rename(draft, path);
}

}  // namespace

struct authority::parts {
  owned<EVP_PKEY> key = new_key();
  owned<X509> certificate = certify("authority", *key, std::chrono::days(365));
};

authority::authority() : parts_(std::make_unique<parts>()) {
  X509& own = *parts_->certificate;
  X509_set_issuer_name(&own, X509_get_subject_name(&own));
  extend(own, NID_basic_constraints, "critical,CA:TRUE");
  must(X509_sign(&own, parts_->key.get(), EVP_sha256()) > 0);
  write(file(), own, nullptr);
}

authority::~authority() = default;

std::string authority::hash_name() const {
  char name[32];
  std::snprintf(name, sizeof name, "%08lx.0", X509_subject_name_hash(parts_->certificate.get()));
  return name;
}

std::string authority::issue(const std::string& name, const std::string& subjects,
                             std::chrono::seconds left) const {
  const owned<EVP_PKEY> key = new_key();
  const owned<X509> c = certify(name, *key, left);
  X509_set_issuer_name(c.get(), X509_get_subject_name(parts_->certificate.get()));
  extend(*c, NID_subject_alt_name, subjects);
  must(X509_sign(c.get(), parts_->key.get(), EVP_sha256()) > 0);
  const std::string path = dir_.path() / (name + ".pem");
  write(path, *c, key.get());
  return path;
}

}  // namespace redlock::live
