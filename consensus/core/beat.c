#include "consensus/core/beat.h"

void beat_set_length(struct beat *beat, uint64_t length_us, uint32_t doublings)
{
    beat->length_ms = u64_max(1, (length_us << doublings) / 1000);
}

void beat_note_named(struct beat *beat, uint64_t wall_ms)
{
    beat->named = wall_ms / beat->length_ms;
}

uint64_t beat_payload_wait_us(const struct beat *beat, uint64_t wall_ms)
{
    if (beat->named != wall_ms / beat->length_ms) return 0;
    return 1000 * (beat->length_ms - wall_ms % beat->length_ms);
}
