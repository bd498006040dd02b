#include "tests/system/world/stand_in.h"

#include "common/format/governance.h"
#include "common/http/http.h"
#include "tests/system/world/machines.h"
#include "tests/system/world/record.h"
#include "tests/system/world/steps.h"

#define PORT_BASE  8000u
#define LEVEL_TIME SIM_SECOND

/* Mode inbox without publishers: all zero. */
#define SETTINGS_BYTES 54u

struct stand_in {
    namespace_t ns;
    bool runs, is_halted;
    enum stand_in_follows follows;
    bool is_silent;
    uint64_t lag;
    uint64_t stalled_until, down_until;
    uint64_t deposits;
};

static struct stand_in stand_ins[NAMESPACES_MAX];

static uint64_t applied(struct stand_in *stand_in)
{
    uint64_t *finalized = &world.namespaces[stand_in->ns].rollup.finalized;
    const struct recorded *next;

    while (!stand_in->is_halted && stand_in->follows == FOLLOWS_OURS &&
           sim_now() >= stand_in->stalled_until &&
           (next = record_at(stand_in->ns, *finalized + 1)) != NULL &&
           next->seen + stand_in->lag <= sim_now())
        (*finalized)++;
    return *finalized;
}

static void write_value(struct writer *value, struct stand_in *stand_in, const char *key)
{
    static const uint8_t settings[SETTINGS_BYTES];

    if (strcmp(key, "/index") == 0) {
        writer_u64_be(value, applied(stand_in));
    } else if (strcmp(key, "/log") == 0) {
        writer_u64_be(value, stand_in->deposits);
    } else if (strcmp(key, "/format") == 0) {
        writer_u8(value, 2);
    } else if (strcmp(key, "/settings") == 0) {
        writer_copy(value, settings, sizeof settings);
    } else if (strcmp(key, "/authorities/0") == 0 && stand_in->ns == 0) {
        committee_encode(value, &world.first_committee);
    } else if (strcmp(key, "/namespace") == 0 && stand_in->ns > 0) {
        const struct digest id = namespace_chain_id(&world.first_committee.digest, stand_in->ns);

        writer_copy(value, &id, sizeof id);
        writer_u8(value, stand_in->ns);
    }
}

/* The values that depend on which committee the rollup follows; otherwise NULL. */
static json_t *foreign_value(const struct stand_in *stand_in, const char *key)
{
    const struct digest id = namespace_chain_id(&world.first_committee.digest, stand_in->ns);
    const struct digest name = successor_chain_key(&id, stand_in->ns);
    char followed[sizeof CHAINS_PATH "/" + 2 * sizeof name] = CHAINS_PATH "/";

    hex_encode(followed + strlen(followed), &name, sizeof name);
    if (strcmp(key, followed) == 0 && stand_in->follows != FOLLOWS_EARLIER) return json_string("");
    if (stand_in->follows == FOLLOWS_OURS) return NULL;
    return strcmp(key, "/accepted") == 0 ? json_string("0000000000000007") : json_null();
}

static void get_value(void *context, struct http_request *request)
{
    uint8_t memory[COMMITTEE_RECORD_BYTES_MAX];
    char hex[2 * sizeof memory + 1];
    struct writer value = writer_make(memory, sizeof memory);
    json_t *foreign = foreign_value(context, http_query(request, "key"));

    if (foreign != NULL) {
        http_reply_json(request, 200, foreign);
        return;
    }
    write_value(&value, context, http_query(request, "key"));
    hex_encode(hex, memory, value.len);
    http_reply_json(request, 200, value.len > 0 ? json_string(hex) : json_null());
}

static json_t *present_level(void)
{
    return json_integer((json_int_t)(sim_now() / LEVEL_TIME) + 1);
}

static void get_level(void *context, struct http_request *request)
{
    (void)context;
    http_reply_json(request, 200, present_level());
}

static void get_cemented(void *context, struct http_request *request)
{
    (void)context;
    http_reply_json(request, 200, json_pack("{s:o}", "level", present_level()));
}

static void get_hash(void *context, struct http_request *request)
{
    (void)context;
    http_reply_json(request, 200, json_string("BLock"));
}

static void get_nothing(void *context, struct http_request *request)
{
    (void)context;
    http_reply_json(request, 200, json_object());
}

