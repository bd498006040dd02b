/* dsn upgrade: a quorum or the governance announces another kernel (rollup-kernel/kernel/upgrade.h, proposal.h). It runs when a handover names it. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cli/ask.h"
#include "cli/bridge/halt.h"
#include "cli/committee/for_sale.h"
#include "cli/connect.h"
#include "cli/kernel/decision.h"
#include "cli/kernel/kernel_warn.h"
#include "cli/kernel/next_kernel.h"
#include "cli/kernel/proposal.h"
#include "common/file.h"
#include "common/json_hex.h"

#define TAG_PAGE 2u
#define ROOT_AT  (8u + 4u) /* in the body */

struct flags {
    struct proposal_flags shared;
    char *kernel;
    bool without_undo;
    bool force;
    struct decision_flags decision;
};

#define FIELD(member) offsetof(struct flags, member)

#define FORCE_FIELD(help)                                                \
    {                                                                    \
        "force", CONFIG_BOOL, FIELD(force), "false", 0, 0, NULL, help, 0 \
    }

static const struct config_field propose_fields[] = {
    PROPOSAL_HEAD_FIELDS("announcement"),
    {"kernel", CONFIG_STRING, FIELD(kernel), "", 0, 0, NULL,
     "the new kernel.wasm; none: cancel the last announcement", 0},
    WITHOUT_UNDO_FIELD(struct flags),
    PROPOSAL_FIELD(output, CONFIG_STRING, "", 0, "file to write; required for a quorum", 'o'),
    {"governance", CONFIG_STRING, FIELD(decision.governance), "", 0, 0, NULL,
     "the rollup's governance (KT1...), whose transfer to print; needs --rollup-node-url", 0},
    {"committee_next", CONFIG_STRING, FIELD(decision.committee_next), "", 0, 0, NULL,
     "in place of --kernel: committee.json that replaces the committee; none: cancel that", 0},
    {"namespace", CONFIG_U32, FIELD(decision.namespace), "0", 0, NAMESPACES_MAX - 1, NULL,
     "the rollup's namespace in --committee-next", 0},
    {"rollup_type", CONFIG_STRING, FIELD(decision.rollup_type), "", 0, 0, NULL,
     "the rollup's Michelson type; empty: that of bridge version 2 or later, or else bytes", 0},
    PROPOSAL_NODE_FIELDS("",
                         "rollup node that shows whether the rollup would activate the kernel; "
                         "a kernel without the section dsn-upgrade needs one"),
    FORCE_FIELD("propose a kernel although the rollup may not load or activate it"),
};

static const struct config_field sign_fields[] = {
    PROPOSAL_COMMITTEE_FIELD,
    PROPOSAL_EPOCH_FIELD,
    PROPOSAL_KEY_FIELD,
    {"kernel", CONFIG_STRING, FIELD(kernel), NULL, 0, 0, NULL,
     "the kernel.wasm that this member has built and tested, or none", 0},
    WITHOUT_UNDO_FIELD(struct flags),
    PROPOSAL_NODE_FIELDS("", "rollup node that shows what the kernel changes about a governance"),
    FORCE_FIELD("sign a kernel although it does not load in a sequencer"),
};

static const struct config_field post_fields[] = {
    PROPOSAL_FIELD(committee, CONFIG_STRING, "", 0, "committee.json, for UPGRADE.json", 0),
    {"kernel", CONFIG_STRING, FIELD(kernel), NULL, 0, 0, NULL, "the next kernel.wasm, or none", 0},
    WITHOUT_UNDO_FIELD(struct flags),
    PROPOSAL_EPOCH_FIELD,
    PROPOSAL_NODE_FIELDS("http://127.0.0.1:8932", "rollup node with a batcher"),
    FORCE_FIELD("post a kernel although the rollup may not load or activate it"),
};

static const struct config_program propose_program = PROPOSAL_PROGRAM(
    "dsn upgrade propose",
    "Writes the announcement of a new kernel, which a quorum of members must sign. With "
    "--governance, prints the transfer that announces it, or that replaces the committee.",
    propose_fields,
    NULL,
    0);
