// errors: what the errors of servers mean, in their own words: Redis 5 to 8, Valkey, Sentinel.

#include "protocol/errors.h"

#include <gtest/gtest.h>

#include <string>

#include "client/status_cache.h"
#include "client/stopped_clock.h"
#include "protocol/parsed.h"

namespace redlock::protocol {
namespace {

void expect_all(answer expected, std::initializer_list<std::string_view> errors) {
  for (const std::string_view error : errors) {
    EXPECT_EQ(classify_error(error), expected) << error;
  }
}

TEST(AnError, TellsAReplica) {  // D2
  expect_all(
      answer::replica,
      {"READONLY You can't write against a read only replica.",
       "READONLY You can't write against a read only slave.",
       "ERR Error running script (call to f_8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d): "
       "@user_script:19: @user_script: 19: -READONLY You can't write against a read only replica.",
       "ERR Error running script (call to f_8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d): "
       "@user_script:19: -READONLY You can't write against a read only slave.",
       "READONLY You can't write against a read only replica. script: "
       "8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d, on @user_script:19."});
}

TEST(AnError, TellsWrongAndMissingPasswords) {
  expect_all(
      answer::denied,
      {"NOAUTH Authentication required.",
       "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
       "<proto> AUTH <user> <pass> option can be used to authenticate the client and select the "
       "RESP protocol version at the same time",
       "WRONGPASS invalid username-password pair or user is disabled.",
       "WRONGPASS invalid username-password pair", "ERR invalid password",
       "ERR Client sent AUTH, but no password is set",
       "ERR AUTH <password> called without any password configured for the default user. Are you "
       "sure your configuration is correct?"});
}

TEST(AnError, RepeatsNoneOfWhatAuthWasCalledWith) {
  const std::pair<std::string_view, std::string_view> table[] = {
      {"WRONGPASS invalid username-password pair or user is disabled.",
       "wrong user name or password, or a disabled user (WRONGPASS)"},
      {"ERR unknown command 'PROXY'", "the server got a PROXY header (ERR)"},
      {"ERR invalid password", "wrong user name or password, or a disabled user (ERR)"},
      {"ERR Client sent AUTH, but no password is set",
       "a password is given, and the server has none (ERR)"},
      {"ERR unknown command 'AUTH', with args beginning with: 'user' 's3cret' ",
       "the server does not know AUTH (ERR)"},
      {"ERR unknown command `AUTH`, with args beginning with: `s3cret`, ",
       "the server does not know AUTH (ERR)"},
      {"ERR max number of clients reached", "the server has its max number of clients (ERR)"},
      {"DENIED Redis is running in protected mode because protected mode is enabled and …",
       "the server is in protected mode, and takes no client from another machine (DENIED)"},
      {"LOADING Redis is loading the dataset in memory", "refused (LOADING)"},
      {"s3cret is wrong", "refused"},
      {"", "refused"},
  };
  for (const auto& [said, told] : table) EXPECT_EQ(explain_auth(said), told) << said;
}

TEST(AnError, TellsMissingRightsAlsoAsAScriptMeetsThem) {
  expect_all(
      answer::denied,
      {"NOPERM this user has no permissions to run the 'evalsha' command",
       "NOPERM this user has no permissions to run the 'evalsha' command or its subcommand",
       "NOPERM User lock has no permissions to run the 'script|load' command",
       "NOPERM this user has no permissions to access one of the keys used as arguments",
       "NOPERM No permissions to access a key",
       "NOPERM ACL failure in script: User lock has no permissions to run the 'pexpire' command "
       "script: 8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d, on @user_script:19.",
       "The user executing the script can't run this command or subcommand script: "
       "8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d, on @user_script:19.",
       "ERR Error running script (call to f_8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d): "
       "ERR ACL failure in script: User app has no permissions to run the 'get' command script: "
       "cc15a6c6df0d3c2492eb8839353ac885acacb40a, on @user_script:1.",
       "ERR ACL failure in script: No permissions to access a key script: "
       "e1ccb49062dcd2e8d9ce3b8fec6dce167cb3ff02, on @user_script:1.",
       "@user_script:1: @user_script: 1: The user executing the script can't run this command or "
       "subcommand",
       "The user executing the script can't access at least one of the keys mentioned in the "
       "command arguments script: 8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d, on @user_script:1."});
}

TEST(AnError, TellsAServerThatTakesNobodyFromElsewhere) {
  expect_all(
      answer::denied,
      {"DENIED Redis is running in protected mode because protected mode is enabled, no bind "
       "address was specified, no authentication password is requested to clients. In this "
       "mode connections are only accepted from the loopback interface.",
       "DENIED Redis is running in protected mode because protected mode is enabled and no "
       "password is set for the default user. In this mode connections are only accepted "
       "from the loopback interface.",
       "DENIED Running in protected mode because protected mode is enabled and no password "
       "is set for the default user. In this mode connections are only accepted from the "
       "loopback interface."});
}

TEST(AnError, TellsAClusterAndASentinel) {
  expect_all(answer::denied,
             {"MOVED 3999 127.0.0.1:6381", "MOVED 0 :7000",
              "CROSSSLOT Keys in request don't hash to the same slot",
              "CLUSTERDOWN Hash slot not served", "CLUSTERDOWN The cluster is down",
              "ERR Unknown command called from script script: 0a2b, on @user_script:5.",
              "ERR unknown command 'EVALSHA'",
              "ERR unknown command `EVALSHA`, with args beginning with: `8d2dd3bf`, `1`, `key`, ",
              "ERR unknown command 'EVAL', with args beginning with: 'local key' '1' 'key' ",
              "ERR unknown command 'SCRIPT', with args beginning with: 'LOAD' ",
              "ERR DB index is out of range"});
}

TEST(AnError, TakesWhatMayPassForAMereError) {
  expect_all(
      answer::error,
      {"LOADING Redis is loading the dataset in memory",
       "LOADING Valkey is loading the dataset in memory",
       "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.",
       "OOM command not allowed when used memory > 'maxmemory'.",
       "ERR Error running script (call to f_8d2dd3bf2b6a1b0b2a5d52a0ef5d0d4b6ae44a1d): "
       "@user_script:19: @user_script: 19: -OOM command not allowed when used memory > "
       "'maxmemory'.",
       "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to "
       "disk. Commands that may modify the data set are disabled, because this instance is "
       "configured to report errors during writes if RDB snapshotting fails "
       "(stop-writes-on-bgsave-error option). Please check the Redis logs for details about the "
       "RDB "
       "error.",
       "MISCONF Errors writing to the AOF file: No space left on device",
       "NOREPLICAS Not enough good replicas to write.",
       "NOREPLICAS Not enough good slaves to write.",
       "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
       "TRYAGAIN Multiple keys request during rehashing of slot",
       "EXECABORT Transaction discarded because of previous errors.",
       "UNBLOCKED force unblock from blocking operation, instance state changed (master -> "
       "replica?)",
       "NOSCRIPT No matching script. Please use EVAL.",
       "WRONGTYPE Operation against a key holding the wrong kind of value",
       "ERR max number of clients reached",
       "ERR max number of clients + cluster connections reached",
       "ERR Protocol error: invalid bulk length",
       "ERR Protocol error: unbalanced quotes in request",
       "ERR syntax error",
       "ERR value is not an integer or out of range",
       "ERR invalid expire time in 'set' command",
       "ERR wrong number of arguments for 'evalsha' command",
       "ERR Error compiling script (new function): user_script:1: '=' expected near 'key'",
       "ERR Client name cannot contain spaces, newlines or special characters.",
       "ERR",
       ""});
}

TEST(AnError, KnowsAScriptThatTheServerHasForgotten) {
  EXPECT_TRUE(is_unknown_script(*parsed("-NOSCRIPT No matching script. Please use EVAL.\r\n")));
  EXPECT_TRUE(is_unknown_script(*parsed("-NOSCRIPT No matching script.\r\n")));
  EXPECT_FALSE(is_unknown_script(*parsed("-ERR the key NOSCRIPT\r\n")));
  EXPECT_TRUE(lacks_evalsha(
      *parsed("-ERR unknown command 'EVALSHA', with args beginning with: 'a5' '1'\r\n")));
  EXPECT_TRUE(lacks_evalsha(*parsed("-ERR unknown command `EVALSHA`\r\n")));
  EXPECT_FALSE(lacks_evalsha(
      *parsed("-ERR unknown command 'EVAL', with args beginning with: '-- EVALSHA'\r\n")));
  EXPECT_TRUE(lacks_evalsha(*parsed("-NOPERM no permissions to run the 'evalsha' command\r\n")));
  EXPECT_FALSE(lacks_evalsha(*parsed("-NOPERM no permissions to access the 'evalsha' key\r\n")));
  EXPECT_FALSE(is_unknown_script(*parsed("+NOSCRIPT No matching script.\r\n")));
  EXPECT_FALSE(is_unknown_script(*parsed(bulk("NOSCRIPT No matching script."))));
  EXPECT_FALSE(is_unknown_script(*parsed(bulks({"NOSCRIPT"}))));
  EXPECT_FALSE(is_unknown_script(*parsed("$-1\r\n")));
}

TEST(AnError, TellsProtectedModeInEveryServersWords) {
  for (const std::string start :
       {"DENIED Redis is running", "DENIED Valkey is running", "DENIED Running"}) {
    const std::string said = start + " in protected mode";
    EXPECT_EQ(classify_error(said), answer::denied) << said;
    EXPECT_EQ(
        explain_auth(
            said +
            " because protected mode is enabled and no password is set for the default user."),
        "the server is in protected mode, and takes no client from another machine (DENIED)");
  }
}

TEST(AnError, TellsWhatRedis62DeniesToAScript) {
  expect_all(
      answer::denied,
      {"@user_script: 1: The user executing the script is lacking the permissions for the command",
       "@user_script: 1: Lua script attempted to access a non local key in a cluster node",
       "@user_script: 1: Unknown Redis command called from Lua script"});
}

TEST(AnError, IsShownWithoutItsScriptAndItsParagraphs) {
  EXPECT_EQ(plain_error("OOM command not allowed. script: 4f1e, on @user_script:2."),
            "OOM command not allowed.");
  EXPECT_EQ(plain_error("ERR Error running script (call to f_4f1e): @user_script:4: "
                        "@user_script: 4: -OOM command not allowed."),
            "OOM command not allowed.");
  EXPECT_EQ(plain_error("MISCONF It cannot save. Commands are disabled."),
            "MISCONF It cannot save");
  EXPECT_EQ(plain_error("ERR unknown command 'EVALSHA', with args beginning with: '4f1e'"),
            "ERR unknown command 'EVALSHA'");
  EXPECT_EQ(plain_error("BUSY A script: it runs. Wait."), "BUSY A script: it runs. Wait.");
  EXPECT_EQ(plain_error("OOM no room. script: on @user_script:2."), "OOM no room.") << "Valkey 9.1";
  EXPECT_EQ(plain_error("@user_script: 4: -OOM no room.\r\n"), "OOM no room.") << "Redis 6.2";
}

TEST(an_error, is_shown_whole_if_it_or_its_wrapper_is_unknown) {
  for (const char* error : {"ERR new words script: on @user_script:2.", "QUOTA over. Pay more.",
                            "OOM no room (at user_script:2)", "@user_script:", ""}) {
    EXPECT_EQ(plain_error(error), error);
  }
}

TEST(an_error, gets_the_name_of_the_only_command_on_its_line) {
  const std::string denied = "The user executing the script can't run this command or subcommand";
  const auto shown = [](const std::string& error) {
    return std::string(plain_error(name_command(
        error, "local a\nredis.call('DEL', a)\nredis.call('SET', redis.call('GET', a))")));
  };
  EXPECT_EQ(shown(denied + " script: 4f1e, on @user_script:2."), denied + ": DEL");
  EXPECT_EQ(shown("ERR Error running script (call to f_4f1e): @user_script:2: @user_script: 2: " +
                  denied),
            denied + ": DEL");
  for (const char* line : {"0", "1", "3", "4", "-2", "99999999999", ""}) {
    EXPECT_EQ(shown(denied + " script: on @user_script:" + line), denied) << line;
  }
}

TEST(AnError, RefusesWritesOnlyIfItConcernsEveryKey) {
  for (const char* error : {"OOM no", "MISCONF no", "NOREPLICAS no", "BUSY no", "LOADING no",
                            "CLUSTERDOWN The cluster is down"}) {
    EXPECT_TRUE(refuses_writes(error)) << error;
  }
  for (const char* error : {"", "CLUSTERDOWN Hash slot not served", "MOVED 1 a:1", "BUSYKEY no",
                            "NOPERM no access to the 'OOM' key", "WRONGTYPE no"}) {
    EXPECT_FALSE(refuses_writes(error)) << error;
  }
}

TEST(AnError, IsCountedUnderTheCodeOfTheCommandThatFailed) {
  const std::string wrapped = "ERR Error running script (call to f_8d2d): @user_script:4: ";
  const std::pair<std::string, std::string> table[] = {
      {"OOM command not allowed. script: 8d2d, on @user_script:4.", "OOM"},
      {wrapped + "@user_script: 4: -OOM command not allowed", "OOM"},
      {wrapped + "@user_script: 4: -MISCONF Errors writing to the AOF file", "MISCONF"},
      {wrapped + "WRONGTYPE Operation against a key", "WRONGTYPE"},
      {wrapped + "@user_script: 4: The user executing the script can't", "ERR"},
      {wrapped, "ERR"},
      {"@user_script: 4: -READONLY You can't write", "READONLY"},
      {"ERR Error running script", "ERR"},
      {"no code", "other"},
      {"", "other"},
  };
  for (const auto& [said, code] : table) {
    const client::stopped_clock time;
    client::status_cache counts(time, 1, 1);
    counts.count_error(0, said);
    EXPECT_EQ(counts.metrics().nodes[0].errors.begin()->first, code) << said;
  }
}

}  // namespace
}  // namespace redlock::protocol
