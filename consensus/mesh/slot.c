#include "consensus/mesh/internal.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include <event2/event.h>

#include "common/clock.h"
#include "common/congestion.h"
#include "common/format/bucket.h"
#include "common/log.h"

/* Members that start together do not all listen at once: for so long that is no news. */
#define START_US 3000000u

/* Logs what is wrong with a link when it is not what was logged last. */
static void note(struct mesh_slot *slot, const char *reason)
{
    if (clock_now_us() < slot->mesh->opened_us + START_US &&
        strstr(reason, strerror(ECONNREFUSED)) != NULL)
        return;
    if (slot->mesh->is_past) return;
    if (strncmp(slot->reason, reason, sizeof slot->reason - 1) == 0) return;
    snprintf(slot->reason, sizeof slot->reason, "%s", reason);
    log_warn("mesh: %s %s: %s", slot->name, mesh_link_name(slot->kind), slot->reason);
}

/* The wait before the next try, with a quarter of jitter either way, and doubles the one after it.
 */
static uint64_t next_wait(struct mesh_slot *slot, uint64_t max_us)
{
    uint64_t wait_us = u64_min(u64_max(slot->retry_us, MESH_RETRY_US_MIN), max_us);
    uint32_t noise = 0;

    CHECK(getrandom(&noise, sizeof noise, 0) == (ssize_t)sizeof noise);
    slot->retry_us = wait_us * 2;
    return wait_us - wait_us / 4 + noise % (wait_us / 2);
}

static void plan_retry(struct mesh_slot *slot, uint64_t max_us)
{
    uint64_t wait_us = 0;
    struct timeval wait;

    if (slot->retry_event == NULL || slot->mesh->is_closing) return;
    wait_us = next_wait(slot, max_us);
    wait = (struct timeval){.tv_sec = (time_t)(wait_us / 1000000),
                            .tv_usec = (suseconds_t)(wait_us % 1000000)};
    (void)event_add(slot->retry_event, &wait);
}

static void connect_to(struct mesh_slot *slot)
{
    const struct sockaddr *address = (const struct sockaddr *)&slot->address;
    char reason[MESH_REASON_BYTES];
    int fd = -1;

    if (slot->address.ss_family == AF_UNSPEC) {
        plan_retry(slot, MESH_RETRY_UNREACHED_US_MAX);
        return;
    }
    fd = socket(slot->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        congestion_begin(fd);
        mesh_tune_socket(slot->mesh, fd);
        if (connect(fd, address, address_socket_len(&slot->address)) == 0 || errno == EINPROGRESS) {
            slot->dialling = mesh_connection_new(slot->mesh, slot, slot->kind, fd, &slot->address);
            if (slot->dialling != NULL) return;
            errno = ENOMEM;
            fd = -1;
        }
    }
    snprintf(reason, sizeof reason, "cannot connect: %s", strerror(errno));
    if (fd >= 0) (void)close(fd);
    note(slot, reason);
    plan_retry(slot, MESH_RETRY_UNREACHED_US_MAX);
}

void mesh_slot_leave_lookup(struct mesh_slot *slot)
{
    if (slot->lookup == NULL) return;
    event_free(slot->lookup_event);
    lookup_leave(slot->lookup);
    slot->lookup = NULL;
}

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct sockaddr_storage));
}

/* Keeps to an address that worked, and otherwise takes the next. Name servers rotate their answers, hence the sorting. */
static void choose_address(struct mesh_slot *slot, struct address_list *found)
{
    qsort(found->items, found->count, sizeof found->items[0], compare_addresses);
    if (slot->is_unproven) slot->address_turn++;
    slot->is_unproven = true;
    slot->address = found->items[slot->address_turn % found->count];
}

static void on_found(evutil_socket_t fd, short what, void *context)
{
    struct mesh_slot *slot = context;
    struct lookup *lookup = slot->lookup;
    struct address_list found;
    char reason[MESH_REASON_BYTES];

    (void)fd, (void)what;
    event_free(slot->lookup_event);
    slot->lookup = NULL;
    if (lookup_take(lookup, &found) == OK) {
        if (slot->current != NULL) return;
        choose_address(slot, &found);
        connect_to(slot);
        return;
    }
    snprintf(reason, sizeof reason, "cannot resolve %.140s", slot->place.host);
    note(slot, reason);
    plan_retry(slot, MESH_RETRY_UNREACHED_US_MAX);
}

void mesh_slot_dial(struct mesh_slot *slot)
{
    if (slot->current != NULL || slot->dialling != NULL || slot->lookup != NULL) return;
    if (slot->place.host[0] == '\0') {
        connect_to(slot);
        return;
    }
    slot->lookup = lookup_start(&slot->place);
    if (slot->lookup == NULL) {
        note(slot, "cannot ask for its address: the system gives no thread or descriptor");
        plan_retry(slot, MESH_RETRY_UNREACHED_US_MAX);
        return;
    }
    slot->lookup_event =
        event_new(slot->mesh->options.base, lookup_fd(slot->lookup), EV_READ, on_found, slot);
    CHECK(slot->lookup_event != NULL && event_add(slot->lookup_event, NULL) == 0);
}

