#include "proto/certified.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "proto/spool.h"

/* Precedes each sub-DAG in the spool. The item's pointers stay valid: only this process reads it. */
struct waiting {
    struct verify_item item;
    size_t len;
};

struct certified {
    struct certified_options options;
    struct verify *verify;
    struct lineage *own; /* when the options have none */
    uint64_t last;
    struct digest last_digest;
    bool has_digest;
    struct spool spool;
    uint64_t waiting_count;
    bool is_covered; /* the spool's last item has a certificate */
    bool distrusts_retired;
    bool awaits_handover;
    uint64_t waiting_since_ms; /* of the items after the last certificate; 0: none */
    uint64_t timeout_ms;
};

struct certified *certified_open(const struct certified_options *options)
{
    struct certified *certified = calloc(1, sizeof *certified);

    CHECK(certified != NULL);
    certified->options = *options;
    if (options->lineage == NULL) {
        certified->options.lineage = certified->own = lineage_new(options->committee);
        lineage_set_namespace(certified->own, options->namespace);
    }
    certified->spool.memory_max =
        options->memory_bytes > 0 ? options->memory_bytes : CERTIFIED_MEMORY_BYTES;
    certified->spool.disk_max = CERTIFIED_DISK_BYTES;
    certified->timeout_ms = options->timeout_ms;
    certified->last = options->from;
    certified->has_digest = options->previous != NULL;
    if (certified->has_digest) certified->last_digest = *options->previous;
    certified_restart(certified);
    return certified;
}

static void drop_waiting(struct certified *certified)
{
    spool_clear(&certified->spool);
    certified->waiting_count = 0;
    certified->is_covered = false;
    certified->awaits_handover = false;
    certified->waiting_since_ms = 0;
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

void certified_skip(struct certified *certified, uint64_t from)
{
    if (certified->waiting_count > 0) certified_restart(certified);
    verify_skip(certified->verify);
    certified->last = from;
    certified->has_digest = false;
}

uint64_t certified_taken(const struct certified *certified)
{
    return certified->last + certified->waiting_count;
}

uint64_t certified_last(const struct certified *certified)
{
    return certified->last;
}

bool certified_has_next(const struct certified *certified)
{
    return certified->is_covered;
}

void certified_distrust_retired(struct certified *certified, bool distrusts)
{
    certified->distrusts_retired = distrusts;
}

bool certified_awaits_handover(const struct certified *certified)
{
    return certified->awaits_handover && !certified->is_covered;
}

static bool covers(const struct certified *certified, const struct verify_item *item)
{
    if (certified->options.trusts_node) return true;
    if (item->is_forgeable && certified->distrusts_retired) return false;
    if (item->certified) return true;
    if (item->preblock.namespace > 0 && item->handover == NULL)
        return false; /* it has no signature at all */
    /* Nobody has signed the `previous` of an item without a certificate, unless it is a handover. */
    return certified->options.takes_uncertified &&
           (certified->waiting_count == 0 || item->handover != NULL);
}

static enum status refuse(char *ret_text, const char *text)
{
    memcpy(ret_text, text, strlen(text) + 1);
    return ERR_CHAIN;
}

static enum status spool_failed(char *ret_text)
{
    (void)snprintf(ret_text, VERIFY_TEXT_BYTES,
                   "too many pre-blocks without a certificate to buffer in %.120s (TMPDIR): %s",
                   spool_directory(), strerror(errno));
    return ERR_IO;
}

static enum status hand_on(struct certified *certified,
                           char *ret_text,
                           const struct verify_item *item,
                           struct bytes subdag)
{
    if (!certified->options.on_item(certified->options.context, item, subdag))
        return refuse(ret_text, "cannot be used");
    certified->last = item->preblock.index;
    certified->last_digest = item->digest;
    certified->has_digest = true;
    certified->timeout_ms = certified->options.timeout_ms;
    return OK;
}

enum status certified_step(struct certified *certified, char *ret_text)
{
    struct waiting waiting;
    uint8_t *subdag = NULL;

    CHECK(certified->is_covered);
    bool is_read = spool_read(&certified->spool, &waiting, sizeof waiting);
    if (is_read) {
        subdag = malloc(waiting.len);
        CHECK(subdag != NULL);
        is_read = spool_read(&certified->spool, subdag, waiting.len);
    }
    const enum status status =
        is_read ? hand_on(certified, ret_text, &waiting.item, (struct bytes){subdag, waiting.len})
                : spool_failed(ret_text);
    free(subdag);
    if (status != OK || --certified->waiting_count == 0) drop_waiting(certified);
    return status;
}

static enum status check_timeout(struct certified *certified, char *ret_text)
{
    const uint64_t now_ms = clock_now_us() / 1000u;
    if (certified->waiting_since_ms == 0) certified->waiting_since_ms = now_ms;
    if (certified->timeout_ms == 0 || now_ms - certified->waiting_since_ms <= certified->timeout_ms)
        return OK;
    (void)snprintf(ret_text, VERIFY_TEXT_BYTES, "no certificate within %llu ms",
                   (unsigned long long)certified->timeout_ms);
    certified->timeout_ms *= 2;
    return ERR_QUORUM;
}

static enum status enqueue(struct certified *certified,
                           char *ret_text,
                           const struct verify_item *item,
                           struct bytes subdag)
{
    const struct waiting waiting = {*item, subdag.len};
    enum status status;

    if (!spool_write(&certified->spool, &waiting, sizeof waiting) ||
        !spool_write(&certified->spool, subdag.data, subdag.len))
        return spool_failed(ret_text);
    certified->waiting_count++;
    if (!covers(certified, item)) {
        certified->awaits_handover |= item->certified || certified->options.takes_uncertified;
        if (!item->certified) return check_timeout(certified, ret_text);
        /* The known handover bounds the number of these, and a true epoch may take hours to read. */
        certified->waiting_since_ms = 0;
        return OK;
    }
    certified->is_covered = true;
    do {
        status = certified_step(certified, ret_text);
    } while (certified->is_covered && !certified->options.is_stepped);
    return status;
}

enum status certified_take(struct certified *certified,
                           char *ret_text,
                           uint64_t id,
                           struct bytes subdag)
{
    struct verify_item item;

    CHECK(!certified->is_covered);
    if (id != certified_taken(certified) + 1) {
        (void)verify_learn(certified->options.lineage, subdag);
        return OK;
    }
    const enum status status = verify_next(certified->verify, &item, ret_text, subdag, false);
    if (status != OK) return status;
    if (certified->waiting_count == 0 && certified->has_digest &&
        !digest_equal(&item.preblock.previous, &certified->last_digest))
        return refuse(ret_text, "does not chain to the pre-block before");
    if (!item.certified && item.handover != NULL && !certified->options.takes_uncertified &&
        !certified->options.trusts_node)
        return refuse(ret_text, "a handover without its certificate");
    if (covers(certified, &item) && certified->waiting_count == 0)
        return hand_on(certified, ret_text, &item, subdag);
    return enqueue(certified, ret_text, &item, subdag);
}
