/* A hostile node's answers to pre-TLS requests, and on its HTTP port. */
#include "common/http/http.h"
#include "consensus/mesh/mesh.h"
#include "tests/system/programs/hostile/conduct.h"

REAL(gate_open);
REAL(http_reply_json);

static bool (*answer_truly)(void *context, struct writer *answer, const struct knock *knock);

static bool answer_knock(void *context, struct writer *answer, const struct knock *knock)
{
    const uint64_t lie = conduct_next_lie(LYING_KNOCKS, KNOCK_LIES);

    conduct.ports[LYING_KNOCKS].told += lie != KNOCK_LIES;
    if (lie == KNOCK_IGNORED || !answer_truly(context, answer, knock)) return false;
    if (lie == KNOCK_EMPTY) answer->len = 0;
    if (lie == KNOCK_TRUNCATED) answer->len = conduct_draw(answer->len + 1);
    if (lie == KNOCK_DAMAGED && answer->len == 0) writer_u64(answer, random_u64(&conduct.random));
    if (lie == KNOCK_DAMAGED)
        answer->data[conduct_draw(answer->len)] ^= (uint8_t)(1u << conduct_draw(8));
    return true;
}

static enum status open_gate(struct gate **ret_gate,
                             const struct gate_options *options,
                             char *error,
                             size_t error_len)
{
    struct gate_options own = *options;

    answer_truly = options->answer;
    own.answer = answer_knock;
    return real_gate_open(ret_gate, &own, error, error_len);
}

static json_t *falsify(json_t *value, uint64_t lie)
{
    if (lie == STATUS_MISTYPED && conduct_draw(4) == 0)
        return conduct_draw(2) == 0 ? json_pack("[n]") : json_integer(-1);
    if (lie == STATUS_MISTYPED) return json_incref(value);
    if (json_is_boolean(value)) return json_boolean(lie == STATUS_INFLATED);
    return json_is_integer(value) ? json_integer(lie == STATUS_INFLATED ? INT64_MAX : 0)
                                  : json_incref(value);
}

static void reply_json(struct http_request *request, int code, json_t *json)
{
    const uint64_t lie = conduct_next_lie(LYING_STATUS, STATUS_LIES);

    conduct.ports[LYING_STATUS].told += lie != STATUS_LIES;
    for (void *at = json_object_iter(json); at != NULL && lie != STATUS_LIES;
         at = json_object_iter_next(json, at))
        json_object_iter_set_new(json, at, falsify(json_object_iter_value(at), lie));
    real_http_reply_json(request, code, json);
}

SIM_SEAM(gate_open, open_gate);
SIM_SEAM(http_reply_json, reply_json);
