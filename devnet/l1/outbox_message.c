#include "devnet/l1/outbox_message.h"

#include "common/json_hex.h"
#include "rollup-kernel/host/host.h"

enum { BATCH_UNTYPED, BATCH_TYPED };

/* The tags between have 0 to 2 arguments, each without and with annotations. */
enum { TAG_INT, TAG_STRING, TAG_SEQUENCE, TAG_PRIMITIVE, TAG_ANY_PRIMITIVE = 9, TAG_BYTES };

/* Jansson parses no deeper JSON than 2,048 levels, and a primitive takes two. */
#define DEPTH_MAX 1000u

/* In the order of their numbers, as of protocol 027. */
static const char primitives[] =
    "parameter storage code False Elt Left None Pair Right Some True Unit PACK UNPACK BLAKE2B "
    "SHA256 SHA512 ABS ADD AMOUNT AND BALANCE CAR CDR CHECK_SIGNATURE COMPARE CONCAT CONS "
    "CREATE_ACCOUNT CREATE_CONTRACT IMPLICIT_ACCOUNT DIP DROP DUP EDIV EMPTY_MAP EMPTY_SET EQ "
    "EXEC FAILWITH GE GET GT HASH_KEY IF IF_CONS IF_LEFT IF_NONE INT LAMBDA LE LEFT LOOP LSL LSR "
    "LT MAP MEM MUL NEG NEQ NIL NONE NOT NOW OR PAIR PUSH RIGHT SIZE SOME SOURCE SENDER SELF "
    "STEPS_TO_QUOTA SUB SWAP TRANSFER_TOKENS SET_DELEGATE UNIT UPDATE XOR ITER LOOP_LEFT ADDRESS "
    "CONTRACT ISNAT CAST RENAME bool contract int key key_hash lambda list map big_map nat option "
    "or pair set signature string bytes mutez timestamp unit operation address SLICE DIG DUG "
    "EMPTY_BIG_MAP APPLY chain_id CHAIN_ID LEVEL SELF_ADDRESS never NEVER UNPAIR VOTING_POWER "
    "TOTAL_VOTING_POWER KECCAK SHA3 PAIRING_CHECK bls12_381_g1 bls12_381_g2 bls12_381_fr "
    "sapling_state sapling_transaction_deprecated SAPLING_EMPTY_STATE SAPLING_VERIFY_UPDATE "
    "ticket TICKET_DEPRECATED READ_TICKET SPLIT_TICKET JOIN_TICKETS GET_AND_UPDATE chest "
    "chest_key OPEN_CHEST VIEW view constant SUB_MUTEZ tx_rollup_l2_address MIN_BLOCK_TIME "
    "sapling_transaction EMIT Lambda_rec LAMBDA_REC TICKET BYTES NAT Ticket IS_IMPLICIT_ACCOUNT "
    "INDEX_ADDRESS GET_ADDRESS_INDEX ";

static json_t *primitive_name(uint8_t number)
{
    const char *name = primitives;

    for (; number > 0 && *name != '\0'; number--)
        name = strchr(name, ' ') + 1;
    return *name == '\0' ? NULL : json_stringn(name, strcspn(name, " "));
}

static struct reader read_sized(struct reader *reader)
{
    const struct bytes bytes = reader_view(reader, reader_u32_be(reader));

    return reader_make(bytes.data, bytes.len);
}

static json_t *read_text(struct reader *reader)
{
    const struct reader text = read_sized(reader);

    return json_stringn(text.left == 0 ? "" : (const char *)text.next, text.left);
}

/* The first byte has a sign and the lowest 6 bits, each further one 7 bits. Bit 7 says that another byte follows. */
static json_t *read_int(struct reader *reader)
{
    char text[3 * PVM_MESSAGE_BYTES_MAX];
    const uint8_t *bytes = reader->next;
    size_t count = 1, first = sizeof text - 1;

    while ((reader_u8(reader) & 0x80u) != 0)
        count++;
    if (reader->failed) return NULL;
    text[first] = '0';
    for (size_t i = count; i-- > 0;) {
        const unsigned base = i == 0 ? 64 : 128;
        unsigned carry = bytes[i] % base;

        for (size_t at = sizeof text; at-- > first; carry /= 10) {
            carry += (unsigned)(text[at] - '0') * base;
            text[at] = (char)('0' + carry % 10);
        }
        for (; carry > 0; carry /= 10)
            text[--first] = (char)('0' + carry % 10);
    }
    if ((bytes[0] & 0x40u) != 0) text[--first] = '-';
    return json_stringn(text + first, sizeof text - first);
}

