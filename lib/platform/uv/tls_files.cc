// OpenSSL parses the files from memory, so that they may be pipes or UTF-16.

#include "platform/uv/tls_files.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <system_error>
#include <utility>

#include "platform/uv/input_file.h"
#include "platform/uv/resolver.h"
#include "platform/uv/system.h"
#include "util/key_text.h"
#include "util/text.h"
#include "util/user_input.h"

namespace redlock::platform::uv {
namespace {

template <class T>
using owned = std::unique_ptr<T, void (*)(T*)>;
using pem_items = STACK_OF(X509_INFO);

// Without this callback, OpenSSL would ask for the passphrase on the terminal.
int refuse_passphrase(char*, int, int, void*) noexcept { return -1; }

// With a `file_fault`, a file that cannot be opened is reported there, and the result is empty.
tls_files::file read_pem(const std::string& role, const std::string& path,
                         std::string* file_fault = nullptr) {
  if (path.empty()) return {};
  tls_files::file read{role + " " + util::shown_path(path), {}};
  std::string raw;
  try {
    raw = read_input_file(path, file_extent::all);
  } catch (const std::system_error& e) {
    if (file_fault == nullptr || dynamic_cast<const cannot_open*>(&e) == nullptr)
      throw misconfigured("the " + read.name + " cannot be used: " + e.code().message());
    *file_fault = "the " + read.name + " cannot be read: " + e.code().message();
    return {};
  }
  // OpenSSL skips a block that is indented, or follows the byte order mark of a joined file.
  for (std::size_t begin = 0; begin < raw.size();) {
    const std::size_t end = std::min(raw.find('\n', begin), raw.size());
    read.text.append(util::trim_blanks(std::string_view(raw).substr(begin, end - begin)))
        .append("\n");
    begin = end + 1;
  }
  return read;
}

// Returns the path of the system's trust store, chosen in the same way as by OpenSSL.
std::string system_path(const char* variable, const char* fallback) {
  const char* const set = os::trusted_variable(variable);
  return set != nullptr ? set : fallback;
}

// True for the names that OpenSSL looks up in a directory, such as 5ed36f99.0.
bool is_hash_name(std::string_view name) {
  constexpr std::size_t hash_digits = 8;
  return name.find_first_not_of("0123456789abcdef") == hash_digits && name[hash_digits] == '.';
}

std::string change_time(const struct stat& status) {
  const timespec changed = os::change_time(status);
  return std::to_string(changed.tv_sec) + '.' + std::to_string(changed.tv_nsec);
}

// Describes the file behind all links. Its time alone could miss a change within one clock tick.
// Its text alone could miss a change that was undone after OpenSSL had read the file.
std::string version_of_file(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return "none";
  try {
    const std::size_t digest = std::hash<std::string>{}(read_input_file(path, file_extent::all));
    return change_time(status) + ' ' + std::to_string(digest);
  } catch (const std::system_error&) {
    return "unreadable";
  }
}

// Changes when a certificate in one of these directories is added, replaced or removed. A context
// keeps each certificate that it has found there, so it must not be shared after such a change.
std::string version_of_directories(const std::string& list) {
  std::string version = list;
  for (std::string_view rest = list; !rest.empty();) {
    const std::string directory(util::take_word(rest, ':'));
    // A directory that may be searched but not listed has only this time.
    struct stat status {};
    ::stat(directory.c_str(), &status);
    version += ' ' + change_time(status);
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
      const std::string name = entry->path().filename();
      if (is_hash_name(name)) version += ' ' + name + ' ' + version_of_file(entry->path());
    }
  }
  return version;
}

class pem_file {
 public:
  explicit pem_file(const tls_files::file& of) : name_(of.name), text_(of.text) {}

  bool contains(std::string_view part) const { return text_.contains(part); }

  owned<BIO> open() const {
    owned<BIO> bio(BIO_new_mem_buf(text_.data(), static_cast<int>(text_.size())), BIO_free_all);
    if (bio == nullptr) throw std::bad_alloc();
    return bio;
  }

  [[noreturn]] void reject(const std::string& why) const {
    throw misconfigured("the " + name_ + " cannot be used: " + why);
  }

  // Rejects the file with OpenSSL's reason if a call has failed.
  void check(bool succeeded) const {
    if (succeeded) return;
    const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
    reject(reason != nullptr ? reason : "unknown error");
  }

