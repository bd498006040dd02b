/* A probe makes seeded calls and prints their results. It is built twice, for the real system and
 * for the machine, and compare.py requires the same output from both. */
#ifndef TESTS_SYSTEM_SELFTEST_PROBE_H
#define TESTS_SYSTEM_SELFTEST_PROBE_H

#include <stdio.h>

#include "common/format/base.h"

/* Each works in the empty directory. */
void probe_events(const char *directory);
void probe_files(const char *directory);
void probe_rocksdb(const char *directory);
void probe_sockets(const char *directory);

/* From the seed: a number below the bound, and bytes. */
uint32_t draw(uint64_t bound);
void draw_bytes(void *ret_data, size_t len);

/* Prints the result of a call of the C library, or its errno. */
void show(const char *call, long result);

/* Prints the length and a hash. */
void show_bytes(const char *name, const void *data, size_t len);

#endif
