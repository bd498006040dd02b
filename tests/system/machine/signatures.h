/* Ed25519 would take half of the simulation's time, so signatures that only DSN's programs check are
 * a hash of the public key and the message. Nobody in this simulation forges one. */
#ifndef TESTS_SYSTEM_MACHINE_SIGNATURES_H
#define TESTS_SYSTEM_MACHINE_SIGNATURES_H

#include <stdbool.h>

/* A kernel in WebAssembly checks the signatures of pre-blocks itself, so they are real unless this is
 * set. A world without such a kernel may set it before any member starts. */
extern bool signatures_of_preblocks_are_cheap;

#endif
