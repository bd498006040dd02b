#include "cli/kernel/decision.h"

#include <stdio.h>

#include "common/format/governance.h"

#define BRIDGE_TYPE "or bytes (or (pair address bytes (ticket (pair nat (option bytes)))) nat)"

/* A type goes into a shell's quotes, and an annotation would make an entrypoint. */
#define TYPE_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789_ ()"

/* An inbox message also has its kind, Left or Right, the tag and length of the bytes, the sender, the source and the rollup. */
#define DECISION_BYTES_MAX (INBOX_MESSAGE_BYTES_MAX - 9u - 2u * L1_HASH_BYTES - L1_ACCOUNT_BYTES)

enum status decision_check_sender(const struct deciders *deciders,
                                  const struct decision_flags *flags,
                                  struct error_line *error)
{
    const struct contract_text governance = contract_text(deciders->rollup.values.governance);

    if (!deciders->is_governed)
        return error_line_set(error, ERR_CONFIG,
                              "--governance: the rollup's kernel obeys none; a quorum must "
                              "first upgrade it to a file of dsn kernel pack --governance");
    if (strcmp(governance.text, flags->governance) != 0)
        return error_line_set(error, ERR_CONFIG, "--governance: the rollup obeys only %s",
                              governance.text);
    if (!deciders->rollup.is_wrapped || flags->committee_next[0] != '\0') return OK;
    return error_line_set(error, ERR_CONFIG, "--kernel: only its guest upgrades a wrapped rollup");
}

static bool share_key(const struct committee *a, const struct committee *b)
{
    for (uint32_t i = 0; i < a->count; i++)
        for (uint32_t k = 0; k < b->count; k++)
            if (memcmp(&a->members[i].key, &b->members[k].key, sizeof(struct public_key)) == 0)
                return true;
    return false;
}

static enum status write_successor(struct writer *body,
                                   struct network *network,
                                   namespace_t ns,
                                   const struct rollup_read *rollup,
                                   const struct proposal_flags *flags,
                                   struct error_line *error)
{
    static struct committee present; /* large */
    const struct server node = proposal_node(flags);
    const struct digest chain_id = namespace_chain_id(&network->first.committee.digest, ns);
    const struct digest chain = successor_chain_key(&chain_id, ns);
    char key[sizeof CHAINS_PATH "/" + 2 * sizeof chain] = CHAINS_PATH "/";
    const struct committee *start;
    enum status status = namespace_start(&start, network, ns, error);

    if (status != OK) return status;
    hex_encode(key + strlen(key), &chain, sizeof chain);
    status = ask_stored(body, &node, "head", rollup->is_wrapped ? WRAPPED_PREFIX : flags->prefix,
                        key, error);
    if (status == ERR_IO || !deciders_ask_committee(&present, &node, rollup, error)) return ERR_IO;
    if (status != ERR_MISSING)
        return error_line_set(error, ERR_CONFIG,
                              "--committee-next: the rollup has followed this chain "
                              "before, and never does so twice; expected a new network");
    if (share_key(start, &present) || share_key(&network->newest.committee, &present))
        return error_line_set(
            error, ERR_CONFIG,
            "--committee-next: a member has a signing key of the present "
            "committee, and could be slashed for using it in both; expected new keys");
    writer_copy(body, &chain_id, sizeof chain_id);
    writer_u8(body, ns);
    committee_encode(body, start);
    if (!body->failed) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--committee-next: %u members, but a transfer holds at most 58; "
                          "add the others after the replacement",
                          start->count);
}

/* The lambda pushes only the bytes, because the rollup's type may have a ticket. It has the address as bytes, because
 * octez-client signs it as it is written, while the multisig checks signatures of its optimized form. */
static enum status print_transfer(struct bytes decision,
                                  const char *type,
                                  const char *rollup,
                                  const char *governance,
                                  struct error_line *error)
{
    const int len = (int)strlen(type), other_len = len - (int)strlen("or bytes ");
    const bool is_left = strncmp(type, "or bytes ", 9) == 0, is_bare = strcmp(type, "bytes") == 0;
    const bool is_right =
        other_len > 0 && strncmp(type, "or ", 3) == 0 && strcmp(type + len - 6, " bytes") == 0;
    char hex[2 * DECISION_BYTES_MAX + 1], address[2 * L1_HASH_BYTES + 1];
    uint8_t hash[L1_HASH_BYTES];

