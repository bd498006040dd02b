#include "common/tables/reader.h"

static struct bytes read_page(const struct table_reader *reader, uint32_t level, uint32_t number)
{
    const struct table_place place = {level == 0 ? TABLE_LEAF : TABLE_BRANCH, number};

    return reader->source.read(reader->source.context, place);
}

enum status table_reader_open(struct table_reader *ret_reader, struct table_source source)
{
    ret_reader->source = source;
    return table_head_decode(&ret_reader->head,
                             source.read(source.context, (struct table_place){TABLE_HEAD, 0}));
}

enum status table_reader_descend(struct table_descent *ret_descent,
                                 const struct table_reader *reader,
                                 struct bytes key)
{
    uint32_t number = reader->head.root;
    struct table_match match;

    if (reader->head.version == 0) return ERR_MISSING;
    for (uint32_t level = reader->head.height;; level--) {
        struct table_step *step = &ret_descent->steps[level];

        *step = (struct table_step){.number = number, .page = read_page(reader, level, number)};
        if (level == 0) return OK;
        if (table_page_find(&match, step->page, TABLE_BRANCH, key) != OK) return ERR_CORRUPT;
        step->index = match.index;
        step->child = table_child_decode(match.value);
        number = step->child.number;
    }
}

enum status table_reader_get(struct bytes *ret_value,
                             const struct table_reader *reader,
                             struct bytes key)
{
    struct table_descent descent;
    struct table_match match;
    enum status status = table_reader_descend(&descent, reader, key);

    if (status == OK) status = table_page_find(&match, descent.steps[0].page, TABLE_LEAF, key);
    if (status != OK) return status;
    if (!match.is_equal) return ERR_MISSING;
    if (key.len == reader->head.key_bytes && match.value.len != reader->head.value_bytes)
        return ERR_CORRUPT;
    *ret_value = match.value;
    return OK;
}

static enum status seek_in_leaf(struct table_row *ret_row,
                                const struct table_head *head,
                                struct bytes page,
                                const struct table_search *search)
{
    enum status status = ERR_MISSING;
    struct table_cursor cursor;

    table_cursor_open(&cursor, page, TABLE_LEAF);
    while (table_cursor_next(&cursor)) {
        if (cursor.key_len != head->key_bytes) continue;
        const int order = memcmp(cursor.key, search->key, cursor.key_len);

        if (order == 0 ? !search->is_inclusive : (order < 0) != search->is_backward) continue;
        if (cursor.value.len != head->value_bytes) return ERR_CORRUPT;
        memcpy(ret_row->key, cursor.key, cursor.key_len);
        ret_row->value = cursor.value;
        status = OK;
        if (!search->is_backward) break;
    }
    return cursor.failed ? ERR_CORRUPT : status;
}

/* The children from `first` to before `end`. */
struct span {
    uint32_t first;
    uint32_t end;
};

/* The first or last of them that has rows. */
static enum status find_child(struct table_child *ret_child,
                              struct bytes page,
                              struct span span,
                              bool is_backward)
{
    enum status status = ERR_MISSING;
    struct table_cursor cursor;

    table_cursor_open(&cursor, page, TABLE_BRANCH);
    for (uint32_t i = 0; i < span.end && table_cursor_next(&cursor); i++) {
        const struct table_child child = table_child_decode(cursor.value);

        if (i < span.first || !child.has_rows) continue;
        *ret_child = child;
        status = OK;
        if (!is_backward) break;
    }
    return cursor.failed ? ERR_CORRUPT : status;
}

/* From a child on `level` that lies wholly beyond the key, to its nearest leaf with rows. */
static enum status descend_to_rows(struct bytes *ret_leaf,
                                   const struct table_reader *reader,
                                   uint32_t level,
                                   struct table_child child,
                                   bool is_backward)
{
    for (; level > 0; level--) {
        const struct bytes page = read_page(reader, level, child.number);

        if (find_child(&child, page, (struct span){0, UINT32_MAX}, is_backward) != OK)
            return ERR_CORRUPT;
    }
    *ret_leaf = read_page(reader, 0, child.number);
    return OK;
}

enum status table_reader_seek(struct table_row *ret_row,
                              const struct table_reader *reader,
                              struct table_search search)
{
    const struct table_head *head = &reader->head;
    uint8_t key[TABLE_KEY_BYTES_MAX]; /* the caller's can be that of `ret_row` */
    struct table_descent descent;

    if (head->rows == 0) return ERR_MISSING;
    memset(key, search.is_backward ? UINT8_MAX : 0, sizeof key);
    if (search.key != NULL) memcpy(key, search.key, head->key_bytes);
    search.is_inclusive = search.is_inclusive || search.key == NULL;
    search.key = key;

    enum status status =
        table_reader_descend(&descent, reader, (struct bytes){key, head->key_bytes});
    if (status == OK) status = seek_in_leaf(ret_row, head, descent.steps[0].page, &search);
    for (uint32_t level = 1; status == ERR_MISSING && level <= head->height; level++) {
        const struct table_step *step = &descent.steps[level];
        const struct span beside = search.is_backward ? (struct span){0, step->index}
                                                      : (struct span){step->index + 1, UINT32_MAX};
        struct table_child child;
        struct bytes leaf;

        status = find_child(&child, step->page, beside, search.is_backward);
        if (status == OK &&
            (descend_to_rows(&leaf, reader, level - 1, child, search.is_backward) != OK ||
             seek_in_leaf(ret_row, head, leaf, &search) != OK))
            status = ERR_CORRUPT;
    }
    return status;
}
