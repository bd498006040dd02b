#include "rollup-kernel/kernel/runtime/timers.h"

#include "rollup-kernel/kernel/runtime/journal.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/runtime/sandbox.h"
#include "rollup-kernel/kernel/tables/tables.h"

/* About what an application pays for a search, and for two rows that it adds or deletes. */
#define STEPS_OF_SEARCH 25000u
#define STEPS_OF_CHANGE 250000u

/* As stored, big-endian. */
struct timer_key {
    uint64_t time;
    uint64_t id;
};

struct timer_value {
    uint8_t len;
    uint8_t data[DSN_TIMER_BYTES_MAX];
};

static const struct dsn_table queue = {.name = ".timers",
                                       .key = "time: time, id: u64",
                                       .value = "length: u8, data: bytes64"};
static const struct dsn_table times = {.name = ".timer_ids",
                                       .key = "id: u64",
                                       .value = "time: time"};

static struct timers_summary summary;
static bool is_changed; /* the summary or the tables, since the last timers_save */

static bool is_in_item;          /* and not in `init` */
static uint64_t now;             /* as the current item sees it */
static struct dsn_timer running; /* id 0: the item is no timer */
static struct timer_value running_value;

/* There is always a later time, whichever timestamp a quorum signs. */
static uint64_t time_of(const struct preblock *preblock)
{
    return u64_min(preblock->timestamp, UINT64_MAX - 1);
}

/* After a failed migration there seem to be none, so they wait for the next kernel. */
void timers_open_at(const char *summary_path)
{
    summary = (struct timers_summary){0};
    if (layout_status() != LAYOUT_FAILED) storage_read(summary_path, &summary, sizeof summary);
    is_changed = is_in_item = false;
    running.id = 0;
}

void timers_open(void)
{
    timers_open_at(TIMERS_PATH);
}

static void find_earliest(void)
{
    struct timer_key key;

    summary.earliest = tables_seek(&queue, TABLE_FIRST, &key, NULL) ? big_endian(key.time) : 0;
}

void timers_save(void)
{
    if (!is_changed) return;
    find_earliest();
    storage_write("/stage/timers", &summary, sizeof summary);
    is_changed = false;
}

bool timers_is_wakeup(struct bytes transaction)
{
    return transaction.len == sizeof TIMERS_WAKEUP - 1 &&
           memcmp(transaction.data, TIMERS_WAKEUP, transaction.len) == 0;
}

bool timers_have_begun(uint64_t index)
{
    return summary.preblock == index;
}

/* Within a step `earliest` can be stale, but only about timers that are later than the timestamp. */
bool timers_are_due(const struct preblock *preblock)
{
    return summary.earliest != 0 && summary.earliest <= time_of(preblock) &&
           !(timers_have_begun(preblock->index) && summary.has_given_up != 0);
}

uint32_t timers_count(void)
{
    return (uint32_t)summary.count;
}

void timers_begin_item(const struct preblock *preblock)
{
    is_in_item = true;
    now = time_of(preblock);
}

static void enter_preblock(uint64_t index)
{
    if (timers_have_begun(index)) return;
    summary.preblock = index;
    summary.count = summary.caught_up = summary.has_given_up = 0;
}

static void remove_timer(const struct timer_key *key)
{
    CHECK(tables_delete(&queue, key) && tables_delete(&times, &key->id));
    is_changed = true;
}

const struct dsn_timer *timers_take(const struct preblock *preblock)
{
    struct timer_key key;

    journal_begin();
    CHECK(tables_seek(&queue, TABLE_FIRST, &key, &running_value) && big_endian(key.time) <= now);
    CHECK(running_value.len <= DSN_TIMER_BYTES_MAX);
    remove_timer(&key);
    journal_commit();
    enter_preblock(preblock->index);
    summary.count++;
    running = (struct dsn_timer){
        big_endian(key.id), big_endian(key.time), {running_value.data, running_value.len}};
    return &running;
}

void timers_end(void)
{
    running.id = 0;
    find_earliest();
}

void timers_give_up(uint64_t index)
{
    enter_preblock(index);
    summary.has_given_up = 1;
    storage_write("/stage/timers", &summary, sizeof summary);
}

/* ---- application/timers.h -------------------------------------------------------------------- */

/* A failed callback gives back neither its ids nor its share of the limit. Both still depend on the items alone. */
static uint64_t allowed_time(uint64_t time)
{
    if (time > now) return time;
    if (running.id == 0 || time <= running.time || summary.caught_up >= DSN_TIMER_CATCH_UP_MAX)
        return now + 1;
    summary.caught_up++;
    return time;
}

/* NULL, or why the callback must fail. */
SANDBOX_BOUNDARY(timer_add)
const char *dsn_timers_add(uint64_t *ret_id, uint64_t time, const struct timer_value *value);
const char *dsn_timers_add(uint64_t *ret_id, uint64_t time, const struct timer_value *value)
{
    if (!is_in_item) return "dsn_timer_set: init has no state";
    sandbox_spend(STEPS_OF_CHANGE);
    if (tables_count(&queue) >= DSN_TIMERS_MAX) return "dsn_timer_set: 100,000 timers are pending";
    summary.last_id++;
    const struct timer_key key = {big_endian(allowed_time(time)), big_endian(summary.last_id)};
    tables_put(&queue, &key, value);
    tables_put(&times, &key.id, &key.time);
    is_changed = true;
    *ret_id = summary.last_id;
    return NULL;
}

uint64_t dsn_timer_set(uint64_t time, const void *data, uint32_t len)
{
    struct timer_value value = {.len = (uint8_t)len};
    uint64_t id = 0;

    dsn_require(application.timer != NULL, "dsn_timer_set: the application has no callback timer");
    dsn_require(len <= sizeof value.data, "dsn_timer_set: a timer takes at most 64 bytes");
    if (len > 0) memcpy(value.data, data, len);
    const char *problem = dsn_timers_add(&id, time, &value);
    dsn_require(problem == NULL, problem);
    return id;
}

SANDBOX_BOUNDARY(timer_remove) bool dsn_timers_remove(uint64_t id);
bool dsn_timers_remove(uint64_t id)
{
    struct timer_key key = {.id = big_endian(id)};

    sandbox_spend(STEPS_OF_SEARCH);
    if (!is_in_item || !tables_get(&times, &key.id, &key.time)) return false;
    sandbox_spend(STEPS_OF_CHANGE);
    remove_timer(&key);
    return true;
}

bool dsn_timer_cancel(uint64_t id)
{
    return application.timer != NULL && dsn_timers_remove(id);
}
