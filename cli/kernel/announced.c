#include "cli/kernel/announced.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/ask.h"
#include "cli/connect.h"
#include "cli/kernel/deciders.h"
#include "cli/kernel/kernel_pages.h"
#include "cli/kernel/migration_status.h"
#include "cli/kernel/next_kernel.h"
#include "cli/output.h"
#include "common/format/upgrade_records.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

static struct deciders deciders;

/* Where the kernel's values are. */
struct storage {
    struct server node;
    const char *prefix;
    const char *block;
};

static struct storage storage_of(const struct announced_source *source)
{
    return (struct storage){{"--rollup-node-url", source->rollup_node_url, source->tls_ca,
                             source->token_file, 60000000},
                            source->prefix,
                            "finalized"};
}

/* An earlier kernel stores no lapse and no exits. */
static enum status read_announcement(struct rollup_values *ret_values,
                                     const struct storage *storage,
                                     struct error_line *error)
{
    const struct rollup_source source = {.prefix = text_view(storage->prefix)};
    struct rollup_read read;

    if (ask_values(&read, &storage->node, &source, "finalized",
                   ROLLUP_UPGRADE | ROLLUP_UPGRADE_LAPSES | ROLLUP_UPGRADE_EXITS |
                       ROLLUP_NAMESPACE) != OK)
        *error = read.error;
    *ret_values = read.values;
    if (read.is_wrapped)
        return error_line_set(error, ERR_CONFIG,
                              "the rollup's kernel is wrapped, so only its guest can upgrade it");
    return read.status == ERR_IO ? connect_failure(&storage->node) : read.status;
}

static enum status read_value(struct writer *value,
                              const struct storage *storage,
                              const char *key,
                              struct error_line *error)
{
    return ask_stored(value, &storage->node, storage->block, storage->prefix, key, error);
}

static enum status read_page(struct writer *page,
                             const void *storage,
                             const char *hex,
                             struct error_line *error)
{
    char key[100];

    snprintf(key, sizeof key, "/pages/%" PRIu64 "/%s", UPGRADE_INDEX, hex);
    return read_value(page, storage, key, error);
}

/* The bytes stay valid until the next call. */
static enum status join_pages(struct writer *ret_wasm,
                              const struct storage *storage,
                              const struct digest *root,
                              struct error_line *error)
{
    static uint8_t bytes[UPGRADE_BYTES_MAX];
    const struct kernel_pages pages = {read_page, storage};

    *ret_wasm = writer_make(bytes, sizeof bytes);
    return kernel_pages_join(ret_wasm, &pages, root->bytes, 2, error);
}

/* A kernel without namespaces would never accept another pre-block above namespace 0. */
static enum status check_namespace(namespace_t ns, struct bytes wasm, struct error_line *error)
{
    if (ns == 0 || !pack_lacks_namespaces(wasm)) return OK;
    return error_line_set(
        error, ERR_CONFIG,
        "that kernel is too old for namespace %u, and would stop the rollup permanently", ns);
}

/* An announcement and its pages stay after the activation, until it lapses. Only the running kernel shows that it is done. */
static void show_if_running(const struct storage *storage, const struct digest *root)
{
    char path[TEZOS_PATH_BYTES];
    struct error_line unused;

    tezos_durable_path(path, TEZOS_VALUE, "finalized", ROLLUP_KERNEL_PATH);
    json_t *json = ask(&storage->node, path, NULL, &unused);
    if (rollup_is_kernel(json, root)) printf("the rollup already runs this kernel\n");
    json_decref(json);
}

/* Zeros if the node does not answer. */
static struct migration_status show_migration(const struct storage *storage)
{
    char block[ROLLUP_HASH_BYTES];
    struct migration_status migration = {0};
    struct error_line unused;

    if (storage->prefix[0] == '\0' &&
        migration_status_block(block, &storage->node, &unused) == OK &&
        migration_status_read(&migration, &storage->node, block, &unused) == OK &&
        migration.line[0] != '\0')
        printf("%s\n", migration.line);
    return migration;
}

static bool runs_kernel_with_trial(const struct storage *storage)
{
    struct error_line unused;
    bool has_trial;

    (void)ask_kernel(&has_trial, pack_runs_trial, &storage->node, "finalized", &unused);
    return has_trial;
}

/* What the files alone show of the kernel's trial. */
static enum status check_trial(const struct storage *storage,
                               const struct migration_status *migration,
                               struct bytes wasm,
                               struct error_line *error)
{
    const bool has_way_back = !migration->is_halted && runs_kernel_with_trial(storage);
    struct upgrade_declaration next;

    if (migration->is_halted) printf("users cannot exit during this notice\n");
    if (!upgrade_read_declaration(&next, wasm))
        return !has_way_back
                   ? OK
                   : error_line_set(error, ERR_CONFIG,
                                    "that kernel could not undo a failed upgrade, and will "
                                    "not be activated; " WITHOUT_UNDO_ADVICE);
    if (next.layout != PACK_LAYOUT_UNKNOWN) printf("layout %u\n", next.layout);
    if (next_kernel_is_without_undo(wasm)) printf("warning: " WITHOUT_UNDO_WARNING "\n");
    if (!has_way_back)
        printf("the running kernel cannot return, so a failure would halt the rollup\n");
    if (next.layout >= migration->summary.layout) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "that kernel has layout %u; expected at least the state's, which is %u",
                          next.layout, migration->summary.layout);
}

