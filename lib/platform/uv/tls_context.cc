// Makes TLS contexts, and shares them: parsing the system's trust store takes 0.1 s.

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <atomic>
#include <mutex>
#include <new>
#include <stdexcept>
#include <vector>

#include "platform/uv/process_gate.h"
#include "platform/uv/resolver.h"
#include "platform/uv/tls.h"
#include "platform/uv/tls_files.h"

namespace redlock::platform::uv {
namespace {

// A program that exports its own OpenSSL, or a fork of it, takes over our calls.
void check_openssl() {
  constexpr int major_shift = 28;
  if (OpenSSL_version_num() >> major_shift == OPENSSL_VERSION_NUMBER >> major_shift) return;
  throw misconfigured("redlock was built with " OPENSSL_VERSION_TEXT ", but this process uses " +
                      std::string(OpenSSL_version(OPENSSL_VERSION)));
}

// The usual cause is an openssl.cnf that leaves no cipher, or names a missing provider.
[[noreturn]] void throw_setup_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  throw std::runtime_error(std::string("OpenSSL cannot be set up: ") +
                           (reason != nullptr ? reason : "unknown error"));
}

// For a context that must not be freed, since OpenSSL may be cleaning up. A leak checker would
// otherwise fail the exiting process.
void keep_reachable(SSL_CTX* abandoned) noexcept {
  struct entry {
    SSL_CTX* kept;
    const entry* next;
  };
  static std::atomic<const entry*> newest = nullptr;
  if (auto* const added = new (std::nothrow) entry{abandoned, nullptr}) {
    added->next = newest.exchange(added);
  }
}

struct context {
  explicit context(tls_files from) : files(std::move(from)) {
    check_openssl();
    // The threads that read certificate files may still run at exit, so OpenSSL must not clean up
    // then.
    OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
    ERR_clear_error();
    made.reset(SSL_CTX_new(TLS_client_method()));
    if (made == nullptr) throw_setup_error();
    SSL_CTX& to = *made;
    // The machine's openssl.cnf may demand more.
    if (SSL_CTX_get_min_proto_version(&to) < TLS1_2_VERSION)
      SSL_CTX_set_min_proto_version(&to, TLS1_2_VERSION);
    SSL_CTX_set_options(&to, SSL_OP_NO_RENEGOTIATION);
    // After a partial write, the rest is passed again, and its buffer may have moved by then.
    SSL_CTX_set_mode(&to, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_verify(&to, files.verifies ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
    // A trusted certificate need not be a root: it may be an intermediate, or the server's own.
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(&to), X509_V_FLAG_PARTIAL_CHAIN);
    files.load_into(to);
  }

  struct deleter {
    void operator()(SSL_CTX* c) const noexcept {
      const process_gate gate(gate_section::tls_session);
      is_exiting() ? keep_reachable(c) : SSL_CTX_free(c);
    }
  };
  const tls_files files;
  std::unique_ptr<SSL_CTX, deleter> made;
};

// OpenSSL would free a thread's state when it ends, under a lock and outside the process_gate.
struct thread_cleanup {
  ~thread_cleanup() { OPENSSL_thread_stop(); }
};

std::shared_ptr<context> context_for(tls_files files) {
  const process_gate gate(gate_section::setup);
  struct registry {
    std::mutex mutex;  // held while parsing, so that other connections wait for the result
    std::vector<std::weak_ptr<context>> contexts;
  };
  static auto* const all = new registry;  // never destroyed: readers may still run at exit
  const std::lock_guard lock(all->mutex);
  std::erase_if(all->contexts, [](const auto& one) { return one.expired(); });
  for (const auto& one : all->contexts) {
    std::shared_ptr<context> known = one.lock();
    if (known != nullptr && known->files == files) return known;
  }
  if (is_exiting()) throw std::runtime_error("the process is exiting");
  const thread_cleanup cleanup;
  auto added = std::make_shared<context>(std::move(files));
  all->contexts.push_back(added);
  return added;
}

}  // namespace

certificates read_certificates(const tls_options& o, last_read<tls_files>* last,
                               std::string* file_fault) {
  const auto earlier = last != nullptr ? last->get() : nullptr;
  const std::shared_ptr<context> found = context_for(tls_files(o, earlier.get()));
  if (file_fault != nullptr) *file_fault = found->files.file_fault;
  if (last != nullptr) last->set({found, &found->files});
  return {found, found->made.get()};
}

}  // namespace redlock::platform::uv
