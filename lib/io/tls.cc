// OpenSSL reads and writes through our own socket functions, which never raise SIGPIPE.

#include "io/tls.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <cerrno>
#include <system_error>

#include "io/resolver.h"

namespace redlock::io {
namespace {

// What the socket said last, for OpenSSL does not pass it on.
struct wire {
  stream* over = nullptr;
  int error = 0;
};

int finish(BIO* bio, std::ptrdiff_t count, void (*retry)(BIO*)) noexcept {
  static_cast<wire*>(BIO_get_data(bio))->error = count < 0 ? static_cast<int>(-count) : 0;
  BIO_clear_retry_flags(bio);
  if (count == -EAGAIN) retry(bio);
  return count < 0 ? -1 : static_cast<int>(count);
}

int write_some(BIO* bio, const char* bytes, int count) noexcept {
  stream& to = *static_cast<wire*>(BIO_get_data(bio))->over;
  return finish(bio, to.send({bytes, static_cast<std::size_t>(count)}),
                [](BIO* b) { BIO_set_retry_write(b); });
}

int read_some(BIO* bio, char* into, int count) noexcept {
  stream& from = *static_cast<wire*>(BIO_get_data(bio))->over;
  return finish(bio, from.receive({into, static_cast<std::size_t>(count)}),
                [](BIO* b) { BIO_set_retry_read(b); });
}

long control(BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) noexcept {
  return command == BIO_CTRL_FLUSH ? 1 : 0;  // there is nothing to flush
}

BIO_METHOD* socket_method() {
  static BIO_METHOD* const made = [] {
    BIO_METHOD* const m = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "redlock");
    if (m == nullptr) throw std::bad_alloc();
    BIO_meth_set_write(m, write_some);
    BIO_meth_set_read(m, read_some);
    BIO_meth_set_ctrl(m, control);
    return m;
  }();
  return made;
}

std::string text_of(unsigned long error) {
  if (ERR_GET_LIB(error) == ERR_LIB_SYS)
    return std::generic_category().message(ERR_GET_REASON(error));
  const char* const text = ERR_reason_error_string(error);
  return text != nullptr ? text : "unknown error";
}

[[noreturn]] void reject(const std::string& what, const std::string& file) {
  throw misconfigured("the " + what + " " + file +
                      " cannot be used: " + text_of(ERR_peek_last_error()));
}

// [OpenSSL 1.1.1 takes 10.0.0.5.example.com for an address, too.]
bool is_address(const std::string& host) noexcept {
  in6_addr bytes;
  return ::inet_pton(AF_INET, host.c_str(), &bytes) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &bytes) == 1;
}

// OpenSSL would ask on the terminal.
int refuse_passphrase(char*, int, int, void*) noexcept { return -1; }

void load_own(SSL_CTX& to, const tls_options& o) {
  if (SSL_CTX_use_certificate_chain_file(&to, o.certificate_file.c_str()) != 1) {
    reject("certificate", o.certificate_file);
  }
  const std::string& key = o.key_file.empty() ? o.certificate_file : o.key_file;
  if (SSL_CTX_use_PrivateKey_file(&to, key.c_str(), SSL_FILETYPE_PEM) != 1) reject("key", key);
}

// The alerts by which a server says that it does not take our certificate, or misses it.
bool is_about_our_certificate(int reason) noexcept {
  for (const int alert :
       {SSL_AD_BAD_CERTIFICATE, SSL_AD_UNSUPPORTED_CERTIFICATE, SSL_AD_CERTIFICATE_REVOKED,
        SSL_AD_CERTIFICATE_EXPIRED, SSL_AD_CERTIFICATE_UNKNOWN, SSL_AD_UNKNOWN_CA,
        SSL_AD_CERTIFICATE_REQUIRED}) {
    if (reason == SSL_AD_REASON_OFFSET + alert) return true;
  }
  return false;
}

// The alerts that mean that the two sides' settings do not match. Any other alert may come from an
// overloaded server, a restarting proxy or a damaged record, and the next connection may work.
bool is_about_settings(int reason) noexcept {
  for (const int alert :
       {SSL_AD_HANDSHAKE_FAILURE, SSL_AD_PROTOCOL_VERSION, SSL_AD_INSUFFICIENT_SECURITY,
        SSL_AD_ACCESS_DENIED, SSL_AD_UNRECOGNIZED_NAME, SSL_AD_MISSING_EXTENSION,
        SSL_AD_NO_APPLICATION_PROTOCOL}) {
    if (reason == SSL_AD_REASON_OFFSET + alert) return true;
  }
  return false;
}

refusal explain(const SSL& session, unsigned long error) {
  const int reason = ERR_GET_REASON(error);
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
    const char* const why = X509_verify_cert_error_string(SSL_get_verify_result(&session));
    return {std::string("TLS: the server's certificate is refused: ") + why, answer::denied};
  }
  const bool has_spoken_tls = SSL_get_current_cipher(&session) != nullptr;
  if (reason == SSL_R_WRONG_VERSION_NUMBER && !has_spoken_tls) {
    return {"TLS: the server does not speak it on this port", answer::denied};
  }
  const bool rejects_our_signature = reason == SSL_AD_REASON_OFFSET + SSL_AD_DECRYPT_ERROR &&
                                     SSL_get_certificate(&session) != nullptr;
  if (is_about_our_certificate(reason) || rejects_our_signature) {
    return {"TLS: the server wants another client certificate: " + text_of(error), answer::denied};
  }
  return {"TLS: " + text_of(error),
          is_about_settings(reason) ? answer::denied : answer::unreachable};
}

}  // namespace

