/* What the tables of script.h should hold, and a check of how a table is stored. */
#ifndef TESTS_KERNEL_TABLES_MODEL_H
#define TESTS_KERNEL_TABLES_MODEL_H

#include "rollup-kernel/host/durable.h"
#include "tests/kernel/tables/script.h"

struct rows_model {
    uint32_t stamps[SCRIPT_TABLES][SCRIPT_ROWS];
};

enum script_end { SCRIPT_APPLIED, SCRIPT_FAILS, SCRIPT_CHECKS, SCRIPT_TRAPS };

/* An action of application.c, and the debug line that it must give. */
struct scripted {
    char action[96];
    char line[64];
    enum script_end end;
};

/* Changes the model if the action is to be applied. */
struct scripted model_script(struct rows_model *model, struct script script, enum script_end end);

void model_check_outcome(const struct scripted *scripted, const struct outcome *outcome);

struct table_shape {
    uint64_t rows;
    uint32_t height;
    uint32_t leaves; /* in the tree */
    uint32_t branches;
    uint32_t leaves_without_rows;
    uint32_t ids;
};

/* Checks every invariant of docs/spec/tables.md. */
struct table_shape model_check_table(const struct durable *durable, const char *name);

/* The same for the script's tables, whose rows must be the model's for the reader too. Returns the shape of SCRIPT_WIDE. */
struct table_shape model_check(const struct rows_model *model, const struct durable *durable);

#endif
