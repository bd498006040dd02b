#include "proto/certified.h"

#include <stdlib.h>

struct waiting {
    struct verify_item item;
    struct bytes subdag; /* a copy */
};

struct certified {
    struct certified_options options;
    struct verify *verify;
    struct lineage *own; /* when the options have none */
    uint64_t last;
    struct digest last_digest;
    bool has_digest;
    struct waiting *waiting;
    uint32_t waiting_count;
    size_t waiting_bytes;
};

struct certified *certified_open(const struct certified_options *options)
{
    struct certified *certified = calloc(1, sizeof *certified);

    CHECK(certified != NULL);
    certified->options = *options;
    if (options->lineage == NULL)
        certified->options.lineage = certified->own = lineage_new(options->committee);
    certified->last = options->from;
    certified->has_digest = options->previous != NULL;
    if (certified->has_digest) certified->last_digest = *options->previous;
    certified_restart(certified);
    return certified;
}

static void drop_waiting(struct certified *certified)
{
    while (certified->waiting_count > 0)
        free((uint8_t *)(uintptr_t)certified->waiting[--certified->waiting_count].subdag.data);
    free(certified->waiting);
    certified->waiting = NULL;
    certified->waiting_bytes = 0;
}

void certified_close(struct certified *certified)
{
    if (certified == NULL) return;
    drop_waiting(certified);
    verify_close(certified->verify);
    lineage_free(certified->own);
    free(certified);
}

void certified_restart(struct certified *certified)
{
    drop_waiting(certified);
    verify_close(certified->verify);
    certified->verify = verify_open(certified->options.committee);
    verify_use_lineage(certified->verify, certified->options.lineage);
    if (certified->options.contents_only) verify_contents_only(certified->verify);
}

uint64_t certified_last(const struct certified *certified)
{
    return certified->last;
}

static bool hand_on(struct certified *certified,
                    const struct verify_item *item,
                    struct bytes subdag)
{
    if (!certified->options.on_item(certified->options.context, item, subdag)) return false;
    certified->last = item->preblock.index;
    certified->last_digest = item->digest;
    certified->has_digest = true;
    return true;
}

static void wait_for_certificate(struct certified *certified,
                                 const struct verify_item *item,
                                 struct bytes subdag)
{
    uint8_t *copy = malloc(subdag.len);

    certified->waiting =
        reallocarray(certified->waiting, certified->waiting_count + 1, sizeof *certified->waiting);
    CHECK(copy != NULL);
    CHECK(certified->waiting != NULL);
    certified->waiting_bytes += sizeof *certified->waiting + subdag.len;
    memcpy(copy, subdag.data, subdag.len);
    certified->waiting[certified->waiting_count++] = (struct waiting){*item, {copy, subdag.len}};
}

static bool may_wait(const struct certified *certified)
{
    return certified->options.is_patient ? certified->waiting_bytes < CERTIFIED_PATIENT_BYTES_MAX
                                         : certified->waiting_count + 1 < CERTIFIED_WAITING_MAX;
}

static enum status refuse(char *ret_text, const char *text)
{
    memcpy(ret_text, text, strlen(text) + 1);
    return ERR_CHAIN;
}

enum status certified_take(struct certified *certified,
                           char *ret_text,
                           uint64_t id,
                           struct bytes subdag)
{
    struct verify_item item;
    bool good = true;

    if (id != certified->last + certified->waiting_count + 1) {
        (void)verify_learn(certified->options.lineage, subdag);
        return OK;
    }
    const enum status status = verify_next(certified->verify, &item, ret_text, subdag, false);
    if (status != OK) return status;
    if (certified->waiting_count == 0 && certified->has_digest &&
        !digest_equal(&item.preblock.previous, &certified->last_digest))
        return refuse(ret_text, "does not chain to the pre-block before");
    if (!item.certified) {
        if (item.handover != NULL) return refuse(ret_text, "a handover without its certificate");
        if (!may_wait(certified))
            return refuse(ret_text, "too many pre-blocks without a certificate");
        wait_for_certificate(certified, &item, subdag);
        return OK;
    }
    for (uint32_t i = 0; i < certified->waiting_count && good; i++)
        good = hand_on(certified, &certified->waiting[i].item, certified->waiting[i].subdag);
    drop_waiting(certified);
    good = good && hand_on(certified, &item, subdag);
    return good ? OK : refuse(ret_text, "cannot be used");
}