static enum status read_kernel(const struct storage *storage,
                               const struct rollup_values *values,
                               const struct migration_status *migration,
                               const char *output,
                               struct error_line *error)
{
    struct writer wasm;
    enum status status = join_pages(&wasm, storage, &values->upgrade.root, error);

    if (status == ERR_IO) return status;
    if (status == ERR_MISSING)
        return error_line_set(error, status, "pages are missing: dsn upgrade post");
    if (status != OK || !module_is_kernel(writer_view(&wasm)))
        return error_line_set(error, ERR_MISSING, "that is no kernel, and will not be activated");
    printf("complete, %zu bytes\n", wasm.len);
    if (deciders_describe_upgrade(error, &deciders, writer_view(&wasm)))
        printf("warning: %s\n", error->text);
    if (output[0] != '\0') status = output_write(output, OUTPUT_KERNEL, writer_view(&wasm), error);
    if (status == OK) status = check_namespace(values->namespace, writer_view(&wasm), error);
    return status == OK ? check_trial(storage, migration, writer_view(&wasm), error) : status;
}

/* A handover that reaches the rollup after its kernel has lapsed installs nothing, and stops a kernel of an earlier release.
 * This leaves it a day. */
#define LAPSE_MARGIN_LEVELS 14400u

static void show_progress(const struct rollup_values *values)
{
    const uint64_t notice_ends = values->upgrade.from;

    if (notice_ends == 0)
        printf("ripe\n");
    else if ((values->present & ROLLUP_UPGRADE_EXITS) != 0)
        printf("notice ended at level %" PRIu64 "; waiting for exits\n", notice_ends);
    else
        printf("notice until level %" PRIu64 "\n", notice_ends);
    if (values->upgrade_lapses > 0)
        printf("lapses at level %" PRIu64 "%s\n", values->upgrade_lapses,
               notice_ends == 0 ? "" : " or later");
}

/* False unless the kernel has a value of this length there. */
static bool read_record(void *ret, size_t len, const struct storage *storage, const char *key)
{
    struct writer value = writer_make(ret, len);
    struct error_line unused;

    return read_value(&value, storage, key, &unused) == OK && value.len == len;
}

/* True if the kernel can stop waiting for the withdrawal, because L1 may have abolished its receiver's kind. */
static bool can_be_waived(const struct storage *storage, uint64_t number)
{
    uint8_t bytes[WITHDRAWAL_BYTES_MAX];
    struct writer value = writer_make(bytes, sizeof bytes);
    struct withdrawal_record record;
    struct error_line unused;
    char key[64];

    (void)snprintf(key, sizeof key, "/withdrawals/%" PRIu64, number);
    if (read_value(&value, storage, key, &unused) != OK ||
        !withdrawal_record_decode(&record, writer_view(&value)))
        return false;
    const uint8_t kind = record.to.bytes[1];
    return record.to.bytes[0] == 0 && kind >= DSN_ACCOUNT_KIND_TZ5 && kind != TEZOS_KIND_TZA;
}

/* Only a kernel that has KEY/later ends a wait in this way. */
static void show_waiver(const struct storage *storage, const char *key, uint64_t number)
{
    struct {
        uint64_t withdrawals, level;
    } later;
    struct config_bridge bridge;
    struct l1_time time = {0};
    struct writer value = writer_make(&time, sizeof time);
    struct error_line unused;
    char path[64];

    (void)snprintf(path, sizeof path, "%s/later", key);
    if (!read_record(&later, sizeof later, storage, path) || !can_be_waived(storage, number) ||
        !read_record(&bridge, sizeof bridge, storage, "/bridge") ||
        read_value(&value, storage, L1_TIME_PATH, &unused) == ERR_IO)
        return;
    const uint64_t levels = l1_time_scale(&time, config_again_levels(&bridge));
    if (later.level == 0)
        printf("if L1 refuses its receiver, make and execute a new withdrawal: the wait then ends "
               "%" PRIu64 " levels later\n",
               levels);
    else
        printf("if L1 refuses its receiver, the wait ends at level %" PRIu64 "\n",
               later.level + levels);
}

