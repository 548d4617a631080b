# awk -v out=FILE -f recipes.awk PAGE…: writes a program for recipes_test.py, from the C++ blocks
# that use `locks`. Its argument is the heading of the block to run. Without one, it
# lists the headings. A block's work() prints "working", waits for a line, and throws unless it is
# empty. A block that is a file of its own needs a case below, or a test elsewhere.

/^#+ / && !inside { heading = $0; sub(/^#+ /, "", heading) }
/^```cpp$/ { inside = 1; block = ""; next }
/^```$/ && inside {
  inside = 0
  if (block ~ /^#include <random>/) {
    helpers = helpers block
  } else if (block ~ /^#include <redlock\/asio/) {
    helpers = helpers block
    add("Asio coroutine", "asio::io_context io;\n" \
        "asio::co_spawn(io, in_a_coroutine(locks), asio::detached);\nio.run();\n")
    add("Asio callback", "asio::io_context io;\nwith_a_callback(locks, io);\nio.run();\n")
  } else if (block !~ /^#include/ && block ~ /locks\.(acquire|with|inspect)/) {
    add(heading, block)
  }
}
inside { block = block $0 "\n" }

function add(name, body) {
  table = table "{\"" name "\", [](redlock::lock_manager& locks) {\n" body "}},\n"
}

END {
  print "#include <redlock/redlock.h>\n#include <cstdio>\n#include <iostream>\n#include <map>" >out
  print "using namespace std::chrono_literals;\n" helpers >out
  print "void work(std::stop_token) {" >out
  print "  std::cout << \"working\" << std::endl;" >out
  print "  std::string line;" >out
  print "  if (std::getline(std::cin, line) && !line.empty()) throw std::runtime_error(line);" >out
  print "}" >out
  print "const std::map<std::string, void (*)(redlock::lock_manager&)> recipes{\n" table "};" >out
  print "int main(int argc, char** argv) try {" >out
  print "  if (argc < 2) {" >out
  print "    for (const auto& recipe : recipes) std::puts(recipe.first.c_str());" >out
  print "    return 0;" >out
  print "  }" >out
  print "  auto options = redlock::options::from_environment();" >out
  print "  options.node_timeout = 3s;  // for a stalled machine" >out
  print "  options.connect_timeout = 30s;" >out
  print "  redlock::lock_manager locks(options);" >out
  print "  recipes.at(argv[1])(locks);" >out
  print "} catch (const std::exception& error) {" >out
  print "  std::puts(error.what());" >out
  print "  return 1;" >out
  print "}" >out
}
