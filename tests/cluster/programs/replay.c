/* A server that sends what a test has prepared: replay LISTEN NAMESPACE FILE. The items of the saved stream in FILE stand for
 * pre-blocks 1, 2, 3 and so on, whatever they say. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "consensus/api/api.h"

#define ITEMS_MAX 1000u

static uint32_t read_items(struct buffer **ret, const char *path)
{
    FILE *file = fopen(path, "rb");
    uint8_t prefix[4];
    uint32_t count = 0;

    CHECK(file != NULL);
    while (count < ITEMS_MAX && fread(prefix, sizeof prefix, 1, file) == 1) {
        struct reader reader = reader_make(prefix, sizeof prefix);
        const uint32_t len = reader_u32(&reader);
        struct buffer *item = buffer_new(len);

        item->begin = 0;
        item->len = len;
        CHECK(fread(item->data, len, 1, file) == 1);
        ret[count++] = item;
    }
    (void)fclose(file);
    return count;
}

int main(int argc, char **argv)
{
    static struct buffer *items[ITEMS_MAX];
    struct api_options options = api_options_default();
    struct api *api;

    CHECK(argc == 4);
    const namespace_t ns = (namespace_t)strtoul(argv[2], NULL, 10);
    const uint64_t last = tagged(ns, read_items(items, argv[3]));
    options.export_address = argv[1];
    CHECK(api_open(&api, &options) == OK);
    api_set_namespaces(api, ns, ns);
    api_post_tip(api, tagged(ns, 1), last, last);
    api_set_serving(api, true);
    for (;;) {
        struct api_request *request;

        (void)poll(&(struct pollfd){api_fd(api), POLLIN, 0}, 1, -1);
        api_drain_fd(api);
        while ((request = api_take(api)) != NULL) {
            if (request->kind == API_REQUEST_WANT)
                api_post_item(api, request->index, request->certified,
                              items[tagged_number(request->index) - 1]);
            api_request_free(request);
        }
    }
}
