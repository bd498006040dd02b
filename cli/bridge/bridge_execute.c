#include "cli/bridge/bridge_execute.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/bridge/octez_client.h"
#include "common/clock.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

#define ATTEMPTS 3u

/* A rollup node that follows only finalized blocks sees an execution two blocks later. */
#define CONFIRM_US       20000000u
#define CONFIRM_PAUSE_US 200000u

enum job_outcome { FAILED, EXECUTED, PAID_ALREADY, OUTCOMES };

struct job {
    json_int_t level, index;
    uint64_t first;  /* its first withdrawal; 0: it is not a message for the bridge */
    bool pays_tz5;   /* so L1 refuses it from protocol 027 on */
    size_t original; /* the earliest job with the same withdrawals */
    enum job_outcome outcome;
};

/* In memory that the workers share. */
struct queue {
    uint64_t paid_map; /* id of the contract's big map `paid`; UINT64_MAX: unknown */
    size_t count;
    struct job jobs[];
};

static bool is_local(const struct bridge_execution *execution)
{
    return execution->octez_client[0] == '\0';
}

static bool has_contract(const struct bridge_execution *execution)
{
    return execution->contract[0] != '\0';
}

/* ---- the list -------------------------------------------------------------------------------- */

json_t *bridge_list_executable(const struct server *node, uint64_t level, struct error_line *error)
{
    char path[96], query[40] = "";

    if (level > 0) snprintf(query, sizeof query, "?outbox_level=%" PRIu64, level);
    snprintf(path, sizeof path, "/local/outbox/pending/executable%s", query);
    return ask(node, path, NULL, error);
}

json_t *bridge_list_outbox(const struct server *node, json_int_t level, struct error_line *error)
{
    char path[TEZOS_PATH_BYTES];

    snprintf(path, sizeof path, "/global/block/head/outbox/%lld/messages", level);
    return ask(node, path, NULL, error);
}

/* Octez writes the index as a string in this list, and as a number in those of pending messages. */
json_int_t bridge_outbox_place(const json_t *messages, json_int_t index)
{
    for (size_t i = 0; i < json_array_size(messages); i++) {
        const json_t *found = json_object_get(json_array_get(messages, i), "message_index");

        if (json_is_string(found) ? strtoll(json_string_value(found), NULL, 10) == index
                                  : json_is_integer(found) && json_integer_value(found) == index)
            return (json_int_t)i;
    }
    return -1;
}

/* False also when the node does not answer. */
static bool has_left_list(const struct bridge_execution *execution, const struct job *job)
{
    struct error_line ignored;
    json_t *list = bridge_list_executable(&execution->node, (uint64_t)job->level, &ignored);
    const json_t *messages = json_object_get(json_array_get(list, 0), "messages");
    const bool has_left = json_is_array(list) && bridge_outbox_place(messages, job->index) < 0;

    json_decref(list);
    return has_left;
}

/* FIRST of a call `withdraw (Pair TICKET (Pair FIRST RECEIVERS))` to the contract; else NULL. */
static const char *first_of_call(json_t *call, const char *contract)
{
    const char *destination, *entrypoint, *first;
    json_t *ticket;

    if (json_unpack(call, "{s:s, s:s, s:{s:[o, {s:[{s:s}]}]}}", "destination", &destination,
                    "entrypoint", &entrypoint, "parameters", "args", &ticket, "args", "int",
                    &first) != 0)
        return NULL;
    return strcmp(destination, contract) == 0 && strcmp(entrypoint, "withdraw") == 0 ? first : NULL;
}

/* L1 executes all calls of a message or none, so the first call stands for them. NULL unless all are such calls. */
static const char *first_withdrawal(json_t *message, const char *contract)
{
    json_t *calls = json_object_get(json_object_get(message, "message"), "transactions"), *call;
    size_t i;

    json_array_foreach(calls, i, call)
    {
        if (first_of_call(call, contract) == NULL) return NULL;
    }
    return first_of_call(json_array_get(calls, 0), contract);
}

