#include "common/rollup/outcome_id.h"

#include "common/wallet/wallet.h"

static bool parse_numbered(uint64_t *ret_number, const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 &&
           text_read_decimal(ret_number, text_view(text + strlen(prefix)), 0);
}

/* timer-N-K */
static bool parse_timer(struct outcome_id *ret_id, const char *text)
{
    static const char prefix[] = "timer-";
    uint64_t position;

    if (strncmp(text, prefix, sizeof prefix - 1) != 0) return false;
    const struct bytes preblock = {(const uint8_t *)text + sizeof prefix - 1,
                                   strcspn(text + sizeof prefix - 1, "-")};
    if (!text_read_decimal(&ret_id->number, preblock, 0) || ret_id->number == 0 ||
        !parse_numbered(&position, (const char *)preblock.data + preblock.len, "-") ||
        position > UINT32_MAX)
        return false;
    ret_id->position = (uint32_t)position;
    return true;
}

bool outcome_id_parse(struct outcome_id *ret_id, const char *text)
{
    *ret_id = (struct outcome_id){.type = OUTCOME_ID_HASH};
    if (parse_numbered(&ret_id->number, text, "item-"))
        ret_id->type = OUTCOME_ID_ITEM;
    else if (parse_numbered(&ret_id->number, text, "withdrawal-"))
        ret_id->type = OUTCOME_ID_WITHDRAWAL;
    else if (parse_numbered(&ret_id->number, text, "end-"))
        ret_id->type = OUTCOME_ID_END;
    else if (parse_timer(ret_id, text))
        ret_id->type = OUTCOME_ID_TIMER;
    else
        return hex_decode(ret_id->hash.bytes, sizeof ret_id->hash.bytes, text, strlen(text));
    return true;
}
