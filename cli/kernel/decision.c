#include "cli/kernel/decision.h"

#include <stdio.h>

#include "common/membership/namespace_start.h"

#define BRIDGE_TYPE "or bytes (or (pair address bytes (ticket (pair nat (option bytes)))) nat)"

/* It goes into a shell's quotes, and an annotation would make an entrypoint. */
#define TYPE_LETTERS   "abcdefghijklmnopqrstuvwxyz0123456789_ ()"
#define TYPE_BYTES_MAX 1000u
#define SIDES_MAX      16u

/* In an inbox message beside the bytes: its kind, Micheline's tag and length, the sender, the source and the rollup. */
#define TRANSFER_OVERHEAD_BYTES (2u + 5u + 2u * L1_HASH_BYTES + L1_ACCOUNT_BYTES)

/* The way to the first `bytes` of a type, from the inside out. */
struct way {
    uint32_t count;
    struct {
        bool is_left;
        struct bytes other; /* the type of the other side */
    } sides[SIDES_MAX];
};

/* Takes a word, or what stands in a pair of parentheses. Empty if there is neither. */
static struct bytes take_item(struct bytes *text)
{
    size_t begin = 0, end;
    int depth = 0;

    while (begin < text->len && text->data[begin] == ' ')
        begin++;
    for (end = begin; end < text->len && (depth > 0 || text->data[end] != ' '); end++)
        depth += (text->data[end] == '(') - (text->data[end] == ')');
    const struct bytes item = {text->data + begin, depth == 0 ? end - begin : 0};
    *text = (struct bytes){text->data + end, text->len - end};
    return item;
}

static bool find_bytes(struct way *way, struct bytes type, uint32_t depth)
{
    const struct bytes head = take_item(&type), left = take_item(&type), right = take_item(&type);

    if (head.len < 2 || depth > SIDES_MAX || take_item(&type).len > 0) return false;
    if (head.data[0] == '(' && left.len == 0)
        return find_bytes(way, (struct bytes){head.data + 1, head.len - 2}, depth);
    if (head.len == 5 && memcmp(head.data, "bytes", 5) == 0) return left.len == 0;
    if (head.len != 2 || memcmp(head.data, "or", 2) != 0 || right.len == 0) return false;
    const bool is_left = find_bytes(way, left, depth + 1);
    if (!is_left && !find_bytes(way, right, depth + 1)) return false;
    way->sides[way->count].is_left = is_left;
    way->sides[way->count++].other = is_left ? right : left;
    return true;
}

/* A value of the rollup's type cannot be pushed whole, because the type may have a ticket. The address is in bytes, because
 * octez-client signs the lambda as it is written, while the multisig checks the signatures of its optimized form. */
static void print_transfer(const struct way *way,
                           const char *type,
                           const char *rollup,
                           const char *governance,
                           struct bytes decision)
{
    char hex[2 * INBOX_MESSAGE_BYTES_MAX + 1], address[2 * L1_HASH_BYTES + 1];
    uint8_t hash[L1_HASH_BYTES];

    CHECK(base58_decode(hash, BASE58_ROLLUP, rollup) == OK);
    hex_encode(address, hash, sizeof hash);
    hex_encode(hex, decision.data, decision.len);
    printf("%s must send 0 tez to %s\nbytes: %s\ntype: %s\nvalue: ", governance, rollup, hex, type);
    for (uint32_t i = way->count; i-- > 0;)
        printf("%s %s", way->sides[i].is_left ? "Left" : "Right", i > 0 ? "(" : "");
    printf("0x%s", hex);
    for (uint32_t i = 1; i < way->count; i++)
        printf(")");
    printf("\nWith the generic multisig, each signer runs the first two lines. Anybody then sends "
           "the signatures, in the order of the keys:\n"
           "  LAMBDA='{ DROP ; NIL operation ; PUSH address 0x03%s00 ; CONTRACT (%s) ; ASSERT_SOME "
           "; PUSH mutez 0 ; PUSH bytes 0x%s ; ",
           address, type, hex);
    for (uint32_t i = 0; i < way->count; i++)
        printf("%s %.*s ; ", way->sides[i].is_left ? "LEFT" : "RIGHT", (int)way->sides[i].other.len,
               (const char *)way->sides[i].other.data);
    printf("TRANSFER_TOKENS ; CONS }'\n"
           "  octez-client sign multisig transaction on %s running lambda \"$LAMBDA\" using secret "
           "key $KEY\n"
           "  octez-client from multisig contract %s run lambda \"$LAMBDA\" on behalf of $PAYER "
           "with signatures $SIGNATURES --burn-cap 1\n",
           governance, governance);
}

static enum status print_decision(const struct deciders *deciders,
                                  const struct proposal_flags *shared,
                                  const struct decision_flags *flags,
                                  uint8_t tag,
                                  struct bytes body,
                                  struct error_line *error)
{
    const char *type = flags->rollup_type;
    uint8_t bytes[INBOX_MESSAGE_BYTES_MAX];
    struct way way = {0};

