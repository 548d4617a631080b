// authority: signs certificates for the servers and clients of a test. All files are PEM.

#ifndef REDLOCK_SUPPORT_AUTHORITY_H
#define REDLOCK_SUPPORT_AUTHORITY_H

#include <chrono>
#include <memory>
#include <string>

#include "temp_dir.h"

namespace redlock::live {

class authority {
 public:
  authority();
  authority(const authority&) = delete;
  authority& operator=(const authority&) = delete;
  ~authority();

  // Its own certificate.
  [[nodiscard]] std::string file() const { return dir_.path() / "ca.pem"; }

  // The name by which OpenSSL finds that certificate in a directory. All authorities have the same.
  [[nodiscard]] std::string hash_name() const;

  // Writes NAME.pem: a certificate for these subjects ("IP:127.0.0.1,DNS:localhost"), that is valid
  // from a day ago until `left` from now, and its private key. Returns the path. What was there
  // before is replaced.
  std::string issue(const std::string& name, const std::string& subjects,
                    std::chrono::seconds left = std::chrono::days(365)) const;

 private:
  struct parts;
  temp_dir dir_;
  std::unique_ptr<parts> parts_;
};

}  // namespace redlock::live

#endif  // REDLOCK_SUPPORT_AUTHORITY_H
