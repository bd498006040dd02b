#include "common/config/quantity.h"

#include <stdbool.h>
#include <string.h>
#include <strings.h>

#define DIGITS "0123456789"
#define SECOND UINT64_C(1000000)

struct unit {
    const char *names; /* separated by spaces; matched in any case */
    uint64_t factor;
};

static const struct unit size_units[] = {
    {"B byte bytes", 1},
    {"kB", 1000},
    {"MB", 1000000},
    {"GB", 1000000000},
    {"TB", 1000000000000},
    {"KiB Ki", UINT64_C(1) << 10},
    {"MiB Mi", UINT64_C(1) << 20},
    {"GiB Gi", UINT64_C(1) << 30},
    {"TiB Ti", UINT64_C(1) << 40},
    {NULL, 0},
};

static const struct unit duration_units[] = {
    {"us usec \xc2\xb5s \xce\xbcs microsecond microseconds", 1},
    {"ms msec millisecond milliseconds", 1000},
    {"s sec secs second seconds", SECOND},
    {"m min mins minute minutes", 60 * SECOND},
    {"h hr hrs hour hours", 3600 * SECOND},
    {"d day days", 86400 * SECOND},
    {"w week weeks", 604800 * SECOND},
    {NULL, 0},
};

/* One number with its unit: "1.5 GiB". */
struct term {
    uint64_t whole;
    const char *fraction; /* the digits after the point */
    size_t fraction_len;
    const char *unit;
    size_t unit_len;
};

/* Moves `*text` past the term and the spaces after it. */
static const char *read_term(struct term *ret, const char **text)
{
    const char *at = *text;

    *ret = (struct term){.whole = 0};
    for (; *at >= '0' && *at <= '9'; at++) {
        if (__builtin_mul_overflow(ret->whole, 10, &ret->whole) ||
            __builtin_add_overflow(ret->whole, *at - '0', &ret->whole))
            return "";
    }
    if (*at == '.') {
        ret->fraction = at + 1;
        ret->fraction_len = strspn(ret->fraction, DIGITS);
        if (ret->fraction_len == 0) return "";
        at += 1 + ret->fraction_len;
    }
    if (at == *text) return "";
    if (*at == ',') return "a comma is ambiguous: use a decimal point and no thousands separators";
    if (*at != '\0' && strchr(" _'.", *at) != NULL && strspn(at + 1, DIGITS) > 0)
        return "write the number without thousands separators";
    ret->unit = at + strspn(at, " ");
    ret->unit_len = strcspn(ret->unit, DIGITS " .,");
    at = ret->unit + ret->unit_len;
    *text = at + strspn(at, " ");
    return NULL;
}

static bool has_unit(const struct term *term, const char *names)
{
    while (*names != '\0') {
        const size_t len = strcspn(names, " ");

        if (len == term->unit_len && strncasecmp(names, term->unit, len) == 0) return true;
        names += len + (names[len] == ' ');
    }
    return false;
}

/* 0 for an unknown unit. */
static uint64_t factor_of(const struct term *term, const struct unit *units)
{
    while (units->names != NULL && !has_unit(term, units->names))
        units++;
    return units->factor;
}

static const char *add_term(uint64_t *sum, const struct term *term, uint64_t factor)
{
    uint64_t value, part = 0;
    bool has_fraction = false;

    if (factor == 1 && term->fraction_len > 0) return "a fraction needs a larger unit";
    for (size_t i = term->fraction_len; i > 0; i--) {
        const uint64_t digit = (uint64_t)(term->fraction[i - 1] - '0');

        part = (part + digit * factor) / 10;
        has_fraction |= digit != 0;
    }
    if (__builtin_mul_overflow(term->whole, factor, &value) ||
        __builtin_add_overflow(value, part, &value) || __builtin_add_overflow(*sum, value, sum))
        return "";
    return has_fraction && value == 0 ? "the value would be rounded to 0" : NULL;
}

const char *quantity_number(uint64_t *ret, const char *text)
{
    struct term term;
    const char *problem = read_term(&term, &text);

    if (problem != NULL) return problem;
    *ret = term.whole;
    return term.fraction_len == 0 && term.unit_len == 0 && *text == '\0' ? NULL : "";
}

const char *quantity_size(uint64_t *ret_bytes, const char *text)
{
    struct term term;
    const char *problem = read_term(&term, &text);

    if (problem != NULL) return problem;
    if (has_unit(&term, "k M G T"))
        return "a unit of one letter is ambiguous: write kB, MB, GB, TB for powers of 1000, or "
               "KiB, MiB, GiB, TiB for powers of 1024";
    const uint64_t factor = term.unit_len == 0 ? 1 : factor_of(&term, size_units);
    if (factor == 0 || *text != '\0')
        return "the units are B, kB, MB, GB, TB, KiB, MiB, GiB and TiB";
    if (factor > 1 && term.unit[0] <= 'Z' && term.unit[term.unit_len - 1] == 'b')
        return "b can mean bits: write B for bytes";
    *ret_bytes = 0;
    return add_term(ret_bytes, &term, factor);
}

const char *quantity_duration(uint64_t *ret_us, const char *text)
{
    uint64_t previous = UINT64_MAX;

    if (quantity_number(ret_us, text) == NULL && *ret_us == 0) return NULL;
    *ret_us = 0;
    do {
        struct term term;
        const char *problem = read_term(&term, &text);

        if (problem != NULL) return problem;
        if (term.unit_len == 0) return "the unit is missing: us, ms, s, m, h, d or w";
        if (term.unit_len == 1 && term.unit[0] == 'M')
            return "M can mean minutes or months: write m for minutes, or a number of days";
        if (has_unit(&term, "mo month months y year years"))
            return "months and years vary in length: write a number of days";
        const uint64_t factor = factor_of(&term, duration_units);
        if (factor == 0) return "the units are us, ms, s, m, h, d and w";
        if (factor >= previous) return "write each unit once, the largest first";
        if ((problem = add_term(ret_us, &term, factor)) != NULL) return problem;
        previous = factor;
    } while (*text != '\0');
    return NULL;
}
