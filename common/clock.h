/* The system's clocks. Timeouts and intervals use the monotonic one, because wall time can jump. */
#ifndef COMMON_CLOCK_H
#define COMMON_CLOCK_H

#include <stdint.h>

/* Monotonic time, from an unspecified start. */
uint64_t clock_now_ns(void);
uint64_t clock_now_us(void);

/* Wall time, since 1970. */
uint64_t clock_wall_us(void);
uint64_t clock_wall_ms(void);

/* From now on wall time is later by this number, which may change. Only for dev_clock.h. */
void clock_shift_wall(const _Atomic uint64_t *offset_us);

#endif
