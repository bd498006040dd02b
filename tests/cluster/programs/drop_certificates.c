/* drop_certificates COMMITTEE DATA_DIR AFTER BEFORE: deletes the pre-block certificates between two indexes from a store of the
 * first epoch that is not in use. A member that attests sparsely leaves the same gap. */
#include <stdio.h>
#include <stdlib.h>

#include "common/config/config.h"
#include "common/membership/membership.h"
#include "consensus/store/storage.h"

int main(int argc, char **argv)
{
    static struct network network; /* large */
    struct error_line error;
    struct store *store;

    CHECK(argc == 5);
    const struct store_options options = {
        .directory = argv[2], .committee = &network.first.committee, .of_anybody = true};
    if (network_load(&network, argv[1], &error) != OK ||
        store_open(&store, error.text, &options) != OK) {
        fprintf(stderr, "drop_certificates: %s\n", error.text);
        return EXIT_FAILURE;
    }
    struct store_batch *batch = store_batch_new();
    for (uint64_t index = strtoull(argv[3], NULL, 10) + 1; index < strtoull(argv[4], NULL, 10);
         index++) {
        uint8_t key[CORE_KEY_BYTES_MAX];

        store_batch_delete(batch, TABLE_PREBLOCK_CERTIFICATES,
                           (struct bytes){key, key_of_number(key, index)});
    }
    CHECK(store_commit(store, &batch, 1) == OK);
    store_batch_free(batch);
    store_close(store);
    network_close(&network);
    return EXIT_SUCCESS;
}
