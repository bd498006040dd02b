#include "rollup-kernel/host/wrap/document.h"

#include <jansson.h>
#include <stdlib.h>
#include <yaml.h>

/* libyaml searches the directives for each tag, and copies the prefix that it finds. */
#define DIRECTIVES_MAX 100u
#define TAG_BYTES_MAX  1024u

struct builder {
    struct document *document;
    const char *file;
    struct error_line *error;
    struct writer text;
    json_t *anchors;    /* the node of each name */
    uint32_t redefined; /* the node of the last anchor if its name was taken, or else 0 */
    uint32_t open[DOCUMENT_DEPTH_MAX];
    uint32_t depth;
    uint32_t line;
};

static enum status refuse(const struct builder *builder, enum status status, const char *problem)
{
    return error_line_set(builder->error, status, "%s:%u: %s", builder->file, builder->line,
                          problem);
}

/* The installer's library, serde_yaml, confuses an anchor that is defined again with the next anchor in the file. */
static void add_anchor(struct builder *builder, const char *name, uint32_t index)
{
    if (builder->redefined > 0) builder->document->nodes[builder->redefined].is_shadowed = true;
    builder->redefined = json_object_get(builder->anchors, name) != NULL ? index : 0;
    CHECK(json_object_set_new(builder->anchors, name, json_integer(index)) == 0);
}

static enum document_tag classify_tag(const char *tag)
{
    if (tag == NULL) return DOCUMENT_NO_TAG;
    if (strcmp(tag, YAML_NULL_TAG) == 0) return DOCUMENT_NULL_TAG;
    const bool is_other = tag[0] == '!' || strcmp(tag, YAML_BOOL_TAG) == 0 ||
                          strcmp(tag, YAML_INT_TAG) == 0 || strcmp(tag, YAML_FLOAT_TAG) == 0;

    return is_other ? DOCUMENT_OTHER_TAG : DOCUMENT_TEXT_TAG;
}

static enum status add_node(struct builder *builder,
                            struct document_node node,
                            const yaml_char_t *anchor,
                            const yaml_char_t *tag)
{
    struct document *document = builder->document;
    const uint32_t index = document->count;

    if (index == DOCUMENT_NODES_MAX)
        return refuse(builder, ERR_TOO_LARGE, "expected at most 10000000 keys and values");
    if (tag != NULL && strlen((const char *)tag) > TAG_BYTES_MAX)
        return refuse(builder, ERR_TOO_LARGE, "expected a tag of at most 1024 bytes");
    if ((index & (index + 1)) == 0) {
        document->nodes = realloc(document->nodes, 2 * ((size_t)index + 1) * sizeof node);
        CHECK(document->nodes != NULL);
    }
    node.tag = (uint8_t)classify_tag((const char *)tag);
    node.line = builder->line;
    node.size = 1;
    node.has_local_tag = node.kind == DOCUMENT_ALIAS ? document->nodes[node.at].has_local_tag
                                                     : tag != NULL && tag[0] == '!';
    document->nodes[document->count++] = node;
    for (uint32_t i = 0; node.has_local_tag && i < builder->depth; i++)
        document->nodes[builder->open[i]].has_local_tag = true;
    if (anchor != NULL) add_anchor(builder, (const char *)anchor, index);
    return OK;
}

static enum status add_scalar(struct builder *builder, const yaml_event_t *event)
{
    const struct document_node node = {.kind = DOCUMENT_SCALAR,
                                       .is_plain =
                                           event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE,
                                       .at = (uint32_t)builder->text.len,
                                       .len = (uint32_t)event->data.scalar.length};

    writer_copy(&builder->text, event->data.scalar.value, node.len);
    writer_u8(&builder->text, 0);
    CHECK(!builder->text.failed);
    return add_node(builder, node, event->data.scalar.anchor, event->data.scalar.tag);
}

static enum status add_alias(struct builder *builder, const yaml_char_t *name)
{
    const json_t *index = json_object_get(builder->anchors, (const char *)name);
    const struct document_node node = {.kind = DOCUMENT_ALIAS,
                                       .at = (uint32_t)json_integer_value(index)};

    if (index == NULL)
        return refuse(builder, ERR_MALFORMED, "expected an &anchor before this *alias");
    return add_node(builder, node, NULL, NULL);
}

static enum status open_node(struct builder *builder,
                             enum document_kind kind,
                             const yaml_char_t *anchor,
                             const yaml_char_t *tag)
{
    if (builder->depth == DOCUMENT_DEPTH_MAX)
        return refuse(builder, ERR_TOO_LARGE, "expected at most 128 levels of nesting");
    builder->open[builder->depth++] = builder->document->count;
    return add_node(builder, (struct document_node){.kind = (uint8_t)kind}, anchor, tag);
}

static void close_node(struct builder *builder)
{
    CHECK(builder->depth > 0);
    const uint32_t index = builder->open[--builder->depth];

    builder->document->nodes[index].size = builder->document->count - index;
}

