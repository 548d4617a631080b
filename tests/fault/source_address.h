// Makes the library's connections come from a chosen loopback address, so that a proxy can tell
// which side of a partition they belong to. A program that links this replaces connect().

#ifndef REDLOCK_FAULT_SOURCE_ADDRESS_H
#define REDLOCK_FAULT_SOURCE_ADDRESS_H

#include "support/sockets.h"

namespace redlock::fault {

// Applies to all later IPv4 connections of the process.
void connect_from(live::loopback_host host) noexcept;

}  // namespace redlock::fault

#endif  // REDLOCK_FAULT_SOURCE_ADDRESS_H
