/* The name of an outcome (docs/reference/http.md#the-outcome-object). */
#ifndef COMMON_ROLLUP_OUTCOME_ID_H
#define COMMON_ROLLUP_OUTCOME_ID_H

#include "common/format/format.h"

#define OUTCOME_ID_FORMS "a hash of 64 hex digits, item-N, withdrawal-N, end-N or timer-N-K"

struct outcome_id {
    enum {
        OUTCOME_ID_HASH,
        OUTCOME_ID_ITEM,
        OUTCOME_ID_WITHDRAWAL,
        OUTCOME_ID_END,
        OUTCOME_ID_TIMER
    } type;
    struct digest hash;
    uint64_t number;
    uint32_t position; /* of a timer, whose pre-block is `number` */
};

bool outcome_id_parse(struct outcome_id *ret_id, const char *text);

#endif
