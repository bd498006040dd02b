/* The kernel's side of common/wallet/outcome.h: reads a sequencer's request, and writes the records. On L1 there is no request. */
#ifndef KERNEL_RUNTIME_RECORDS_H
#define KERNEL_RUNTIME_RECORDS_H

#include "rollup-kernel/kernel/runtime/runtime.h"

/* First in each run. True if the request is a query. */
bool records_open(void);

/* Runs the query's transaction as if it were the first of pre-block `index`. `memory` takes a transaction of any size. */
void records_answer_query(uint64_t index, uint8_t *memory);

/* Where an item is: the fields of struct outcome. */
struct records_place {
    uint64_t preblock;
    uint32_t position;
    uint64_t item;
};

/* runtime_apply, with a record if a sequencer has asked for them. */
const struct outcome *records_apply(const struct runtime_item *item, struct records_place place);

#endif
