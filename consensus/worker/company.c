#include "consensus/worker/company.h"

/* Somebody's last batch came about a period ago. */
static bool is_one_expected(const struct company *company, uint64_t period_us, uint64_t now_us)
{
    for (size_t member = 0; member < AUTHORITIES_MAX; member++) {
        const uint64_t came_us = company->came_us[member];

        if (came_us > 0 && now_us - came_us > period_us / 2 && now_us - came_us < period_us * 3 / 2)
            return true;
    }
    return false;
}

void company_note_round(struct company *company, uint64_t end_us, uint64_t now_us)
{
    company->round_us = u64_minus(end_us, now_us);
    company->round_end_us = end_us;
}

uint64_t company_note_batch(struct company *company,
                            authority_t member,
                            uint32_t bytes,
                            uint64_t now_us)
{
    CHECK(member < AUTHORITIES_MAX);
    company->came_us[member] = now_us;
    if (bytes >= COMPANY_LARGE_BYTES) return company->is_starved ? company->beat_us / 4 : 0;
    if (is_one_expected(company, company->beat_us, now_us)) return company->beat_us / 4;
    if (now_us >= company->round_end_us) return 0;
    return is_one_expected(company, company->round_us, now_us) ? COMPANY_ROUND_WAIT_US : 0;
}
