/* Prints values on stdout in ITF, the JSON in which the model's checker reads traces (model/README.md). */
#ifndef TESTS_SIM_ITF_H
#define TESTS_SIM_ITF_H

#include "common/format/format.h"

/* With the linker's --wrap=NAME, callers reach traced_NAME, which calls real_NAME. */
#define ITF_TRACED(name) \
    __typeof__(name) real_##name __asm__("__real_" #name), traced_##name __asm__("__wrap_" #name)

/* Each function prints the comma that separates its value from the one before. */

/* A line is one call of a definition of the model: its arguments, itf_result, what the C code gave, and itf_end. */
void itf_call(const char *name);
void itf_result(void);
void itf_end(void);

enum itf_kind { ITF_LIST, ITF_RECORD, ITF_TUPLE, ITF_SET, ITF_MAP /* of lists [key, value] */ };

void itf_open(enum itf_kind kind);
void itf_close(void);

/* The name of the record's next field. */
void itf_field(const char *name);

void itf_number(uint64_t number);
void itf_bool(bool value);
void itf_text(const char *text);
void itf_members(const struct authority_set *members);

#endif
