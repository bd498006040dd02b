#include "common/config/network_name.h"

#include <inttypes.h>
#include <stdio.h>

#define DIGITS (2 * sizeof(struct digest))

/* Of an id or a digest, in messages. */
#define SHOWN_BYTES       8u
#define DESCRIPTION_BYTES 64u

struct network_name network_name_of(const struct committee *committee)
{
    struct network_name name = {.epoch = committee->epoch, .committee = committee->digest};

    memcpy(name.id.bytes, committee->network, sizeof name.id);
    return name;
}

struct network_name network_name_at(const struct lineage *lineage, uint64_t epoch)
{
    const struct committee *known = lineage_committee(lineage, epoch);

    return network_name_of(known != NULL ? known : lineage_first(lineage));
}

void network_name_encode(struct writer *writer, const struct network_name *name)
{
    writer_copy(writer, name->id.bytes, sizeof name->id);
    writer_u64(writer, name->epoch);
    writer_copy(writer, name->committee.bytes, sizeof name->committee);
}

void network_name_decode(struct network_name *ret, struct reader *reader)
{
    reader_copy(reader, ret->id.bytes, sizeof ret->id);
    ret->epoch = reader_u64(reader);
    reader_copy(reader, ret->committee.bytes, sizeof ret->committee);
}

void network_name_format(char ret[NETWORK_NAME_TEXT_BYTES], const struct network_name *name)
{
    char id[DIGITS + 1], committee[DIGITS + 1];

    hex_encode(id, name->id.bytes, sizeof name->id);
    hex_encode(committee, name->committee.bytes, sizeof name->committee);
    (void)snprintf(ret, NETWORK_NAME_TEXT_BYTES, "%s/%" PRIu64 "/%s", id, name->epoch, committee);
}

bool network_name_parse(struct network_name *ret, struct bytes text)
{
    const char *chars = (const char *)text.data;

    *ret = (struct network_name){.epoch = 0};
    if (text.len < DIGITS || !hex_decode(ret->id.bytes, sizeof ret->id, chars, DIGITS))
        return false;
    if (text.len == DIGITS) return true;
    if (text.len < 2 * DIGITS + strlen("/0/")) return false;
    const size_t slash = text.len - DIGITS - 1;
    for (size_t at = DIGITS + 1; at < slash; at++)
        if (chars[at] < '0' || chars[at] > '9' ||
            __builtin_mul_overflow(ret->epoch, 10, &ret->epoch) ||
            __builtin_add_overflow(ret->epoch, chars[at] - '0', &ret->epoch))
            return false;
    return chars[DIGITS] == '/' && chars[slash] == '/' &&
           hex_decode(ret->committee.bytes, sizeof ret->committee, chars + slash + 1, DIGITS);
}

static const char *describe(char ret[DESCRIPTION_BYTES], const struct network_name *name)
{
    char id[2 * SHOWN_BYTES + 1], committee[2 * SHOWN_BYTES + 1];

    hex_encode(id, name->id.bytes, SHOWN_BYTES);
    hex_encode(committee, name->committee.bytes, SHOWN_BYTES);
    if (digest_is_zero(&name->committee))
        (void)snprintf(ret, DESCRIPTION_BYTES, "network %s", id);
    else
        (void)snprintf(ret, DESCRIPTION_BYTES, "network %s (committee %s)", id, committee);
    return ret;
}

enum status network_name_check(const struct network_name *found,
                               const struct network_name *expected,
                               const char *subject,
                               struct error_line *error)
{
    const bool compares_committees = found->epoch == expected->epoch &&
                                     !digest_is_zero(&found->committee) &&
                                     !digest_is_zero(&expected->committee);
    char theirs[DESCRIPTION_BYTES], ours[DESCRIPTION_BYTES];

    if (digest_equal(&found->id, &expected->id) &&
        (!compares_committees || digest_equal(&found->committee, &expected->committee)))
        return OK;
    return error_line_set(error, ERR_CONFIG, "%s belongs to %s; expected %s", subject,
                          describe(theirs, found), describe(ours, expected));
}

enum status network_check_rollup(const char *hex,
                                 const struct committee *expected,
                                 struct error_line *error)
{
    uint8_t record[COMMITTEE_RECORD_BYTES_MAX];
    /* The record of a later epoch is followed by the rest of its handover. */
    const size_t len = hex == NULL ? 0 : u64_min(strlen(hex) / 2, sizeof record);
    struct committee committee;

    const bool is_hex = len > 0 && hex_decode(record, len, hex, 2 * len);
    struct reader reader = reader_make(is_hex ? record : NULL, is_hex ? len : 0);
    if (!is_hex || committee_decode(&committee, &reader) != OK)
        return error_line_set(error, ERR_NOT_FOUND,
                              "the rollup names no committee of epoch %" PRIu64, expected->epoch);
    const struct network_name found = network_name_of(&committee), own = network_name_of(expected);
    return network_name_check(&found, &own, "the rollup", error);
}

void network_rollup_key(char ret[ROLLUP_IDENTITY_KEY_BYTES],
                        const struct committee *first,
                        namespace_t ns)
{
    if (ns == 0)
        (void)snprintf(ret, ROLLUP_IDENTITY_KEY_BYTES, ROLLUP_COMMITTEE_KEY,
                       (unsigned long long)first->epoch);
    else
        (void)snprintf(ret, ROLLUP_IDENTITY_KEY_BYTES, ROLLUP_NAMESPACE_KEY);
}

enum status network_check_rollup_of(const char *hex,
                                    const struct committee *first,
                                    namespace_t ns,
                                    struct error_line *error)
{
    const struct digest id = namespace_chain_id(&first->digest, ns);
    const struct network_name own = network_name_of(first);
    uint8_t value[sizeof id + 1];
    char ours[DESCRIPTION_BYTES];

    if (ns == 0) return network_check_rollup(hex, first, error);
    if (hex == NULL || !hex_decode(value, sizeof value, hex, strlen(hex)))
        return error_line_set(error, ERR_NOT_FOUND,
                              "the rollup names no namespace; expected namespace %u", ns);
    if (value[sizeof id] != ns)
        return error_line_set(error, ERR_CONFIG,
                              "the rollup belongs to namespace %u; expected namespace %u",
                              value[sizeof id], ns);
    if (memcmp(value, id.bytes, sizeof id) == 0) return OK;
    return error_line_set(error, ERR_CONFIG, "the rollup belongs to another network; expected %s",
                          describe(ours, &own));
}
