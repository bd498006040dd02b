/* A program of somebody else's, as far as libdsn goes, for the tests of it:
 *
 *   libdsn_probe COMMITTEE follow AFTER URLS       every pre-block: "INDEX DIGEST", then " HEX" of each transaction;
 *                                                  in a second without one: "- RESULT TEXT". With one more word,
 *                                                  it trusts retired keys
 *   libdsn_probe COMMITTEE submit PREFIX URLS MS   PREFIX-0, PREFIX-1, .. one after the other: "TEXT RESULT PREBLOCK
 *                                                  POSITION HASH LINE"; URLs of pre-blocks may follow
 *
 * Until it is killed, or a stream has ended. PROBE_NAMESPACE in the environment selects a namespace, and
 * PROBE_ONCE ends it after one submission. With PROBE_SAME it submits PREFIX-0 until that has two receipts.
 * PROBE_KEY names a client key. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clients/c/dsn.h"

static void print_hex(const uint8_t *data, size_t len)
{
    for (size_t i = 0; i < len; i++)
        printf("%02x", data[i]);
}

static int follow(struct dsn *dsn, uint64_t after, bool trusts)
{
    struct dsn_stream *stream;
    struct dsn_preblock preblock;
    struct dsn_transaction transaction;
    struct dsn_error error;
    enum dsn_result result = dsn_follow(&stream, dsn, after, &error);

    if (result == DSN_OK && trusts) dsn_trust_retired_keys(stream);
    while (result == DSN_OK || result == DSN_TIMEOUT) {
        result = dsn_next(stream, &preblock, 1000, &error);
        if (result == DSN_OK) {
            printf("%" PRIu64 " ", preblock.index);
            print_hex(preblock.digest, sizeof preblock.digest);
            while (dsn_next_transaction(stream, &transaction)) {
                printf(" ");
                print_hex(transaction.data, transaction.len);
            }
            printf("\n");
        } else {
            printf("- %d %s\n", result, error.text);
        }
    }
    printf("oldest %" PRIu64 "\n", dsn_oldest(stream));
    dsn_stream_close(stream);
    return 0;
}

static int submit(struct dsn *dsn, const char *prefix, uint32_t timeout_ms)
{
    const bool is_same = getenv("PROBE_SAME") != NULL;

    for (uint32_t number = 0, receipts = 0; !ferror(stdout); number += !is_same) {
        struct dsn_receipt receipt = {0};
        struct dsn_error error = {""};
        char text[64];
        const int len = snprintf(text, sizeof text, "%s-%u", prefix, number);
        const enum dsn_result result =
            dsn_submit(dsn, &receipt, text, (size_t)len, DSN_COMMITTED, timeout_ms, &error);

        printf("%s %d %" PRIu64 " %" PRIu32 " ", text, result, receipt.preblock, receipt.position);
        print_hex(receipt.hash, sizeof receipt.hash);
        printf(" %s", result == DSN_OK ? "" : error.text);
        if (result == DSN_BUSY) printf(" retry_after_ms=%" PRIu32, dsn_retry_after_ms(dsn));
        printf("\n");
        if (getenv("PROBE_ONCE") != NULL) break;
        receipts += result == DSN_OK;
        if (is_same && receipts == 2) break;
    }
    return 0;
}

int main(int argc, char **argv)
{
    if (argc < 5) return 2;
    const bool follows = strcmp(argv[2], "follow") == 0;
    struct dsn_options options = {.committee_file = argv[1]};
    struct dsn *dsn;
    struct dsn_error error;

    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    *(follows ? &options.preblock_urls : &options.transaction_urls) = argv[4];
    if (argc > 6) options.preblock_urls = argv[6];
    const char *ns = getenv("PROBE_NAMESPACE"), *key = getenv("PROBE_KEY");
    const enum dsn_result opened =
        key != NULL  ? dsn_open_with_key(&dsn, &options, 0, key, &error)
        : ns == NULL ? dsn_open(&dsn, &options, &error)
                     : dsn_open_namespace(&dsn, &options, (uint32_t)strtoul(ns, NULL, 10), &error);
    if (opened != DSN_OK) {
        fprintf(stderr, "%s\n", error.text);
        return 1;
    }
    const int code = follows ? follow(dsn, strtoull(argv[3], NULL, 10), argc > 5)
                             : submit(dsn, argv[3], (uint32_t)strtoul(argv[5], NULL, 10));
    dsn_close(dsn);
    return code;
}
