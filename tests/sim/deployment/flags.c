#include "tests/sim/deployment/flags.h"

#include <stdio.h>
#include <stdlib.h>

static uint64_t *field_of(void *settings, const struct flag *flag)
{
    return (uint64_t *)(void *)((char *)settings + flag->offset);
}

static _Noreturn void print_help(const struct flag *flags, const char *program)
{
    printf("usage: %s [FLAG VALUE]...\n", program);
    for (const struct flag *flag = flags; flag->name != NULL; flag++)
        if (flag->words != NULL)
            printf("  %-16s %s (%s)\n", flag->name, flag->help, flag->words[flag->usual]);
        else
            printf("  %-16s %s (%llu)\n", flag->name, flag->help, (unsigned long long)flag->usual);
    exit(0);
}

static uint64_t parse_word(const struct flag *flag, const char *program, const char *text)
{
    for (uint64_t value = flag->least; value <= flag->most; value++)
        if (strcmp(text, flag->words[value]) == 0) return value;
    fprintf(stderr, "%s: %s is \"%s\": expected one of", program, flag->name, text);
    for (uint64_t value = flag->least; value <= flag->most; value++)
        fprintf(stderr, " %s%s", flag->words[value], value < flag->most ? "," : "\n");
    exit(2);
}

static uint64_t parse_number(const struct flag *flag, const char *program, const char *text)
{
    char *end;
    const uint64_t value = strtoull(text, &end, 10);

    if (end != text && *end == 0 && value >= flag->least && value <= flag->most) return value;
    fprintf(stderr, "%s: %s is \"%s\": expected a number from %llu to %llu\n", program, flag->name,
            text, (unsigned long long)flag->least, (unsigned long long)flag->most);
    exit(2);
}

static const struct flag *find(const struct flag *flags, const char *program, const char *name)
{
    for (const struct flag *flag = flags; flag->name != NULL; flag++)
        if (strcmp(name, flag->name) == 0) return flag;
    fprintf(stderr, "%s: unknown flag %s: expected one of those in --help\n", program, name);
    exit(2);
}

void flags_parse(void *ret_settings,
                 const struct flag *flags,
                 const char *program,
                 int count,
                 char **arguments)
{
    if (count == 2 && strcmp(arguments[1], "--help") == 0) print_help(flags, program);
    for (const struct flag *flag = flags; flag->name != NULL; flag++)
        *field_of(ret_settings, flag) = flag->usual;
    for (int i = 1; i < count; i += 2) {
        const struct flag *flag = find(flags, program, arguments[i]);

        *field_of(ret_settings, flag) = (flag->words != NULL ? parse_word : parse_number)(
            flag, program, i + 1 < count ? arguments[i + 1] : "");
    }
}