static bool pays_tz5(json_t *message)
{
    json_t *calls = json_object_get(json_object_get(message, "message"), "transactions"), *call;
    size_t i, j;

    json_array_foreach(calls, i, call)
    {
        json_t *ticket, *first, *receivers, *receiver;
        uint8_t address[L1_ADDRESS_BYTES];
        const char *hex;

        if (json_unpack(call, "{s:{s:[o, {s:[o, o]}]}}", "parameters", "args", &ticket, "args",
                        &first, &receivers) != 0)
            continue;
        json_array_foreach(receivers, j, receiver)
        {
            if (json_unpack(receiver, "{s:[{s:s}]}", "args", "bytes", &hex) == 0 &&
                hex_decode(address, sizeof address, hex, strlen(hex)) && tezos_is_tz5(address))
                return true;
        }
    }
    return false;
}

static void fill_queue(struct queue *queue, json_t *list, const char *contract)
{
    json_t *originals = json_object(), *outbox, *message;
    size_t i, j;

    json_array_foreach(list, i, outbox)
    {
        json_array_foreach(json_object_get(outbox, "messages"), j, message)
        {
            const char *first = first_withdrawal(message, contract);
            struct job *job = &queue->jobs[queue->count];

            job->level = json_integer_value(json_object_get(outbox, "outbox_level"));
            job->index = json_integer_value(json_object_get(message, "message_index"));
            job->original = queue->count++;
            if (first == NULL) continue;
            job->pays_tz5 = pays_tz5(message);
            job->first = strtoull(first, NULL, 10);
            if (json_object_get(originals, first) == NULL)
                json_object_set_new(originals, first, json_integer((json_int_t)job->original));
            job->original = (size_t)json_integer_value(json_object_get(originals, first));
        }
    }
    json_decref(originals);
}

/* ---- L1 -------------------------------------------------------------------------------------- */

/* The hash of the packed key `Pair ROLLUP FIRST`. */
static void hash_paid_key(char ret[BASE58_TEXT_MAX], const char *rollup, uint64_t first)
{
    uint8_t address[L1_ADDRESS_BYTES] = {3}, memory[64];
    struct writer packed = writer_make(memory, sizeof memory);
    struct digest digest;

    CHECK(base58_decode(address + 1, BASE58_ROLLUP, rollup) == OK);
    writer_u8(&packed, 5);
    writer_u16(&packed, MICHELINE_PAIR);
    micheline_write_list(&packed, MICHELINE_BYTES, address, sizeof address);
    micheline_write_nat(&packed, first);
    crypto_hash_one(&digest, packed.data, packed.len);
    base58_encode(ret, BASE58_EXPRESSION, digest.bytes);
}

/* False also when L1 does not answer: trying a paid message costs nothing, as the client simulates it first. */
static bool is_paid(const struct bridge_execution *execution, uint64_t map, uint64_t first)
{
    char key[BASE58_TEXT_MAX], text[TEZOS_PATH_BYTES], value[OCTEZ_CLIENT_OUTPUT_BYTES];

    if (first == 0 || map == UINT64_MAX) return false;
    if (is_local(execution)) {
        struct error_line ignored;

        tezos_durable_path(text, TEZOS_VALUE, "head", "/readonly/l1/paid/%" PRIu64, first);
        json_t *json = ask(&execution->node, text, NULL, &ignored);
        const bool found = json_is_string(json);
        json_decref(json);
        return found;
    }
    hash_paid_key(key, execution->rollup, first);
    snprintf(text, sizeof text, "%" PRIu64, map);
    return octez_client_run(value, (const char *[]){execution->octez_client, "get", "element", key,
                                                    "of", "big", "map", text, NULL}) == OK &&
           strcmp(value, "Unit\n") == 0;
}

static enum status execute_locally(const struct server *node,
                                   const struct job *job,
                                   struct error_line *error)
{
    json_t *answer = ask(
        node, "/l1/execute",
        json_pack("{s:I, s:I}", "outbox_level", job->level, "message_index", job->index), error);

