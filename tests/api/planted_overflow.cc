// Overflows a signed integer, and then exits with 0 unless UBSan ends the process.

#include <climits>
#include <cstdio>

int main(int argc, char** /*argv*/) { std::printf("went on with %d\n", INT_MAX + argc); }
