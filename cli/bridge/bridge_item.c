#include "cli/bridge/bridge_item.h"

#include <inttypes.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

#define PAUSE_US 200000u

/* One block includes an operation, and two more make it final. */
#define SETTLE_LEVELS 3

/* An absent value is empty. */
static enum status read_value(struct writer *writer,
                              const struct bridge_item_search *search,
                              const char *block,
                              const char *key,
                              struct error_line *error)
{
    return ask_stored(writer, &search->node, block, search->prefix, key, error) == ERR_IO ? ERR_IO
                                                                                          : OK;
}

static enum status count_items(uint64_t *ret_count,
                               const struct bridge_item_search *search,
                               const char *block,
                               struct error_line *error)
{
    uint8_t value[sizeof *ret_count] = {0};
    struct writer writer = writer_make(value, sizeof value);
    const enum status status = read_value(&writer, search, block, "/log", error);
    struct reader reader = reader_make(value, sizeof value);

    *ret_count = reader_u64_be(&reader);
    return status;
}

/* Without its level, which a reorganisation can change. */
static struct digest digest_of(struct bytes item)
{
    const size_t skipped = item.len < sizeof(uint32_t) ? item.len : sizeof(uint32_t);
    struct digest digest;

    crypto_hash(&digest, &(struct bytes){item.data + skipped, item.len - skipped}, 1);
    return digest;
}

enum status bridge_item_begin(struct bridge_item_search *search, struct error_line *error)
{
    enum status status = count_items(&search->head_items, search, "head", error);
    uint8_t item[2 * INBOX_MESSAGE_BYTES_MAX];
    char key[32];

    search->final_items = 0;
    search->earlier_count = 0;
    if (status != OK || search->head_items == 0) return status;
    status = count_items(&search->final_items, search, "finalized", error);
    for (uint64_t number = search->head_items;
         status == OK && number > search->final_items && search->earlier_count < BRIDGE_EARLIER_MAX;
         number--) {
        struct writer writer = writer_make(item, sizeof item);

        snprintf(key, sizeof key, "/log/%" PRIu64, number);
        status = read_value(&writer, search, "head", key, error);
        search->earlier[search->earlier_count++] = digest_of(writer_view(&writer));
    }
    return status;
}

/* True if L1 had this item before the operation was sent. Each earlier item accounts for one final item. */
static bool take_earlier(struct bridge_item_search *search, struct bytes item)
{
    const struct digest digest = digest_of(item);

    for (uint32_t i = 0; i < search->earlier_count; i++) {
        if (memcmp(&search->earlier[i], &digest, sizeof digest) != 0) continue;
        search->earlier[i] = search->earlier[--search->earlier_count];
        return true;
    }
    return false;
}

/* 0: unknown. */
static json_int_t head_level(const struct bridge_item_search *search, struct error_line *error)
{
    json_t *json = ask(&search->node, "/global/block/head/level", NULL, error);
    const json_int_t level = json_integer_value(json);

    json_decref(json);
    return level;
}

static bool matches(const struct bridge_item_search *search, struct bytes item)
{
    struct reader reader = reader_make(item.data, item.len);

    (void)reader_u32(&reader);
    const struct bytes source = reader_view(&reader, L1_ACCOUNT_BYTES);
    if (reader.failed ||
        (search->has_source && memcmp(source.data, search->source, source.len) != 0))
        return false;
    const bool is_deposit = reader_u16(&reader) == MICHELINE_RIGHT;
    if (is_deposit && bridge_accept(&reader, MICHELINE_LEFT)) { /* version 2: a refund address */
        micheline_expect(&reader, MICHELINE_PAIR);
        (void)micheline_read_list(&reader, MICHELINE_BYTES);
    }
    if (is_deposit) micheline_expect(&reader, MICHELINE_PAIR);
    const struct bytes data = micheline_read_list(&reader, MICHELINE_BYTES);
    const struct funds funds =
        is_deposit ? bridge_read_funds(&reader, search->contract) : (struct funds){0};
    return !reader.failed && funds.amount == search->funds.amount &&
           memcmp(&funds.token, &search->funds.token, sizeof funds.token) == 0 &&
           funds.is_token == search->funds.is_token && data.len == search->data.len &&
           memcmp(data.data, search->data.data, data.len) == 0;
}

enum status bridge_item_find(uint64_t *ret_number,
                             struct bridge_item_search *search,
                             struct error_line *error)
{
    const uint64_t deadline = clock_now_us() + search->timeout_us;
    uint64_t count = 0, number = search->final_items + 1;
    uint64_t doubtful = 0; /* an equal item that may be older than the operation */
    json_int_t settled_level = 0;
    uint8_t item[2 * INBOX_MESSAGE_BYTES_MAX];
    char key[32];

    (void)error_line_set(error, ERR_IO, "no finalized block has it yet");
    while (clock_now_us() < deadline) {
        struct writer writer = writer_make(item, sizeof item);

        if (number > count) {
            const json_int_t level = doubtful > 0 ? head_level(search, error) : 0;

            if (level > 0 && settled_level == 0) settled_level = level + SETTLE_LEVELS;
            if (count_items(&count, search, "finalized", error) == OK && number > count &&
                level > 0 && level >= settled_level) {
                *ret_number = doubtful;
                return OK;
            }
        }
        snprintf(key, sizeof key, "/log/%" PRIu64, number);
        if (number > count || read_value(&writer, search, "finalized", key, error) != OK) {
            usleep(PAUSE_US);
        } else if (!matches(search, writer_view(&writer)) ||
                   (number <= search->head_items && take_earlier(search, writer_view(&writer)))) {
            number++;
        } else if (number <= search->head_items) {
            doubtful = number++;
        } else {
            *ret_number = number;
            return OK;
        }
    }
    return ERR_IO;
}