static enum status take_event(struct builder *builder, const yaml_event_t *event)
{
    builder->line = (uint32_t)event->start_mark.line + 1;
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        return add_scalar(builder, event);
    case YAML_ALIAS_EVENT:
        return add_alias(builder, event->data.alias.anchor);
    case YAML_SEQUENCE_START_EVENT:
        return open_node(builder, DOCUMENT_LIST, event->data.sequence_start.anchor,
                         event->data.sequence_start.tag);
    case YAML_MAPPING_START_EVENT:
        return open_node(builder, DOCUMENT_MAP, event->data.mapping_start.anchor,
                         event->data.mapping_start.tag);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        close_node(builder);
        break;
    case YAML_DOCUMENT_START_EVENT:
        if (builder->document->count > 0)
            return refuse(builder, ERR_MALFORMED, "a second document begins; expected one");
        break;
    case YAML_STREAM_END_EVENT:
        if (builder->document->count == 0)
            return refuse(builder, ERR_MALFORMED, "the file is empty, or has only comments");
        break;
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        break;
    }
    return OK;
}

static uint32_t count_matches(struct bytes text, const char *word)
{
    const size_t len = strlen(word);
    uint32_t count = 0;

    for (size_t at = 0; at + len <= text.len; at++)
        count += text.data[at] == (uint8_t)word[0] && memcmp(text.data + at, word, len) == 0;
    return count;
}

/* What an editor may have left in a file, which libyaml's messages do not name. */
static const char *likely_cause(struct bytes text)
{
    if (count_matches(text, "\xef\xbb\xbf") > 0) return "; save the file without a byte order mark";
    if (count_matches(text, "\n\t") > 0) return "; indent with spaces, not tabs";
    if (count_matches(text, "\xc2\xa0") > 0) return "; replace the no-break spaces";
    return count_matches(text, "```") > 0 ? "; remove the Markdown code fence" : "";
}

static enum status refuse_syntax(const struct builder *builder,
                                 const yaml_parser_t *parser,
                                 struct bytes text)
{
    CHECK(parser->error != YAML_MEMORY_ERROR);
    if (parser->error == YAML_READER_ERROR) {
        text.len = u64_min(text.len, parser->problem_offset);
        return error_line_set(builder->error, ERR_MALFORMED,
                              "%s:%u: %s; save the file as plain text in UTF-8", builder->file,
                              1 + count_matches(text, "\n"), parser->problem);
    }
    return error_line_set(builder->error, ERR_MALFORMED, "%s:%zu: not YAML at column %zu: %s%s",
                          builder->file, parser->problem_mark.line + 1,
                          parser->problem_mark.column + 1, parser->problem, likely_cause(text));
}

static enum status read_events(struct builder *builder, struct bytes text)
{
    enum status status = OK;
    yaml_parser_t parser;
    yaml_event_t event;

    CHECK(yaml_parser_initialize(&parser));
    yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parser, text.data, text.len);
    for (bool is_at_end = false; status == OK && !is_at_end; yaml_event_delete(&event)) {
        status = yaml_parser_parse(&parser, &event) ? take_event(builder, &event)
                                                    : refuse_syntax(builder, &parser, text);
        is_at_end = event.type == YAML_STREAM_END_EVENT;
    }
    yaml_parser_delete(&parser);
    return status;
}

static enum status check_aliases(struct builder *builder)
{
    const struct document_node *nodes = builder->document->nodes;

    for (uint32_t i = 0; i < builder->document->count; i++) {
        if (nodes[i].kind != DOCUMENT_ALIAS || !nodes[nodes[i].at].is_shadowed) continue;
        builder->line = nodes[i].line;
        return refuse(builder, ERR_MALFORMED,
                      "smart-rollup-installer misreads this alias; give each anchor its own name");
    }
    return OK;
}

enum status document_read(struct document *document,
                          struct bytes text,
                          const char *file,
                          struct error_line *error)
{
    /* An escape of two bytes can give three, and one character can imply two empty scalars. */
    const size_t capacity = 3 * text.len + 2;

    CHECK(capacity <= UINT32_MAX);
    *document = (struct document){.text = malloc(capacity)};
    CHECK(document->text != NULL);
    if (count_matches(text, "%TAG") > DIRECTIVES_MAX)
        return error_line_set(error, ERR_TOO_LARGE, "%s: expected at most %u %%TAG directives",
                              file, DIRECTIVES_MAX);
    struct builder builder = {.document = document,
                              .file = file,
                              .error = error,
                              .text = writer_make(document->text, capacity),
                              .anchors = json_object()};
    const enum status status = read_events(&builder, text);

    json_decref(builder.anchors);
    return status == OK ? check_aliases(&builder) : status;
}

void document_close(struct document *document)
{
    free(document->nodes);
    free(document->text);
}

const struct document_node *document_resolve(const struct document *document,
                                             const struct document_node *node)
{
    return node->kind == DOCUMENT_ALIAS ? &document->nodes[node->at] : node;
}

struct bytes document_text(const struct document *document, const struct document_node *node)
{
    CHECK(node->kind == DOCUMENT_SCALAR);
    return (struct bytes){document->text + node->at, node->len};
}