static const struct config_program sign_program = PROPOSAL_PROGRAM(
    "dsn upgrade sign",
    "Adds a member's signature to the announcement, if it names the given kernel. Never "
    "sign two announcements with the same number.",
    sign_fields,
    "UPGRADE.json",
    1);
static const struct config_program post_program = PROPOSAL_PROGRAM(
    "dsn upgrade post",
    "Posts a signed announcement and the kernel's pages to L1. The signatures of all given "
    "copies count. Without a file, posts only the pages of the kernel that is announced. Repeating "
    "it only costs fees.",
    post_fields,
    "[UPGRADE.json...]",
    CONFIG_LIST_MAX);

/* ---- the body -------------------------------------------------------------------------------- */

static bool is_valid(const struct proposal *proposal)
{
    return proposal->body_len == ROOT_AT + sizeof(struct digest);
}

static void print(const struct proposal *proposal)
{
    struct reader reader = reader_make(proposal->body, proposal->body_len);
    const uint64_t number = reader_u64(&reader);
    char root[2 * sizeof(struct digest) + 1];

    hex_encode(root, proposal->body + ROOT_AT, sizeof(struct digest));
    printf("rollup %s, announcement %" PRIu64 ", until level %u\nkernel %s\n", proposal->rollup,
           number, reader_u32(&reader), root);
}

/* ---- the kernel ------------------------------------------------------------------------------ */

/* In hex, each before those that were made earlier: a kernel keeps a page only when it has what leads to it. */
struct messages {
    const uint8_t *address;
    json_t *list;
};

static void add_message(struct messages *messages, const struct writer *writer)
{
    json_array_insert_new(messages->list, 0, json_hex(writer->data, writer->len));
}

static void add_page(void *context,
                     enum page_kind page_kind,
                     const struct digest *digest,
                     const uint8_t *page,
                     size_t len)
{
    struct messages *messages = context;
    uint8_t bytes[INBOX_MESSAGE_BYTES_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);

    (void)page_kind;
    (void)digest;
    writer_u8(&writer, 0);
    writer_copy(&writer, messages->address, L1_HASH_BYTES);
    writer_u8(&writer, TAG_PAGE);
    writer_u64(&writer, UPGRADE_INDEX);
    writer_u8(&writer, 0); /* attempt */
    writer_copy(&writer, page, len);
    add_message(messages, &writer);
}

static bool is_wrapped(const char *path)
{
    uint8_t header[WRAPPED_HEADER_BYTES];
    struct stat found;
    size_t len;

    return stat(path, &found) == 0 && S_ISREG(found.st_mode) &&
           file_read(header, &len, sizeof header, path) &&
           pack_is_wrapped((struct bytes){header, len});
}

/* As it is announced. */
struct kernel {
    uint8_t *data; /* from malloc; NULL for a cancellation */
    size_t len;
};

static struct bytes view_of(const struct kernel *kernel)
{
    return (struct bytes){kernel->data, kernel->len};
}

/* Also makes its pages, unless `messages` is NULL. */
static struct digest root_of(const struct kernel *kernel, struct messages *messages)
{
    struct digest root = {{0}};

    if (kernel->data != NULL)
        page_tree(&root, kernel->data, kernel->len, messages == NULL ? NULL : add_page, messages);
    return root;
}

/* The caller frees the kernel, also after a failure. */
static enum status read_kernel(struct kernel *ret_kernel,
                               const struct flags *flags,
                               struct error_line *error)
{
    const char *path = flags->kernel;
    struct text_file file;

    *ret_kernel = (struct kernel){0};
    if (strcmp(path, "none") == 0) return OK;
    if (is_wrapped(path))
        return error_line_set(error, ERR_CONFIG,
                              "--kernel: %s: is wrapped, and a committee can neither install nor "
                              "replace such a kernel; the guest's own governance must install it",
                              path);
    const enum status status = text_file_read(&file, path, UPGRADE_BYTES_MAX, false, error);
    if (status != OK) return status;
    *ret_kernel = (struct kernel){malloc(file.len + 1), file.len};
    CHECK(ret_kernel->data != NULL);
    memcpy(ret_kernel->data, file.text, file.len);
    text_file_free(&file);
    if (!module_is_kernel(view_of(ret_kernel)))
        return error_line_set(
            error, ERR_CONFIG,
            "--kernel: %s: expected WebAssembly that exports kernel_run and a memory", path);
    if (next_kernel_check_no_draft(view_of(ret_kernel), path, error) != OK) return ERR_CONFIG;
    if (flags->without_undo) next_kernel_declare(&ret_kernel->data, &ret_kernel->len);
    if (next_kernel_check_size(view_of(ret_kernel), path, error) != OK) return ERR_CONFIG;
    return flags->force ? OK : kernel_check_loads(path, view_of(ret_kernel), error);
}

