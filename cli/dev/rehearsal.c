#include "cli/dev/rehearsal.h"

#include <inttypes.h>
#include <stdlib.h>

#include "cli/kernel/migration_status.h"
#include "cli/kernel/next_kernel.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

#define FOLDER         "rehearsal"
#define ASK_TIMEOUT_US 60000000u

/* ---- the copy -------------------------------------------------------------------------------- */

static void replace_text(char **text, const char *directory, const char *name)
{
    char *path;

    CHECK(asprintf(&path, "%s/%s", directory, name) > 0);
    free(*text);
    *text = path;
}

/* So that `make` cannot change a kernel during the rehearsal. */
static enum status copy_kernel(char **path,
                               const char *directory,
                               const char *name,
                               bool without_undo,
                               struct error_line *error)
{
    uint8_t *data;
    size_t len;

    if (kernel_file_read(&data, &len, *path, error) != OK) return ERR_CONFIG;
    if (without_undo) next_kernel_declare(&data, &len);
    replace_text(path, directory, name);
    const enum status status = file_replace(*path, (struct bytes){data, len}, error);
    free(data);
    return status;
}

enum status rehearsal_prepare(struct plan *plan, struct error_line *error)
{
    enum status status = workspace_copy(plan->data_dir, FOLDER, error);

    if (status != OK) return status;
    replace_text(&plan->data_dir, plan->data_dir, FOLDER);
    status = copy_kernel(&plan->kernel, plan->data_dir, "old.wasm", false, error);
    if (status != OK) return status;
    return copy_kernel(&plan->upgrade_to, plan->data_dir, "new.wasm", plan->without_undo, error);
}

/* ---- questions ------------------------------------------------------------------------------- */

struct session {
    const struct rehearsal *rehearsal;
    char node_url[ADDRESS_TEXT_BYTES_MAX], sequencer_url[ADDRESS_TEXT_BYTES_MAX];
    struct server node, sequencer;
    uint64_t epoch; /* before the upgrade */
    char rollup[BASE58_TEXT_MAX];
    struct digest root; /* of the new kernel */
    struct migration_status migration;
    uint64_t deadline_us; /* of the current wait */
};

/* False if `json`, which it takes, is no number of the kernel's storage that is at least `least`. */
static bool is_at_least(json_t *json, uint64_t least)
{
    uint8_t bytes[sizeof least];
    size_t len = 0;
    const bool is_hex = rollup_read_hex(bytes, &len, sizeof bytes, json);
    struct reader reader = reader_make(bytes, len);

    json_decref(json);
    return is_hex && reader_u64_be(&reader) >= least && reader_done(&reader);
}

static json_t *ask_value(const struct session *session, const char *block, const char *key)
{
    char path[TEZOS_PATH_BYTES];
    struct error_line ignored; /* the wait goes on, and reports a service that has ended */

    tezos_durable_path(path, TEZOS_VALUE, block, "%s", key);
    return ask(&session->node, path, NULL, &ignored);
}

/* Of the optimistic state: a string, a JSON null if there is no such value, or NULL if it is not served. */
static json_t *ask_sequencer(const struct session *session, const char *key)
{
    char path[TEZOS_PATH_BYTES];
    struct error_line ignored;

    (void)snprintf(path, sizeof path, "/v1/state?path=%s", key);
    json_t *answer = ask(&session->sequencer, path, NULL, &ignored);
    json_t *value = json_incref(json_object_get(answer, "value"));
    json_decref(answer);
    return value;
}

/* The kernel takes an announcement only from the committee of its own epoch, and the tables must have all their rows. */
static bool has_caught_up(struct session *session)
{
    return is_at_least(ask_value(session, "finalized", "/epoch"), session->epoch) &&
           is_at_least(ask_value(session, "finalized", "/index"),
                       session->rehearsal->last_preblock);
}

static bool is_ripe(struct session *session)
{
    struct announcement announced = {.from = 1};
    size_t len;
    json_t *json = ask_value(session, "finalized", "/upgrade");

    (void)rollup_read_hex((uint8_t *)&announced, &len, sizeof announced, json);
    json_decref(json);
    session->root = announced.root;
    return announced.from == 0 && !digest_is_zero(&announced.root);
}

/* Logs each progress of the migration, which also renews the time of the wait. */
static bool has_rollup_finished(struct session *session)
{
    char block[ROLLUP_HASH_BYTES];
    struct migration_status now;
    struct error_line ignored;

    if (migration_status_block(block, &session->node, &ignored) != OK ||
        !is_at_least(ask_value(session, block, "/epoch"), session->epoch + 1) ||
        migration_status_read(&now, &session->node, block, &ignored) != OK)
        return false;
    if (now.stage == MIGRATION_RUNNING && strcmp(now.line, session->migration.line) != 0) {
        log_info("dev: %s", now.line);
        session->deadline_us = clock_now_us() + session->rehearsal->plan->timeout;
    }
    session->migration = now;
    json_t *kernel = ask_value(session, block, ROLLUP_KERNEL_PATH);
    const bool is_new = rollup_is_kernel(kernel, &session->root);
    json_decref(kernel);
    return now.stage == MIGRATION_FAILED || (is_new && now.stage != MIGRATION_RUNNING);
}

