// The command-line tool: from the command line to the function that does it, and from whatever
// stops it to a line on standard error and an exit code.

#include <exception>
#include <system_error>
#include <vector>

#include "arguments/command_line.h"
#include "arguments/process_arguments.h"
#include "commands/commands.h"
#include "exit_code.h"
#include "output/error_text.h"
#include "output/streams.h"
#include "process/signals.h"
#include "redlock/failure.h"

namespace {

using namespace redlock::tool;

// In the order of the help.
std::vector<command> all_commands() {
  return {run_command(),    acquire_command(), renew_command(),   release_command(),
          status_command(), list_command(),    top_command(),     nodes_command(),
          doctor_command(), bench_command(),   sandbox_command(), fault_command()};
}

int perform_and_report(int argc, char** argv) {
  try {
    const action chosen = parse_command_line(all_commands(), take_arguments(argc, argv));
    return chosen();
  } catch (const failed& e) {
    warn(e.what());
    return e.code();
  } catch (const redlock::lock_error& e) {
    warn(error_text(e.why()));
    return exit_code_of(e.why().code());
  } catch (const std::system_error& e) {
    warn(e.what());
    return exit_code::system;
  } catch (const std::exception& e) {
    warn(e.what());
    return exit_code::internal;
  }
}

}  // namespace

int main(int argc, char** argv) {
  unblock_fault_signals();
  occupy_standard_descriptors();
  name_options_as_flags();
  const int code = perform_and_report(argc, argv);
  flush_errors();  // last, so that a stalled reader delays no release
  if (code == exit_code::interrupted) die_of_interrupt();
  return code;
}