static bool is_named(const struct proposal *proposal, struct digest root)
{
    return memcmp(root.bytes, proposal->body + ROOT_AT, sizeof root.bytes) == 0;
}

/* As read_kernel. Each signer must pass the flag, so that nobody gives up the trial unawares. */
static enum status read_proposed(struct kernel *ret_kernel,
                                 const struct proposal *proposal,
                                 const struct flags *flags,
                                 struct error_line *error)
{
    const enum status status = read_kernel(ret_kernel, flags, error);

    if (status != OK || is_named(proposal, root_of(ret_kernel, NULL))) return status;
    next_kernel_declare(&ret_kernel->data, &ret_kernel->len);
    if (is_named(proposal, root_of(ret_kernel, NULL)))
        return error_line_set(error, ERR_CONFIG,
                              "--kernel: %s: %s names it with an appended section dsn-upgrade, so "
                              "nothing would undo a failed upgrade; expected " WITHOUT_UNDO_FLAG,
                              flags->kernel, proposal->path);
    return error_line_set(
        error, ERR_CONFIG, "--kernel: %s: %s names another one%s", flags->kernel, proposal->path,
        flags->without_undo ? ", or was proposed without " WITHOUT_UNDO_FLAG : "");
}

/* What the rollup node has said. */
static struct deciders deciders;

static enum status ask_deciders(const struct flags *flags,
                                const char *rollup,
                                struct error_line *error)
{
    const struct server node = proposal_node(&flags->shared);
    uint8_t address[L1_HASH_BYTES];

    if (node.url[0] == '\0' || base58_decode(address, BASE58_ROLLUP, rollup) != OK)
        return error_line_set(error, ERR_CONFIG, "that needs --rollup-node-url of this rollup");
    const enum status status = ask_is_node_of(&node, address, error);
    return status == OK ? deciders_ask(&deciders, &node, "head", flags->shared.prefix, error)
                        : status;
}

/* False, with a line, if no node of that rollup says. */
static bool ask_needs_section(bool *ret_needs,
                              const struct flags *flags,
                              const char *rollup,
                              struct error_line *error)
{
    const struct server node = proposal_node(&flags->shared);

    if (ask_deciders(flags, rollup, error) != OK ||
        ask_kernel(ret_needs, pack_runs_trial, &node, "head", error) != OK)
        return false;
    if (!*ret_needs) return true;
    const enum status status = halt_check(&node, "head", flags->shared.prefix, error);
    *ret_needs = status == OK;
    return status != ERR_IO;
}

/* Such an announcement stops deposits once its notice ends, and dsn verify-rollup needs its file for ever. A rollup whose
 * kernel runs no trial takes the same file, so that needs its node. */
static enum status check_is_taken(const struct kernel *kernel,
                                  const struct flags *flags,
                                  const char *rollup,
                                  struct error_line *error)
{
    struct error_line reason;
    bool needs_section = false;

    if (kernel->data == NULL || flags->force || next_kernel_has_section(view_of(kernel))) return OK;
    if (!ask_needs_section(&needs_section, flags, rollup, &reason))
        return error_line_set(
            error, ERR_CONFIG,
            "--kernel: %s: lacks the section dsn-upgrade; could not check whether "
            "this rollup requires it: %.250s; --force takes it anyway",
            flags->kernel, reason.text);
    if (!needs_section) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--kernel: %s: could not undo a failed upgrade, so the rollup would not "
                          "activate it; " WITHOUT_UNDO_ADVICE,
                          flags->kernel);
}

