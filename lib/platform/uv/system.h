// What differs between operating systems, in namespace `os`. Each system's file has the same names.

#ifndef REDLOCK_LIB_PLATFORM_UV_SYSTEM_H
#define REDLOCK_LIB_PLATFORM_UV_SYSTEM_H

#if defined(__linux__)
#include "platform/uv/system/linux.h"
#elif defined(__APPLE__)
#include "platform/uv/system/macos.h"
#else
#error "redlock supports only Linux and macOS"
#endif

#endif  // REDLOCK_LIB_PLATFORM_UV_SYSTEM_H
