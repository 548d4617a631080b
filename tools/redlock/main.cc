// The command-line tool: from the command line to the function that does it, and from whatever
// stops it to a line on standard error and an exit code.

#include <exception>
#include <system_error>
#include <variant>

#include "arguments/command_line.h"
#include "arguments/process_arguments.h"
#include "arguments/request.h"
#include "exit_code.h"
#include "output/error_text.h"
#include "output/node_warnings.h"
#include "output/streams.h"
#include "process/signals.h"
#include "redlock/failure.h"

namespace {

using namespace redlock::tool;

struct perform {
  int operator()(const text_request& r) const { return print(r.text), exit_code::ok; }
  int operator()(run_request r) const {
    if (!r.quiet) r.nodes.on_event = node_warning_printer();
    return run(r);
  }
  int operator()(acquire_request r) const {
    r.nodes.on_event = node_warning_printer();
    return acquire(r);
  }
  int operator()(const renew_request& r) const { return renew(r); }
  int operator()(const release_request& r) const { return release(r); }
  int operator()(const status_request& r) const { return status(r); }
  int operator()(const list_request& r) const { return list(r); }
  int operator()(const top_request& r) const { return top(r); }
  int operator()(const nodes_request& r) const { return r.prometheus ? probe(r.nodes) : nodes(r); }
  int operator()(const doctor_request& r) const { return doctor(r); }
  int operator()(const bench_request& r) const { return bench(r); }
  int operator()(const sandbox_request& r) const { return sandbox(r); }
  int operator()(const fault_request& r) const { return inject(r); }
};

int perform_and_report(int argc, char** argv) {
  try {
    return std::visit(perform{}, parse_command_line(take_arguments(argc, argv)));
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
