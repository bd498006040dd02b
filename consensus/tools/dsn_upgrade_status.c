/* dsn upgrade status: the kernel that is announced, as a finalized block has it. Members ask before they sign a handover that names
 * it, and users to see what is coming. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/access/access.h"
#include "consensus/tools/ask.h"
#include "consensus/tools/dsn.h"

struct flags {
    char *rollup_node_url;
    char *prefix;
    char *output;
    char *tls_ca;
    char *token_file;
};

#define FIELD(member) offsetof(struct flags, member)

static const struct config_field fields[] = {
    {"rollup_node_url", CONFIG_STRING, FIELD(rollup_node_url), "http://127.0.0.1:8932", 0, 0, NULL,
     "a node of the rollup", 0},
    {"prefix", CONFIG_STRING, FIELD(prefix), "", 0, 0, NULL, "of a kernel with libdsn_kernel.a", 0},
    {"output", CONFIG_STRING, FIELD(output), "", 0, 0, NULL,
     "file to write the announced kernel to", 'o'},
    CLIENT_ACCESS_FIELDS(struct flags),
};

static const struct config_program program = {
    .name = "dsn upgrade status",
    .about = "Shows the kernel that is announced in the rollup's finalized block. Exit code 0: it "
             "is ripe and complete, and a handover may name it.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* Appends a value. ERR_IO with a line; ERR_MISSING or ERR_MALFORMED (too long) without. */
static enum status read_value(struct writer *value,
                              const struct flags *flags,
                              const char *key,
                              struct error_line *error)
{
    const struct server node = {"--rollup-node-url", flags->rollup_node_url, flags->tls_ca,
                                flags->token_file, 60000000};
    uint8_t bytes[PAGE_BYTES_MAX];
    char path[400];

    snprintf(path, sizeof path, "/global/block/finalized/durable/wasm_2_0_0/value?key=%.100s%s",
             flags->prefix, key);
    json_t *json = ask(&node, path, NULL, error);
    if (json == NULL) return ERR_IO;
    const size_t len = json_string_length(json) / 2;
    const bool good =
        len <= sizeof bytes && hex_decode(bytes, len, json_string_value(json), 2 * len);
    json_decref(json);
    if (good) writer_copy(value, bytes, len);
    return len == 0 ? ERR_MISSING : good && !value->failed ? OK : ERR_MALFORMED;
}

/* Appends the content below a page, which has `depth` levels with its own. Errors as above. */
static enum status read_tree(struct writer *content,
                             const struct flags *flags,
                             const uint8_t *digest,
                             uint32_t depth,
                             struct error_line *error)
{
    uint8_t bytes[PAGE_BYTES_MAX];
    struct writer page = writer_make(bytes, sizeof bytes);
    char hex[2 * sizeof(struct digest) + 1], key[100];
    enum page_kind kind;
    struct bytes payload;
    struct digest found;

    if (depth == 0) return ERR_MALFORMED;
    hex_encode(hex, digest, sizeof found);
    snprintf(key, sizeof key, "/pages/%" PRIu64 "/%s", UPGRADE_INDEX, hex);
    enum status status = read_value(&page, flags, key, error);
    if (status == OK) status = page_parse(&kind, &payload, bytes, page.len);
    if (status != OK) return status;
    crypto_hash_one(&found, bytes, page.len);
    if (memcmp(found.bytes, digest, sizeof found) != 0) return ERR_MISSING;
    if (kind == PAGE_CONTENT) writer_copy(content, payload.data, payload.len);
    for (size_t at = 0; kind == PAGE_HASHES && status == OK && at < payload.len;
         at += PAGE_HASH_BYTES)
        status = read_tree(content, flags, payload.data + at + 1, depth - 1, error);
    return content->failed ? ERR_MALFORMED : status;
}

static enum status read_kernel(const struct flags *flags,
                               const struct digest *root,
                               struct error_line *error)
{
    static uint8_t bytes[UPGRADE_BYTES_MAX];
    struct writer wasm = writer_make(bytes, sizeof bytes);
    const enum status status = read_tree(&wasm, flags, root->bytes, 2, error);

    if (status == ERR_IO) return status;
    if (status == ERR_MISSING)
        return error_line_set(error, status, "pages are missing: dsn upgrade post");
    if (status != OK || !module_is_kernel(writer_view(&wasm)))
        return error_line_set(error, ERR_MISSING, "that is no kernel, and will not be activated");
    printf("complete, %zu bytes\n", wasm.len);
    return flags->output[0] == '\0' ? OK : file_replace(flags->output, writer_view(&wasm), error);
}

static enum status show(const struct flags *flags, struct error_line *error)
{
    struct announcement announced = {0};
    struct writer value = writer_make(&announced, sizeof announced);
    char root[2 * sizeof announced.root + 1];

    if (read_value(&value, flags, "/upgrade", error) == ERR_IO) return ERR_IO;
    printf("announcement %" PRIu64 "\n", announced.number);
    if (digest_is_zero(&announced.root))
        return error_line_set(error, ERR_MISSING, "no kernel is announced");
    hex_encode(root, announced.root.bytes, sizeof announced.root);
    printf("kernel %s\n", root);
    if (announced.from == 0)
        printf("ripe\n");
    else
        printf("notice until level %" PRIu64 "\n", announced.from);
    const enum status status = read_kernel(flags, &announced.root, error);
    return status != OK || announced.from == 0 ? status
                                               : error_line_set(error, ERR_MISSING, "not ripe yet");
}

int dsn_upgrade_status(int argc, char **argv)
{
    struct flags flags = {0};
    struct error_line error = {""};
    const int code = config_start(&flags, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = show(&flags, &error);
    config_free(&flags, &program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program.name, &error, status);
}
