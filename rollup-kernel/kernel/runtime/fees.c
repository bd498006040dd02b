#include "rollup-kernel/kernel/runtime/fees.h"

#define MILLION 1000000u

/* Subtracts `price` times `count`. False if that is more than is left. */
static bool pay(uint64_t *left, uint64_t price, uint32_t count)
{
    if (count > 0 && price > *left / count) return false;
    *left -= price * count;
    return true;
}

bool fees_compute(uint64_t *ret_fee,
                  const struct dsn_fees *fees,
                  uint32_t bytes,
                  uint32_t steps,
                  uint64_t max_fee)
{
    const uint64_t fraction = (fees->million_steps % MILLION * steps + MILLION - 1) / MILLION;
    uint64_t left = max_fee;

    if (!pay(&left, fees->call, 1) || !pay(&left, fees->byte, bytes) ||
        !pay(&left, fees->million_steps / MILLION, steps) || !pay(&left, fraction, 1))
        return false;
    *ret_fee = max_fee - left;
    return true;
}

uint32_t fees_steps(const struct dsn_fees *fees,
                    uint32_t bytes,
                    uint32_t steps_max,
                    uint64_t max_fee)
{
    uint32_t paid = 0, unpaid = steps_max;
    uint64_t fee;

    if (fees_compute(&fee, fees, bytes, steps_max, max_fee)) return steps_max;
    while (unpaid - paid > 1) {
        const uint32_t middle = paid + (unpaid - paid) / 2;

        if (fees_compute(&fee, fees, bytes, middle, max_fee))
            paid = middle;
        else
            unpaid = middle;
    }
    return paid;
}