    if (answer == NULL) return ERR_IO;
    json_decref(answer);
    return OK;
}

/* Octez takes the `index` of a proof as a place among the valid messages of the level, and a guest may write invalid ones. */
static json_int_t proof_index(const struct bridge_execution *execution, const struct job *job)
{
    struct error_line ignored;

    if (has_contract(execution) || job->index == 0) return job->index;
    json_t *messages = bridge_list_outbox(&execution->node, job->level, &ignored);
    const json_int_t place = bridge_outbox_place(messages, job->index);
    json_decref(messages);
    return place < 0 ? job->index : place;
}

static enum status execute_job(const struct bridge_execution *execution,
                               const char *payer,
                               const struct job *job,
                               struct error_line *error)
{
    const char *commitment, *hex;
    char path[128];

    if (is_local(execution)) return execute_locally(&execution->node, job, error);
    snprintf(path, sizeof path, "/global/block/head/helpers/proofs/outbox/%lld/messages?index=%lld",
             job->level, proof_index(execution, job));
    json_t *found = ask(&execution->node, path, NULL, error);
    if (found == NULL) return ERR_IO;
    if (json_unpack(found, "{s:s, s:s}", "commitment", &commitment, "proof", &hex) != 0) {
        json_decref(found);
        return error_line_set(error, ERR_IO,
                              "--rollup-node-url: expected a commitment and a proof");
    }
    json_t *proof = json_sprintf("0x%s", hex);
    /* clang-format off */
    const enum status status = octez_client_run(NULL, (const char *[]){
        execution->octez_client, "execute", "outbox", "message", "of", "smart", "rollup",
        execution->rollup, "from", payer, "for", "commitment", "hash", commitment,
        "and", "output", "proof", json_string_value(proof), "--burn-cap", "2", NULL});
    /* clang-format on */
    json_decref(proof);
    json_decref(found);
    return status == OK ? OK
                        : error_line_set(error, ERR_IO, "--octez-client has failed for %s", payer);
}

/* ---- workers --------------------------------------------------------------------------------- */

static bool is_settled(const struct bridge_execution *execution,
                       uint64_t map,
                       const struct job *job,
                       uint64_t patience_us)
{
    const uint64_t deadline = clock_now_us() + patience_us;

    if (has_contract(execution)) return is_paid(execution, map, job->first);
    for (; !has_left_list(execution, job); usleep(CONFIRM_PAUSE_US))
        if (clock_now_us() >= deadline) return false;
    return true;
}

static enum job_outcome settle(const struct bridge_execution *execution,
                               const char *payer,
                               uint64_t map,
                               const struct job *job)
{
    struct error_line error;
    const bool can_confirm =
        !is_local(execution) && (!has_contract(execution) || (job->first > 0 && map != UINT64_MAX));
    /* A slow rollup node confirms an execution only in a later attempt. That looks the same as another executor's, so either
     * counts as executed. */
    bool was_sent = false;

    /* An attempt can fail because another executor was faster, because the mempool still holds the payer's previous operation,
     * or because another execution in the block changed its cost. In the last case octez-client still exits with 0. */
    for (unsigned attempt = 0; attempt < (job->pays_tz5 ? 1 : ATTEMPTS); attempt++) {
        if (attempt > 0 && !is_local(execution)) sleep(attempt);
        if (is_settled(execution, map, job, 0)) return was_sent ? EXECUTED : PAID_ALREADY;
        if (execute_job(execution, payer, job, &error) != OK) continue;
        was_sent = true;
        if (!can_confirm || is_settled(execution, map, job, CONFIRM_US)) return EXECUTED;
        (void)error_line_set(&error, ERR_IO, "sent, but %s",
                             has_contract(execution) ? "the contract has not recorded the payment"
                                                     : "the rollup node still lists it");
    }
    fprintf(stderr, "message %lld of level %lld: %s%s\n", job->index, job->level, error.text,
            job->pays_tz5 ? "; " BRIDGE_TZ5_NOTE : "");
    return FAILED;
}

