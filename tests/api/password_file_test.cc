// Passwords that stand in a file.

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>
#include <stdexcept>
#include <string>

#include "api/config/access.h"

namespace redlock::detail {
namespace {

class password_file : public testing::Test {
 protected:
  password_file() : path_(testing::TempDir() + "password_file." + std::to_string(::getpid())) {}
  ~password_file() override { std::remove(path_.c_str()); }

  void write(const std::string& text) const { std::ofstream(path_, std::ios::binary) << text; }
  [[nodiscard]] std::string error() const {
    try {
      static_cast<void>(read_password(path_));
    } catch (const std::runtime_error& e) {
      return e.what();
    }
    return "none";
  }

  const std::string path_;
};

TEST_F(password_file, gives_its_first_line) {
  for (const char* text : {"s3cret", "s3cret\n", "s3cret\r\n", "s3cret\nmore\n"}) {
    write(text);
    EXPECT_EQ(read_password(path_), "s3cret");
  }
  write(" any bytes: \t\xff ");
  EXPECT_EQ(read_password(path_), " any bytes: \t\xff ");
  write(std::string(4096, 'x') + "\n");
  EXPECT_EQ(read_password(path_).size(), 4096U);
}

TEST_F(password_file, says_what_is_wrong_with_it_and_never_what_is_in_it) {
  EXPECT_EQ(error(), "the password file " + path_ + " cannot be read: No such file or directory");
  write("");
  EXPECT_EQ(error(), "the password file " + path_ + " is empty");
  write("\ns3cret");
  EXPECT_EQ(error(), "the password file " + path_ + " has a first line that is empty");
  write(std::string(4097, 'x'));
  EXPECT_EQ(error(), "the password file " + path_ + " has a line of more than 4,096 bytes");
}

TEST_F(password_file, may_have_a_byte_order_mark_or_be_utf16) {
  using namespace std::string_literals;
  for (const std::string& text :
       {"\uFEFFpä€\U0001F511\r\n"s, "\xFF\xFEp\0\xE4\0\xAC\x20\x3D\xD8\x11\xDD\r\0\n\0"s,
        "\xFE\xFF\0p\0\xE4\x20\xAC\xD8\x3D\xDD\x11"s}) {
    write(text);
    EXPECT_EQ(read_password(path_), "pä€\U0001F511");
  }
}

TEST_F(password_file, in_utf16_keeps_what_a_path_would_lose) {
  using namespace std::string_literals;
  write("\xFF\xFE/\0/\0.\0/\0\\\0/\0"s);
  EXPECT_EQ(read_password(path_), "//./\\/");
}

TEST_F(password_file, is_taken_as_bytes_if_it_is_no_valid_utf16) {
  for (const std::string text : {"\xFF\xFEodd", "\xFF\xFEpq\x3D\xD8", "\xFF\xFE\x3D\xD8pq",
                                 "\xFF\xFE\x11\xDDpq", "\xFE\xFF\xD8\x3D\xD8\x3D"}) {
    write(text);
    EXPECT_EQ(read_password(path_), text);
  }
}

TEST_F(password_file, may_be_a_named_pipe_whose_latest_text_is_remembered) {
  const std::string fifo = path_ + ".fifo";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  for (const std::string password : {"old", "new"}) {
    const int writer = ::open(fifo.c_str(), O_RDWR);
    ASSERT_EQ(::write(writer, (password + "\n").data(), 4), 4);
    EXPECT_EQ(read_password(fifo), password);
    ::close(writer);
    EXPECT_EQ(read_password(fifo), password);
  }
  std::remove(fifo.c_str());
  EXPECT_EQ(read_password(fifo), "new");
}

TEST_F(password_file, is_not_named_if_its_path_is_a_key) {
  for (const char* key : {"0.\x02\x01 s3cret", R"({"kty":"EC","d":"s3cret"})",
                          "-----BEGIN EC PRIVATE KEY-----\ns3cret"}) {
    try {
      ADD_FAILURE() << read_password(key);
    } catch (const std::runtime_error& e) {
      EXPECT_EQ(std::string(e.what()).find("s3cret"), std::string::npos) << e.what();
    }
  }
}

TEST_F(password_file, may_be_no_file) {
  EXPECT_THROW(static_cast<void>(read_password(testing::TempDir())), std::runtime_error);
}

}  // namespace
}  // namespace redlock::detail
