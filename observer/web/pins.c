#include "observer/web/pins.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/digest_index.h"

struct pin {
    TAILQ_ENTRY(pin) link;
    struct digest hash;
    uint32_t sequencer;
    uint64_t until_us;
};

struct pins {
    struct digest_index *by_hash;
    TAILQ_HEAD(, pin) list; /* the oldest first */
};

struct pins *pins_new(void)
{
    struct pins *pins = malloc(sizeof *pins);

    CHECK(pins != NULL);
    pins->by_hash = digest_index_new();
    TAILQ_INIT(&pins->list);
    return pins;
}

void pins_free(struct pins *pins)
{
    for (struct pin *pin = TAILQ_FIRST(&pins->list), *next; pin != NULL; pin = next) {
        next = TAILQ_NEXT(pin, link);
        free(pin);
    }
    digest_index_free(pins->by_hash);
    free(pins);
}

void pins_remove(struct pins *pins, const struct digest *hash)
{
    struct pin *pin = digest_index_remove(pins->by_hash, hash);

    if (pin != NULL) TAILQ_REMOVE(&pins->list, pin, link);
    free(pin);
}

void pins_add(struct pins *pins, const struct digest *hash, uint32_t sequencer)
{
    struct pin *pin = malloc(sizeof *pin);

    CHECK(pin != NULL);
    pins_remove(pins, hash);
    if (digest_index_count(pins->by_hash) == RESENDS_LIMITS.kept)
        pins_remove(pins, &TAILQ_FIRST(&pins->list)->hash);
    *pin = (struct pin){.hash = *hash,
                        .sequencer = sequencer,
                        .until_us = clock_now_us() + RESENDS_LIMITS.patience_s * UINT64_C(1000000)};
    TAILQ_INSERT_TAIL(&pins->list, pin, link);
    digest_index_add(pins->by_hash, hash, pin);
}

uint32_t pins_find(const struct pins *pins, const struct digest *hash)
{
    const struct pin *pin = digest_index_get(pins->by_hash, hash);

    return pin != NULL && clock_now_us() < pin->until_us ? pin->sequencer : SEQUENCER_NONE;
}
