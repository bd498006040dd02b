/* Which member gets which credential. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "common/access/admitted.h"
#include "common/membership/member_access.h"

#define BARE "a-token-without-a-name"

enum { NEAR, FAR, OTHER, MEMBERS };

static struct committee_file file = {.committee.count = MEMBERS};
static const uint8_t seeds[MEMBERS + 1][KEY_SEED_BYTES] = {{1}, {2}, {3}, {4}};
static struct member_access got;

static int make_file(void **state)
{
    static const char *const hosts[] = {"127.0.0.1", "far.example", "other.example"};
    static const char *const names[] = {"near", "far", "other"};

    (void)state;
    for (size_t i = 0; i < MEMBERS; i++) {
        struct authority_entry *entry = &file.entries[i];

        memcpy(entry->name, names[i], strlen(names[i]));
        (void)address_of_host(&entry->exporter, hosts[i], 1);
        (void)address_of_host(&entry->transactions, hosts[i], 2);
        (void)address_of_host(&entry->http, hosts[i], 4);
        crypto_key_pair(&file.committee.members[i].network_key, &(struct secret_key){{0}},
                        seeds[i]);
    }
    return 0;
}

static struct client_access with_tokens(const char *text)
{
    char path[] = "/tmp/dsn-tokens-XXXXXX";
    struct client_access access;
    struct error_line error;
    const int fd = mkstemp(path);

    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(client_access_load(&access, false, "", "", path, &error), OK);
    (void)close(fd);
    (void)unlink(path);
    return access;
}

static const char *token_for(const struct client_access *access,
                             struct member_target target,
                             enum member_port port)
{
    target.file = &file;
    member_access_get(&got, access, &target, port);
    return got.token;
}

static void a_bare_token_goes_only_to_named_members(void **state)
{
    char url[] = "https://FAR.example:1";
    const struct config_list urls = {{url}, 1};
    struct client_access access = with_tokens(BARE "\n");

    (void)state;
    assert_string_equal(token_for(&access, (struct member_target){.member = NEAR}, MEMBER_STATUS),
                        BARE);
    assert_null(got.tls);
    assert_string_equal(token_for(&access, (struct member_target){.member = FAR}, MEMBER_STATUS),
                        "");
    for (authority_t i = 0; i < MEMBERS; i++) {
        assert_string_equal(
            token_for(&access, (struct member_target){.member = i, .urls = &urls}, MEMBER_STATUS),
            i == FAR ? BARE : "");
        assert_int_equal(got.tls != NULL, i == FAR);
    }
    const struct address own = file.entries[NEAR].transactions;
    file.entries[NEAR].transactions = file.entries[FAR].exporter;
    assert_string_equal(
        token_for(&access, (struct member_target){.member = NEAR, .urls = &urls}, MEMBER_STATUS),
        "");
    file.entries[NEAR].transactions = own;
    (void)address_of_host(&file.entries[FAR].http, "elsewhere.example", 4);
    assert_string_equal(
        token_for(&access, (struct member_target){.member = FAR, .urls = &urls}, MEMBER_STATUS),
        "");
    client_access_clear(&access);
}

static void a_line_is_for_its_appointed_member(void **state)
{
    struct client_access access =
        with_tokens("far the-token-of-far-0\r\n# all others\n* the-token-of-the-rest");

    (void)state;
    assert_string_equal(token_for(&access, (struct member_target){.member = FAR}, MEMBER_EXPORT),
                        "the-token-of-far-0");
    assert_non_null(got.tls);
    assert_string_equal(token_for(&access, (struct member_target){.member = OTHER}, MEMBER_EXPORT),
                        "the-token-of-the-rest");
    assert_string_equal(token_for(&access,
                                  (struct member_target){.member = FAR, .is_elected = true},
                                  MEMBER_EXPORT),
                        "");
    client_access_clear(&access);
}

static bool is_admitted(authority_t member, const struct public_key *key, const char *token)
{
    struct token_table *table = token_table_new();
    char header[sizeof "Bearer " + TOKEN_BYTES_MAX];

    admitted_add_reader(table, seeds[member], key);
    (void)snprintf(header, sizeof header, "Bearer %s", token);
    const enum token_answer answer =
        token_table_judge(table, TOKEN_READ, (struct bytes){(uint8_t *)header, strlen(header)});
    token_table_free(table);
    return answer == TOKEN_GOOD;
}

static void a_keys_token_works_at_one_member(void **state)
{
    struct client_access access = {.has_key = true, .seed = {4}};

    (void)state;
    crypto_key_pair(&access.key, &(struct secret_key){{0}}, access.seed);
    for (authority_t to = 0; to < MEMBERS; to++) {
        (void)token_for(&access, (struct member_target){.member = to, .is_elected = to == OTHER},
                        MEMBER_STATUS);
        assert_ptr_equal(got.tls, &got.pin);
        assert_int_equal(got.address.port, 1);
        for (authority_t at = 0; at < MEMBERS; at++)
            assert_int_equal(is_admitted(at, &access.key, got.token), at == to);
    }
}

/* Members admit each other, so one must not be able to send back what it was shown. */
static void a_token_has_a_direction(void **state)
{
    const struct member *members = file.committee.members;
    char token[ADMITTED_TOKEN_BYTES];

    (void)state;
    assert_true(admitted_token(token, seeds[NEAR], &members[FAR].network_key));
    assert_true(is_admitted(FAR, &members[NEAR].network_key, token));
    assert_false(is_admitted(NEAR, &members[FAR].network_key, token));
}

static void a_key_of_small_order_is_refused(void **state)
{
    static const char line[] =
        "a 0100000000000000000000000000000000000000000000000000000000000000 read";
    struct error_line error;

    (void)state;
    assert_int_equal(
        admitted_check("file", (struct bytes){(const uint8_t *)line, sizeof line - 1}, &error),
        ERR_MALFORMED);
    assert_int_equal(admitted_check("file", (struct bytes){(const uint8_t *)line, 0}, &error), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bare_token_goes_only_to_named_members),
        cmocka_unit_test(a_line_is_for_its_appointed_member),
        cmocka_unit_test(a_keys_token_works_at_one_member),
        cmocka_unit_test(a_token_has_a_direction),
        cmocka_unit_test(a_key_of_small_order_is_refused),
    };

    return cmocka_run_group_tests(tests, make_file, NULL);
}
