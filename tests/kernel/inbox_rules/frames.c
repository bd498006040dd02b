/* The rules that hold whatever was sent: the frame of a level, formats, numbers and Info. */
#include <string.h>

#include "tests/kernel/inbox_rules/history.h"

/* From sc_rollup_inbox_message_repr.ml and constants_repr.ml of protocol 026. */
enum { TAG_INTERNAL, TAG_EXTERNAL };
enum { TAG_TRANSFER, TAG_START, TAG_END, TAG_INFO, TAG_MIGRATION, TAG_DAL };
enum {
    MESSAGE_BYTES_MAX = 4096,
    TAGS_BYTES = 2,
    TIME_BYTES = 8,
    HASH_BYTES = 32,
    TRANSFER_BYTES_MIN = TAGS_BYTES + 2 + 20 + 21 + 20, /* Micheline, sender, source, rollup */
};

enum kind inbox_rules_kind(struct message message)
{
    const size_t len = message.len;

    if (len > MESSAGE_BYTES_MAX) return KIND_MALFORMED;
    if (message.data[0] == TAG_EXTERNAL) return KIND_USER;
    if (message.data[0] != TAG_INTERNAL || len < TAGS_BYTES) return KIND_MALFORMED;
    switch (message.data[1]) {
    case TAG_TRANSFER:
        return len >= TRANSFER_BYTES_MIN ? KIND_USER : KIND_MALFORMED;
    case TAG_START:
        return len == TAGS_BYTES ? KIND_START : KIND_MALFORMED;
    case TAG_END:
        return len == TAGS_BYTES ? KIND_END : KIND_MALFORMED;
    case TAG_INFO:
        return len == TAGS_BYTES + TIME_BYTES + HASH_BYTES ? KIND_INFO : KIND_MALFORMED;
    case TAG_MIGRATION:
        return KIND_MIGRATION;
    case TAG_DAL:
        return KIND_DAL;
    default:
        return KIND_MALFORMED;
    }
}

/* `before` is NULL for the first reading. Start can follow anything, because a guest may stop reading. */
static bool is_in_place(const struct reading *before, const struct reading *at)
{
    if (at->kind == KIND_START) return true;
    if (before == NULL || before->kind == KIND_END || at->unread_levels > 0) return false;
    if (before->kind == KIND_MALFORMED) return true;
    if ((before->kind == KIND_START) != (at->kind == KIND_INFO)) return false;
    if (at->kind == KIND_MIGRATION && before->kind != KIND_INFO) return false;
    if (at->kind == KIND_MIGRATION || at->kind == KIND_DAL) return at->profile == INBOX_TEZOS;
    return at->kind >= before->kind;
}

static bool has_right_id(const struct reading *before, const struct reading *at)
{
    if (at->id > INT32_MAX) return false;
    if (at->kind != KIND_START) return before == NULL || at->id == before->id + 1;
    if (at->profile != INBOX_CLOCK) return at->id == 0;
    if (before == NULL || at->level != before->level) return at->id == 0 || at->unread_levels > 0;

    /* The number repeats. Messages that the guest has not read can have taken ids. */
    if (before->kind != KIND_END || at->unread_levels > 0 || before->profile != INBOX_CLOCK)
        return at->id > before->id;
    return at->id == before->id + 1;
}

static bool has_right_level(const struct reading *before,
                            const struct reading *at,
                            uint32_t origination_level)
{
    if (at->level <= origination_level || at->level > INT32_MAX) return false;
    if (before == NULL) return true;
    if (at->kind != KIND_START) return at->level == before->level;
    if (at->profile == INBOX_CLOCK) return at->level >= before->level;
    if (at->profile == INBOX_TEZOS && before->profile != INBOX_TEZOS)
        return at->level > before->level;
    if (before->profile == INBOX_CLOCK && at->unread_levels > 0) return at->level > before->level;
    return at->level == before->level + 1 + at->unread_levels;
}

static bool is_later(const struct reading *before, const struct reading *at)
{
    return at->level > before->level || (at->level == before->level && at->id > before->id);
}

static int64_t time_of(const struct reading *info)
{
    uint64_t time = 0;

    for (size_t i = 0; i < TIME_BYTES; i++)
        time = time << 8 | info->message.data[TAGS_BYTES + i];
    return (int64_t)time;
}

static bool has_right_time(const struct reading *before, const struct reading *info)
{
    if (info->profile == INBOX_TEZOS) return time_of(info) > time_of(before);
    return time_of(info) >= time_of(before);
}

static bool has_new_predecessor(const struct reading *first, const struct reading *info)
{
    const size_t at = TAGS_BYTES + TIME_BYTES;

    for (const struct reading *each = first; each < info; each++)
        if (each->kind == KIND_INFO &&
            memcmp(each->message.data + at, info->message.data + at, HASH_BYTES) == 0)
            return false;
    return true;
}

void inbox_rules_check_frames(struct verdict *verdict, const struct inbox_rules *rules)
{
    const struct reading *info = NULL;

    for (size_t i = 0; i < rules->readings_count; i++) {
        const struct reading *at = &rules->readings[i], *before = i > 0 ? at - 1 : NULL;

        if (at->kind == KIND_MALFORMED)
            inbox_rules_report(verdict, INBOX_RULE_FORMAT, at,
                               "Tezos has no message of this kind and length");
        else if (!is_in_place(before, at))
            inbox_rules_report(verdict, INBOX_RULE_FRAME, at,
                               "expected Start, Info, messages and End, in that order");
        if (at->is_last && at->kind != KIND_END)
            inbox_rules_report(verdict, INBOX_RULE_FRAME, at, "the inbox is empty before End");
        if (before != NULL && !is_later(before, at))
            inbox_rules_report(verdict, INBOX_RULE_UNIQUE, at,
                               "an earlier message had this level and id, or higher ones");
        if (!has_right_id(before, at))
            inbox_rules_report(verdict, INBOX_RULE_IDS, at,
                               "the ids of a level number do not count from 0");
        if (!has_right_level(before, at, rules->origination_level))
            inbox_rules_report(verdict, INBOX_RULE_LEVELS, at,
                               "this number cannot follow the last one, or the origination");
        if (at->kind != KIND_INFO) continue;
        if (info != NULL && !has_right_time(info, at))
            inbox_rules_report(verdict, INBOX_RULE_TIME, at, "the time has not risen");
        if (at->profile == INBOX_TEZOS && !has_new_predecessor(rules->readings, at))
            inbox_rules_report(verdict, INBOX_RULE_PREDECESSOR, at,
                               "an earlier level had this predecessor");
        info = at;
    }
}
