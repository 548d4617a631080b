// What doctor says of witnesses that could go back to an earlier master.

#include <filesystem>

#include "support/deployments.h"
#include "tool/run_tool.h"

namespace redlock::live {
namespace {

outcome patient_doctor(const std::string& uri, const std::string& flags = "") {
  return tool(uri, "doctor --connect-timeout 10s --node-timeout 4s " + flags);
}

outcome rewriting_doctor(const std::string& uri, const std::string& flags = "") {
  return patient_doctor(uri, "--rewrite-sentinel-files " + flags);
}

TEST(a_sentinel, is_not_asked_to_rewrite_its_file_by_default) {
  sentinel_group group({.replicas = 0});
  group.skip_guard();
  // A rewrite fails without the directory, which doctor would report as unsafe.
  const auto directory = std::filesystem::path(group.sentinels()[1]->socket_path()).parent_path();
  const std::string hidden = directory.string() + ".hidden";
  std::filesystem::rename(directory, hidden);
  EXPECT_TRUE(patient_doctor(group.uri()).is(0, {"--rewrite-sentinel-files checks it"}));
  std::filesystem::rename(hidden, directory);
}

TEST(a_sentinel_that_cannot_save_its_file, is_unsafe_and_a_denied_check_is_only_noted) {
  sentinel_group group({.replicas = 0});
  group.skip_guard();
  const std::string unknown = "That is unknown for ";
  member& sentinel = group.sentinels()[1];
  if (sentinel->info("server", "redis_version").starts_with("6.")) {
    EXPECT_TRUE(rewriting_doctor(group.uri()).is(0, {unknown, "before Redis 7.0"}));
    return;
  }
  const outcome healthy = rewriting_doctor(group.uri());
  EXPECT_TRUE(healthy.is(0));
  EXPECT_FALSE(healthy.says(unknown)) << healthy.text;

  // Permissions do not stop root, but a missing directory does.
  const auto directory = std::filesystem::path(sentinel->socket_path()).parent_path();
  const std::string hidden = directory.string() + ".hidden";
  std::filesystem::rename(directory, hidden);
  const std::string finding =
      R"("severity":"unsafe","finding":"sentinel_file","node":")" + sentinel.address();
  EXPECT_TRUE(rewriting_doctor(group.uri(), "--json").is(1, {finding}));
  std::filesystem::rename(hidden, directory);

  sentinel->require({"ACL", "SETUSER", "default", "-sentinel|flushconfig"});
  EXPECT_TRUE(rewriting_doctor(group.uri())
                  .is(0, {unknown + sentinel.address() + ":", "needs +sentinel|flushconfig"}));
}

TEST(an_old_cluster, is_noted_with_its_replicas_and_changes_no_exit_code) {
  cluster nodes({.replicas = 1});
  nodes.skip_guard();
  const std::string valkey = nodes[0]->info("server", "valkey_version");
  const bool is_old = valkey.empty() || valkey.starts_with("7.") || valkey.starts_with("8.") ||
                      valkey.starts_with("9.0.");
  const outcome verdict = patient_doctor(nodes.uri(1));
  EXPECT_TRUE(verdict.is(0));
  const std::size_t note = verdict.text.find("a late message can undo a failover");
  ASSERT_EQ(note != std::string::npos, is_old) << verdict.text;
  if (!is_old) return;
  for (member& one : nodes) EXPECT_NE(verdict.text.find(one.address(), note), std::string::npos);
}

}  // namespace
}  // namespace redlock::live
