#include "cli/bridge/forced_exit.h"

#include <inttypes.h>
#include <sodium/crypto_generichash.h>
#include <unistd.h>

#include "cli/kernel/migration_status.h"
#include "common/clock.h"
#include "common/tables/tables.h"

#define PAUSE_US 200000u

/* One finalized block. After a failure, what is read is empty. */
struct view {
    struct server node;
    const char *prefix;
    char block[ROLLUP_HASH_BYTES];
    bool has_failed;
    struct error_line error;

    const char *table;
    uint32_t pages_read; /* a search reads the head, and a page on each level */
    uint8_t pages[TABLE_HEIGHT_MAX + 2][TABLE_LEAVES_IN_VALUE * TABLE_LEAF_BYTES];
};

/* False if there is no such value. */
static bool read_value(struct writer *value, struct view *view, const char *key)
{
    const enum status status = view->has_failed ? ERR_IO
                                                : ask_stored(value, &view->node, view->block,
                                                             view->prefix, key, &view->error);

    view->has_failed = status != OK && status != ERR_MISSING;
    return status == OK;
}

/* The first eight bytes of a value, or zeros. */
static uint64_t read_start(struct view *view, const char *key)
{
    uint8_t bytes[2 * INBOX_MESSAGE_BYTES_MAX] = {0};
    struct writer value = writer_make(bytes, sizeof bytes);
    struct reader reader = reader_make(bytes, sizeof bytes);

    (void)read_value(&value, view, key);
    return reader_u64(&reader);
}

static uint64_t read_count(struct view *view, const char *key)
{
    return __builtin_bswap64(read_start(view, key));
}

/* ---- the call's result: rollup-kernel/kernel/runtime/spent.h ---------------------------------- */

static void find_id(uint8_t ret_key[TABLE_ID_KEY_BYTES],
                    const struct wallet_call *call,
                    const char *rollup)
{
    struct digest signed_hash, id;

    if (call->scheme == WALLET_ETHEREUM) {
        ret_key[0] = WALLET_ADDRESS_ETHEREUM;
        ret_key[1] = 0;
        memcpy(ret_key + 2, call->signer.data, L1_HASH_BYTES);
    } else {
        ret_key[0] = 0;
        ret_key[1] = (uint8_t)call->scheme;
        (void)crypto_generichash(ret_key + 2, L1_HASH_BYTES, call->signer.data, call->signer.len,
                                 NULL, 0);
    }
    wallet_call_digest(&signed_hash, call, rollup);
    crypto_hash(
        &id, (struct bytes[]){{ret_key, L1_ADDRESS_BYTES}, {signed_hash.bytes, sizeof signed_hash}},
        2);
    memcpy(ret_key + L1_ADDRESS_BYTES, id.bytes, TABLE_ID_BYTES);
}

static struct bytes read_page(void *context, struct table_place place)
{
    struct view *view = context;
    const struct table_location location = table_locate(place);
    struct writer value =
        writer_make(view->pages[view->pages_read++ % (TABLE_HEIGHT_MAX + 2)], sizeof *view->pages);
    char key[100];

    (void)snprintf(key, sizeof key, TABLE_ROOT_PATH "/%s/%s", view->table, location.name);
    if (!read_value(&value, view, key) || value.len <= location.offset) return (struct bytes){0};
    return (struct bytes){value.data + location.offset,
                          (size_t)u64_min(location.len, value.len - location.offset)};
}

static bool find_in_table(struct writer *failure, struct view *view, struct bytes key)
{
    uint8_t bytes[sizeof(struct calls_summary)];
    struct writer stored = writer_make(bytes, sizeof bytes);
    struct table_reader reader;
    struct bytes value;

    (void)read_value(&stored, view, CALLS_SUMMARY_PATH);
    const struct calls_paged paged = calls_summary_decode(writer_view(&stored)).paged;
    view->table = paged.table;
    const bool is_found =
        paged.version != 0 &&
        table_reader_open(&reader, (struct table_source){read_page, view}) == OK &&
        table_reader_get(&value, &reader, key) == OK && value.len >= sizeof(uint32_t);
    view->table = NULL;
    if (is_found) writer_copy(failure, value.data + sizeof(uint32_t), value.len - sizeof(uint32_t));
    return is_found;
}

