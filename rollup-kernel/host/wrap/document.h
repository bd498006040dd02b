/* One YAML document as a tree, from libyaml's events. libyaml's own loader has no limits, and refuses an anchor that is
 * defined again. Aliases are never expanded, so the tree's size is in proportion to the text's. */
#ifndef HOST_WRAP_DOCUMENT_H
#define HOST_WRAP_DOCUMENT_H

#include "common/config/config.h"

#define DOCUMENT_NODES_MAX 10000000u
#define DOCUMENT_DEPTH_MAX 128u

enum document_kind { DOCUMENT_SCALAR, DOCUMENT_LIST, DOCUMENT_MAP, DOCUMENT_ALIAS };
enum document_tag { DOCUMENT_NO_TAG, DOCUMENT_NULL_TAG, DOCUMENT_TEXT_TAG, DOCUMENT_OTHER_TAG };

/* Nodes are in the order of the text. A map's children are its keys and values in turn. */
struct document_node {
    uint8_t kind;       /* enum document_kind */
    uint8_t tag;        /* enum document_tag */
    bool is_plain;      /* a scalar without quotes, | or > */
    bool is_shadowed;   /* see add_anchor */
    bool has_local_tag; /* such as !name, on it or below it */
    uint32_t line;
    uint32_t size; /* nodes of its subtree, with itself */
    uint32_t at;   /* of a scalar: in `text`; of an alias: in `nodes` */
    uint32_t len;
};

struct document {
    struct document_node *nodes; /* the root is the first */
    uint32_t count;
    uint8_t *text;
};

/* ERR_MALFORMED or ERR_TOO_LARGE with a line that begins with `file`. Close the document in any case. */
enum status document_read(struct document *document,
                          struct bytes text,
                          const char *file,
                          struct error_line *error);
void document_close(struct document *document);

/* What an alias names, or else the node itself. */
const struct document_node *document_resolve(const struct document *document,
                                             const struct document_node *node);

/* Of a scalar, with a zero byte after it. */
struct bytes document_text(const struct document *document, const struct document_node *node);

/* The next sibling, which is also the end of the node's children. */
static inline const struct document_node *document_after(const struct document_node *node)
{
    return node + node->size;
}

#endif