static void warn_of_change(const struct config_program *program, const struct kernel *kernel)
{
    struct error_line line;

    if (kernel->data != NULL && deciders_describe_upgrade(&line, &deciders, view_of(kernel)))
        fprintf(stderr, "%s: warning: %s\n", program->name, line.text);
}

/* An upgrade may be packed without --bridge, so dsn kernel pack cannot compare its governance with that. */
static enum status check_announcement(const struct config_program *program,
                                      const struct kernel *kernel,
                                      const struct flags *flags,
                                      const char *rollup,
                                      struct error_line *error)
{
    uint8_t contract[L1_HASH_BYTES];
    const struct rollup_values *values = &deciders.rollup.values;
    const bool is_of_quorum = program == &post_program || flags->decision.governance[0] == '\0';

    if (is_of_quorum && ask_deciders(flags, rollup, error) == OK && deciders.is_governed)
        return error_line_set(error, ERR_CONFIG,
                              "a governed rollup ignores a quorum's announcements; expected dsn "
                              "upgrade propose --governance %s",
                              contract_text(values->governance).text);
    if (kernel->data != NULL && pack_read_governance(contract, view_of(kernel)) &&
        (values->present & ROLLUP_BRIDGE_TERMS) != 0 &&
        memcmp(contract, values->bridge_terms.contract, L1_HASH_BYTES) == 0)
        return error_line_set(error, ERR_CONFIG, "--kernel: its governance is the rollup's bridge");
    warn_of_change(program, kernel);
    return check_is_taken(kernel, flags, rollup, error);
}

static enum status write_body(struct writer *writer, const void *context, struct error_line *error)
{
    const struct flags *flags = context;
    struct kernel kernel;
    enum status status = read_kernel(&kernel, flags, error);

    if (status == OK)
        status = check_announcement(&propose_program, &kernel, flags, flags->shared.rollup, error);
    if (status == OK) {
        const struct digest root = root_of(&kernel, NULL);

        writer_u64(writer, flags->shared.number);
        writer_u32(writer, flags->shared.until);
        writer_copy(writer, root.bytes, sizeof root.bytes);
    }
    free(kernel.data);
    return status;
}

static const struct proposal_kind kind = {
    "dsn upgrade propose", UPGRADE_TAG, SCOPE_UPGRADE, is_valid, print, write_body};

/* ---- commands -------------------------------------------------------------------------------- */

/* Only a rollup that a quorum can upgrade gets an announcement. A refusal would not protect it, and could block its repair. */
static void warn_of_sale(const struct config_program *program, const struct flags *flags)
{
    const struct sale sale = sale_of_file(flags->shared.committee, 0);

    if (sale.verdict == SALE_OPEN)
        fprintf(stderr, "%s: warning: %s; " SALE_DANGER "\n", program->name, sale.line.text);
}

static void warn_of_undo(const struct config_program *program, const struct kernel *kernel)
{
    if (next_kernel_is_without_undo(view_of(kernel)))
        fprintf(stderr, "%s: warning: " WITHOUT_UNDO_WARNING "\n", program->name);
}

static enum status decide(const struct flags *flags, bool has_kernel, struct error_line *error)
{
    struct kernel kernel = {0};
    enum status status = ask_deciders(flags, flags->shared.rollup, error);

    if (status == OK) status = decision_check_sender(&deciders, &flags->decision, error);
    if (status == OK && has_kernel) status = read_kernel(&kernel, flags, error);
    if (status == OK)
        status = check_announcement(&propose_program, &kernel, flags, flags->shared.rollup, error);
    if (status == OK) warn_of_undo(&propose_program, &kernel);
    if (status == OK)
        status = decision_print(&deciders, &flags->shared, &flags->decision, root_of(&kernel, NULL),
                                error);
    free(kernel.data);
    return status;
}

static enum status propose(struct proposal *proposal, const void *context, struct error_line *error)
{
    const struct flags *flags = context;
    const bool has_kernel = flags->kernel[0] != '\0';

