#include "consensus/node/pacing/hush.h"

void hush_note_preblock(struct hush *hush, round_t round, uint64_t beat_us, uint64_t now_us)
{
    const bool follows_empty_round = round > hush->round + 1;

    hush->round = round;
    if (beat_us > 0 && follows_empty_round && now_us >= hush->until_us + beat_us / 2)
        hush->until_us = now_us + beat_us / 16;
}
