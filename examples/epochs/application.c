/* Finalizing submissions by epoch: signers say what the value of a project is, and when the epoch is over, the value that
 * most of them said is final. Anybody can prove that a submission was counted.
 *
 *   parameters   administrator's address 22 | seconds of an epoch u32 (an hour when not given)
 *   actions      allow ADDRESS, forbid ADDRESS                  of the administrator
 *                submit VALUE for project 7 in epoch 500000     of a signer: once for each project, while the epoch is open
 *
 *   state        open                  the epoch at hand u64: seconds since 1970, divided
 *                signer/ADDRESS        01: allowed
 *                value/EPOCH PROJECT   value 32 | submissions u64: the most frequent one, final when the epoch is over
 *                leaves/EPOCH          of each submission BLAKE2b-256(00 | signer | epoch | project | value), as they came
 *                root/EPOCH            of the Merkle tree over them; prove.py shows the way from a leaf to it
 *
 * Integers are big-endian. Keys in the state are in hex; EPOCH and PROJECT take 16 digits, and a VALUE 64. */
#include "rollup-kernel/application/calls.h"

/* Of one epoch, by all signers: its tree is made in memory, and in one go. */
#define SUBMISSIONS_MAX 4096u

struct place {
    uint64_t epoch; /* both are big-endian */
    uint64_t project;
};

struct choice {
    struct place place;
    struct digest value;
};

static struct dsn_address administrator;
static uint32_t seconds;

static void init(struct bytes parameters)
{
    struct reader reader = reader_make(parameters.data, parameters.len);

    reader_copy(&reader, administrator.bytes, sizeof administrator.bytes);
    seconds = reader_u32_be(&reader);
    if (seconds == 0) seconds = 3600;
}

/* Two nodes become the one above them: BLAKE2b-256(01 | left | right). The last one of an odd number moves up alone. */
static void climb(struct digest *level, uint32_t count)
{
    const uint8_t inner = 1;

    for (uint32_t i = 0; i < count / 2; i++) {
        const struct bytes parts[] = {{&inner, 1}, {KEY(level[2 * i]).data, 2 * sizeof *level}};
        crypto_hash(&level[i], parts, 2);
    }
    if (count % 2 == 1) level[count / 2] = level[count - 1];
}

static void close_epoch(uint64_t open)
{
    static struct digest level[SUBMISSIONS_MAX];
    const uint64_t epoch = big_endian(open);
    uint32_t count = state_get("leaves", KEY(epoch), level, sizeof level) / sizeof *level;

    if (count == 0) return;
    for (; count > 1; count = (count + 1) / 2)
        climb(level, count);
    state_put("root", KEY(epoch), level, sizeof *level);
    state_delete("votes", NO_KEY);
    state_delete("done", NO_KEY);
}

/* Nothing happens in a rollup by itself: whatever comes first after an epoch closes it. */
static uint64_t find_epoch(const struct preblock *preblock)
{
    const uint64_t epoch = preblock->timestamp / 1000 / seconds;
    const uint64_t open = state_get_u64("open", NO_KEY);

    if (epoch == open) return open;
    close_epoch(open);
    state_put_u64("open", NO_KEY, epoch);
    return epoch;
}

/* With one more for it, this choice may be the most frequent one. Of two, the one that was so first. */
static void count_choice(const struct choice *choice)
{
    const uint64_t count = state_get_u64("votes", KEY(*choice)) + 1;
    struct {
        struct digest value;
        uint64_t count;
    } best = {.count = 0};

    state_put_u64("votes", KEY(*choice), count);
    state_get("value", KEY(choice->place), &best, sizeof best);
    if (count <= big_endian(best.count)) return;
    best.value = choice->value;
    best.count = big_endian(count);
    state_put("value", KEY(choice->place), &best, sizeof best);
}

static struct choice take_choice(struct bytes action)
{
    const struct bytes value = dsn_take_word(&action);
    struct choice choice;

    dsn_require(hex_decode(&choice.value, sizeof choice.value, (const char *)value.data, value.len),
                "expected a value of 64 hex digits");
    dsn_require(dsn_take(&action, "for project"), "expected \"for project\"");
    choice.place.project = big_endian(dsn_take_number(&action, 0));
    dsn_require(dsn_take(&action, "in epoch"), "expected \"in epoch\"");
    choice.place.epoch = big_endian(dsn_take_number(&action, 0));
    dsn_require(action.len == 0, "expected nothing after the epoch");
    return choice;
}

static void submit(const struct dsn_address *signer, struct choice choice, uint64_t open)
{
    const uint8_t leaf = 0;
    const struct bytes parts[] = {{&leaf, 1}, KEY(*signer), KEY(choice)};
    uint8_t once[sizeof *signer + sizeof choice.place];
    struct digest digest;

    memcpy(once, signer, sizeof *signer);
    memcpy(once + sizeof *signer, &choice.place, sizeof choice.place);
    dsn_require(state_size("signer", KEY(*signer)) > 0, "you are no signer");
    dsn_require(big_endian(choice.place.epoch) == open, "that epoch is not open");
    dsn_require(state_size("done", KEY(once)) == 0, "you have submitted a value for that project");
    dsn_require(state_size("leaves", KEY(choice.place.epoch)) < SUBMISSIONS_MAX * sizeof digest,
                "the epoch is full");
    state_put("done", KEY(once), &leaf, 1);
    crypto_hash(&digest, parts, 3);
    state_append("leaves", KEY(choice.place.epoch), &digest, sizeof digest);
    count_choice(&choice);
}

static void administer(const struct dsn_address *sender, struct bytes action)
{
    const uint8_t is_allowed = dsn_take(&action, "allow");

    dsn_require(is_allowed || dsn_take(&action, "forbid"), "expected submit, allow or forbid");
    const struct dsn_address signer = dsn_take_address(&action);

    dsn_require(action.len == 0, "expected nothing after the address");
    dsn_require(memcmp(sender, &administrator, sizeof administrator) == 0,
                "only the administrator chooses signers");
    state_delete("signer", KEY(signer));
    if (is_allowed) state_put("signer", KEY(signer), &is_allowed, 1);
}

static void call(const struct dsn_call *call, const struct application_context *context)
{
    const uint64_t open = find_epoch(context->preblock);
    struct bytes action = call->action;

    if (dsn_take(&action, "submit"))
        submit(&call->sender, take_choice(action), open);
    else
        administer(&call->sender, action);
}

static void end_block(const struct preblock *preblock)
{
    (void)find_epoch(preblock);
}

const struct application application = {.init = init, .call = call, .end_block = end_block};
