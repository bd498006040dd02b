#include "consensus/node/company.h"

/* Its last batch came about a beat ago. */
static bool is_expected(uint64_t came_us, uint64_t beat_us, uint64_t now_us)
{
    return came_us > 0 && now_us - came_us > beat_us / 2 && now_us - came_us < beat_us * 3 / 2;
}

uint64_t company_note_batch(struct company *company,
                            authority_t peer,
                            uint32_t bytes,
                            uint64_t beat_us,
                            uint64_t now_us)
{
    CHECK(peer < AUTHORITIES_MAX);
    company->came_us[peer] = now_us;
    if (bytes >= COMPANY_BATCH_BYTES) return 0;
    for (size_t other = 0; other < AUTHORITIES_MAX; other++) {
        if (is_expected(company->came_us[other], beat_us, now_us)) return beat_us / 4;
    }
    return 0;
}
