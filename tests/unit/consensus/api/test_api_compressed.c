/* Goal: a compressed message costs its own size, not what it inflates to: it is refused with a status that says why, and
 * the same message without compression is taken. Method: a real server, a raw gRPC call. */
#include <grpc/byte_buffer.h>
#include <grpc/grpc.h>
#include <grpc/grpc_security.h>
#if __has_include(<grpc/credentials.h>)
#include <grpc/credentials.h>
#endif
#include <grpc/support/alloc.h>
#include <grpc/support/time.h>
#include <stdio.h>

#include "tests/unit/consensus/api/api_world.h"

/* Sends one transaction of 100 kB that compresses well; the call's status. */
static grpc_status_code send_with(uint16_t port, grpc_compression_algorithm algorithm)
{
    static uint8_t transaction[100000] = {0x0a, 0x9c, 0x8d, 0x06}; /* field 1, 99,996 bytes */
    static char key[] = GRPC_COMPRESSION_CHANNEL_DEFAULT_ALGORITHM;
    grpc_arg arg = {.type = GRPC_ARG_INTEGER, .key = key};
    arg.value.integer = (int)algorithm;
    const grpc_channel_args args = {1, &arg};
    const gpr_timespec soon =
        gpr_time_add(gpr_now(GPR_CLOCK_REALTIME), gpr_time_from_micros(PATIENCE_US, GPR_TIMESPAN));
    grpc_channel_credentials *plain = grpc_insecure_credentials_create();
    grpc_completion_queue *queue = grpc_completion_queue_create_for_next(NULL);
    char target[64];
    grpc_status_code status;
    grpc_slice details;
    grpc_metadata_array first, last;

    (void)snprintf(target, sizeof target, "127.0.0.1:%u", port);
    grpc_channel *channel = grpc_channel_create(target, plain, &args);
    grpc_call *call = grpc_channel_create_call(
        channel, NULL, GRPC_PROPAGATE_DEFAULTS, queue,
        grpc_slice_from_static_string("/grpc.health.v1.Health/Check"), NULL, soon, NULL);
    grpc_metadata_array_init(&first);
    grpc_metadata_array_init(&last);
    grpc_slice slice = grpc_slice_from_static_buffer(transaction, sizeof transaction);
    grpc_byte_buffer *message = grpc_raw_byte_buffer_create(&slice, 1);
    grpc_op ops[5] = {{.op = GRPC_OP_SEND_INITIAL_METADATA},
                      {.op = GRPC_OP_SEND_MESSAGE},
                      {.op = GRPC_OP_SEND_CLOSE_FROM_CLIENT},
                      {.op = GRPC_OP_RECV_INITIAL_METADATA},
                      {.op = GRPC_OP_RECV_STATUS_ON_CLIENT}};
    ops[1].data.send_message.send_message = message;
    ops[3].data.recv_initial_metadata.recv_initial_metadata = &first;
    ops[4].data.recv_status_on_client.trailing_metadata = &last;
    ops[4].data.recv_status_on_client.status = &status;
    ops[4].data.recv_status_on_client.status_details = &details;
    assert_int_equal(grpc_call_start_batch(call, ops, 5, call, NULL), GRPC_CALL_OK);
    assert_int_equal(grpc_completion_queue_next(queue, soon, NULL).type, GRPC_OP_COMPLETE);
    grpc_slice_unref(details);
    grpc_metadata_array_destroy(&first);
    grpc_metadata_array_destroy(&last);
    grpc_byte_buffer_destroy(message);
    grpc_call_unref(call);
    grpc_channel_destroy(channel);
    grpc_channel_credentials_release(plain);
    grpc_completion_queue_shutdown(queue);
    while (grpc_completion_queue_next(queue, soon, NULL).type != GRPC_QUEUE_SHUTDOWN)
        continue;
    grpc_completion_queue_destroy(queue);
    return status;
}

static void a_compressed_message_is_refused_as_it_is(void **state)
{
    (void)state;
    struct world world = open_world(NULL);

    /* Health takes no field of 100 kB, but it is asked. */
    assert_int_not_equal(send_with(world.transactions_port, GRPC_COMPRESS_NONE),
                         GRPC_STATUS_UNIMPLEMENTED);
    assert_int_equal(send_with(world.transactions_port, GRPC_COMPRESS_GZIP),
                     GRPC_STATUS_UNIMPLEMENTED);
    assert_int_equal(send_with(world.transactions_port, GRPC_COMPRESS_DEFLATE),
                     GRPC_STATUS_UNIMPLEMENTED);
    close_world(&world);
}

static void allow_compression(struct api_options *options)
{
    options->allows_compression = true;
}

static void a_compressed_message_is_read_where_that_is_allowed(void **state)
{
    (void)state;
    struct world world = open_world(allow_compression);
    const grpc_status_code plain = send_with(world.transactions_port, GRPC_COMPRESS_NONE);

    assert_int_equal(send_with(world.transactions_port, GRPC_COMPRESS_GZIP), plain);
    assert_int_equal(send_with(world.transactions_port, GRPC_COMPRESS_DEFLATE), plain);
    close_world(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_compressed_message_is_refused_as_it_is),
        cmocka_unit_test(a_compressed_message_is_read_where_that_is_allowed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
