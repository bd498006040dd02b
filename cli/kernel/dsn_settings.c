/* dsn settings: how payload reaches a rollup (rollup-kernel/kernel/settings.h), changed by a quorum (proposal.h). */
#include <inttypes.h>
#include <stdio.h>

#include "cli/kernel/deciders.h"
#include "cli/kernel/proposal.h"

#define TAG_SETTINGS 5u

struct flags {
    struct proposal_flags shared;
    uint32_t mode;
    struct config_list publishers;
    struct config_list slots;
    uint64_t from;
    uint32_t notice;
};

#define FIELD(member) offsetof(struct flags, member)

static const struct config_field propose_fields[] = {
    PROPOSAL_HEAD_FIELDS("change"),
    {"mode", CONFIG_CHOICE, FIELD(mode), "inbox", 0, 0, dsn_modes,
     "how transactions reach the rollup", 0},
    {"publishers", CONFIG_LIST, FIELD(publishers), "", 0, 0, NULL,
     "mode dal: tz addresses that may publish slots, one for each sequencer, in their order", 0},
    {"slots", CONFIG_LIST, FIELD(slots), "", 0, 0, NULL,
     "mode dal: the publishers' slot indexes, such as 8-42 or 8,9,15", 0},
    {"from", CONFIG_U64, FIELD(from), "0", 0, 0, NULL,
     "mode reveal: first pre-block whose pages the kernel may request; feeders must have all from "
     "there on",
     0},
    {"notice", CONFIG_U32, FIELD(notice), "14400", 1, 1000000, NULL,
     "L1 levels of notice for later changes that rollup nodes must prepare for; a bridge sets a "
     "minimum",
     0},
    PROPOSAL_OUTPUT_FIELD,
    PROPOSAL_NODE_FIELDS(
        "",
        "rollup node, to check that a governed rollup allows the change; empty: not checked"),
};

static const struct config_field sign_fields[] = {
    PROPOSAL_COMMITTEE_FIELD,
    PROPOSAL_EPOCH_FIELD,
    PROPOSAL_KEY_FIELD,
};

static const struct config_field message_fields[] = {
    PROPOSAL_COMMITTEE_FIELD,
    PROPOSAL_EPOCH_FIELD,
    PROPOSAL_NODE_FIELDS(
        "",
        "rollup node, to learn the rollup's epoch, and to check that its kernel accepts a quorum "
        "of the appointed members in an election, which needs it, and that a governed rollup "
        "allows the change"),
};

static const struct config_program propose_program = PROPOSAL_PROGRAM(
    "dsn settings propose",
    "Writes a proposal for new rollup settings, which a quorum of members must sign.",
    propose_fields,
    NULL,
    0);
static const struct config_program sign_program = PROPOSAL_PROGRAM(
    "dsn settings sign",
    "Shows the change and adds a member's signature to the file. Never sign two changes "
    "with the same number.",
    sign_fields,
    "CHANGE.json",
    1);
static const struct config_program message_program = PROPOSAL_PROGRAM(
    "dsn settings message",
    "Prints the message that a quorum has signed, as hex for the inbox: POST [\"HEX\"] to "
    "/local/batcher/injection of a rollup node. The signatures of all given copies count.",
    message_fields,
    "CHANGE.json...",
    CONFIG_LIST_MAX);

/* ---- the body -------------------------------------------------------------------------------- */

static bool is_valid(const struct proposal *proposal)
{
    struct reader reader = reader_make(proposal->body, proposal->body_len);
    struct config_settings settings;

    (void)reader_u32(&reader);
    config_settings_decode(&settings, &reader);
    for (uint32_t i = 0; i < settings.publishers_count; i++)
        if (settings.publishers[i][0] > BASE58_ACCOUNT_4 - BASE58_ACCOUNT_1) return false;
    return reader_done(&reader) && settings.mode <= CONFIG_MODE_DAL;
}

