/* A member that lies to who follows it: liar MEMBER_URL LISTEN LIE INDEX. It hands on what a member sends, but for pre-block
 * INDEX: `byte` changes one of it, `drop` leaves it out, `stop` sends nothing from there on, as if it were the newest.
 * `forge` does that too, after a pre-block of its own with the transaction in a fifth argument, in hex.
 * `bare` is no lie: it and all before it come without certificates, as from a member that caught up. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clients/grpc/client.h"
#include "consensus/api/api.h"
#include "tests/cluster/programs/forge.h"

#define ITEMS_MAX 100000u

static struct {
    struct api *api;
    struct client *client;
    const char *lie;
    uint64_t index;
    const char *transaction;
    struct buffer *items[ITEMS_MAX];
    uint64_t count; /* highest index + 1 */
} liar;

/* Bytes before SubDag.preblock_certificate, the last field. */
static size_t bare_bytes(struct bytes subdag)
{
    struct reader reader = reader_make(subdag.data, subdag.len);
    struct pb_field field;
    size_t len = 0;

    while (pb_next(&field, &reader) && field.number != 6)
        len = subdag.len - reader.left;
    return len;
}

static void forge(struct bytes last)
{
    uint8_t transaction[1024];
    const size_t len = strlen(liar.transaction) / 2;

    CHECK(len <= sizeof transaction && hex_decode(transaction, len, liar.transaction, 2 * len));
    liar.items[liar.index] =
        forge_preblock(&(struct digest){0}, last, (struct bytes){transaction, len}, 1);
    api_post_tip(liar.api, 1, liar.index, liar.index);
}

static void learn(const struct client_event *event)
{
    uint64_t at = event->id;
    const bool forges = strcmp(liar.lie, "forge") == 0;

    if ((forges || strcmp(liar.lie, "stop") == 0) && event->id >= liar.index) return;
    if (strcmp(liar.lie, "drop") == 0 && event->id == liar.index) return;
    if (strcmp(liar.lie, "drop") == 0 && event->id > liar.index) at--;
    CHECK(at < ITEMS_MAX);
    struct buffer *buffer = buffer_new(event->subdag.len);
    memcpy(buffer->data, event->subdag.data, event->subdag.len);
    buffer->begin = 0;
    buffer->len = event->subdag.len;
    if (strcmp(liar.lie, "byte") == 0 && event->id == liar.index)
        buffer->data[buffer->len / 2] ^= 1;
    if (strcmp(liar.lie, "bare") == 0 && event->id <= liar.index)
        buffer->len = bare_bytes(event->subdag);
    liar.items[at] = buffer;
    liar.count = at + 1;
    api_post_tip(liar.api, 1, at, at);
    if (forges && at + 1 == liar.index) forge(event->subdag);
}

static void take_subdags(void)
{
    struct client_event *event;

    client_drain_fd(liar.client);
    while ((event = client_take(liar.client)) != NULL) {
        if (event->kind == CLIENT_EVENT_SUBDAG) learn(event);
        client_event_free(liar.client, event);
    }
}

static void answer(void)
{
    struct api_request *request;

    api_drain_fd(liar.api);
    while ((request = api_take(liar.api)) != NULL) {
        if (request->kind == API_REQUEST_WANT)
            api_post_item(liar.api, request->index, request->certified, liar.items[request->index]);
        api_request_free(request);
    }
}

int main(int argc, char **argv)
{
    struct api_options options = api_options_default();
    struct client_channel *channel;
    struct client_export *export;

    CHECK(argc == 5 || argc == 6);
    liar.transaction = argv[5];
    liar.lie = argv[3];
    liar.index = strtoull(argv[4], NULL, 10);
    options.export_address = argv[2];
    CHECK(api_open(&liar.api, &options) == OK);
    api_set_serving(liar.api, true);
    CHECK(client_open(&liar.client, 0) == OK);
    CHECK(client_channel_open(&channel, liar.client, argv[1]) == OK);
    CHECK(client_export_open(&export, liar.client, &channel, 1, 0, true, NULL) == OK);
    struct pollfd polls[2] = {{client_fd(liar.client), POLLIN, 0}, {api_fd(liar.api), POLLIN, 0}};
    for (;;) {
        (void)poll(polls, 2, -1);
        take_subdags();
        answer();
    }
}
