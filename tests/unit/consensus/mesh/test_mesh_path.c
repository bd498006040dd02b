/* Goal: a mesh reports what TCP loses, and recognizes a path that drops only large packets. Method: two meshes on loopback,
 * and a filter on the receiver's socket. */
#include "tests/unit/consensus/mesh/mesh_world.h"

#include <linux/filter.h>

#include "consensus/core/wire.h"
#include "consensus/mesh/internal.h"

#define DEADLINE_S 80

static struct mesh_connection *bulk_of(struct world *world, authority_t self)
{
    struct mesh_connection *connection =
        mesh_slot_at(world->meshes[self], 1 - self, MESH_BULK)->current;

    assert_non_null(connection);
    return connection;
}

static struct mesh_path_status path_of_sender(struct world *world)
{
    struct mesh_peer_status status;

    mesh_get_peer(&status, world->meshes[0], 1);
    return status.links[MESH_BULK].path;
}

static bool drop_above(struct world *world, uint32_t bytes)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_LEN, 0),
        BPF_JUMP(BPF_JMP | BPF_JGT | BPF_K, bytes, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, 0),
        BPF_STMT(BPF_RET | BPF_K, UINT32_MAX),
    };
    const struct sock_fprog filter = {sizeof steps / sizeof steps[0], steps};

    return setsockopt(bulk_of(world, 1)->stream.fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter,
                      sizeof filter) == 0;
}

static void send_now(struct world *world, uint32_t sequence, size_t len)
{
    struct buffer *frame = world_frame(WIRE_BATCH, sequence, len);

    assert_true(mesh_send(world->meshes[0], 1, MESH_BULK, frame));
    buffer_unref(frame);
    mesh_transfer_send(bulk_of(world, 0));
}

static bool is_blocked(struct world *world, void *unused)
{
    (void)unused;
    return bulk_of(world, 0)->tcp.blocked_bytes > 0;
}

static bool is_repaired(struct world *world, void *unused)
{
    return !is_blocked(world, unused) && world->inboxes[1].next[0][MESH_BULK] == 2;
}

static bool is_down(struct world *world, void *unused)
{
    (void)unused;
    return !mesh_is_up(world->meshes[0], 1, MESH_BULK);
}

static void a_path_that_drops_large_packets_is_counted_and_recognized(void **state)
{
    static struct world world;

    (void)state;
    if (!world_has_tcp_info()) skip();
    world_init(&world, 2);
    /* Neither silence nor a ping interferes. */
    world.options[0].idle_us_max = world.options[1].idle_us_max = 8 * DEADLINE_S * 1000000u;
    world_start_all(&world);
    world_run(&world, world_is_up, NULL, DEADLINE_S);
    assert_string_not_equal(path_of_sender(&world).congestion, "");
    assert_false(is_blocked(&world, NULL));

    assert_true(drop_above(&world, 1000));
    send_now(&world, 0, 1200);
    send_now(&world, 1, 100);
    world_run(&world, is_blocked, NULL, DEADLINE_S);
    assert_true(drop_above(&world, UINT32_MAX));
    world_run(&world, is_repaired, NULL, DEADLINE_S);
    const struct mesh_path_status path = path_of_sender(&world);
    assert_in_range(path.recent_lost, 4, path.retransmissions);
    assert_in_range(path.retransmissions, 4, path.packets - 2);

    mesh_path_tick(bulk_of(&world, 0), world_now_us() + MESH_RECENT_US);
    assert_int_equal(path_of_sender(&world).recent_lost, path.recent_lost / 2);
    world_stop(&world, 1);
    world_run(&world, is_down, NULL, DEADLINE_S);
    assert_string_equal(path_of_sender(&world).congestion, "");
    assert_int_equal(path_of_sender(&world).retransmissions, path.retransmissions);
    world_close(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_path_that_drops_large_packets_is_counted_and_recognized),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
