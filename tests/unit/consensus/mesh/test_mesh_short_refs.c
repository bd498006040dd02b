/* Short references between real meshes on loopback. The owner sees only full frames, so their use shows in the bytes. */
#include "tests/unit/consensus/core/short_refs_messages.h"
#include "tests/unit/consensus/mesh/mesh_world.h"

#define DEADLINE_S 120
#define SENDER     0U
#define NEW        1U /* has heard that the sender knows short references */
#define OLD        2U
#define LAST       (MEMBERS - 1)

static struct world world;
static struct round_messages now;
static uint32_t awaited; /* frames */

static void on_frame(void *context,
                     authority_t peer,
                     enum mesh_link link,
                     struct buffer *frame,
                     const uint8_t *body,
                     size_t len)
{
    const struct bytes expected =
        body[0] == WIRE_VOTES ? list_body(&now.list) : header_body(&now.headers[peer]);

    (void)context;
    assert_int_equal(link, MESH_CONTROL);
    assert_ptr_equal(body, frame->data + MESH_BODY);
    assert_int_equal(len, expected.len);
    assert_memory_equal(body, expected.data, len);
    assert_true(awaited-- > 0);
}

static bool all_came(struct world *unused, void *context)
{
    (void)unused, (void)context;
    return awaited == 0;
}

static void send_to(authority_t from, authority_t to, struct bytes body)
{
    struct buffer *frame = buffer_frame(body);

    assert_true(mesh_send(world.meshes[from], to, MESH_CONTROL, frame));
    buffer_unref(frame);
    awaited++;
}

static struct mesh_link_status link_at(authority_t self)
{
    struct mesh_peer_status status;

    mesh_get_peer(&status, world.meshes[self], SENDER);
    return status.links[MESH_CONTROL];
}

/* The bytes that the sender's list took on its way to `to`. With `withholds`, NEW lacks the header of LAST. */
static uint64_t run_round(authority_t to, bool withholds)
{
    next_round(&now);
    for (authority_t from = 0; from < MEMBERS; from++)
        for (authority_t peer = SENDER; peer <= OLD; peer++)
            if (peer != from && !(withholds && from == LAST && peer == NEW))
                send_to(from, peer, header_body(&now.headers[from]));
    world_run(&world, all_came, NULL, DEADLINE_S);
    const uint64_t before = link_at(to).bytes_in;
    send_to(SENDER, NEW, list_body(&now.list));
    send_to(SENDER, OLD, list_body(&now.list));
    world_run(&world, all_came, NULL, DEADLINE_S);
    return link_at(to).bytes_in - before;
}

static bool has_reconnected(struct world *unused, void *context)
{
    return link_at(NEW).connections > 1 && world_is_up(unused, context);
}

static void lists_shrink_where_allowed_and_always_arrive_whole(void **state)
{
    (void)state;
    world_init(&world, MEMBERS);
    for (authority_t i = 0; i < MEMBERS; i++) {
        world.options[i].on_frame = on_frame;
        world.options[i].idle_us_max = DEADLINE_S * 1000000U;
    }
    world_start_all(&world);
    world_run(&world, world_is_up, NULL, DEADLINE_S);
    mesh_use_short_refs(world.meshes[NEW], SENDER);
    for (unsigned i = 0; i <= SHORT_REFS_ALLOW_LISTS; i++)
        (void)run_round(NEW, false);

    const size_t full = list_body(&now.list).len;
    assert_in_range(run_round(OLD, false), full, 2 * full);
    assert_in_range(run_round(NEW, false), 1, full / 2);
    assert_in_range(run_round(NEW, true), full + full / 4, 2 * full);
    for (unsigned i = 0; i < SHORT_REFS_PAUSE_LISTS + SHORT_REFS_ALLOW_LISTS; i++)
        (void)run_round(NEW, true);
    assert_in_range(run_round(NEW, true), 1, full / 2);

    mesh_cut(world.meshes[SENDER], NEW, MESH_CONTROL, "a test");
    world_run(&world, has_reconnected, NULL, DEADLINE_S);
    assert_in_range(run_round(NEW, false), full, 2 * full);
    world_close(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_shrink_where_allowed_and_always_arrive_whole),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
