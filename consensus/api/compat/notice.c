/* Tells followers of earlier releases to upgrade.
 *
 * A verifier of release 5b4c319 cannot check today's DAG certificates. Its request equals that of its plain listener and
 * those of release 74df9e1, which must be served. All of them log an UNAVAILABLE and repeat the request. So the first
 * request gets the notice, and its repetition gets the stream. */
#include <grpc/support/alloc.h>

#include "common/legacy/legacy.h"
#include "consensus/api/internal.h"

/* Longer than a follower takes to try all members once. */
#define REPEAT_US_MAX 300000000u

bool notice_refuses(struct call *call, uint64_t from_id)
{
    struct api *api = call->api;
    struct rate_address address = call->forwarded_for;
    struct notice *unused = NULL;

    if (api->proxy == NULL) {
        char *peer = grpc_call_get_peer(call->grpc);

        address = rate_address_parse(peer);
        gpr_free(peer);
    }
    for (struct notice *notice = api->notices; notice < api->notices + API_NOTICES_MAX; notice++) {
        if (notice->until_us <= api->now_us) {
            unused = notice;
        } else if (notice->from_id == from_id &&
                   memcmp(&notice->address, &address, sizeof address) == 0) {
            notice->until_us = 0;
            return false;
        }
    }
    if (unused == NULL) return false;
    *unused = (struct notice){address, from_id, api->now_us + REPEAT_US_MAX};
    call_finish(call, GRPC_STATUS_UNAVAILABLE,
                "upgrade this program if it verifies: release " LEGACY_RELEASE
                " takes new certificates for bad signatures, and 74df9e1 cannot check old ones",
                NULL);
    return true;
}
