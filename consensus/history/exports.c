#include "consensus/history/exports.h"

#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/history/ranges.h"

/* Repairs for one want; a pre-block has no more batches, so further ones mend nothing. */
#define WANT_REPAIRS_MAX PREBLOCK_BATCHES_MAX

struct want {
    uint64_t index;
    uint64_t since_us;
    bool certified;
    bool reading;
    bool has_failed;  /* a read of it, which is then repeated once */
    bool lacks_batch; /* waits for the repair of `lacking` */
    uint32_t repairs; /* so far */
    struct digest lacking;
};

/* Wants being read, and those that found no room with the storage thread and are tried again. */
struct exports {
    struct exports_options options;
    struct tip {
        uint64_t oldest;
        uint64_t made;
        uint64_t certified;
    } tips[NAMESPACES_MAX];
    struct want wants[API_WANTS_MAX];
    size_t wants_count;
    struct latency handed_out;
};

struct exports *exports_open(const struct exports_options *options)
{
    struct exports *exports = calloc(1, sizeof *exports);
    CHECK(exports != NULL);
    exports->options = *options;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        exports->tips[ns].oldest = tagged(ns, 1);
    return exports;
}

void exports_close(struct exports *exports)
{
    free(exports);
}

void exports_set_tip(struct exports *exports, uint64_t oldest, uint64_t made, uint64_t certified)
{
    struct tip *tip = &exports->tips[tagged_namespace(oldest)];

    CHECK(tagged_number(oldest) >= 1);
    if (oldest == tip->oldest && made == tip->made && certified == tip->certified) return;
    *tip = (struct tip){oldest, made, certified};
    api_post_tip(exports->options.api, oldest, made, certified);
}

uint64_t exports_oldest(const struct exports *exports, namespace_t ns)
{
    return exports->tips[ns].oldest;
}

struct latency exports_handed_out(const struct exports *exports)
{
    return exports->handed_out;
}

/* The request comes back with what it found in `certified`; what was asked for is in its context.
 */
static bool submit_read(struct exports *exports, const struct want *want)
{
    void *asked = (void *)(uintptr_t)(want->certified ? 1 : 0);
    return exports->options.read(exports->options.context, want->index, want->certified, asked);
}

/* Begins the reads that are not begun yet, as far as the storage thread takes them. */
static void begin_reads(struct exports *exports)
{
    for (size_t i = 0; i < exports->wants_count; i++) {
        struct want *want = &exports->wants[i];
        if (want->reading || want->lacks_batch) continue;
        if (!submit_read(exports, want)) return;
        want->reading = true;
    }
}

/* True when the pre-block is not kept, which the API is then told. */
static bool post_if_gone(struct exports *exports, uint64_t index, bool certified)
{
    const uint64_t next = exports->options.next(exports->options.context, index, certified);

    if (next > index) api_post_hole(exports->options.api, index, certified, next);
    return next > index;
}

void exports_want(struct exports *exports, uint64_t index, bool certified)
{
    for (size_t i = 0; i < exports->wants_count; i++)
        if (exports->wants[i].index == index && exports->wants[i].certified == certified) return;
    if (post_if_gone(exports, index, certified)) return;
    if (exports->wants_count == API_WANTS_MAX) {
        api_post_gone(exports->options.api, index, certified,
                      exports_oldest(exports, tagged_namespace(index)));
        return;
    }
    exports->wants[exports->wants_count++] =
        (struct want){.index = index, .since_us = clock_now_us(), .certified = certified};
    begin_reads(exports);
}

/* The want that this request read. */
static struct want *find_want(struct exports *exports, const struct storage_request *request)
{
    bool certified = request->context != NULL;

    for (size_t i = 0; i < exports->wants_count; i++) {
        struct want *want = &exports->wants[i];
        if (want->index == request->index && want->certified == certified && want->reading)
            return want;
    }
    return NULL;
}

static void drop_want(struct exports *exports, struct want *want)
{
    size_t after = (size_t)(&exports->wants[--exports->wants_count] - want);

    memmove(want, want + 1, after * sizeof *want);
}

/* During the read, retention may have pruned the pre-block, or compaction may have moved it to a run file. */
static void note_failure(struct exports *exports, struct want *want, const char *why)
{
    if (post_if_gone(exports, want->index, want->certified)) {
        drop_want(exports, want);
    } else if (!want->has_failed) {
        want->has_failed = true;
        want->reading = false;
    } else {
        log_warn("export: pre-block %s cannot be read: %s", index_text(want->index).text, why);
        api_post_gone(exports->options.api, want->index, want->certified,
                      exports_oldest(exports, tagged_namespace(want->index)));
        drop_want(exports, want);
    }
}

/* True when the want waits for a repair now. */
static bool begin_repair(struct exports *exports,
                         struct want *want,
                         const struct storage_request *request)
{
    const struct exports_options *options = &exports->options;

    if (request->status != ERR_MISSING || !request->lacks_batch) return false;
    if (options->next(options->context, want->index, want->certified) > want->index ||
        want->repairs == WANT_REPAIRS_MAX)
        return false;
    want->reading = false;
    want->lacks_batch = true;
    want->lacking = request->record.digest;
    want->repairs++;
    if (options->repair(options->context, want->index, &want->lacking)) return true;
    want->lacks_batch = false;
    return false;
}

enum status exports_completed(struct exports *exports, struct storage_request *request)
{
    const enum status status = request->status;
    struct want *want = find_want(exports, request);

    CHECK(want != NULL);
    if (status == OK) {
        api_post_pieces(exports->options.api, want->index, want->certified, request->subdag);
        latency_add(&exports->handed_out, clock_now_us() - want->since_us);
        drop_want(exports, want);
    } else if (!begin_repair(exports, want, request)) {
        note_failure(exports, want, status_text(status));
    }
    storage_request_free(request);
    begin_reads(exports);
    return status == ERR_IO || status == ERR_CORRUPT ? status : OK;
}

void exports_repaired(struct exports *exports, const struct digest *digest, bool back)
{
    for (size_t i = exports->wants_count; i > 0; i--) {
        struct want *want = &exports->wants[i - 1];

        if (!want->lacks_batch || !digest_equal(&want->lacking, digest)) continue;
        want->lacks_batch = false;
        want->has_failed |= !back; /* another read would only repeat the repair */
        if (!back)
            note_failure(exports, want, "one of its batches is corrupt here, and no peer has it");
    }
    begin_reads(exports);
}

void exports_retry(struct exports *exports)
{
    for (size_t i = 0; i < exports->wants_count; i++)
        exports->wants[i].lacks_batch = false;
    begin_reads(exports);
}
