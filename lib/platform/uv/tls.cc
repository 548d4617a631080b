// OpenSSL reads and writes through our own socket functions, which never raise SIGPIPE.

#include "platform/uv/tls.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <memory>
#include <system_error>

#include "platform/uv/process_gate.h"
#include "util/user_input.h"

namespace redlock::platform::uv {

// Keeps the socket's last result, since OpenSSL does not pass it on.
struct tls_wire {
  stream_socket* over = nullptr;
  int error = 0;
};

namespace {

int finish(BIO* bio, std::ptrdiff_t count, void (*retry)(BIO*)) noexcept {
  static_cast<tls_wire*>(BIO_get_data(bio))->error = count < 0 ? static_cast<int>(-count) : 0;
  BIO_clear_retry_flags(bio);
  if (count == -EAGAIN) retry(bio);
  return count < 0 ? -1 : static_cast<int>(count);
}

int write_some(BIO* bio, const char* bytes, int count) noexcept {
  stream_socket& to = *static_cast<tls_wire*>(BIO_get_data(bio))->over;
  return finish(bio, to.send({bytes, static_cast<std::size_t>(count)}),
                [](BIO* b) { BIO_set_retry_write(b); });
}

int read_some(BIO* bio, char* into, int count) noexcept {
  stream_socket& from = *static_cast<tls_wire*>(BIO_get_data(bio))->over;
  return finish(bio, from.receive({into, static_cast<std::size_t>(count)}),
                [](BIO* b) { BIO_set_retry_read(b); });
}

long control(BIO* /*bio*/, int command, long /*number*/, void* /*pointer*/) noexcept {
  return command == BIO_CTRL_FLUSH ? 1 : 0;  // there is nothing to flush
}

using bio_method = std::unique_ptr<BIO_METHOD, void (*)(BIO_METHOD*)>;

// The method reserves no type index: a process has only 127, and a plug-in would use one up each
// time it is loaded. Returns null on failure.
bio_method socket_method() {
  bio_method made(BIO_meth_new(BIO_TYPE_SOURCE_SINK, "redlock"), BIO_meth_free);
  if (made == nullptr) return made;
  BIO_meth_set_write(made.get(), write_some);
  BIO_meth_set_read(made.get(), read_some);
  BIO_meth_set_ctrl(made.get(), control);
  return made;
}

std::string text_of(unsigned long error) {
  if (ERR_GET_LIB(error) == ERR_LIB_SYS)
    return std::generic_category().message(ERR_GET_REASON(error));
  const char* const text = ERR_reason_error_string(error);
  return text != nullptr ? text : "unknown error";
}

constexpr int server_name_slot = 0;  // the application's slot in a session's extra data

bool is_name_mismatch(long result) noexcept {
  return result == X509_V_ERR_HOSTNAME_MISMATCH || result == X509_V_ERR_IP_ADDRESS_MISMATCH;
}

// Overrules only a name mismatch. OpenSSL then goes on to check signatures and dates.
int verify_name(int is_valid, X509_STORE_CTX* check) noexcept {
  if (is_valid == 1) return 1;
  if (!is_name_mismatch(X509_STORE_CTX_get_error(check))) return 0;
  const auto* session =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  const auto* expected = static_cast<security*>(SSL_get_ex_data(session, server_name_slot));
  const auto has = [check](const std::string& name) {
    return certificate_has_name(*X509_STORE_CTX_get0_cert(check), name);
  };
  if (std::ranges::none_of(expected->names, has)) return 0;
  X509_STORE_CTX_set_error(check, X509_V_OK);
  return 1;
}

// The alerts with which a server says that the client's certificate is unacceptable or missing.
constexpr std::array certificate_alerts{SSL_AD_BAD_CERTIFICATE,     SSL_AD_UNSUPPORTED_CERTIFICATE,
                                        SSL_AD_CERTIFICATE_REVOKED, SSL_AD_CERTIFICATE_EXPIRED,
                                        SSL_AD_CERTIFICATE_UNKNOWN, SSL_AD_UNKNOWN_CA,
                                        SSL_AD_CERTIFICATE_REQUIRED};

// The alerts that mean that the two sides' settings do not match. Any other alert may come from an
// overloaded server, a restarting proxy or a damaged record, and the next connection may work.
constexpr std::array settings_alerts{SSL_AD_HANDSHAKE_FAILURE,      SSL_AD_PROTOCOL_VERSION,
                                     SSL_AD_INSUFFICIENT_SECURITY,  SSL_AD_ACCESS_DENIED,
                                     SSL_AD_UNRECOGNIZED_NAME,      SSL_AD_MISSING_EXTENSION,
                                     SSL_AD_NO_APPLICATION_PROTOCOL};

stream_error explain(const SSL& session, unsigned long error) {
  const int reason = ERR_GET_REASON(error);
  if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
    const long result = SSL_get_verify_result(&session);
    std::string why = "TLS: the server's certificate is refused: ";
    why += X509_verify_cert_error_string(result);
    if (is_name_mismatch(result)) {
      const auto& expected = *static_cast<security*>(SSL_get_ex_data(&session, server_name_slot));
      for (const std::string& name : expected.names) {
        why.append(&name == expected.names.data() ? ", expected " : " or ").append(name);
      }
      why += expected.advice;
    }
    return {std::move(why), true, true};
  }
  const bool has_spoken_tls = SSL_get_current_cipher(&session) != nullptr;
  if (reason == SSL_R_WRONG_VERSION_NUMBER && !has_spoken_tls) {
    return {"TLS: the server does not speak it on this port", true};
  }
  const int alert = reason - SSL_AD_REASON_OFFSET;
  const bool rejects_our_signature =
      alert == SSL_AD_DECRYPT_ERROR && SSL_get_certificate(&session) != nullptr;
  if (std::ranges::count(certificate_alerts, alert) > 0 || rejects_our_signature) {
    return {"TLS: the server wants another client certificate: " + text_of(error), true, true};
  }
  const std::string said = text_of(error);  // in OpenSSL's words
  return {"TLS: " + said, std::ranges::count(settings_alerts, alert) > 0,
          said.contains("certificate")};
}

// Names are compared with their lengths, so a zero byte in a certificate cannot shorten one.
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

// Makes the handshake compare the certificate with the canonical `name`. Returns false if OpenSSL
// would not, and so accept a certificate for any name.
bool require_name(SSL& session, const std::string& name) noexcept {
  if (name.empty()) return false;
  X509_VERIFY_PARAM* const expected = SSL_get0_param(&session);
  if (is_ip_address(name)) return X509_VERIFY_PARAM_set1_ip_asc(expected, name.c_str()) == 1;
#if OPENSSL_VERSION_NUMBER >= 0x40000000L
  // By default, OpenSSL 4 takes only well-formed host names. Certificates also have others, such as
  // "*.example.com", "Redis Server" or "a", which OpenSSL 3 compares like any name.
  X509_VERIFY_PARAM_set1_host_input_validation(expected,
                                               [](const char*, std::size_t) { return 1; });
#endif
  X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  return X509_VERIFY_PARAM_set1_host(expected, name.data(), name.size()) == 1;
}

std::optional<std::chrono::sys_seconds> certificate_time(const ASN1_TIME* time) noexcept {
  std::tm t{};
  if (ASN1_TIME_to_tm(time, &t) != 1) return {};
  const std::chrono::sys_days day =
      std::chrono::year{t.tm_year + 1900} / (t.tm_mon + 1) / t.tm_mday;
  return day + std::chrono::seconds{(t.tm_hour * 60 + t.tm_min) * 60 + t.tm_sec};
}

// Both arguments may be null.
std::optional<certificate_dates> first_to_expire(const X509* leaf,
                                                 const STACK_OF(X509) * chain) noexcept {
  std::optional<certificate_dates> first;
  const auto consider = [&first](const X509* one) {
    const auto start = certificate_time(X509_get0_notBefore(one));
    const auto expiry = certificate_time(X509_get0_notAfter(one));
    if (start && expiry && (!first || *expiry < first->expiry)) first = {*start, *expiry};
  };
  if (leaf != nullptr) consider(leaf);
  for (int i = 0; i < sk_X509_num(chain); ++i) consider(sk_X509_value(chain, i));
  return first;
}

}  // namespace