  template <class Use>
  void for_each_certificate(Use use) const {
    const owned<pem_items> items(
        PEM_X509_INFO_read_bio(open().get(), nullptr, refuse_passphrase, nullptr),
        [](pem_items* all) { sk_X509_INFO_pop_free(all, X509_INFO_free); });
    if (items == nullptr) reject("its PEM data is damaged or incomplete");
    bool is_first = true;
    for (int i = 0; i < sk_X509_INFO_num(items.get()); ++i) {
      X509* const certificate = sk_X509_INFO_value(items.get(), i)->x509;
      if (certificate == nullptr) continue;
      check(use(certificate, is_first));
      is_first = false;
    }
    if (is_first) reject("it contains no certificate in PEM format");
  }

 private:
  const std::string& name_;
  const std::string& text_;
};

owned<EVP_PKEY> parse_key(const pem_file& file) {
  owned<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(file.open().get(), nullptr, refuse_passphrase, nullptr),
      EVP_PKEY_free);
  if (key == nullptr) {
    file.reject(file.contains("ENCRYPTED") ? "the private key has a passphrase"
                                           : "it contains no valid private key in PEM format");
  }
  return key;
}

void load_key(SSL_CTX& to, const pem_file& file) {
  const owned<EVP_PKEY> key = parse_key(file);
  if (X509_check_private_key(SSL_CTX_get0_certificate(&to), key.get()) != 1) {
    file.reject("the private key does not match the certificate");
  }
  file.check(SSL_CTX_use_PrivateKey(&to, key.get()) == 1);
}

// OpenSSL would otherwise do this in the first handshake, when threads already share the
// certificate, and ThreadSanitizer reports that as a race. A faulty one still fails only its chain.
void decode_extensions(X509* certificate) {
  ERR_set_mark();
  X509_check_purpose(certificate, -1, 0);
  ERR_pop_to_mark();
}

}  // namespace

tls_files::tls_files(const tls_options& o, const tls_files* earlier)
    : verifies(o.verify), trusts_system(o.ca_file.empty() && o.verify) {
  std::string trust_fault;
  const bool had_trusted = earlier != nullptr && !earlier->trusted.name.empty();
  if (trusts_system) {
    directory_version = version_of_directories(
        system_path(X509_get_default_cert_dir_env(), X509_get_default_cert_dir()));
    try {
      trusted =
          read_pem("trust store",
                   system_path(X509_get_default_cert_file_env(), X509_get_default_cert_file()),
                   had_trusted ? &trust_fault : nullptr);
    } catch (const misconfigured&) {
      // Some systems have only the directory.
    }
  } else {
    trusted = read_pem("CA file", o.ca_file, had_trusted ? &trust_fault : nullptr);
  }
  std::string* const own_fault = earlier != nullptr ? &file_fault : nullptr;
  certificate = read_pem("certificate", o.certificate_file, own_fault);
  key = read_pem("key", o.key_file, own_fault);
  if (earlier == nullptr) return;
  if (!file_fault.empty()) {
    unused_certificate = std::exchange(certificate, earlier->certificate);
    unused_key = std::exchange(key, earlier->key);
  }
  if (!trust_fault.empty()) {
    trusted = earlier->trusted;
    file_fault += (file_fault.empty() ? "" : ", and ") + trust_fault;
  }
}

void tls_files::load_into(SSL_CTX& to) const {
  if (trusts_system) SSL_CTX_set_default_verify_dir(&to);
  try {
    if (!trusted.name.empty()) {
      pem_file(trusted).for_each_certificate([&](X509* one, bool /*is_first*/) {
        decode_extensions(one);
        return X509_STORE_add_cert(SSL_CTX_get_cert_store(&to), one) == 1;
      });
    }
  } catch (const misconfigured&) {
    if (!trusts_system) throw;
  }
  if (!unused_key.name.empty()) parse_key(pem_file(unused_key));
  if (!unused_certificate.name.empty())
    pem_file(unused_certificate).for_each_certificate([](X509*, bool) { return true; });
  if (certificate.name.empty()) return;
  const pem_file own(certificate);
  own.for_each_certificate([&](X509* one, bool is_first) {
    if (is_first) return SSL_CTX_use_certificate(&to, one) == 1;
    return SSL_CTX_ctrl(&to, SSL_CTRL_CHAIN_CERT, 1, one) == 1;
  });
  if (!key.name.empty()) {
    load_key(to, pem_file(key));
  } else if (own.contains("PRIVATE KEY-----")) {
    load_key(to, own);
  } else {
    own.reject("its private key is missing: give it with --tls-key or tls_options::key_file");
  }
}

}  // namespace redlock::platform::uv
