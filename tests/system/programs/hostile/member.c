/* A hostile node among its peers: what it withholds, and how much it proposes. */
#include "consensus/core/accounts.h"
#include "consensus/mesh/internal.h"
#include "tests/system/programs/hostile/conduct.h"

REAL(accounts_fits_caps);
REAL(accounts_may_ever_propose);
REAL(accounts_may_propose);
REAL(accounts_may_vote);
REAL(mesh_send);

/* ---- frames ---------------------------------------------------------------------------------- */

static bool send_damaged(struct mesh *mesh,
                         authority_t peer,
                         enum mesh_link link,
                         struct bytes body)
{
    struct buffer *copy = buffer_frame(body);

    copy->data[copy->begin + copy->len - 1 - conduct_draw(body.len - 1)] ^= 1;
    const bool is_sent = real_mesh_send(mesh, peer, link, copy);
    buffer_unref(copy);
    return is_sent;
}

static bool send_frame(struct mesh *mesh,
                       authority_t peer,
                       enum mesh_link link,
                       struct buffer *frame)
{
    static const uint8_t classes[UINT8_MAX + 1] = {
        [WIRE_HEADER] = WITHHOLDS_HEADERS,
        [WIRE_VOTES] = WITHHOLDS_VOTES,
        [WIRE_BATCH] = WITHHOLDS_BATCHES,
        [WIRE_BATCH_ACK] = WITHHOLDS_BATCHES,
        [WIRE_NO_BATCH] = WITHHOLDS_BATCHES,
        [WIRE_ATTESTATION] = WITHHOLDS_ATTESTATIONS,
        [WIRE_PREBLOCK_CERTIFICATE] = WITHHOLDS_ATTESTATIONS,
        [WIRE_CERTIFICATES] = WITHHOLDS_CERTIFICATES,
        [WIRE_CHECKPOINT_SIGNATURE] = WITHHOLDS_CERTIFICATES,
        [WIRE_CHECKPOINT] = WITHHOLDS_CERTIFICATES,
        [WIRE_BALLOT] = WITHHOLDS_BALLOTS,
        [WIRE_MOTION] = WITHHOLDS_BALLOTS,
        [WIRE_HISTORY] = WITHHOLDS_TRUE_HISTORY,
        [WIRE_RECORD] = WITHHOLDS_TRUE_HISTORY,
    };
    const struct bytes body = {frame->data + frame->begin + MESH_PREFIX_BYTES,
                               frame->len - MESH_PREFIX_BYTES};
    const uint64_t withheld = ((conduct.spared >> peer & 1) != 0 ? 0 : conduct.withheld) |
                              (conduct.is_idle ? WITHHOLDS_ATTESTATIONS : 0);
    const uint64_t class = classes[body.data[0]] & withheld;

    if (class == WITHHOLDS_TRUE_HISTORY) return send_damaged(mesh, peer, link, body);
    return class != 0 || real_mesh_send(mesh, peer, link, frame);
}

static void broadcast_frame(struct mesh *mesh, enum mesh_link link, struct buffer *frame)
{
    for (authority_t peer = 0; peer < mesh->options.committee->count; peer++)
        if (peer != mesh->options.self) (void)send_frame(mesh, peer, link, frame);
}

SIM_SEAM(mesh_broadcast, broadcast_frame);
SIM_SEAM(mesh_send, send_frame);

/* ---- quotas ---------------------------------------------------------------------------------- */

static bool may_propose(const struct accounts *accounts,
                        const struct batch_table *batches,
                        const struct batch_entry *entry)
{
    return conduct.greed == GREED_UNLIMITED ||
           (conduct.greed == GREED_TO_THE_LIMIT && accounts_may_count(accounts, batches, entry)) ||
           real_accounts_may_propose(accounts, batches, entry);
}

static bool may_ever_propose(const struct accounts *accounts, const struct batch_stored *batch)
{
    return conduct.greed == GREED_UNLIMITED || real_accounts_may_ever_propose(accounts, batch);
}

static bool fits_caps(const struct accounts *accounts,
                      const struct batch_table *batches,
                      const struct header *header)
{
    return conduct.greed == GREED_UNLIMITED || real_accounts_fits_caps(accounts, batches, header);
}

static bool may_vote(const struct accounts *accounts,
                     const struct batch_table *batches,
                     const struct header *header,
                     bool is_overdue)
{
    return conduct.greed == GREED_UNLIMITED ||
           real_accounts_may_vote(accounts, batches, header, is_overdue);
}

SIM_SEAM(accounts_fits_caps, fits_caps);
SIM_SEAM(accounts_may_ever_propose, may_ever_propose);
SIM_SEAM(accounts_may_propose, may_propose);
SIM_SEAM(accounts_may_vote, may_vote);
