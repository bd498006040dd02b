/* What `dsn bridge deposit` refuses (docs/build/verify.md#what-every-deposit-checks). */
#include "cli/bridge/bridge_session.h"
#include "cli/bridge/halt.h"
#include "cli/bridge/whitelist.h"

static void warn(const struct error_line *line)
{
    (void)fprintf(stderr, "dsn bridge: warning: %s\n", line->text);
}

static void refuse(struct session *session,
                   const struct error_line *line,
                   bool is_allowed,
                   const char *flag)
{
    if (is_allowed)
        warn(line);
    else
        session->status =
            error_line_set(&session->error, ERR_CONFIG, "%s; %s deposits anyway", line->text, flag);
}

static void check_contract(struct session *session, const struct l1_node *l1)
{
    struct error_line line;
    const enum origination_verdict verdict =
        origination_inspect(&line, l1, session->contract, CONTRACT_BRIDGE);

    session_require(session, verdict != ORIGINATION_PLANTED, ERR_CONFIG, line.text);
    if (verdict == ORIGINATION_UNANSWERED && !session->settings.allow_foreign_bridge)
        session_require(session, false, ERR_IO, line.text);
    else if (verdict == ORIGINATION_UNKNOWN || verdict == ORIGINATION_UNANSWERED)
        warn(&line);
    if (verdict == ORIGINATION_FOREIGN)
        refuse(session, &line, session->settings.allow_foreign_bridge, "--allow-foreign-bridge");
}

static void check_whitelist(struct session *session, const struct l1_node *l1)
{
    struct error_line line;
    const enum whitelist_verdict verdict = whitelist_inspect(&line, l1, session->rollup);

    if (verdict == WHITELIST_UNKNOWN) warn(&line);
    if (verdict == WHITELIST_SET)
        refuse(session, &line, session->settings.allow_whitelist, "--allow-whitelist");
}

static void check_halt(struct session *session)
{
    const struct server node = session_node(&session->settings);
    struct error_line line = {""};
    const enum status status = halt_check(&node, "head", session->settings.prefix, &line);

    if (status == ERR_CONFIG)
        refuse(session, &line, session->settings.allow_halted, "--allow-halted");
    else
        session_require(session, status == OK, status, line.text);
}

void bridge_guard_deposit(struct session *session)
{
    const struct l1_node l1 = {.octez_client = session->settings.octez_client};

    if (session->status == OK) check_halt(session);
    if (session_is_local(session)) return;
    if (session->status == OK) check_contract(session, &l1);
    if (session->status == OK) check_whitelist(session, &l1);
}
