/* Goal: a key file is private, is never overwritten, and is refused when it is not exactly a key.
 * Method: real files in a fresh directory. */
#include "tests/unit/unit.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/key_file.h"
#include "common/config/text_file.h"

#define SOMEBODY 65534 /* a user who is not root */

static char directory[] = "/tmp/dsn-key-file-XXXXXX";
static char path[64];

static int set_up(void **state)
{
    (void)state;
    if (mkdtemp(directory) == NULL) return -1;
    snprintf(path, sizeof path, "%s/key", directory);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    return rmdir(directory);
}

static void write_file(const char *text, mode_t mode)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    close(fd);
}

static void a_key_is_written_privately_and_read_back(void **state)
{
    (void)state;
    uint8_t seed[KEY_SEED_BYTES];
    uint8_t other[KEY_SEED_BYTES];
    uint8_t back[KEY_SEED_BYTES];
    struct error_line error;
    struct stat stat_now;

    key_seed_random(seed);
    key_seed_random(other);
    assert_memory_not_equal(seed, other, sizeof seed);
    assert_int_equal(key_file_create(path, seed, &error), OK);
    assert_int_equal(stat(path, &stat_now), 0);
    assert_int_equal(stat_now.st_mode & 0777, 0600);
    assert_int_equal(stat_now.st_size, 65);

    assert_int_equal(key_file_create(path, other, &error), ERR_CONFLICT);
    assert_non_null(strstr(error.text, "never overwritten"));
    assert_int_equal(key_file_read(back, path, &error), OK);
    struct rlimit core;
    assert_int_equal(getrlimit(RLIMIT_CORE, &core), 0);
    assert_true(core.rlim_cur <= 1); /* no dump with the key in it */
    assert_memory_equal(back, seed, sizeof seed);
    unlink(path);
}

static void a_key_that_others_can_read_is_refused(void **state)
{
    (void)state;
    const mode_t modes[] = {0640, 0604, 0660, 0644, 0610};
    const char *good = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff\n";
    uint8_t seed[KEY_SEED_BYTES];
    struct error_line error;

    for (size_t i = 0; i < sizeof modes / sizeof modes[0]; i++) {
        write_file(good, modes[i]);
        if (geteuid() == 0) assert_int_equal(chown(path, SOMEBODY, (gid_t)-1), 0);
        assert_int_equal(key_file_read(seed, path, &error), ERR_CONFIG);
        assert_non_null(strstr(error.text, "others"));
        assert_null(strstr(error.text, "0011"));
        unlink(path);
    }
    write_file(good, 0400);
    assert_int_equal(key_file_read(seed, path, &error), OK);
    unlink(path);
}

/* As Kubernetes and Debian's ssl-cert hand secrets to a service that does not run as root. */
static void a_key_of_root_that_the_group_can_read_is_taken(void **state)
{
    const mode_t good[] = {0440, 0640, 0600};
    const mode_t bad[] = {0644, 0444, 0660, 0641, 0650};
    struct error_line error;

    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        const struct stat of_root = {.st_uid = 0, .st_mode = good[i]};
        assert_int_equal(secret_file_check(&error, path, &of_root), OK);
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        const struct stat of_root = {.st_uid = 0, .st_mode = bad[i]};
        assert_int_equal(secret_file_check(&error, path, &of_root), ERR_CONFIG);
        assert_non_null(strstr(error.text, "others"));
    }
}

static void anything_but_a_key_is_refused(void **state)
{
    (void)state;
    const char *const texts[] = {
        "",
        "00112233445566778899aabbccddeeff00112233445566778899aabbccddeef\n",
        "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff0\n",
        "00112233445566778899aabbccddeeff00112233445566778899aabbccddeefg\n",
        " 0112233445566778899aabbccddeeff00112233445566778899aabbccddeeff",
    };
    uint8_t seed[KEY_SEED_BYTES] = {7};
    struct error_line error;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        write_file(texts[i], 0600);
        assert_int_equal(key_file_read(seed, path, &error), ERR_MALFORMED);
        assert_non_null(strstr(error.text, path));
        assert_int_equal(seed[0], 7);
    }
    unlink(path);
    assert_int_equal(key_file_read(seed, path, &error), ERR_IO);
    assert_int_equal(key_file_read(seed, directory, &error), ERR_CONFIG);
}

#define KEY "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

static void a_key_is_read_as_editors_save_it(void **state)
{
    (void)state;
    const char *const texts[] = {
        KEY,
        KEY "\r\n",
        KEY "\r",
        KEY " \n",
        KEY "\n\n",
        "\n\t" KEY,
        "0x" KEY "\n",
        "\xef\xbb\xbf" KEY "\r\n",
        KEY "\xc2\xa0\n",
        "# Z\xc3\xbcrich\n" KEY "\n",
    };
    struct error_line error;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        uint8_t seed[KEY_SEED_BYTES] = {7};

        write_file(texts[i], 0600);
        if (key_file_read(seed, path, &error) != OK) fail_msg("%zu: %s", i, error.text);
        for (size_t at = 0; at < sizeof seed; at++)
            assert_int_equal(seed[at], at % 16 * 0x11);
    }
    unlink(path);
}

static void a_refusal_names_the_cause_and_not_the_secret(void **state)
{
    (void)state;
    const char *const cases[][2] = {
        {"\xff\xfe" KEY, "UTF-16"},
        {KEY "\n" KEY "\n", "more text follows"},
        {KEY "00\n", "too many"},
        {"00112233\n", "too few"},
        {"\n", "holds no key"},
        {"A0011iM0RVZneImaq7zN3u/wARIjNEVWZ3iJmqu8zd4=\n", "Narwhal-based"},
        {"-----BEGIN PUBLIC KEY-----\n", "PEM"},
    };
    uint8_t seed[KEY_SEED_BYTES];
    struct error_line error;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        write_file(cases[i][0], 0600);
        assert_int_equal(key_file_read(seed, path, &error), ERR_MALFORMED);
        if (strstr(error.text, cases[i][1]) == NULL) fail_msg("%s", error.text);
        assert_null(strstr(error.text + strlen(path), "0011"));
    }
    unlink(path);
}

/* Each name has the key once, so the directory's order does not matter. */
static void an_interrupted_rekey_does_not_hide_the_key(void **state)
{
    (void)state;
    char names[3][96], found[96];
    uint8_t seed[KEY_SEED_BYTES] = {1};
    struct error_line error;

    for (uint8_t whole = 0; whole < 3; whole++) {
        for (uint8_t i = 0; i < 3; i++) {
            key_file_beside(names[i], sizeof names[i], path, &(struct public_key){{i}});
            assert_int_equal(key_file_create(names[i], seed, &error), OK);
            if (i != whole) assert_int_equal(truncate(names[i], 20 * i), 0);
        }
        assert_string_equal(key_file_or_heir(found, sizeof found, path), names[whole]);
        for (uint8_t i = 0; i < 3; i++)
            unlink(names[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_is_written_privately_and_read_back),
        cmocka_unit_test(a_key_that_others_can_read_is_refused),
        cmocka_unit_test(a_key_of_root_that_the_group_can_read_is_taken),
        cmocka_unit_test(anything_but_a_key_is_refused),
        cmocka_unit_test(a_key_is_read_as_editors_save_it),
        cmocka_unit_test(a_refusal_names_the_cause_and_not_the_secret),
        cmocka_unit_test(an_interrupted_rekey_does_not_hide_the_key),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
