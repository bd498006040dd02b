#include "cli/committee/roll_call.h"

#include <event2/event.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/election/election.h"
#include "common/http/http.h"
#include "common/json_parse.h"
#include "common/log.h"
#include "common/membership/member_access.h"

#define ANSWER_BYTES_MAX (1u << 20)

/* One question under way. */
struct question {
    struct answer *answer;
    struct event_base *base;
    uint32_t *waiting;
};

static void on_done(void *context, const struct http_response *response)
{
    const struct question *question = context;
    struct answer *answer = question->answer;

    answer->heard_ms = clock_wall_ms();
    answer->code = response->code;
    if (response->failure != NULL)
        snprintf(answer->failure, sizeof answer->failure, "%s", response->failure);
    else if (response->code == 401 || response->code == 403)
        snprintf(answer->failure, sizeof answer->failure,
                 "does not admit this key or token to read (HTTP code %d)", response->code);
    else
        snprintf(answer->failure, sizeof answer->failure, "not a status, but HTTP code %d",
                 response->code);
    if (response->code == 200) answer->json = json_parse(NULL, response->body, 0);
    if (--*question->waiting == 0) event_base_loopbreak(question->base);
}

/* Other nodes may answer at these addresses: what they say is nothing about this network. */
static void drop_stranger(struct answer *answer, const struct committee *committee)
{
    const char *theirs = json_string_value(json_object_get(answer->json, "committee"));
    char ours[2 * sizeof(struct digest) + 1];

    hex_encode(ours, committee->digest.bytes, sizeof committee->digest.bytes);
    if (answer->json == NULL || (theirs != NULL && strcmp(theirs, ours) == 0)) return;
    if (theirs == NULL || theirs[strspn(theirs, "0123456789abcdef")] != '\0')
        snprintf(answer->failure, sizeof answer->failure, "not the status of a node");
    else
        snprintf(answer->failure, sizeof answer->failure,
                 "another committee: %.16s..., not %.16s...", theirs, ours);
    json_decref(answer->json);
    answer->json = NULL;
}

void roll_call(struct answer *ret_answers,
               const struct network *network,
               const struct client_access *access,
               const struct roll_call_own *own,
               uint64_t timeout_us)
{
    static struct question questions[AUTHORITIES_MAX];
    const struct committee_file *file = &network->newest;
    const struct authority_set elected = terms_elected(file); /* they could be anybody */
    uint32_t waiting = file->committee.count;
    struct event_base *base = event_base_new();

    CHECK(base != NULL);
    for (uint32_t i = 0; i < file->committee.count; i++) {
        const struct member_target target = {.file = file,
                                             .member = (authority_t)i,
                                             .is_elected =
                                                 authority_set_has(&elected, (authority_t)i),
                                             .tls = access->roots != NULL};
        struct member_access member;

        member_access_get(&member, access, &target, MEMBER_STATUS);
        const bool is_own = own != NULL && own->member == i;
        const struct http_call_options options = {
            .url = url_of_address(is_own ? &own->address : &member.address),
            .tls = is_own ? own->tls : member.tls,
            .token = is_own ? own->token : member.token,
            .method = "GET",
            .path = "/status",
            .timeout_ms = (uint32_t)(timeout_us / 1000),
            .response_bytes_max = ANSWER_BYTES_MAX,
            .on_done = on_done,
            .context = &questions[i],
        };
        ret_answers[i] = (struct answer){.asked_ms = clock_wall_ms()};
        questions[i] = (struct question){&ret_answers[i], base, &waiting};
        (void)http_call_start(base, &options);
    }
    event_base_dispatch(base);
    event_base_free(base);
    for (uint32_t i = 0; i < file->committee.count; i++)
        drop_stranger(&ret_answers[i], &network->first.committee);
}

void roll_call_expect_name(struct answer *answer, const char *name)
{
    const char *theirs = json_string_value(json_object_get(answer->json, "name"));

    if (theirs == NULL || strcmp(theirs, name) == 0) return;
    snprintf(answer->failure, sizeof answer->failure, "another member has its HTTP port");
    json_decref(answer->json);
    answer->json = NULL;
}

bool roll_call_compare_clocks(int64_t *ret_ms,
                              const struct answer *answers,
                              const struct committee_file *file,
                              authority_t self)
{
    const struct authority_set unneeded = terms_unneeded(file);
    int64_t ahead_ms[AUTHORITIES_MAX];
    size_t count = 0;

    for (authority_t i = 0; i < file->committee.count; i++) {
        const struct answer *answer = &answers[i];
        const int64_t time_ms = json_integer_value(json_object_get(answer->json, "time_ms"));
        size_t at = count;

        if (i == self || time_ms == 0 || authority_set_has(&unneeded, i)) continue;
        const int64_t ahead = time_ms - (int64_t)((answer->asked_ms + answer->heard_ms) / 2);
        for (; at > 0 && ahead_ms[at - 1] > ahead; at--)
            ahead_ms[at] = ahead_ms[at - 1];
        ahead_ms[at] = ahead;
        count++;
    }
    if (count > 0) *ret_ms = ahead_ms[count / 2];
    return count > 0;
}

void roll_call_free(struct answer *answers)
{
    for (uint32_t i = 0; i < AUTHORITIES_MAX; i++) {
        json_decref(answers[i].json);
        answers[i].json = NULL;
    }
}