/* A paused link is not read, so nothing can be said of it. */
bool mesh_slot_admits(struct mesh_slot *slot, struct mesh_connection *connection)
{
    if (!connection->pin.dialled && clock_now_us() < slot->barred_until_us) {
        mesh_connection_kill(connection, "it was cut a moment ago");
        return false;
    }
    if (slot->current == NULL || slot->paused || connection->pin.dialled) return true;
    if (slot->rival != NULL) {
        mesh_connection_kill(connection, "a third connection with its key");
        return false;
    }
    slot->rival = connection;
    slot->rival_us = clock_now_us();
    mesh_transfer_ping(slot->current, slot->rival_us);
    return false;
}

void mesh_slot_prove(struct mesh_slot *slot)
{
    struct mesh_connection *rival = slot->rival;
    struct buffer *frame;

    if (rival == NULL) return;
    frame = mesh_taken_frame();
    (void)mesh_transfer_queue(rival, frame);
    buffer_unref(frame);
    mesh_transfer_send(rival);
    mesh_connection_kill(rival,
                         "refused another connection with its key: its link is up and answers");
}

/* Behind much data a PONG comes late: other bytes prove as much, once those that a dead peer left in the socket are
 * read. */
static void tick_rival(struct mesh_slot *slot, uint64_t now_us)
{
    struct mesh_connection *rival = slot->rival;

    if (slot->current != NULL && now_us < slot->rival_us + MESH_RIVAL_US) return;
    if (slot->current != NULL && slot->current->silent_ticks <= 1) {
        mesh_slot_prove(slot);
        return;
    }
    slot->rival = NULL;
    mesh_connection_welcome(rival);
}

void mesh_slot_adopt(struct mesh_slot *slot, struct mesh_connection *connection)
{
    struct mesh *mesh = slot->mesh;

    CHECK(connection->state == MESH_UP);
    CHECK(connection->slot == slot);
    if (slot->dialling == connection) slot->dialling = NULL;
    if (slot->current != NULL)
        mesh_connection_kill(slot->current, "a newer connection replaces it");
    CHECK(slot->current == NULL);
    slot->current = connection;
    if (mesh->refs != NULL && slot->kind == MESH_CONTROL) short_refs_reset(mesh->refs, slot->peer);
    /* What died before, the connection just replaced included, is told before what came up. */
    mesh_sweep(mesh);

    slot->is_unproven = false;
    slot->status.connections++;
    slot->up_since_us = clock_now_us();
    if (connection->state == MESH_UP) mesh_path_tick(connection, slot->up_since_us);
    slot->next_ping_us = slot->up_since_us;
    slot->ping_us = 0;
    slot->reason[0] = '\0';
    if (slot->paused) (void)event_del(connection->read_event);
    if (!mesh->is_past) log_info("mesh: %s %s: up", slot->name, mesh_link_name(slot->kind));
    if (connection->state == MESH_UP) {
        mesh->options.on_up(mesh->options.context, slot->peer, slot->kind);
    }
}

void mesh_slot_lose(struct mesh_slot *slot,
                    const struct mesh_connection *connection,
                    const char *reason)
{
    if (slot->current == connection) {
        slot->current = NULL;
        slot->status.path.congestion[0] = '\0';
        if (clock_now_us() - slot->up_since_us >= MESH_STABLE_US)
            slot->retry_us = MESH_RETRY_US_MIN;
    }
    if (slot->dialling == connection) slot->dialling = NULL;
    if (slot->rival == connection) slot->rival = NULL;
    if (slot->mesh->is_closing) return;
    note(slot, reason);
    plan_retry(slot, connection->reached ? MESH_RETRY_REFUSED_US_MAX : MESH_RETRY_UNREACHED_US_MAX);
}

void mesh_charge(struct mesh *mesh, authority_t peer, enum mesh_link link, uint64_t cost_us)
{
    bucket_take(&mesh_slot_at(mesh, peer, link)->spent_us, cost_us, clock_now_us());
}

static void tick_current(struct mesh_slot *slot, uint64_t now_us)
{
    struct mesh_connection *connection = slot->current;

    if (!slot->paused && ++connection->silent_ticks > slot->mesh->silent_ticks_max) {
        mesh_connection_kill(connection, "it was silent for too long");
        return;
    }
    if (now_us >= slot->next_ping_us) {
        slot->next_ping_us = now_us + slot->mesh->options.idle_us_max / 4;
        mesh_transfer_ping(connection, now_us);
    }
}

void mesh_slot_tick(struct mesh_slot *slot, uint64_t now_us)
{
    if (slot->current != NULL) mesh_path_tick(slot->current, now_us);
    if (slot->current != NULL) tick_current(slot, now_us);
    if (slot->rival != NULL) tick_rival(slot, now_us);
    if (slot->dialling != NULL && now_us > slot->dialling->deadline_us) {
        mesh_connection_kill(slot->dialling, "it did not finish the handshake in time");
    }
}