    if (!(is_bare || is_left || is_right) || type[strspn(type, TYPE_LETTERS)] != '\0')
        return error_line_set(error, ERR_CONFIG,
                              "--rollup-type: expected the rollup's Michelson type, as "
                              "'bytes', 'or bytes TYPE' or 'or TYPE bytes', without annotations");
    CHECK(base58_decode(hash, BASE58_ROLLUP, rollup) == OK);
    hex_encode(address, hash, sizeof hash);
    hex_encode(hex, decision.data, decision.len);
    printf("%s must send 0 tez to %s\nbytes: %s\nvalue: %s0x%s\n", governance, rollup, hex,
           is_bare   ? ""
           : is_left ? "Left "
                     : "Right ",
           hex);
    printf("For the generic multisig, each signer runs lines 1 and 2, and then anybody 1 and 3:\n"
           "  LAMBDA='{ DROP ; NIL operation ; PUSH address 0x03%s00 ; CONTRACT %s%s%s ; "
           "ASSERT_SOME ; "
           "PUSH mutez 0 ; PUSH bytes 0x%s ; ",
           address, is_bare ? "" : "(", type, is_bare ? "" : ")", hex);
    if (!is_bare)
        printf("%s %.*s ; ", is_left ? "LEFT" : "RIGHT", other_len, type + (is_left ? 9 : 3));
    printf("TRANSFER_TOKENS ; CONS }'\n"
           "  octez-client sign multisig transaction on %s running lambda \"$LAMBDA\" using secret "
           "key $KEY\n"
           "  octez-client from multisig contract %s run lambda \"$LAMBDA\" on behalf of $PAYER "
           "with signatures $SIGNATURES --burn-cap 1\n",
           governance, governance);
    return OK;
}

enum status decision_print(const struct deciders *deciders,
                           const struct proposal_flags *shared,
                           const struct decision_flags *flags,
                           struct digest root,
                           struct error_line *error)
{
    static struct network network; /* large */
    const struct rollup_read *rollup = &deciders->rollup;
    const bool is_kernel = flags->committee_next[0] == '\0';
    const bool replaces = !is_kernel && strcmp(flags->committee_next, "none") != 0;
    const char *type = flags->rollup_type;
    uint8_t bytes[DECISION_BYTES_MAX];
    struct writer decision = writer_make(bytes, sizeof bytes);
    char hex[2 * sizeof root + 1];

    writer_copy(&decision, GOVERNANCE_MAGIC, sizeof GOVERNANCE_MAGIC - 1);
    writer_u8(&decision, is_kernel ? GOVERNANCE_KERNEL : GOVERNANCE_COMMITTEE);
    if (is_kernel) writer_copy(&decision, &root, sizeof root);
    enum status status = replaces ? network_load(&network, flags->committee_next, error) : OK;
    if (status == OK && replaces)
        status = write_successor(&decision, &network, (namespace_t)flags->namespace, rollup, shared,
                                 error);
    network_close(&network);
    if (type[0] == '\0' && !rollup->is_wrapped)
        type = (rollup->values.present & ROLLUP_BRIDGE) != 0 ? BRIDGE_TYPE : "bytes";
    if (status == OK)
        status =
            print_transfer(writer_view(&decision), type, shared->rollup, flags->governance, error);
    if (status != OK) return status;

    hex_encode(hex, &root, sizeof root);
    if (deciders_describe(error, deciders)) printf("now: governance %s\n", error->text);
    if (replaces)
        printf("next: dsn upgrade status shows the level of the replacement. Start the new members "
               "and a sequencer for them, and give clients the new committee.json\n");
    if (!digest_is_zero(&root))
        printf("next: when the transfer is in a block, run dsn upgrade post --kernel FILE. When "
               "dsn upgrade status "
               "succeeds, the committee signs dsn committee next --rollup %s --kernel %s\n",
               shared->rollup, hex);
    return OK;
}