    if (type[0] == '\0' && !deciders->rollup.is_wrapped)
        type = (deciders->rollup.values.present & ROLLUP_BRIDGE) != 0 ? BRIDGE_TYPE : "bytes";
    if (strlen(type) > TYPE_BYTES_MAX || type[strspn(type, TYPE_LETTERS)] != '\0' ||
        !find_bytes(&way, text_view(type), 0))
        return error_line_set(
            error, ERR_CONFIG,
            "--rollup-type: expected the rollup's Michelson type without "
            "annotations, which must be bytes, or have bytes as a side of an `or`");
    struct writer writer =
        writer_make(bytes, sizeof bytes - TRANSFER_OVERHEAD_BYTES - 2 * way.count);
    writer_copy(&writer, GOVERNANCE_MAGIC, sizeof GOVERNANCE_MAGIC - 1);
    writer_u8(&writer, tag);
    writer_copy(&writer, body.data, body.len);
    if (writer.failed)
        return error_line_set(
            error, ERR_CONFIG,
            "--committee-next: too many members for one transfer, which holds 58; "
            "begin with fewer, and add the others after the replacement");
    print_transfer(&way, type, shared->rollup, flags->governance, writer_view(&writer));
    return OK;
}

enum status decision_print_kernel(const struct deciders *deciders,
                                  const struct proposal_flags *shared,
                                  const struct decision_flags *flags,
                                  struct digest root,
                                  struct error_line *error)
{
    const enum status status = print_decision(deciders, shared, flags, GOVERNANCE_KERNEL,
                                              (struct bytes){root.bytes, sizeof root}, error);

    if (status != OK || digest_is_zero(&root)) return status;
    if (deciders->due > 0) printf("warning: %s\n", deciders_replacement(deciders).text);
    printf("next: once the transfer is in a block, post the pages with dsn upgrade post --kernel "
           "FILE. When "
           "dsn upgrade status succeeds, the committee signs the handover of dsn committee next "
           "--kernel\n");
    return OK;
}

static bool share_key(const struct committee *a, const struct committee *b)
{
    for (uint32_t i = 0; i < a->count; i++)
        for (uint32_t k = 0; k < b->count; k++)
            if (memcmp(&a->members[i].key, &b->members[k].key, sizeof a->members[i].key) == 0)
                return true;
    return false;
}

static enum status write_successor(struct writer *body,
                                   struct network *network,
                                   const struct deciders *deciders,
                                   const struct server *node,
                                   namespace_t ns,
                                   struct error_line *error)
{
    const struct digest chain_id = namespace_chain_id(&network->first.committee.digest, ns);
    const struct digest chain = successor_chain_key(&chain_id, ns);
    char key[sizeof CHAINS_PATH "/" + 2 * sizeof chain] = CHAINS_PATH "/";
    struct writer unused = writer_make((uint8_t[1]){0}, 1);
    const struct committee *start;
    enum status status = namespace_start(&start, network, ns, error);

    if (status != OK) return status;
    hex_encode(key + strlen(key), &chain, sizeof chain);
    status = ask_stored(&unused, node, "head", deciders->prefix, key, error);
    if (status == ERR_IO) return status;
    if (status != ERR_MISSING)
        return error_line_set(
            error, ERR_CONFIG,
            "--committee-next: the rollup has followed this network and namespace "
            "before, and never does so twice; expected a new network");
    if (share_key(start, &deciders->committee) ||
        share_key(&network->newest.committee, &deciders->committee))
        return error_line_set(
            error, ERR_CONFIG,
            "--committee-next: a member has a signing key of the present committee, and "
            "could be slashed for signing in both networks; expected new keys");
    writer_copy(body, &chain_id, sizeof chain_id);
    writer_u8(body, ns);
    committee_encode(body, start);
    return OK;
}

enum status decision_print_committee(const struct deciders *deciders,
                                     const struct proposal_flags *shared,
                                     const struct decision_flags *flags,
                                     struct error_line *error)
{
    static struct network network; /* large */
    const struct server node = proposal_node(shared);
    const bool cancels = strcmp(flags->committee_next, "none") == 0;
    uint8_t bytes[CONFIG_BYTES_MAX];
    struct writer body = writer_make(bytes, sizeof bytes);
    enum status status = cancels ? OK : network_load(&network, flags->committee_next, error);

    if (status == OK && !cancels)
        status =
            write_successor(&body, &network, deciders, &node, (namespace_t)flags->namespace, error);
    network_close(&network);
    if (status == OK)
        status = print_decision(deciders, shared, flags, GOVERNANCE_COMMITTEE, writer_view(&body),
                                error);
    if (status == OK && deciders->due > 0)
        printf("this cancels the replacement that waits: %s\n",
               deciders_replacement(deciders).text);
    if (status == OK && !cancels)
        printf(
            "next: once the transfer is final, dsn upgrade status shows the level of the "
            "replacement. Start "
            "the new members and a sequencer for them, and give clients the new committee.json\n");
    return status;
}
