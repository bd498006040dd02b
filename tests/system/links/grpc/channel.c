/* A client's channel. It connects when a call finds it without a connection. */
#include <stdlib.h>

#include "tests/system/links/grpc/internal.h"

#define TARGET_PREFIX "dns:///"

grpc_channel *grpc_lame_client_channel_create(const char *target,
                                              grpc_status_code code,
                                              const char *error_message)
{
    grpc_channel *channel = calloc(1, sizeof *channel);

    (void)target, (void)code, (void)error_message;
    CHECK(channel != NULL);
    return channel;
}

grpc_channel *grpc_channel_create(const char *target,
                                  grpc_channel_credentials *creds,
                                  const grpc_channel_args *args)
{
    grpc_channel *channel = calloc(1, sizeof *channel);

    (void)args;
    CHECK(channel != NULL && strncmp(target, TARGET_PREFIX, strlen(TARGET_PREFIX)) == 0);
    channel->tls = tls_of_client(creds);
    CHECK(address_parse(&channel->address, target + strlen(TARGET_PREFIX)) == OK);
    return channel;
}

/* Its calls keep the connection until they end. */
void grpc_channel_destroy(grpc_channel *channel)
{
    if (channel->connection != NULL) channel->connection->channel = NULL;
    free(channel);
}

grpc_call *grpc_channel_create_call(grpc_channel *channel,
                                    grpc_call *parent,
                                    uint32_t propagation,
                                    grpc_completion_queue *queue,
                                    grpc_slice method,
                                    const grpc_slice *host,
                                    gpr_timespec deadline,
                                    void *reserved)
{
    (void)parent, (void)propagation, (void)host, (void)reserved;
    if (channel->address.port == 0) return call_new(queue, NULL, 0);
    if (channel->connection == NULL) {
        struct link_socket link;

        link_socket_dial(&link, &channel->address);
        channel->connection = connection_new(queue, &link);
        channel->connection->channel = channel;
        channel->connection->tls = channel->tls;
        channel->connection->awaits_certificate = channel->tls.is_on;
    }
    grpc_call *call = call_new(queue, channel->connection, ++channel->connection->last_call);
    call->method = method; /* the product passes static texts */
    call->deadline_us = timespec_us(deadline);
    return call;
}
