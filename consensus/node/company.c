#include "consensus/node/company.h"

/* Its last batch came about a beat ago. */
static bool is_expected(uint64_t came_us, uint64_t beat_us, uint64_t now_us)
{
    return came_us > 0 && now_us - came_us > beat_us / 2 && now_us - came_us < beat_us * 3 / 2;
}

uint64_t company_note_batch(struct company *company,
                            authority_t member,
                            uint32_t bytes,
                            uint64_t now_us)
{
    CHECK(member < AUTHORITIES_MAX);
    company->came_us[member] = now_us;
    if (bytes >= COMPANY_LARGE_BYTES) return company->is_starved ? company->beat_us / 4 : 0;
    for (size_t other = 0; other < AUTHORITIES_MAX; other++) {
        if (is_expected(company->came_us[other], company->beat_us, now_us))
            return company->beat_us / 4;
    }
    return 0;
}
