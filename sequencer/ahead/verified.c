#include "sequencer/ahead/verified.h"

#include "common/wallet/wallet.h"
#include "sequencer/ahead/optimistic.h"

struct name {
    char text[2 + 2 * sizeof(struct digest)];
};

static struct name name_of(const struct digest *hash)
{
    struct name name = {"/"};

    hex_encode(name.text + 1, hash->bytes, sizeof hash->bytes);
    return name;
}

static bool has_same_kernel(const struct verified *verified, const struct durable *state)
{
    struct digest kernel;

    durable_hash(&kernel, state, durable_path(OPTIMISTIC_KERNEL_PATH));
    return verified->calls != NULL && digest_equal(&kernel, &verified->kernel);
}

void verified_add(struct verified *verified, const struct durable *state, const struct digest *hash)
{
    if (!has_same_kernel(verified, state) ||
        durable_list_size(verified->calls, durable_path("")) == VERIFIED_CALLS_MAX) {
        durable_close(verified->calls);
        verified->calls = durable_new();
        durable_hash(&verified->kernel, state, durable_path(OPTIMISTIC_KERNEL_PATH));
    }
    durable_set(verified->calls, durable_path(name_of(hash).text), text_view(""));
}

void verified_remove(struct verified *verified, const struct digest *hash)
{
    if (verified->calls != NULL) durable_delete(verified->calls, durable_path(name_of(hash).text));
}

void verified_clear(struct verified *verified)
{
    durable_close(verified->calls);
    verified->calls = NULL;
}

void verified_offer(const struct verified *verified, struct durable *state)
{
    if (has_same_kernel(verified, state))
        durable_set_tree(state, durable_path(OUTCOME_VERIFIED_PATH), verified->calls);
}
