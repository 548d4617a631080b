// Reads and loads the PEM files of tls_options. Only in builds with OpenSSL.

#ifndef REDLOCK_LIB_PLATFORM_UV_TLS_FILES_H
#define REDLOCK_LIB_PLATFORM_UV_TLS_FILES_H

#include <cstdint>
#include <string>

#include "redlock/options.h"

struct ssl_ctx_st;

namespace redlock::platform::uv {

// The contents of all files that a TLS context is made from. Equal contents give equal contexts.
struct tls_files {
  // Reads the files that `o` names, or the system's. Calls nothing that locks OpenSSL. Blocks like
  // read_input_file(). Throws misconfigured with a message that names the file and the cause.
  //
  // A file that cannot be opened gets its text from `earlier`, unless that is null.
  tls_files(const tls_options& o, const tls_files* earlier);

  // Loads the contents into a context. Throws misconfigured, as the constructor does.
  void load_into(ssl_ctx_st& to) const;

  friend bool operator==(const tls_files&, const tls_files&) = default;

  struct file {
    std::string name;  // with its role, for messages; empty if there is none
    std::string text;

    friend bool operator==(const file&, const file&) = default;
  };
  bool verifies;
  file trusted, certificate, key;
  // A certificate needs its own key, so both get their earlier texts if one cannot be opened. These
  // are the present texts then, which must still be valid.
  file unused_certificate, unused_key;
  std::string file_fault;  // Why an earlier text is used; empty if none is.
  // The system also has a directory, from which OpenSSL reads certificates when it needs them.
  bool trusts_system = false;
  std::string directory_version;
};

}  // namespace redlock::platform::uv

#endif  // REDLOCK_LIB_PLATFORM_UV_TLS_FILES_H
