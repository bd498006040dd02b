/* What libdsn says to wrong arguments, and that it waits no longer than it was told: servers that are not there, that
 * say nothing, and that speak of something else. What it does with a network is in the cluster tests. */
#include <arpa/inet.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "clients/c/dsn.h"
#include "common/config/config.h"
#include "common/membership/membership.h"
#include "tests/unit/proto/verify_world.h"
#include "tests/unit/unit.h"

static char committee_path[] = "/tmp/test_libdsn.XXXXXX";

/* A port that takes connections and never says a word. */
struct mute {
    int fd;
    char url[64];
};

static struct mute open_mute(void)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t len = sizeof address;
    struct mute mute = {.fd = socket(AF_INET, SOCK_STREAM, 0)};

    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(bind(mute.fd, (struct sockaddr *)&address, len), 0);
    assert_int_equal(listen(mute.fd, 16), 0);
    assert_int_equal(getsockname(mute.fd, (struct sockaddr *)&address, &len), 0);
    (void)snprintf(mute.url, sizeof mute.url, "http://127.0.0.1:%u", ntohs(address.sin_port));
    return mute;
}

static double now_s(void)
{
    struct timespec now;

    assert_int_equal(clock_gettime(CLOCK_MONOTONIC, &now), 0);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static struct dsn *open_client(const char *urls)
{
    const struct dsn_options options = {
        .committee_file = committee_path, .preblock_urls = urls, .transaction_urls = urls};
    struct dsn *dsn;
    struct dsn_error error = {""};

    if (dsn_open(&dsn, &options, &error) != DSN_OK) fail_msg("dsn_open: %s", error.text);
    return dsn;
}

/* ---- arguments ------------------------------------------------------------------------------- */

static void refuse_options(const struct dsn_options *options, const char *part)
{
    struct dsn *dsn = (struct dsn *)1;
    struct dsn_error error = {""};

    assert_int_equal(dsn_open(&dsn, options, &error), DSN_INVALID);
    if (strstr(error.text, part) == NULL) fail_msg("'%s' does not say '%s'", error.text, part);
    assert_ptr_equal(dsn, (struct dsn *)1);
    assert_int_equal(dsn_open(&dsn, options, NULL), DSN_INVALID);
}

static void wrong_options_are_named(void **state)
{
    (void)state;
    refuse_options(&(struct dsn_options){0}, "committee_file");
    refuse_options(&(struct dsn_options){.committee_file = "/nowhere/committee.json"},
                   "/nowhere/committee.json");
    refuse_options(&(struct dsn_options){.committee_file = "/dev/null"}, "/dev/null");
    refuse_options(&(struct dsn_options){.committee_file = committee_path,
                                         .transaction_urls = "http://a:1, ftp://b"},
                   "ftp://b");
    refuse_options(
        &(struct dsn_options){.committee_file = committee_path, .preblock_urls = "nonsense"},
        "nonsense: expected");
    refuse_options(
        &(struct dsn_options){.committee_file = committee_path, .token_file = "/nowhere/token"},
        "/nowhere/token");
    refuse_options(
        &(struct dsn_options){.committee_file = committee_path, .ca_file = "/nowhere/ca"},
        "/nowhere/ca");
    refuse_options(&(struct dsn_options){.committee_file = committee_path,
                                         .preblock_urls = "a:1,a:1,a:1,a:1,a:1,a:1,a:1,a:1,a:1,a:1,"
                                                          "a:1,a:1,a:1,a:1,a:1,a:1,a:1"},
                   "more than 16");
}

static void wrong_transactions_are_refused_at_once(void **state)
{
    static const uint8_t large[262145];
    struct dsn *dsn = open_client("http://127.0.0.1:1");
    struct dsn_receipt receipt;
    struct dsn_error error;

    (void)state;
    assert_int_equal(dsn_submit(dsn, &receipt, "", 0, DSN_COMMITTED, 1000, &error), DSN_INVALID);
    assert_non_null(strstr(error.text, "0 bytes"));
    assert_int_equal(dsn_submit(dsn, &receipt, large, sizeof large, DSN_COMMITTED, 1000, &error),
                     DSN_INVALID);
    assert_non_null(strstr(error.text, "262145"));
    assert_int_equal(dsn_submit(dsn, &receipt, "x", 1, (enum dsn_level)4, 1000, &error),
                     DSN_INVALID);
    assert_non_null(strstr(error.text, "level 4"));
    assert_int_equal(dsn_submit(dsn, &receipt, "x", 1, DSN_COMMITTED, 0, &error), DSN_INVALID);
    assert_non_null(strstr(error.text, "0 ms"));
    dsn_close(dsn);
}

static void null_is_closed(void **state)
{
    (void)state;
    dsn_stream_close(NULL);
    dsn_close(NULL);
}

/* ---- servers --------------------------------------------------------------------------------- */

/* At least as long as told; the upper bound is for a hang, on any machine. */
static void check_took(double begun, double seconds)
{
    const double took = now_s() - begun;

    assert_true(took >= seconds);
    assert_true(took < seconds + 20);
}

static void nobody_there_is_unreachable(void **state)
{
    struct dsn *dsn = open_client("http://127.0.0.1:1,http://127.0.0.1:2");
    struct dsn_receipt receipt;
    struct dsn_error error;

    (void)state;
    assert_int_equal(dsn_submit(dsn, &receipt, "x", 1, DSN_COMMITTED, 60000, &error),
                     DSN_UNREACHABLE);
    assert_non_null(strstr(error.text, "http://127.0.0.1:2: UNAVAILABLE: "));
    dsn_close(dsn);
}

static void a_mute_server_costs_the_timeout(void **state)
{
    const struct mute mute = open_mute();
    struct dsn *dsn = open_client(mute.url);
    struct dsn_stream *stream;
    struct dsn_receipt receipt;
    struct dsn_preblock preblock;
    struct dsn_error error;
    double begun = now_s();

    (void)state;
    /* Nothing was said, so nothing was sent. */
    assert_int_equal(dsn_submit(dsn, &receipt, "x", 1, DSN_COMMITTED, 300, &error),
                     DSN_UNREACHABLE);
    check_took(begun, 0.3);
    assert_int_equal(dsn_follow(&stream, dsn, 5, &error), DSN_OK);
    begun = now_s();
    assert_int_equal(dsn_next(stream, &preblock, 300, &error), DSN_TIMEOUT);
    check_took(begun, 0.3);
    assert_non_null(strstr(error.text, "no pre-block 6 within 300 ms"));
    begun = now_s();
    assert_int_equal(dsn_next(stream, &preblock, 0, NULL), DSN_TIMEOUT);
    check_took(begun, 0);
    struct dsn_position position;
    dsn_get_position(&position, stream);
    assert_int_equal(position.index, 5);
    dsn_stream_close(stream);
    assert_int_equal(dsn_resume(&stream, dsn, &position, &error), DSN_OK);
    dsn_stream_close(stream);
    position.chain[0] ^= 1;
    assert_int_equal(dsn_resume(&stream, dsn, &position, &error), DSN_WRONG_CHAIN);
    dsn_close(dsn);
    close(mute.fd);
}

static void the_hash_is_blake2b_256(void **state)
{
    uint8_t hash[DSN_HASH_BYTES];
    char hex[2 * DSN_HASH_BYTES + 1];

    (void)state;
    dsn_hash(hash, "abc", 3);
    for (size_t i = 0; i < sizeof hash; i++)
        (void)snprintf(hex + 2 * i, 3, "%02x", hash[i]);
    assert_string_equal(hex, "bddd813c634239723171ef3fee98579b94964e3bb1cb3e427262c8c068d52319");
}

/* ---- a committee of which nobody runs -------------------------------------------------------- */

static int write_committee(void **state)
{
    struct committee_file *file = calloc(1, sizeof *file);
    struct error_line error;
    const int fd = mkstemp(committee_path);

    (void)state;
    assert_non_null(file);
    assert_true(fd >= 0);
    close(fd);
    file->committee = *verify_world_committee();
    for (uint32_t i = 0; i < file->committee.count; i++) {
        struct authority_entry *entry = &file->entries[i];
        const struct address address = {.host = "127.0.0.1", .port = 1};
        (void)snprintf(entry->name, sizeof entry->name, "node-%u", i + 1);
        entry->primary = entry->exporter = entry->transactions = entry->worker = entry->http =
            address;
    }
    if (committee_file_save(file, committee_path, &error) != OK) fail_msg("%s", error.text);
    free(file);
    return 0;
}

static int remove_committee(void **state)
{
    (void)state;
    return unlink(committee_path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wrong_options_are_named),
        cmocka_unit_test(wrong_transactions_are_refused_at_once),
        cmocka_unit_test(null_is_closed),
        cmocka_unit_test(nobody_there_is_unreachable),
        cmocka_unit_test(a_mute_server_costs_the_timeout),
        cmocka_unit_test(the_hash_is_blake2b_256),
    };
    return cmocka_run_group_tests(tests, write_committee, remove_committee);
}