static void print(const struct proposal *proposal)
{
    struct reader reader = reader_make(proposal->body, proposal->body_len);
    const uint32_t until = reader_u32(&reader);
    struct config_settings settings;

    config_settings_decode(&settings, &reader);
    printf("rollup %s, change %" PRIu64 ", until level %u\n", proposal->rollup, settings.number,
           until);
    printf("payload by mode %s", dsn_modes[settings.mode]);
    if (settings.mode == CONFIG_MODE_REVEAL)
        printf(", from pre-block %" PRIu64 " on", settings.from);
    printf("; later changes wait %u levels\n", settings.notice);
    for (uint32_t i = 0; i < settings.publishers_count; i++) {
        char text[BASE58_TEXT_MAX];
        pack_write_publisher(text, settings.publishers[i]);
        printf("publisher %u: %s\n", i + 1, text);
    }
    if (settings.mode != CONFIG_MODE_DAL) return;
    printf("slots:");
    for (uint32_t i = 0; i < SLOT_INDEXES_MAX; i++)
        if (config_has_slot(&settings, (uint8_t)i)) printf(" %u", i);
    printf("\n");
}

static enum status check_is_allowed(const struct config_settings *next,
                                    const struct flags *flags,
                                    struct error_line *error)
{
    struct deciders deciders;
    const struct server node = proposal_node(&flags->shared);
    const struct config_settings *now = &deciders.rollup.values.settings;

    if (node.url[0] == '\0' ||
        deciders_ask(&deciders, &node, "head", flags->shared.prefix, error) != OK ||
        !deciders.is_governed)
        return OK;
    if (next->notice != now->notice)
        return error_line_set(
            error, ERR_CONFIG,
            "a governed rollup ignores settings that change the notice; expected --notice %u",
            now->notice);
    if (next->mode != CONFIG_MODE_REVEAL) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "a governed rollup ignores settings with --mode reveal");
}

static enum status write_body(struct writer *writer, const void *context, struct error_line *error)
{
    const struct flags *flags = context;
    struct config_settings settings = {0};

    const enum status status =
        dsn_read_payload(&settings, flags->mode, &flags->publishers, &flags->slots, error);
    if (status != OK) return status;
    settings.number = flags->shared.number;
    settings.from = flags->from;
    settings.notice = flags->notice;
    writer_u32(writer, flags->shared.until);
    config_settings_encode(writer, &settings);
    return check_is_allowed(&settings, flags, error);
}

static const struct proposal_kind kind = {
    "dsn settings propose", TAG_SETTINGS, SCOPE_SETTINGS, is_valid, print, write_body};

/* ---- commands -------------------------------------------------------------------------------- */

static enum status message(struct proposal *proposal, const void *context, struct error_line *error)
{
    const struct flags *flags = context;
    uint8_t bytes[INBOX_MESSAGE_BYTES_MAX];
    char hex[2 * sizeof bytes + 1];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct reader reader =
        reader_make(proposal->body + sizeof(uint32_t), proposal->body_len - sizeof(uint32_t));
    struct config_settings settings;

    config_settings_decode(&settings, &reader);
    enum status status = check_is_allowed(&settings, flags, error);
    if (status == OK) status = proposal_write(proposal, &writer, &flags->shared, error);
    if (status != OK) return status;
    hex_encode(hex, bytes, writer.len);
    printf("%s\n", hex);
    return OK;
}

int dsn_settings_propose(int argc, char **argv)
{
    struct flags flags = {0};

    return proposal_command(&flags, &kind, &propose_program, proposal_propose, argc, argv);
}

int dsn_settings_sign(int argc, char **argv)
{
    struct flags flags = {0};

    return proposal_command(&flags, &kind, &sign_program, proposal_sign, argc, argv);
}

int dsn_settings_message(int argc, char **argv)
{
    struct flags flags = {0};

    return proposal_command(&flags, &kind, &message_program, message, argc, argv);
}
