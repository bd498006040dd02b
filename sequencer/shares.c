#include "sequencer/shares.h"

#include <stdlib.h>

/* The parts of the budget for one address, and for all. The rest is for certificates and for the operator's own programs. */
#define ADDRESS_DIVISOR 50u
#define ALL_DIVISOR     2u

/* A rate bucket holds one second of its clock, so that clock runs slower: a share can be saved for six hours. */
#define SAVED_S   21600u
#define SECOND_NS 1000000000u

/* An address is light while it has used less than this part of its bucket. The second half of the common bucket is only for
 * those, and costs them more, so that it takes hundreds of addresses to empty it. */
#define LIGHT_DIVISOR 50u
#define SCARCE_FACTOR 10u

/* In thousandths of a mutez. A message may need a pre-block's header, and takes a run of a guest. */
#define MESSAGE_COST    40000u
#define INBOX_BYTE_COST 1000u
#define OTHER_BYTE_COST 2u

struct shares {
    struct rates address_rates, all_rates;
    struct rate_table *addresses;
    struct rate_bucket all;
};

static struct rates rates_of(uint32_t budget_tez, uint32_t divisor)
{
    const uint64_t daily = budget_tez * UINT64_C(1000000000) / divisor;

    return (struct rates){.bytes = u64_min(daily / (86400 / SAVED_S), RATE_MAX)};
}

/* It begins at one second, so that the buckets can be asked about earlier times. */
static uint64_t slow_ns(uint64_t now_us)
{
    return SECOND_NS + now_us * 1000 / SAVED_S;
}

struct shares *shares_new(uint32_t budget_tez)
{
    struct shares *shares = malloc(sizeof *shares);

    CHECK(shares != NULL && budget_tez > 0);
    *shares = (struct shares){.address_rates = rates_of(budget_tez, ADDRESS_DIVISOR),
                              .all_rates = rates_of(budget_tez, ALL_DIVISOR)};
    shares->addresses = rate_table_new(&shares->address_rates);
    return shares;
}

void shares_free(struct shares *shares)
{
    if (shares != NULL) rate_table_free(shares->addresses);
    free(shares);
}

uint64_t shares_cost(enum config_mode mode, size_t bytes, uint32_t messages)
{
    return u64_max(messages, 1) * MESSAGE_COST +
           bytes * (mode == CONFIG_MODE_INBOX ? INBOX_BYTE_COST : OTHER_BYTE_COST);
}

static struct verdict refusal(const char *whose, uint64_t wait_ns)
{
    const uint64_t wait_s = wait_ns * SAVED_S / SECOND_NS + 1;

    return verdict_retry(VERDICT_SHARE, (uint32_t)u64_min(wait_s * 1000, UINT32_MAX),
                         "fee budget: the share of %s is spent", whose);
}

/* A household gets many /64s of IPv6, so a share is for a /48. These two bytes of an IPv4 address are zero. */
static struct rate_address owner_of(const struct rate_address *address)
{
    struct rate_address owner = *address;

    owner.bytes[6] = owner.bytes[7] = 0;
    return owner;
}

struct verdict shares_take(struct shares *shares,
                           const struct rate_address *sender,
                           uint64_t cost,
                           uint64_t now_us)
{
    const struct rate_address owner = owner_of(sender), *address = &owner;
    const uint64_t now_ns = slow_ns(now_us);
    const uint64_t own_wait_ns = rate_table_wait_ns(shares->addresses, address, now_ns);

    if (own_wait_ns > 0) return refusal("this address", own_wait_ns);
    const bool is_light = cost <= shares->address_rates.bytes / LIGHT_DIVISOR &&
                          rate_table_wait_ns(shares->addresses, address,
                                             now_ns - SECOND_NS + SECOND_NS / LIGHT_DIVISOR) == 0;
    const uint64_t scarce_ns =
        rate_bucket_wait_ns(&shares->all, &shares->all_rates, now_ns - SECOND_NS / 2);
    const uint64_t wait_ns =
        is_light ? rate_bucket_wait_ns(&shares->all, &shares->all_rates, now_ns) : scarce_ns;
    const uint64_t own_cost = scarce_ns > 0 ? u64_min(cost * SCARCE_FACTOR, RATE_COST_MAX) : cost;

    if (wait_ns > 0) return refusal("all remote clients", wait_ns);
    rate_table_take(shares->addresses, address, &(struct rate_cost){.bytes = own_cost}, now_ns);
    rate_bucket_take(&shares->all, &shares->all_rates, &(struct rate_cost){.bytes = cost}, now_ns);
    return VERDICT_ADMITTED;
}

void shares_give_back(struct shares *shares,
                      const struct rate_address *sender,
                      uint64_t cost,
                      uint64_t now_us)
{
    const struct rate_address owner = owner_of(sender);

    rate_table_give_back(shares->addresses, &owner, &(struct rate_cost){.bytes = cost},
                         slow_ns(now_us));
    rate_bucket_give_back(&shares->all, &shares->all_rates, &(struct rate_cost){.bytes = cost});
}
