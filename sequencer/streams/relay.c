#include "sequencer/streams/relay.h"

#include <stdlib.h>

#include "common/json_fields.h"
#include "common/json_hex.h"

#define HISTORY_BYTES (4u + sizeof(struct digest) + RELAY_ROLLUP_BYTES)

_Static_assert((int)RELAY_OPTIMISTIC == OUTCOME_NEWS_OPTIMISTIC &&
                   (int)RELAY_CHANGED == OUTCOME_NEWS_CHANGED &&
                   (int)RELAY_FINAL == OUTCOME_NEWS_FINAL,
               "news are kinds");

const char *relay_kind_name(enum relay_kind kind)
{
    static const char *const names[] = {"optimistic", "changed", "final", "gap", "head"};

    return names[kind];
}

bool relay_history_equal(const struct relay_history *a, const struct relay_history *b)
{
    return a->replays == b->replays && digest_equal(&a->chain, &b->chain) &&
           memcmp(a->rollup, b->rollup, sizeof a->rollup) == 0;
}

static void write_history(struct writer *writer, const struct relay_history *history)
{
    writer_u32_be(writer, history->replays);
    writer_copy(writer, history->chain.bytes, sizeof history->chain.bytes);
    writer_copy(writer, history->rollup, sizeof history->rollup);
}

static void read_history(struct relay_history *ret_history, struct reader *reader)
{
    ret_history->replays = reader_u32_be(reader);
    reader_copy(reader, ret_history->chain.bytes, sizeof ret_history->chain.bytes);
    reader_copy(reader, ret_history->rollup, sizeof ret_history->rollup);
}

/* ---- the feed -------------------------------------------------------------------------------- */

char *relay_about_line(const struct relay_event *event)
{
    static const char name[] = "about: ";
    uint8_t fixed[HISTORY_BYTES];
    struct writer writer = writer_make(fixed, sizeof fixed);

    if (event->kind == RELAY_HEAD) write_history(&writer, &event->history);
    if (event->kind == RELAY_GAP) writer_u64_be(&writer, event->complete_from);
    if (event->kind != RELAY_HEAD) place_encode(&writer, event->place);
    if (event->is_void) writer_u8(&writer, 1);
    const size_t len = sizeof name - 1 + 2 * (writer.len + event->tags.len);
    char *line = malloc(len + sizeof "\n");
    CHECK(line != NULL);
    memcpy(line, name, sizeof name);
    hex_encode(line + sizeof name - 1, fixed, writer.len);
    hex_encode(line + len - 2 * event->tags.len, event->tags.data, event->tags.len);
    memcpy(line + len, "\n", sizeof "\n");
    return line;
}

/* The value of the line at `*at`, which moves on. NULL if it has another name. */
static char *take_line(size_t *ret_len, char **at, const char *end, const char *name)
{
    char *newline = memchr(*at, '\n', (size_t)(end - *at));

    if (newline == NULL || strncmp(*at, name, strlen(name)) != 0) return NULL;
    char *value = *at + strlen(name);
    *ret_len = (size_t)(newline - value);
    *at = newline + 1;
    return value;
}

/* Decodes the digits in place. */
static bool read_about(struct relay_event *event, char *digits, size_t count)
{
    for (size_t i = 0; i < count / 2; i++) {
        uint8_t byte;

        if (!hex_decode(&byte, 1, digits + 2 * i, 2)) return false;
        digits[i] = (char)byte;
    }
    struct reader reader = reader_make(digits, count / 2);
    if (event->kind == RELAY_HEAD) read_history(&event->history, &reader);
    if (event->kind == RELAY_GAP) event->complete_from = reader_u64_be(&reader);
    if (event->kind != RELAY_HEAD) event->place = place_decode(&reader);
    event->is_void = reader.left % sizeof(struct tag) == 1 && reader_u8(&reader) == 1;
    event->tags = reader_view(&reader, reader.left);
    return !reader.failed && event->tags.len % sizeof(struct tag) == 0;
}

bool relay_read_event(struct relay_event *ret_event, char *text, size_t len)
{
    const char *end = text + len;
    size_t about_len = 0, id_len = 0, name_len = 0;
    char *about = take_line(&about_len, &text, end, "about: ");
    char *id = take_line(&id_len, &text, end, "id: ");
    struct relay_event event = {.id = id, .rest = {(const uint8_t *)text, (size_t)(end - text)}};
    const char *name = take_line(&name_len, &text, end, "event: ");

    if (about == NULL || id == NULL || name == NULL || id_len >= CURSOR_TEXT_MAX) return false;
    id[id_len] = '\0';
    while (strlen(relay_kind_name(event.kind)) != name_len ||
           memcmp(relay_kind_name(event.kind), name, name_len) != 0)
        if (event.kind++ == RELAY_HEAD) return false;
    if (!outcome_cursor_parse(&event.cursor, id) || !read_about(&event, about, about_len))
        return false;
    *ret_event = event;
    return true;
}

/* ---- pages ----------------------------------------------------------------------------------- */

json_t *relay_page_json(const struct relay_page *page)
{
    uint8_t history[HISTORY_BYTES];
    struct writer writer = writer_make(history, sizeof history);
    char covers[OUTCOME_CURSOR_TEXT_MAX], checked[OUTCOME_CURSOR_TEXT_MAX];

    write_history(&writer, &page->history);
    outcome_cursor_text(covers, &page->covers);
    outcome_cursor_text(checked, &page->checked);
    return json_pack("{s:s%, s:s, s:s, s:s, s:b, s:I, s:o, s:o}", "events",
                     page->events.len > 0 ? (const char *)page->events.data : "", page->events.len,
                     "cursor", page->cursor, "covers", covers, "checked", checked, "more",
                     page->has_more, "gap", (json_int_t)page->gap, "tags",
                     json_hex(page->interest.tags, page->interest.count * sizeof(struct tag)),
                     "history", json_hex(history, sizeof history));
}

bool relay_read_page(struct relay_page *ret_page, const json_t *json)
{
    const char *tags = json_text_of(json, "tags"), *digits = json_text_of(json, "history");
    const size_t count = strlen(tags) / 2 / sizeof(struct tag);
    uint8_t history[HISTORY_BYTES];
    struct outcome_cursor cursor;
    struct relay_page page = {.events = text_view(json_text_of(json, "events")),
                              .cursor = json_text_of(json, "cursor"),
                              .has_more = json_is_true(json_object_get(json, "more")),
                              .gap = (uint64_t)json_integer_value(json_object_get(json, "gap")),
                              .interest.count = (uint32_t)count};

    if (count > INTEREST_TAGS_MAX || strlen(page.cursor) >= CURSOR_TEXT_MAX ||
        !outcome_cursor_parse(&cursor, page.cursor) ||
        !outcome_cursor_parse(&page.covers, json_text_of(json, "covers")) ||
        !outcome_cursor_parse(&page.checked, json_text_of(json, "checked")) ||
        !hex_decode(page.interest.tags, count * sizeof(struct tag), tags, strlen(tags)) ||
        !hex_decode(history, sizeof history, digits, strlen(digits)))
        return false;
    struct reader reader = reader_make(history, sizeof history);
    read_history(&page.history, &reader);
    *ret_page = page;
    return true;
}