    if (has_kernel == (flags->decision.committee_next[0] != '\0'))
        return error_line_set(error, ERR_CONFIG, "--kernel: %s",
                              has_kernel ? "not with --committee-next" : "required");
    if (flags->decision.governance[0] != '\0') return decide(flags, has_kernel, error);
    if (has_kernel && flags->shared.output[0] != '\0')
        return proposal_propose(proposal, flags, error);
    return error_line_set(error, ERR_CONFIG, "--%s: required",
                          has_kernel ? "output" : "governance");
}

static enum status sign(struct proposal *proposal, const void *context, struct error_line *error)
{
    const struct flags *flags = context;
    struct kernel kernel;
    const enum status status = read_proposed(&kernel, proposal, flags, error);

    if (status == OK) {
        (void)ask_deciders(flags, proposal->rollup, error);
        warn_of_undo(&sign_program, &kernel);
        warn_of_change(&sign_program, &kernel);
        warn_of_sale(&sign_program, flags);
    }
    free(kernel.data);
    return status == OK ? proposal_sign(proposal, flags, error) : status;
}

static enum status inject(const struct flags *flags, json_t *list, struct error_line *error)
{
    const struct server node = proposal_node(&flags->shared);
    json_t *ids = ask(&node, "/local/batcher/injection", json_incref(list), error);

    if (ids == NULL) return connect_failure(&node);
    printf("%zu messages posted; dsn upgrade status tells what the rollup has\n",
           json_array_size(ids));
    json_decref(ids);
    return OK;
}

/* The rollup keeps a page only while its kernel is announced. */
static enum status post_pages(const struct flags *flags, struct error_line *error)
{
    const struct server node = proposal_node(&flags->shared);
    struct proposal announced = {.path = "the rollup's announcement"};
    const struct digest *root = &deciders.rollup.values.upgrade.root;
    struct kernel kernel;

    if (ask_address(announced.address, &node, error) != OK ||
        deciders_ask(&deciders, &node, "head", flags->shared.prefix, error) != OK)
        return connect_failure(&node);
    if (digest_is_zero(root))
        return error_line_set(
            error, ERR_CONFIG,
            "no kernel is announced; expected UPGRADE.json, or first the governance's transfer");
    struct messages messages = {announced.address, json_array()};
    memcpy(announced.body + ROOT_AT, root, sizeof *root);
    enum status status = read_proposed(&kernel, &announced, flags, error);
    if (status == OK) (void)root_of(&kernel, &messages);
    if (status == OK) status = inject(flags, messages.list, error);
    free(kernel.data);
    json_decref(messages.list);
    return status;
}

static enum status post(struct proposal *proposal, const void *context, struct error_line *error)
{
    const struct flags *flags = context;

    if (proposal->path == NULL && flags->shared.committee[0] == '\0')
        return post_pages(flags, error);
    if (proposal->path == NULL || flags->shared.committee[0] == '\0')
        return error_line_set(error, ERR_CONFIG,
                              proposal->path == NULL ? "expected UPGRADE.json"
                                                     : "--committee: required");
    struct messages messages = {proposal->address, json_array()};
    uint8_t bytes[INBOX_MESSAGE_BYTES_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct kernel kernel;

    enum status status = read_proposed(&kernel, proposal, flags, error);
    if (status == OK) status = proposal_write(proposal, &writer, &flags->shared, error);
    if (status == OK)
        status = check_announcement(&post_program, &kernel, flags, proposal->rollup, error);
    if (status == OK) {
        warn_of_sale(&post_program, flags);
        (void)root_of(&kernel, &messages);
        add_message(&messages, &writer);
        status = inject(flags, messages.list, error);
    }
    free(kernel.data);
    json_decref(messages.list);
    return status;
}

int dsn_upgrade_propose(int argc, char **argv)
{
    struct flags flags = {0};

    return proposal_command(&flags, &kind, &propose_program, propose, argc, argv);
}

int dsn_upgrade_sign(int argc, char **argv)
{
    struct flags flags = {0};

    return proposal_command(&flags, &kind, &sign_program, sign, argc, argv);
}

int dsn_upgrade_post(int argc, char **argv)
{
    struct flags flags = {0};

    return proposal_command(&flags, &kind, &post_program, post, argc, argv);
}