struct tls_session::parts {
  struct deleter {
    void operator()(SSL* s) const noexcept { SSL_free(s); }
  };

  // Creates `session` on top of `socket`. Returns false if OpenSSL fails.
  [[nodiscard]] bool open(SSL_CTX* context) noexcept {
    session.reset(SSL_new(context));
    BIO* const bio = session != nullptr && method != nullptr ? BIO_new(method.get()) : nullptr;
    if (bio == nullptr) return false;
    BIO_set_data(bio, &socket);
    BIO_set_init(bio, 1);
    SSL_set_bio(session.get(), bio, bio);
    SSL_set_connect_state(session.get());
    SSL_set_verify(session.get(), SSL_get_verify_mode(session.get()), verify_name);
    return SSL_set_ex_data(session.get(), server_name_slot, &expected) == 1;
  }

  tls_wire socket;
  bio_method method = socket_method();
  security expected;
  std::unique_ptr<SSL, deleter> session;  // null if the session could not be set up
};

bool has_tls() noexcept { return true; }

tls_session::tls_session(const security& s, stream_socket& over) {
  const process_gate gate(gate_section::tls_session);
  parts_ = std::make_unique<parts>();
  parts_->socket.over = &over;
  parts_->expected = {.names = s.names, .advice = s.advice};
  for (std::string& one : parts_->expected.names) one = canonical_server_name(one);
  std::string& name = parts_->expected.names.at(0);
  ERR_clear_error();
  if (!parts_->open(s.with.get())) {
    error_ = {"TLS: OpenSSL cannot start a session: " + text_of(ERR_peek_last_error())};
    parts_->session.reset();
  } else if (SSL_get_verify_mode(parts_->session.get()) != SSL_VERIFY_NONE &&
             !require_name(*parts_->session, name)) {
    error_ = {"TLS: OpenSSL cannot check a certificate for the name '" + name + "'", true, true};
    parts_->session.reset();
  } else if (!is_ip_address(name)) {
    // This is SSL_set_tlsext_host_name() without its C cast. A name that it refuses is not sent.
    SSL_ctrl(parts_->session.get(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
             name.data());
  }
  ERR_clear_error();
}

tls_session::~tls_session() {
  const process_gate gate(gate_section::tls_session);
  parts_.reset();
}

tls_session::handshake tls_session::shake_hands() noexcept {
  if (parts_->session == nullptr) return handshake::failed;
  const process_gate gate(gate_section::tls_session);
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
  const process_gate gate(gate_section::tls_session);
  ERR_clear_error();
  std::size_t sent = 0;
  const int code = SSL_write_ex(parts_->session.get(), bytes.data(), bytes.size(), &sent);
  if (code == 1) return static_cast<std::ptrdiff_t>(sent);
  const bool writes = SSL_get_error(parts_->session.get(), code) == SSL_ERROR_WANT_WRITE;
  const std::ptrdiff_t how = outcome(code);
  // OpenSSL has tried to read during a write: it met half a handshake message, or the end of the
  // stream. No correct server causes this, and waiting would spin on a socket that is writable. So
  // the connection counts as broken.
  return how == 0 || (how == -EAGAIN && !writes) ? -EPIPE : how;
}

std::ptrdiff_t tls_session::receive(std::span<char> into) noexcept {
  const process_gate gate(gate_section::tls_session);
  ERR_clear_error();
  std::size_t got = 0;
  const int code = SSL_read_ex(parts_->session.get(), into.data(), into.size(), &got);
  return code == 1 ? static_cast<std::ptrdiff_t>(got) : outcome(code);
}

tls_dates tls_session::dates() const noexcept {
  SSL* const session = parts_->session.get();
  if (session == nullptr) return {};
  const process_gate gate(gate_section::tls_session);
  SSL_CTX* const own = SSL_get_SSL_CTX(session);
  STACK_OF(X509)* own_chain = nullptr;
  SSL_CTX_get_extra_chain_certs(own, static_cast<void*>(&own_chain));
  const bool is_verified = SSL_get_verify_result(session) == X509_V_OK;
  return {
      .server = first_to_expire(nullptr, is_verified ? SSL_get0_verified_chain(session) : nullptr),
      .client = first_to_expire(SSL_CTX_get0_certificate(own), own_chain)};
}

// Converts the result of a failed OpenSSL call to the convention of stream_socket.
std::ptrdiff_t tls_session::outcome(int code) noexcept {
  const int kind = SSL_get_error(parts_->session.get(), code);
  const unsigned long error = ERR_peek_last_error();
  // This may be a thread of the user's, whose next SSL_get_error() would report our failure.
  ERR_clear_error();
  switch (kind) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
      return -EAGAIN;
    case SSL_ERROR_ZERO_RETURN:
      return 0;
    case SSL_ERROR_SYSCALL:
      return -parts_->socket.error;
    default:
      error_ = explain(*parts_->session, error);
      return -EPROTO;
  }
}

// This does not ask OpenSSL, whose version 1.1.1 takes 10.0.0.5.example.com for an address.
bool is_ip_address(const std::string& host) noexcept {
  in6_addr bytes;
  return ::inet_pton(AF_INET, host.c_str(), &bytes) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &bytes) == 1;
}

std::string canonical_server_name(std::string_view name) {
  std::string_view bare = util::trim_blanks(name);
  if (bare.starts_with('[') && bare.ends_with(']')) bare = bare.substr(1, bare.size() - 2);
  if (bare.contains(':')) bare = bare.substr(0, bare.find('%'));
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
