/* What `dsn bridge deposit` refuses (docs/build/verify.md#what-every-deposit-checks). The simulated L1 has no real
 * funds, so it refuses only what would lose the deposit at once. */
#include <inttypes.h>

#include "cli/bridge/bridge_session.h"
#include "cli/bridge/halt.h"
#include "cli/bridge/whitelist.h"
#include "common/tezos/tezos.h"

void bridge_refuse_deposit(struct session *session,
                           const struct error_line *line,
                           bool is_allowed,
                           const char *flag)
{
    if (is_allowed)
        (void)fprintf(stderr, "dsn bridge: warning: %s\n", line->text);
    else
        session->status =
            error_line_set(&session->error, ERR_CONFIG, "%s; %s deposits anyway", line->text, flag);
}

void bridge_guard_contract(struct session *session, enum contract_kind expected)
{
    const struct l1_node l1 = {.octez_client = session->settings.octez_client};
    struct error_line line;

    if (session->status != OK || session_is_local(session)) return;
    /* The override is for code that the user trusts, and not for planted storage, which a node that fails could hide. */
    const enum origination_verdict verdict =
        session->settings.allow_foreign_bridge
            ? origination_inspect(&line, &l1, session->contract, expected)
            : origination_inspect_code(&line, &l1, session->contract, expected);

    session_require(session, verdict != ORIGINATION_PLANTED, ERR_CONFIG, line.text);
    session_require(session, verdict != ORIGINATION_UNKNOWN, ERR_IO, line.text);
    if (verdict == ORIGINATION_FOREIGN)
        bridge_refuse_deposit(session, &line, session->settings.allow_foreign_bridge,
                              "--allow-foreign-bridge");
}

void bridge_guard_whitelist(struct session *session)
{
    const struct l1_node l1 = {.octez_client = session->settings.octez_client};
    struct error_line line;

    if (session->status != OK || session_is_local(session)) return;
    if (whitelist_inspect(&line, &l1, session->rollup) != WHITELIST_NONE)
        bridge_refuse_deposit(session, &line, session->settings.allow_whitelist,
                              "--allow-whitelist");
}

static void check_halt(struct session *session)
{
    const struct server node = session_node(&session->settings);
    struct error_line line = {""};
    const enum status status = halt_check(&node, "head", session->settings.prefix, &line);

    if (status == ERR_CONFIG)
        bridge_refuse_deposit(session, &line, session->settings.allow_halted, "--allow-halted");
    else
        session_require(session, status == OK, status, line.text);
}

void bridge_refuse_pending(struct session *session, const struct error_line *line, bool is_too_late)
{
    bridge_refuse_deposit(session, line,
                          session->settings.allow_pending_upgrade ||
                              (session_is_local(session) && !is_too_late),
                          "--allow-pending-upgrade");
}

static void check_settings(struct session *session)
{
    json_t *settings = session_ask_value(session, "/settings/next");
    struct error_line line;
    uint32_t level;

    if (json_string_length(settings) > 2 * sizeof level &&
        hex_decode((uint8_t *)&level, sizeof level, json_string_value(settings),
                   2 * sizeof level)) {
        (void)error_line_set(&line, OK,
                             "new settings take effect at level %u; a staker whose node cannot "
                             "follow them cannot defend deposits",
                             level);
        bridge_refuse_pending(session, &line, false);
    }
    json_decref(settings);
}

/* An announcement stays after its kernel is activated. */
static bool is_running(struct session *session, const struct digest *announced)
{
    char path[TEZOS_PATH_BYTES];
    json_t *hex = session_ask(
        session, tezos_durable_path(path, TEZOS_VALUE, "head", ROLLUP_KERNEL_PATH), NULL);
    const bool is_same = rollup_is_kernel(hex, announced);

    json_decref(hex);
    return is_same;
}

/* The kernel keeps the level while it waits for exits, and then sets it to 0. */
static bool has_notice_ended(struct session *session, const struct announcement *announced)
{
    int32_t level = 0;

    if (announced->from == 0) return true;
    json_t *json = session_ask(session, "/global/block/head/level", NULL);
    session_require(session, rollup_read_level(&level, json), ERR_IO,
                    "--rollup-node-url: expected the level of its head");
    json_decref(json);
    return announced->from <= (uint64_t)level;
}

static void check_upgrade(struct session *session)
{
    struct announcement announced;
    char root[2 * sizeof announced.root + 1], when[80] = "at any time";
    uint8_t lapses[sizeof(uint64_t)];
    struct error_line line;

    if (!session_read_value(session, &announced, sizeof announced, "/upgrade") ||
        digest_is_zero(&announced.root) || is_running(session, &announced.root))
        return;
    hex_encode(root, announced.root.bytes, sizeof announced.root);
    if (announced.from > 0) snprintf(when, sizeof when, "from level %" PRIu64, announced.from);
    if (session_read_value(session, lapses, sizeof lapses, UPGRADE_LAPSE_PATH)) {
        struct reader reader = reader_make(lapses, sizeof lapses);

        snprintf(when + strlen(when), sizeof when - strlen(when), " until level %" PRIu64,
                 reader_u64_be(&reader));
    }
    const bool has_ended = has_notice_ended(session, &announced);
    if (session->status != OK) return;
    (void)error_line_set(&line, OK,
                         "the committee can activate kernel %s %s; a new kernel controls all "
                         "deposits, and %s (dsn upgrade status)",
                         root, when,
                         has_ended ? "its notice has ended, so no new exit comes first"
                                   : "only exits asked for during its notice come first");
    bridge_refuse_pending(session, &line, has_ended);
}

/* The source is also the refund address. */
static void check_refund(struct session *session)
{
    uint8_t source[L1_ADDRESS_BYTES] = {0};

    if (session_read_source(source + 1, session) && tezos_is_new_kind(source))
        session_require(session, !session_lacks_new_kinds(session), ERR_CONFIG,
                        "--source: the rollup's kernel predates this kind of account, so a failed "
                        "deposit would be lost; deposit from a tz1 to tz4 account");
}

void bridge_guard_deposit(struct session *session)
{
    if (session->status == OK) check_refund(session);
    if (session->status == OK) check_halt(session);
    if (session->status == OK) check_upgrade(session);
    if (session->status == OK) check_settings(session);
    bridge_guard_contract(session, CONTRACT_BRIDGE);
    bridge_guard_whitelist(session);
}

void bridge_guard_fee(struct session *session)
{
    const struct l1_node l1 = {.octez_client = session->settings.octez_client};

    if (session->status != OK || session_is_local(session) ||
        session->settings.allow_foreign_bridge)
        return;
    const struct contract_code code = contract_code_read(&l1, session->contract);
    if (code.kind != CONTRACT_BRIDGE)
        session->status = error_line_set(
            &session->error, code.is_unanswered ? ERR_IO : ERR_CONFIG,
            "%s %s; --allow-foreign-bridge pays it the fee anyway", session->contract,
            code.is_unanswered ? "is unchecked: the request for its code failed"
                               : "has foreign code");
}