bool stand_in_is_down(namespace_t ns)
{
    return stand_ins[ns].is_silent || sim_now() < stand_ins[ns].down_until;
}

static bool refuse_while_down(void *context, struct http_request *request)
{
    const bool is_down = stand_in_is_down(((struct stand_in *)context)->ns);

    if (is_down) http_fail(request, 502, "down", "the rollup node is down");
    return is_down;
}

void stand_in_start(namespace_t ns, uint64_t lag, uint64_t unaware)
{
    static const struct http_route routes[] = {
        {"GET", "/global/block/*/durable/wasm_2_0_0/value", get_value, 0, "key"},
        {"GET", "/global/block/*/level", get_level, 0, ""},
        {"GET", "/global/block/*/hash", get_hash, 0, ""},
        {"GET", "/global/last_cemented_commitment", get_cemented, 0, ""},
        {"GET", "/health", get_nothing, 0, ""},
    };
    struct rollup *rollup = &world.namespaces[ns].rollup;
    const struct address address = {WORLD_ADDRESS, (uint16_t)(PORT_BASE + ns)};
    const struct http_server_options options = {.routes = routes,
                                                .routes_count = sizeof routes / sizeof routes[0],
                                                .context = &stand_ins[ns],
                                                .intercept = refuse_while_down};
    struct http_server *server;
    struct error_line error;

    if (rollup->url[0] != '\0') return;
    stand_ins[ns] = (struct stand_in){.ns = ns, .runs = true, .lag = lag};
    CHECK(http_server_open(&server, &address, &options, &error) == OK);
    (void)snprintf(rollup->url, sizeof rollup->url, "http://%s:%u", WORLD_ADDRESS, address.port);
    rollup->unaware = unaware;
    for (uint32_t i = 0; i < machines_count; i++)
        machine_configure(&machines[i]);
}

/* Nodes take the rollup node of namespace 0 only at their start, so that one is a setting. */
void stand_in_originate(const struct step *step)
{
    if (world.namespaces_count == 1) return;
    stand_in_start((namespace_t)(1 + step_value(step, "namespace") % (world.namespaces_count - 1)),
                   step_value(step, "lag_ms") * SIM_MS, step_value(step, "unaware"));
}

/* That of the step's namespace, or the next one that runs. */
static struct stand_in *stand_in_of(const struct step *step)
{
    const uint64_t first = step_value(step, "namespace") % world.namespaces_count;

    for (uint64_t i = 0; i < NAMESPACES_MAX; i++)
        if (stand_ins[(first + i) % NAMESPACES_MAX].runs)
            return &stand_ins[(first + i) % NAMESPACES_MAX];
    return NULL;
}

bool stand_in_choose(namespace_t *ret_ns, const struct step *step)
{
    const struct stand_in *stand_in = stand_in_of(step);

    if (stand_in != NULL) *ret_ns = stand_in->ns;
    return stand_in != NULL;
}

void stand_in_follow(namespace_t ns, enum stand_in_follows follows, bool is_silent)
{
    stand_ins[ns].follows = follows;
    stand_ins[ns].is_silent = is_silent;
}

void stand_in_stall(const struct step *step)
{
    struct stand_in *stand_in = stand_in_of(step);

    if (stand_in == NULL) return;
    const uint64_t end = world_fault_lasts(step_value(step, "for_ms") * SIM_MS);
    stand_in->stalled_until = u64_max(stand_in->stalled_until, end);
    if (step_value(step, "is_down") > 0) stand_in->down_until = stand_in->stalled_until;
}

/* Unlike a stall, this lasts until somebody needs the rollup. */
void stand_in_halt(const struct step *step)
{
    struct stand_in *stand_in = stand_in_of(step);

    if (stand_in != NULL) stand_in->is_halted = true;
}

void stand_ins_resume(void)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        if (stand_ins[ns].is_halted) world_note("the rollup of namespace %u resumes", ns);
        stand_ins[ns].is_halted = false;
    }
}

/* A rollup's own kernel writes this count, so it can be any number. */
void stand_in_deposit(const struct step *step)
{
    struct stand_in *stand_in = stand_in_of(step);

    if (stand_in != NULL)
        stand_in->deposits = u64_max(stand_in->deposits, step_value(step, "count"));
}