struct tls_session::parts {
  struct deleter {
    void operator()(SSL* s) const noexcept { SSL_free(s); }
  };
  wire socket;
  std::unique_ptr<SSL, deleter> session;
};

bool has_tls() noexcept { return true; }

certificates read_certificates(const tls_options& o) {
  // Nobody waits for the threads that read files, so OpenSSL must not be taken away at exit.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  ERR_clear_error();
  certificates made(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (made == nullptr) throw std::bad_alloc();
  SSL_CTX& to = *made;
  SSL_CTX_set_min_proto_version(&to, TLS1_2_VERSION);
  SSL_CTX_set_options(&to, SSL_OP_NO_RENEGOTIATION);
  // What the socket did not take is passed again, from wherever it is by then.
  SSL_CTX_set_mode(&to, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_default_passwd_cb(&to, refuse_passphrase);
  SSL_CTX_set_verify(&to, o.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  if (!o.ca_file.empty()) {
    if (SSL_CTX_load_verify_locations(&to, o.ca_file.c_str(), nullptr) != 1) {
      reject("CA file", o.ca_file);
    }
  } else if (o.verify) {  // the system's are many, and read for every connection
    SSL_CTX_set_default_verify_paths(&to);
  }
  if (!o.certificate_file.empty()) load_own(to, o);
  return made;
}

tls_session::tls_session(const security& s, stream& over) : parts_(std::make_unique<parts>()) {
  parts_->socket.over = &over;
  parts_->session.reset(SSL_new(s.with.get()));
  BIO* const bio = BIO_new(socket_method());
  SSL* const session = parts_->session.get();
  if (session == nullptr || bio == nullptr) throw std::bad_alloc();
  BIO_set_data(bio, &parts_->socket);
  BIO_set_init(bio, 1);
  SSL_set_bio(session, bio, bio);
  SSL_set_connect_state(session);
  X509_VERIFY_PARAM* const expected = SSL_get0_param(session);
  if (is_address(s.server)) {
    if (X509_VERIFY_PARAM_set1_ip_asc(expected, s.server.c_str()) != 1) throw std::bad_alloc();
  } else {
    X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    if (X509_VERIFY_PARAM_set1_host(expected, s.server.data(), s.server.size()) != 1) {
      throw std::bad_alloc();  // any name would do
    }
    std::string name = s.server;  // what follows is a macro's content, less a cast
    SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
  }
}

tls_session::~tls_session() = default;

tls_session::handshake tls_session::shake_hands() noexcept {
  ERR_clear_error();
  const int code = SSL_do_handshake(parts_->session.get());
  if (code == 1) return handshake::done;
  const bool writes = SSL_get_error(parts_->session.get(), code) == SSL_ERROR_WANT_WRITE;
  const std::ptrdiff_t how = outcome(code);
  if (how == -EAGAIN) return writes ? handshake::writes : handshake::reads;
  if (how == 0) {
    error_ = {"TLS: the server closed the connection"};
  } else if (how != -EPROTO) {
    error_ = {"TLS: " + std::generic_category().message(static_cast<int>(-how))};
  }
  return handshake::failed;
}

std::ptrdiff_t tls_session::send(std::string_view bytes) noexcept {
  ERR_clear_error();
  std::size_t sent = 0;
  const int code = SSL_write_ex(parts_->session.get(), bytes.data(), bytes.size(), &sent);
  if (code == 1) return static_cast<std::ptrdiff_t>(sent);
  const bool writes = SSL_get_error(parts_->session.get(), code) == SSL_ERROR_WANT_WRITE;
  const std::ptrdiff_t how = outcome(code);
  // It has tried to read: half a message of the handshake, or the end of the stream. No server that
  // means well makes it; to wait for it would be to spin on a socket that can be written.
  return how == 0 || (how == -EAGAIN && !writes) ? -EPIPE : how;
}

std::ptrdiff_t tls_session::receive(std::span<char> into) noexcept {
  ERR_clear_error();
  std::size_t got = 0;
  const int code = SSL_read_ex(parts_->session.get(), into.data(), into.size(), &got);
  return code == 1 ? static_cast<std::ptrdiff_t>(got) : outcome(code);
}

// Of a call that has not done what it was to do, as stream would tell it.
std::ptrdiff_t tls_session::outcome(int code) noexcept {
  switch (SSL_get_error(parts_->session.get(), code)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
      return -EAGAIN;
    case SSL_ERROR_ZERO_RETURN:
      return 0;
    case SSL_ERROR_SYSCALL:
      return -parts_->socket.error;
    default:
      error_ = explain(*parts_->session, ERR_peek_last_error());
      return -EPROTO;
  }
}

}  // namespace redlock::io
