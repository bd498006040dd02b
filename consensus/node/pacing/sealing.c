#include "consensus/node/pacing/sealing.h"

bool sealing_is_overtaken(struct sealing *sealing, uint64_t header_us, uint64_t now_us)
{
    if (sealing->seal_us == 0 || header_us == sealing->header_us) return false;
    sealing->is_over = true;
    if (sealing->is_asked) return false;
    sealing->seal_us = now_us;
    return true;
}

bool sealing_plan(struct sealing *sealing,
                  struct sealing_batches batches,
                  uint64_t header_us,
                  uint64_t store_us)
{
    if (header_us == UINT64_MAX || header_us == sealing->header_us) return false;
    *sealing = (struct sealing){.header_us = header_us,
                                .seal_us = u64_minus(header_us, SEALING_LEAD_US + store_us),
                                .is_loaded = batches.sealed > sealing->sealed,
                                .sealed = batches.sealed};
    return true;
}

void sealing_note_asked(struct sealing *sealing, struct sealing_batches batches)
{
    sealing->is_asked = true;
    sealing->asked = batches.sealed;
}

uint64_t sealing_batch_due_us(const struct sealing *sealing,
                              struct sealing_batches batches,
                              uint64_t now_us)
{
    if (!sealing->is_loaded || now_us + SEALING_PATIENCE_US < sealing->seal_us) return 0;
    if (now_us >= sealing_end_us(sealing)) return 0;
    if (sealing->is_asked && batches.stored > sealing->asked) return 0;
    return sealing->seal_us + SEALING_PATIENCE_US;
}

uint64_t sealing_end_us(const struct sealing *sealing)
{
    return sealing->seal_us + 2 * SEALING_PATIENCE_US;
}
