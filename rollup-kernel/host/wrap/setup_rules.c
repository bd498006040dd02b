/* Checks a setup file by the rules that its guest declares (docs/reference/wrapping.md#a-guests-rules). */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/wallet/wallet.h"
#include "rollup-kernel/host/kernel_features.h"
#include "rollup-kernel/host/wrap/setup.h"

/* After its length. */
#define SECTION        "\011dsn.setup"

#define RULE_BYTES_MAX 600u
#define SHOWN_BYTES    100u

static bool read_bound(uint64_t *ret, const char *digits)
{
    errno = 0;
    *ret = strtoull(digits, NULL, 10);
    return errno == 0;
}

static bool read_rule(struct setup_rule *ret, struct bytes line)
{
    char text[RULE_BYTES_MAX], kind[8], least[21], most[21], rest;

    if (line.len >= sizeof text) return false;
    memcpy(text, line.data, line.len);
    text[line.len] = '\0';
    *ret = (struct setup_rule){0};
    if (sscanf(text, "%240s %7s %20[0-9] %20[0-9] %240s %c", ret->path, kind, least, most,
               ret->need, &rest) != 5)
        return false;
    ret->is_number = strcmp(kind, "number") == 0;
    return ret->path[0] == '/' && (ret->is_number || strcmp(kind, "bytes") == 0) &&
           read_bound(&ret->least, least) && read_bound(&ret->most, most) &&
           (ret->need[0] == '/' || strcmp(ret->need, "required") == 0 ||
            strcmp(ret->need, "optional") == 0);
}

enum status setup_rules_read(struct setup_reader *reader, struct bytes guest)
{
    const struct bytes section = kernel_custom_section(guest, SECTION);
    struct setup_rules *rules = &reader->rules;

    for (size_t at = sizeof SECTION - 1; at < section.len; rules->count++) {
        const uint8_t *start = section.data + at, *end = memchr(start, '\n', section.len - at);
        const struct bytes line = {start, end != NULL ? (size_t)(end - start) : section.len - at};

        if (rules->count == SETUP_RULES_MAX || !read_rule(&rules->items[rules->count], line))
            return error_line_set(
                reader->error, ERR_MALFORMED,
                "%s: cannot be checked: line %zu of the kernel's section "
                "dsn.setup: expected at most %u lines of PATH KIND LEAST MOST NEED",
                reader->file, rules->count + 1, SETUP_RULES_MAX);
        at += line.len + 1;
    }
    return OK;
}

/* How many bytes at the start of `path` fit the rule. */
static size_t fitting(const struct setup_rule *rule, struct bytes path)
{
    size_t len = 0;

    for (; len < path.len && rule->path[len] != '\0'; len++) {
        const char c = (char)path.data[len];
        const bool is_hex = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');

        if (rule->path[len] == '#' ? !is_hex : rule->path[len] != c) break;
    }
    return len;
}

/* The rule of that path, or else the nearest one. */
static struct setup_rule *find(bool *ret_is_exact, struct setup_rules *rules, struct bytes path)
{
    struct setup_rule *nearest = &rules->items[0];

    *ret_is_exact = false;
    for (size_t i = 0; i < rules->count && !*ret_is_exact; i++) {
        const size_t len = fitting(&rules->items[i], path);

        *ret_is_exact = len == path.len && rules->items[i].path[len] == '\0';
        if (*ret_is_exact || len > fitting(nearest, path)) nearest = &rules->items[i];
    }
    return nearest;
}

static bool is_allowed(struct setup_rules *rules, const struct setup_rule *rule)
{
    bool is_exact;

    return rule->need[0] != '/' || strchr(rule->need, '=') != NULL ||
           (find(&is_exact, rules, text_view(rule->need))->line > 0 && is_exact);
}

static enum status check_value(const struct setup_rule *rule,
                               struct bytes value,
                               struct error_line *problem)
{
    uint64_t found = value.len;

