#include "consensus/core/beat.h"

void beat_set_length(struct beat *beat, uint64_t length_us, uint32_t doublings)
{
    beat->length_ms = u64_max(1, (length_us << doublings) / 1000);
    beat->grace_ms = beat->length_ms / (doublings > 0 ? 2 : 4);
}

void beat_note_stored(struct beat *beat, uint64_t wall_ms)
{
    beat->stored = wall_ms / beat->length_ms;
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

uint64_t beat_batch_wait_us(const struct beat *beat, uint64_t wall_ms)
{
    if (beat->stored + 1 != wall_ms / beat->length_ms) return 0;
    return 1000 * u64_minus(beat->grace_ms, wall_ms % beat->length_ms);
}
