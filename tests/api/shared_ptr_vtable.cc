// Gives plain_api_test a vtable with type information for the base class of shared_ptr's control
// blocks. The linker keeps the first copy of it, and UBSan checks the library's own objects by it.

#include <memory>

std::shared_ptr<int> any_shared_ptr() { return std::make_shared<int>(); }