    if (rule->is_number) {
        if (value.len == 0 || value.len > sizeof found)
            return error_line_set(problem, ERR_MALFORMED,
                                  "got %zu bytes, expected a number of 1 to 8 bytes", value.len);
        found = 0;
        for (size_t i = 0; i < value.len; i++)
            found = found << 8 | value.data[i];
    }
    const char *unit = rule->is_number ? "" : " bytes";

    if (found >= rule->least && found <= rule->most) return OK;
    if (rule->least == rule->most)
        return error_line_set(problem, ERR_MALFORMED, "got %" PRIu64 "%s, expected %" PRIu64, found,
                              unit, rule->least);
    return error_line_set(problem, ERR_MALFORMED,
                          "got %" PRIu64 "%s, expected %" PRIu64 " to %" PRIu64, found, unit,
                          rule->least, rule->most);
}

static enum status judge(struct setup_rules *rules,
                         uint32_t line,
                         struct bytes path,
                         struct bytes value,
                         struct error_line *problem)
{
    bool is_exact;
    struct setup_rule *rule = find(&is_exact, rules, path);

    if (!is_exact)
        return error_line_set(problem, ERR_MALFORMED,
                              "the kernel takes no such path from a setup; the nearest is %s%s",
                              rule->path,
                              strchr(rule->path, '#') != NULL ? ", in lowercase hex" : "");
    if (!is_allowed(rules, rule))
        return error_line_set(problem, ERR_MALFORMED,
                              "remove it; the kernel takes it only after a set of %s", rule->need);
    if (json_object_getn(rules->seen, (const char *)path.data, path.len) != NULL)
        return error_line_set(problem, ERR_MALFORMED, "it is set twice; remove one");
    json_t *bytes = json_stringn_nocheck((const char *)value.data, value.len);

    CHECK(json_object_setn_new(rules->seen, (const char *)path.data, path.len, bytes) == 0);
    rule->line = line;
    return check_value(rule, value, problem);
}

enum status setup_rules_check(struct setup_reader *reader,
                              uint32_t line,
                              struct bytes path,
                              struct bytes value)
{
    struct error_line problem;

    if (reader->rules.count == 0 || judge(&reader->rules, line, path, value, &problem) == OK)
        return OK;
    return error_line_set(reader->error, ERR_MALFORMED, "%s:%u: %.*s: %s", reader->file, line,
                          (int)u64_min(path.len, SHOWN_BYTES), path.data, problem.text);
}

/* For a NEED of the form PATH=HEX. */
static enum status check_other_value(const struct setup_reader *reader,
                                     const struct setup_rule *rule)
{
    const char *sign = strchr(rule->need, '=');

    if (rule->line == 0 || sign == NULL) return OK;
    const size_t path_len = (size_t)(sign - rule->need), digits = strlen(sign + 1);
    const json_t *other = json_object_getn(reader->rules.seen, rule->need, path_len);
    uint8_t wanted[sizeof rule->need / 2];

    if (other == NULL || (json_string_length(other) == digits / 2 &&
                          hex_decode(wanted, digits / 2, sign + 1, digits) &&
                          memcmp(wanted, json_string_value(other), digits / 2) == 0))
        return OK;
    return error_line_set(
        reader->error, ERR_MALFORMED,
        "%s:%u: %s: remove it; the kernel takes it only if %.*s is %s, or not set", reader->file,
        rule->line, rule->path, (int)path_len, rule->need, sign + 1);
}

enum status setup_rules_finish(const struct setup_reader *reader)
{
    for (size_t i = 0; i < reader->rules.count; i++) {
        const struct setup_rule *rule = &reader->rules.items[i];

        if (check_other_value(reader, rule) != OK) return ERR_MALFORMED;
        if (rule->line == 0 && strcmp(rule->need, "required") == 0)
            return error_line_set(reader->error, ERR_MALFORMED,
                                  "%s: expected a set of %s, which the kernel needs", reader->file,
                                  rule->path);
    }
    return OK;
}