static json_t *read_annotations(struct reader *reader)
{
    struct reader text = read_sized(reader);
    json_t *list = json_array();

    while (text.left > 0) {
        const uint8_t *space = memchr(text.next, ' ', text.left);
        const size_t len = space == NULL ? text.left : (size_t)(space - text.next);

        if (json_array_append_new(list, json_stringn((const char *)text.next, len)) != 0)
            reader_fail(reader);
        (void)reader_view(&text, len + (space != NULL));
    }
    return list;
}

static json_t *read_node(struct reader *reader, uint32_t depth);

static json_t *read_sequence(struct reader *reader, uint32_t depth)
{
    struct reader items = read_sized(reader);
    json_t *list = json_array();

    while (!items.failed && items.left > 0)
        json_array_append_new(list, read_node(&items, depth));
    if (items.failed) reader_fail(reader);
    return list;
}

static void set_unless_empty(json_t *object, const char *key, json_t *list)
{
    if (json_array_size(list) > 0) json_object_set(object, key, list);
    json_decref(list);
}

static json_t *read_primitive(struct reader *reader, uint8_t tag, uint32_t depth)
{
    const bool is_any = tag == TAG_ANY_PRIMITIVE;
    json_t *node = json_pack("{s:o}", "prim", primitive_name(reader_u8(reader)));
    json_t *arguments = is_any ? read_sequence(reader, depth) : json_array();

    for (int i = 0; !is_any && i < (tag - TAG_PRIMITIVE) / 2; i++)
        json_array_append_new(arguments, read_node(reader, depth));
    set_unless_empty(node, "args", arguments);
    if (is_any || (tag - TAG_PRIMITIVE) % 2 == 1)
        set_unless_empty(node, "annots", read_annotations(reader));
    return node;
}

/* Anything malformed fails the reader; the result is then NULL or incomplete. */
static json_t *read_node(struct reader *reader, uint32_t depth)
{
    const uint8_t tag = reader_u8(reader);
    json_t *node = NULL;

    if (reader->failed || depth == DEPTH_MAX || tag > TAG_BYTES) {
        reader_fail(reader);
    } else if (tag == TAG_INT) {
        node = json_pack("{s:o}", "int", read_int(reader));
    } else if (tag == TAG_STRING) {
        node = json_pack("{s:o}", "string", read_text(reader));
    } else if (tag == TAG_SEQUENCE) {
        node = read_sequence(reader, depth + 1);
    } else if (tag == TAG_BYTES) {
        const struct reader bytes = read_sized(reader);
        node = json_pack("{s:o}", "bytes", json_hex(bytes.next, bytes.left));
    } else {
        node = read_primitive(reader, tag, depth + 1);
    }
    if (node == NULL) reader_fail(reader);
    return node;
}

/* Octez leaves out the entrypoint `default` and the parameter `Unit`. */
static json_t *read_transaction(struct reader *reader, bool is_typed)
{
    static const uint8_t unit[] = {TAG_PRIMITIVE, 11};
    const bool is_unit =
        reader->left >= sizeof unit && memcmp(reader->next, unit, sizeof unit) == 0;
    json_t *parameters = read_node(reader, 0);
    json_t *type = is_typed ? read_node(reader, 0) : NULL;
    const struct bytes address = reader_view(reader, L1_ADDRESS_BYTES);
    json_t *entrypoint = read_text(reader);
    json_t *transaction = json_object();
    char destination[BASE58_TEXT_MAX];

    if (reader->failed || entrypoint == NULL || address.data[0] != 1 ||
        !micheline_is_address(address.data)) {
        reader_fail(reader);
    } else {
        const char *name = json_string_value(entrypoint);

        base58_encode(destination, BASE58_CONTRACT, address.data + 1);
        json_object_set_new(transaction, "destination", json_string(destination));
        if (name[0] != '\0' && strcmp(name, "default") != 0)
            json_object_set(transaction, "entrypoint", entrypoint);
        if (!is_unit) json_object_set(transaction, "parameters", parameters);
        if (is_typed) json_object_set(transaction, "parameters_ty", type);
    }
    json_decref(entrypoint);
    json_decref(parameters);
    json_decref(type);
    return transaction;
}

json_t *outbox_message_json(struct bytes message)
{
    struct reader reader = reader_make(message.data, message.len);
    const uint8_t kind = reader_u8(&reader);
    struct reader batch = read_sized(&reader);

    if (message.len > PVM_MESSAGE_BYTES_MAX || kind > BATCH_TYPED || !reader_done(&reader))
        return NULL;
    json_t *transactions = json_array();
    while (!batch.failed && batch.left > 0)
        json_array_append_new(transactions, read_transaction(&batch, kind == BATCH_TYPED));
    if (!batch.failed) return json_pack("{s:o}", "transactions", transactions);
    json_decref(transactions);
    return NULL;
}
