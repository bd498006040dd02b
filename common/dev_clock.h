/* The clock that the programs of one `dsn dev` share, so that their time advances at the same instant. It is a file that each of
 * them maps, and whose number clock_wall_us adds to the machine's time. Only `dsn dev` creates one, and names it in the
 * environment of its children. It also holds a record lock on the file. A program follows the clock only if that lock is its
 * parent's, so a stray variable cannot shift the time of a real network.
 *
 *     "DSNCLK" | version u16 (1) | offset u64 in microseconds, both little-endian */
#ifndef COMMON_DEV_CLOCK_H
#define COMMON_DEV_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#define DEV_CLOCK_VARIABLE "DSNDEV_CLOCK"

/* In each answer of a sequencer that follows this clock, with the value 1. A client then looks for rewinds in /v1/rollup. */
#define DEV_HTTP_HEADER "DSN-Dev"

/* Before any thread starts. Does nothing without the variable. False if the variable is ignored. */
bool dev_clock_follow(void);
bool dev_clock_is_used(void);

/* For `dsn dev`: creates the file unless it exists, locks and follows it, and sets the variable. The process must not open the
 * file again, because any close ends the lock. False with errno, which is EINVAL for another format. */
bool dev_clock_lead(const char *path);

/* Only after dev_clock_lead. The offset is durable afterwards; false with errno. */
uint64_t dev_clock_offset_us(void);
bool dev_clock_set_offset(uint64_t offset_us);

#endif
