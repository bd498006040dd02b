#include "consensus/tools/rollup/bridge_item.h"

#include <inttypes.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

#define PAUSE_US 200000u

/* An absent value is empty. */
static enum status read_value(struct writer *writer,
                              const struct bridge_item_search *search,
                              const char *block,
                              const char *key,
                              struct error_line *error)
{
    char path[TEZOS_PATH_BYTES];
    uint8_t value[2 * INBOX_MESSAGE_BYTES_MAX];
    size_t len;

    tezos_durable_path(path, TEZOS_VALUE, block, "%.100s%s", search->prefix, key);
    json_t *hex = ask(&search->node, path, NULL, error);
    if (hex == NULL) return ERR_IO;
    if (rollup_read_hex(value, &len, sizeof value, hex)) writer_copy(writer, value, len);
    json_decref(hex);
    return OK;
}

enum status bridge_item_count(uint64_t *ret_count,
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

static bool matches(const struct bridge_item_search *search, struct bytes item)
{
    struct reader reader = reader_make(item.data, item.len);

    (void)reader_view(&reader, sizeof(uint32_t) + L1_ACCOUNT_BYTES);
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
                             const struct bridge_item_search *search,
                             struct error_line *error)
{
    const uint64_t deadline = clock_now_us() + search->timeout_us;
    uint64_t count = 0, number = search->after + 1;
    uint8_t item[2 * INBOX_MESSAGE_BYTES_MAX];
    char key[32];

    (void)error_line_set(error, ERR_IO, "no finalized block has it yet");
    while (clock_now_us() < deadline) {
        struct writer writer = writer_make(item, sizeof item);

        snprintf(key, sizeof key, "/log/%" PRIu64, number);
        if (number > count) (void)bridge_item_count(&count, search, "finalized", error);
        if (number > count || read_value(&writer, search, "finalized", key, error) != OK) {
            usleep(PAUSE_US);
        } else if (matches(search, writer_view(&writer))) {
            *ret_number = number;
            return OK;
        } else {
            number++;
        }
    }
    return ERR_IO;
}