/* Each payer has a fixed share: one without tez fails quickly, and must not use up the others' jobs. */
static void work(const struct bridge_execution *execution,
                 const char *payer,
                 struct queue *queue,
                 size_t begin,
                 size_t stride)
{
    for (int is_last_pass = 0; is_last_pass <= 1; is_last_pass++) {
        for (size_t i = begin; i < queue->count; i += stride) {
            struct job *job = &queue->jobs[i];

            if (job->original == i && job->pays_tz5 == is_last_pass)
                job->outcome = settle(execution, payer, queue->paid_map, job);
        }
    }
}

static enum status split_payers(const char **ret_payers,
                                size_t *ret_count,
                                char *text,
                                struct error_line *error)
{
    if (text[0] == '\0') return error_line_set(error, ERR_CONFIG, "--source: required");
    for (*ret_count = 0; text != NULL;) {
        const char *payer = strsep(&text, ",");
        bool is_good = payer[0] != '\0' && *ret_count < BRIDGE_PAYERS_MAX;

        for (size_t i = 0; i < *ret_count; i++)
            is_good = is_good && strcmp(ret_payers[i], payer) != 0;
        if (!is_good)
            return error_line_set(
                error, ERR_CONFIG,
                "--source: expected 1 to %u different accounts, separated by commas",
                BRIDGE_PAYERS_MAX);
        ret_payers[(*ret_count)++] = payer;
    }
    return OK;
}

static enum status run_workers(const struct bridge_execution *execution,
                               struct queue *queue,
                               struct error_line *error)
{
    const char *payers[BRIDGE_PAYERS_MAX];
    char *text = strdup(execution->payers);
    struct bridge_storage storage = {.paid_map = UINT64_MAX};
    size_t count = 0;

    CHECK(text != NULL);
    enum status status = split_payers(payers, &count, text, error);
    if (status == OK && has_contract(execution) &&
        octez_client_bridge_storage(&storage, execution->octez_client, execution->contract,
                                    error) == ERR_CONFIG)
        status = ERR_CONFIG;
    queue->paid_map = storage.paid_map;
    for (size_t i = 0; status == OK && i < count; i++) {
        const pid_t worker = fork();

        if (worker < 0) status = error_line_set(error, ERR_IO, "cannot start a worker process");
        if (worker != 0) continue;
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        work(execution, payers[i], queue, i, count);
        _exit(EXIT_SUCCESS);
    }
    while (wait(NULL) > 0)
        continue;
    free(text);
    return status;
}

static enum status report(const struct queue *queue, struct error_line *error)
{
    size_t counts[OUTCOMES] = {0};

    for (size_t i = 0; i < queue->count; i++) {
        const struct job *job = &queue->jobs[i];
        enum job_outcome outcome = queue->jobs[job->original].outcome;

        if (job->original != i && outcome == EXECUTED) outcome = PAID_ALREADY;
        if (outcome == PAID_ALREADY)
            fprintf(stderr, "message %lld of level %lld: paid already, skipped\n", job->index,
                    job->level);
        counts[outcome]++;
    }
    printf("%zu executed\n", counts[EXECUTED]);
    return counts[FAILED] == 0 ? OK : error_line_set(error, ERR_IO, "not all could be executed");
}

enum status bridge_execute(const struct bridge_execution *execution, struct error_line *error)
{
    json_t *list = bridge_list_executable(&execution->node, execution->level, error);
    size_t bytes = sizeof(struct queue);
    enum status status = OK;

    if (list == NULL) return ERR_IO;
    for (size_t i = 0; i < json_array_size(list); i++)
        bytes += sizeof(struct job) *
                 json_array_size(json_object_get(json_array_get(list, i), "messages"));
    struct queue *queue =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(queue != MAP_FAILED);
    fill_queue(queue, list, execution->contract);
    json_decref(list);
    if (is_local(execution))
        work(execution, "", queue, 0, 1);
    else if (queue->count > 0)
        status = run_workers(execution, queue, error);
    if (status == OK) status = report(queue, error);
    munmap(queue, bytes);
    return status;
}
