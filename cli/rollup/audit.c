#include "cli/rollup/audit.h"

#include <stdarg.h>
#include <stdlib.h>

#define NODE_WAIT_US 60000000u

struct digest_text audit_hex(const struct digest *digest)
{
    struct digest_text hex;

    hex_encode(hex.text, digest->bytes, sizeof digest->bytes);
    return hex;
}

void audit_report(struct audit *audit,
                  enum audit_verdict verdict,
                  const char *check,
                  const char *trusts,
                  const char *format,
                  ...)
{
    static const char *const names[AUDIT_VERDICTS] = {"ok", "note", "UNCHECKED", "WRONG"};
    struct error_line line;
    char text[sizeof line.text];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)error_line_set(&line, OK, "%s", text); /* a node's words must not make a line */
    printf("%-9s %-11s %s", names[verdict], check, line.text);
    if (trusts != NULL) printf(" (trusts %s)", trusts);
    printf("\n");
    (void)fflush(stdout);
    audit->counts[verdict]++;
}

void audit_report_failure(struct audit *audit, const char *check)
{
    audit_report(audit, AUDIT_UNCHECKED, check, NULL, "%s", audit->failure.text);
}

bool audit_needs_node(struct audit *audit, const char *check)
{
    if (audit->node_level == 0)
        audit_report(audit, AUDIT_UNCHECKED, check, NULL, "%s", audit->no_node.text);
    return audit->node_level > 0;
}

struct server audit_l1(const struct audit *audit)
{
    const struct audit_settings *settings = &audit->settings;

    return (struct server){"--l1-node-url", settings->l1_node_url, settings->tls_ca, "",
                           NODE_WAIT_US};
}

struct server audit_node(const struct audit *audit)
{
    const struct audit_settings *settings = &audit->settings;

    return (struct server){"--rollup-node-url", settings->rollup_node_url, settings->tls_ca,
                           settings->token_file, NODE_WAIT_US};
}

/* After an answer, `failure` is the line for a caller that cannot use it. */
static json_t *ask_block(struct audit *audit,
                         struct server server,
                         const char *blocks,
                         int32_t level,
                         const char *rest)
{
    char path[TEZOS_PATH_BYTES + 64];
    struct error_line reason;

    (void)snprintf(path, sizeof path, "%s/%d/%s", blocks, level, rest);
    (void)error_line_set(&reason, OK, "%s: an answer of another form than expected", server.flag);
    json_t *answer = ask(&server, path, NULL, &reason);
    (void)error_line_set(&audit->failure, OK, "%s, for %s", reason.text, path);
    return answer;
}

json_t *audit_ask_l1(struct audit *audit, int32_t level, const char *path)
{
    return ask_block(audit, audit_l1(audit), "/chains/main/blocks", level, path);
}

json_t *audit_ask_context(struct audit *audit, int32_t level, const char *path)
{
    char whole[TEZOS_PATH_BYTES];

    (void)snprintf(whole, sizeof whole, "context/smart_rollups/smart_rollup/%s/%s",
                   audit->settings.rollup, path);
    return audit_ask_l1(audit, level, whole);
}

json_t *audit_ask_node(struct audit *audit, int32_t level, const char *path)
{
    return ask_block(audit, audit_node(audit), "/global/block", level, path);
}

bool audit_read_values(struct audit *audit, struct rollup_values *ret_values, int32_t level)
{
    const struct server node = audit_node(audit);
    const struct rollup_source source = {.prefix = text_view(audit->settings.prefix)};
    struct rollup_read read;
    char block[16];

    (void)snprintf(block, sizeof block, "%d", level);
    if (ask_values(&read, &node, &source, block,
                   ROLLUP_SETTINGS | ROLLUP_NEXT_SETTINGS | ROLLUP_UPGRADE | ROLLUP_EPOCH) != OK) {
        audit->failure = read.error;
        return false;
    }
    (void)error_line_set(&audit->failure, OK,
                         "--rollup-node-url: it shows no DSN kernel's state at level %d", level);
    if ((read.values.present & ROLLUP_SETTINGS) == 0) return false;
    *ret_values = read.values;
    return true;
}

struct audit_file audit_decode(const json_t *hex)
{
    const size_t capacity = json_string_length(hex) / 2;
    struct audit_file file = {.data = malloc(capacity + 1)};

    CHECK(file.data != NULL);
    if (!rollup_read_hex(file.data, &file.len, capacity, hex)) file.len = 0;
    if (file.len > 0) page_tree(&file.root, file.data, file.len, NULL, NULL);
    return file;
}