/* `key` has the progress of rollup-kernel/kernel/exits.c. Anybody can run the commands, for anybody's withdrawal. */
static void show_exits(const struct storage *storage, const char *key, const char *what)
{
    struct {
        uint64_t phase, items, preblock, withdrawals, messages, settled, deadline;
    } exits = {0};
    struct writer value = writer_make(&exits, sizeof exits);
    struct error_line unused;
    char paid[64];

    if (read_value(&value, storage, key, &unused) != OK || exits.deadline == 0) return;
    const uint64_t next = exits.settled + 1;
    (void)snprintf(paid, sizeof paid, "/withdrawals/%" PRIu64 "/paid", next);
    if (next <= exits.withdrawals && read_value(&value, storage, paid, &unused) == ERR_MISSING) {
        printf("%s for withdrawal %" PRIu64 ", the first unpaid one of %" PRIu64
               ". Under bridge version 2 or later, anybody ends "
               "that with dsn bridge execute; if its message has expired, first run dsn bridge "
               "resend %" PRIu64 "\n",
               what, next, exits.withdrawals, next);
        show_waiver(storage, key, next);
    }
    if (exits.messages > 0)
        printf("%s until the application's own messages to L1 have expired\n", what);
}

static enum status check_time_left(const struct storage *storage,
                                   uint64_t lapses,
                                   struct error_line *error)
{
    if (lapses == 0) return OK;
    json_t *json = ask(&storage->node, "/global/block/head/level", NULL, error);
    if (json == NULL) return ERR_IO;
    const uint64_t level = (uint64_t)json_integer_value(json);
    json_decref(json);
    struct l1_time time = {0};
    struct writer value = writer_make((uint8_t *)&time, sizeof time);
    if (read_value(&value, storage, L1_TIME_PATH, error) == ERR_IO) return ERR_IO;
    if (level + l1_time_scale(&time, LAPSE_MARGIN_LEVELS) <= lapses) return OK;
    return error_line_set(error, ERR_MISSING,
                          "the announcement lapses within a day, too soon for a handover; "
                          "announce the kernel again");
}

/* A handover would reach the rollup after the head's announcement, even though that is not final yet. */
static enum status check_is_newest(const struct storage *storage,
                                   const struct announcement *announced,
                                   struct error_line *error)
{
    const struct storage head = {storage->node, storage->prefix, "head"};
    struct announcement newest = {0};
    struct writer value = writer_make(&newest, sizeof newest);

    if (read_value(&value, &head, rollup_key_path(ROLLUP_UPGRADE), error) == ERR_IO) return ERR_IO;
    if (newest.number <= announced->number) return OK;
    if (newest.from == 0 && digest_equal(&newest.root, &announced->root)) {
        /* Each announcement deletes the pages, even those of the same kernel. */
        struct writer wasm;
        const enum status status = join_pages(&wasm, &head, &announced->root, error);
        if (status == OK || status == ERR_IO) return status;
    }
    return error_line_set(error, ERR_MISSING,
                          "announcement %" PRIu64 " replaces this one, but is not final yet",
                          newest.number);
}

enum status announced_show(struct digest *ret_root,
                           const struct announced_source *source,
                           const char *output,
                           struct error_line *error)
{
    struct rollup_values values;
    const struct storage storage = storage_of(source);
    char root[2 * sizeof *ret_root + 1];
    struct error_line unused;
    enum status status = read_announcement(&values, &storage, error);

    if (status != ERR_IO &&
        deciders_ask(&deciders, &storage.node, "head", storage.prefix, &unused) == OK)
        deciders_print(&deciders, &storage.node);
    if (status != OK) return status;
    const struct announcement announced = values.upgrade;
    *ret_root = announced.root;
    const struct migration_status migration = show_migration(&storage);
    show_exits(&storage, "/settings/next/exits", "new settings wait");
    printf("announcement %" PRIu64 "\n", announced.number);
    if (digest_is_zero(&announced.root))
        return error_line_set(
            error, ERR_MISSING, "no kernel is announced%s",
            announced.number > 0
                ? "; the last one lapsed, failed or was cancelled, or is the running one"
                : "");
    hex_encode(root, announced.root.bytes, sizeof announced.root);
    printf("kernel %s\n", root);
    show_progress(&values);
    if (announced.from > 0) show_exits(&storage, "/upgrade/exits", "the kernel waits");
    if (announced.from == 0) show_if_running(&storage, &announced.root);
    status = read_kernel(&storage, &values, &migration, output, error);
    if (status == OK && announced.from == 0) status = check_is_newest(&storage, &announced, error);
    if (status != OK) return status;
    if (announced.from == 0) return check_time_left(&storage, values.upgrade_lapses, error);
    return error_line_set(
        error, ERR_MISSING, "%s",
        (values.present & ROLLUP_UPGRADE_EXITS) != 0
            ? "exits from the kernel's notice period are not paid yet: dsn bridge execute"
            : "the kernel's notice period has not ended yet");
}

enum status announced_check(const struct announced_source *source,
                            const struct upgrade *named,
                            struct error_line *error)
{
    struct digest root;

    if (digest_is_zero(&named->kernel)) return OK;
    const struct server node = storage_of(source).node;
    enum status status = ask_is_node_of(&node, named->rollup, error);
    if (status != OK) return status == ERR_IO ? connect_failure(&node) : status;

    status = announced_show(&root, source, "", error);
    if (status != OK || digest_equal(&root, &named->kernel)) return status;
    return error_line_set(error, ERR_CONFIG, "the motion names another kernel than is announced");
}