/* False if no copy of the call has run. `failure` gets nothing if it was applied, or else cause u8 | reason. */
static bool find_result(struct writer *failure,
                        struct view *view,
                        const struct wallet_call *call,
                        const char *rollup)
{
    uint8_t key[TABLE_ID_KEY_BYTES];
    char hex[2 * TABLE_ID_BYTES + 1], path[100];

    find_id(key, call, rollup);
    hex_encode(hex, key + L1_ADDRESS_BYTES, TABLE_ID_BYTES);
    (void)snprintf(path, sizeof path, "/state/spent/%" PRIu32 "/%s", call->expires / 60, hex);
    return read_value(failure, view, path) ||
           find_in_table(failure, view, (struct bytes){key, sizeof key});
}

/* ---- waiting --------------------------------------------------------------------------------- */

struct exit {
    const struct wallet_call *call;
    uint64_t item;
    uint64_t forcing_levels;
    bool has_run;
    uint64_t withdrawals; /* that existed then; its own are among them */
    struct error_line wait;
};

/* Fails the session if the call has failed. */
static void take_result(struct session *session, struct view *view, struct exit *exit)
{
    uint8_t bytes[1 + OUTCOME_REASON_BYTES_MAX];
    struct writer failure = writer_make(bytes, sizeof bytes);
    const bool is_found = find_result(&failure, view, exit->call, session->rollup);

    exit->withdrawals = read_count(view, "/state/withdrawals");
    exit->has_run = !view->has_failed;
    if (view->has_failed || (is_found && failure.len == 0)) return;
    session->is_sent = false;
    if (is_found)
        session->status = error_line_set(&session->error, ERR_IO, "the exit failed (%s): %.*s",
                                         outcome_cause_name((enum outcome_cause)bytes[0]),
                                         (int)failure.len - 1, bytes + 1);
    else
        session->status = error_line_set(
            &session->error, ERR_IO,
            "the kernel refused the exit; dsn outcome item-%" PRIu64 " says why", exit->item);
}

/* True if the exit is in the outbox. */
static bool look(struct session *session, struct view *view, struct exit *exit)
{
    char key[32];

    view->has_failed = migration_status_block(view->block, &view->node, &view->error) != OK;
    if (!exit->has_run && read_start(view, "/state/bridge") >= exit->item)
        take_result(session, view, exit);
    if (!exit->has_run) {
        (void)snprintf(key, sizeof key, "/log/%" PRIu64, exit->item);
        (void)error_line_set(
            &exit->wait, OK,
            "for the committee to order it; the kernel forces it by level %" PRIu64,
            (uint32_t)read_start(view, key) + exit->forcing_levels);
        return false;
    }
    const uint64_t left = u64_minus(exit->withdrawals, read_count(view, "/withdrawals"));
    (void)error_line_set(&exit->wait, OK,
                         "for room in the outbox, in a queue of %" PRIu64 " withdrawals", left);
    return left == 0 && !view->has_failed && session->status == OK;
}

bool forced_exit_is_one(const struct wallet_call *call)
{
    const struct bytes word = text_view("withdraw ");

    return call->action.len > word.len && memcmp(call->action.data, word.data, word.len) == 0;
}

void forced_exit_await(struct session *session,
                       const struct wallet_call *call,
                       uint64_t item,
                       uint64_t deadline_us)
{
    static struct view view;
    struct exit exit = {call, item, .forcing_levels = session_forcing_levels(session)};

    view.node = session_node(&session->settings);
    view.prefix = session->settings.prefix;
    (void)fflush(stdout);
    while (session->status == OK) {
        if (look(session, &view, &exit)) {
            printf("the exit is in the outbox; dsn bridge withdrawals shows when L1 can pay it\n");
            return;
        }
        if (session->status != OK) return;
        if (clock_now_us() >= deadline_us) break;
        usleep(PAUSE_US);
    }
    if (session->status != OK) return;
    session->status =
        view.has_failed
            ? error_line_set(&session->error, ERR_IO, "sent, but the exit's state is unknown: %s",
                             view.error.text)
            : error_line_set(&session->error, ERR_IO,
                             "sent, but not in the outbox yet: the exit waits %s. Do not repeat "
                             "it; see dsn bridge withdrawals",
                             exit.wait.text);
}