static bool has_sequencer_finished(struct session *session)
{
    if (!is_at_least(ask_sequencer(session, "/epoch"), session->epoch + 1)) return false;
    json_t *progress = ask_sequencer(session, MIGRATION_PROGRESS_PATH);
    const bool is_idle = json_is_null(progress);

    json_decref(progress);
    return is_idle;
}

static enum status wait_until(struct session *session,
                              bool (*holds)(struct session *session),
                              const char *what,
                              struct error_line *error)
{
    const struct rehearsal *rehearsal = session->rehearsal;
    enum status status = OK;

    session->deadline_us = clock_now_us() + rehearsal->plan->timeout;
    while (status == OK && !holds(session))
        status = clock_now_us() < session->deadline_us
                     ? rehearsal->pause(rehearsal->context, error)
                     : error_line_set(error, ERR_IO, "%s within --timeout (logs: %s)", what,
                                      rehearsal->workspace->path);
    return status;
}

/* ---- the upgrade ----------------------------------------------------------------------------- */

static enum status read_rollup(struct session *session, struct error_line *error)
{
    static struct network network; /* large */
    enum status status =
        network_load(&network, session->rehearsal->workspace->committee_path, error);

    if (status == OK) session->epoch = lineage_newest(network.lineage)->epoch;
    network_close(&network);
    if (status != OK) return status;
    json_t *json = ask(&session->node, "/global/smart_rollup_address", NULL, error);
    if (json == NULL) return ERR_IO;
    (void)snprintf(session->rollup, sizeof session->rollup, "%s",
                   json_is_string(json) ? json_string_value(json) : "");
    json_decref(json);
    return OK;
}

static enum status compare_tables(const struct rehearsal *rehearsal, struct error_line *error)
{
    struct child child;

    plan_trial(&child, rehearsal->plan, rehearsal->workspace);
    return rehearsal->run(rehearsal->context, &child, error);
}

static enum status announce(struct session *session, struct error_line *error)
{
    const struct rehearsal *rehearsal = session->rehearsal;
    enum status status = OK;
    struct child child;

    for (uint32_t step = 0; status == OK && step <= rehearsal->workspace->nodes + 1; step++) {
        plan_announcement(&child, rehearsal->plan, rehearsal->workspace, step, session->rollup);
        status = rehearsal->run(rehearsal->context, &child, error);
    }
    if (status != OK) return status;
    json_t *json = ask(&session->node, "/admin/skip_timelock", json_object(), error);
    if (json == NULL) return ERR_IO;
    json_decref(json);
    return wait_until(session, is_ripe, "the rollup did not take the announcement", error);
}

static enum status hand_over(const struct session *session, struct error_line *error)
{
    const struct rehearsal *rehearsal = session->rehearsal;
    char root[2 * sizeof session->root + 1];
    const struct plan_upgrade upgrade = {session->rollup, root};
    enum status status = OK;
    struct child child;

    hex_encode(root, session->root.bytes, sizeof session->root);
    for (uint32_t step = 0; status == OK && step <= rehearsal->workspace->nodes + 1; step++) {
        plan_motion(&child, rehearsal->plan, rehearsal->workspace, step, &upgrade);
        status = rehearsal->run(rehearsal->context, &child, error);
    }
    return status;
}

enum status rehearsal_run(const struct rehearsal *rehearsal, struct error_line *error)
{
    struct session session = {.rehearsal = rehearsal};

    plan_urls(session.node_url, session.sequencer_url, rehearsal->plan);
    session.node = (struct server){"--rollup-port", session.node_url, "", "", ASK_TIMEOUT_US};
    session.sequencer =
        (struct server){"--sequencer-port", session.sequencer_url, "", "", ASK_TIMEOUT_US};
    log_info("dev: rehearsing on a copy in %s", rehearsal->workspace->path);
    enum status status = read_rollup(&session, error);
    if (status == OK)
        status = wait_until(&session, has_caught_up, "the rollup did not catch up", error);
    if (status == OK) status = compare_tables(rehearsal, error);
    if (status == OK) status = announce(&session, error);
    if (status != OK) return status;

    log_info("dev: skipped the timelock; handing over to the new kernel");
    status = hand_over(&session, error);
    if (status == OK)
        status = wait_until(&session, has_rollup_finished, "the upgrade made no progress", error);
    if (status != OK) return status;
    if (session.migration.stage == MIGRATION_FAILED)
        return error_line_set(error, ERR_CONFLICT, "%s", session.migration.line);
    log_info("dev: the new kernel runs; %s",
             session.migration.line[0] != '\0' ? session.migration.line : "the state has layout 0");
    return wait_until(&session, has_sequencer_finished, "the sequencer did not follow", error);
}
