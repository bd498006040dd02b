#include "consensus/node/company.h"

/* Its last batch came about a beat ago. */
static bool is_expected(uint64_t came_us, uint64_t beat_us, uint64_t now_us)
{
    return came_us > 0 && now_us - came_us > beat_us / 2 && now_us - came_us < beat_us * 3 / 2;
}

uint64_t company_wait_us(const struct company *company, uint32_t bytes)
{
    return company->is_starved && bytes >= COMPANY_LARGE_BYTES ? company->beat_us / 4 : 0;
}

uint64_t company_note_batch(struct company *company,
                            authority_t peer,
                            uint32_t bytes,
                            uint64_t now_us)
{
    CHECK(peer < AUTHORITIES_MAX);
    company->came_us[peer] = now_us;
    if (bytes >= COMPANY_LARGE_BYTES) return company_wait_us(company, bytes);
    for (size_t other = 0; other < AUTHORITIES_MAX; other++) {
        if (is_expected(company->came_us[other], company->beat_us, now_us))
            return company->beat_us / 4;
    }
    return 0;
}
