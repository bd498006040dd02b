#include "sequencer/ahead/shared.h"

struct state_identity shared_identity(const struct ahead_shared *shared)
{
    const struct config_list *paths = &shared->options.kernel_state;
    struct state_identity identity = {
        .network =
            namespace_chain_id(&shared->options.committee->digest, shared->options.namespace)};

    memcpy(identity.rollup, shared->rollup->address, sizeof identity.rollup);
    if (shared->rollup->is_wrapped) {
        crypto_hash_one(&identity.paths, WRAPPED_PROGRESS_PATH, sizeof WRAPPED_PROGRESS_PATH - 1);
        return identity;
    }
    for (size_t i = 0; i < paths->count; i++) {
        const struct digest before = identity.paths;
        const struct bytes parts[] = {{before.bytes, sizeof before.bytes},
                                      durable_path(paths->items[i])};
        crypto_hash(&identity.paths, parts, 2);
    }
    return identity;
}

struct rollup_copy_options shared_copy_options(const struct ahead_shared *shared,
                                               rollup_copy_done *done,
                                               void *context,
                                               const char *block)
{
    return (struct rollup_copy_options){
        .base = shared->options.base,
        .node = shared->options.rollup_node,
        .tls = shared->options.rollup_node_tls,
        .block = block,
        .kernel_state = &shared->options.kernel_state,
        .is_wrapped = shared->rollup->is_wrapped,
        .done = done,
        .context = context,
    };
}

struct rollup_copy *shared_start_copy(const struct ahead_shared *shared,
                                      rollup_copy_done *done,
                                      void *context,
                                      const char *block,
                                      const struct durable *only)
{
    struct rollup_copy_options options = shared_copy_options(shared, done, context, block);

    options.only = only;
    return rollup_copy_start(&options);
}
