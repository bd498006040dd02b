/* Goal: an entry keeps its bytes, its signature covers all of it, and only a public address passes. The addresses are
 * only compared: nothing here opens a socket. */
#include "tests/unit/common/election/golden.h"

#include <sodium/crypto_core_ed25519.h>

static struct error_line error;

static void the_golden_entry_is_read(void **state)
{
    const struct election_terms terms = sample_terms(3);
    struct reader reader = golden_read("entry");
    struct election_entry entry;
    struct authority_entry member;

    (void)state;
    assert_int_equal(reader.left, ENTRY_BYTES);
    entry_decode(&entry, &reader, &sample_entry(8)->key);
    assert_true(reader_done(&reader));
    assert_true(entry_is_signed(&entry, &terms));
    assert_int_equal(entry_check(&entry, &terms, &error), OK);

    entry_describe(&member, &entry);
    assert_string_equal(member.http.host, "11.0.0.8");
    assert_true(member.primary.port == 2080 && member.exporter.port == 2081 &&
                member.transactions.port == 2082);
    assert_true(member.worker.port == 2083 && member.http.port == 2084 && !member.has_offline_key);
    entry_describe(&member, sample_entry(27));
    assert_string_equal(member.primary.host, "2a00:0:0:0:0:0:0:1b");
}

static void the_signature_covers_every_byte_the_key_and_the_contract(void **state)
{
    struct election_terms terms = sample_terms(3);
    struct election_entry entry;
    uint8_t bytes[ENTRY_BYTES];

    (void)state;
    for (size_t i = 0; i < ENTRY_BYTES; i++) {
        entry_encode(&(struct writer){bytes, 0, sizeof bytes, false}, sample_entry(8));
        bytes[i] ^= 1;
        entry_decode(&entry, &(struct reader){bytes, sizeof bytes, false}, &sample_entry(8)->key);
        assert_false(entry_is_signed(&entry, &terms));
    }
    entry = *sample_entry(8);
    entry.key = sample_entry(9)->key;
    assert_false(entry_is_signed(&entry, &terms));
    terms.contract[19]++;
    assert_false(entry_is_signed(sample_entry(8), &terms));
}

static bool passes(const char *host, uint16_t port, bool is_local)
{
    struct election_terms terms = sample_terms(3);
    struct election_entry entry = *sample_entry(8);
    struct address address;

    terms.is_local = is_local;
    assert_true(address_of_host(&address, host, port));
    assert_true(entry_set_address(&entry, &address));
    return entry_check(&entry, &terms, &error) == OK;
}

/* `hosts` are separated by spaces. */
static void assert_hosts(const char *hosts, bool is_public, bool is_local)
{
    char host[64];

    for (int len; sscanf(hosts, "%63s%n", host, &len) == 1; hosts += len)
        if (passes(host, 2000, false) != is_public || passes(host, 2000, true) != is_local)
            fail_msg("%s", host);
}

static void the_neighbours_of_each_refused_range_pass(void **state)
{
    (void)state;
    assert_hosts(
        "1.0.0.0 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 126.255.255.255 128.0.0.0 "
        "168.63.129.15 168.63.129.17 169.253.255.255 169.255.0.0 172.15.255.255 172.32.0.0 "
        "191.255.255.255 192.0.1.0 192.0.3.0 192.88.98.255 192.88.100.0 192.167.255.255 "
        "192.169.0.0 "
        "198.17.255.255 198.20.0.0 198.51.99.255 198.51.101.0 203.0.112.255 203.0.114.0 "
        "223.255.255.255 "
        "::ffff:11.0.0.1 2000:: 2001:200:: 2001:db7:ffff:: 2001:db9:: 2003:: 3fff:1000:: "
        "2a00::1:5efe:a00:1",
        true, true);
}

static void private_addresses_pass_only_under_local_terms(void **state)
{
    (void)state;
    assert_hosts(
        "10.0.0.0 10.255.255.255 127.0.0.1 127.255.255.255 172.16.0.0 172.31.255.255 192.168.0.0 "
        "192.168.255.255 ::1 ::ffff:10.0.0.1 ::ffff:7f00:1",
        false, true);
}

static void special_addresses_never_pass(void **state)
{
    (void)state;
    assert_hosts(
        "0.0.0.0 0.255.255.255 100.64.0.0 100.127.255.255 168.63.129.16 169.254.0.0 "
        "169.254.255.255 "
        "192.0.0.0 192.0.0.255 192.0.2.0 192.0.2.255 192.88.99.0 192.88.99.255 198.18.0.0 "
        "198.19.255.255 "
        "198.51.100.0 198.51.100.255 203.0.113.0 203.0.113.255 224.0.0.0 240.0.0.0 255.255.255.255 "
        ":: ::2 100:: 1fff:ffff:: 2001:1ff:ffff:: 2001:db8:: 2001:db8:ffff:: 3fff:: 3fff:fff:: "
        "4000:: "
        "fc00:: fd00::1 fe80::1 fec0::1 ff02::1",
        false, false);
    assert_string_equal(error.text,
                        "entry: address ff02:0:0:0:0:0:0:1: expected a public, private or "
                        "loopback unicast address");
}

/* Mapped, compatible, translated, NAT64, 6to4, Teredo and ISATAP. */
static void no_form_of_ipv6_hides_an_ipv4_address(void **state)
{
    (void)state;
    assert_hosts(
        "::ffff:169.254.0.1 ::10.0.0.1 ::ffff:0:10.0.0.1 64:ff9b::10.0.0.1 64:ff9b:1::10.0.0.1 "
        "2002:a00:1:: 2001:0:b00:1::f5ff:fffe 2a00::5efe:10.0.0.1 2a00::200:5efe:10.0.0.1",
        false, false);
}

static void a_host_name_is_no_address(void **state)
{
    static const struct address names[] = {
        {"localhost", 2000}, {"example.org", 2000}, {"0x7f.1", 2000}, {"2a00::1%1", 2000}};
    struct election_entry entry;

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        assert_false(entry_set_address(&entry, &names[i]));
}

static void five_ports_must_fit_above_the_system_ports(void **state)
{
    (void)state;
    assert_false(passes("11.0.0.1", 1023, true));
    assert_true(passes("11.0.0.1", 1024, false));
    assert_true(passes("11.0.0.1", 65531, false));
    assert_false(passes("11.0.0.1", 65532, true));
}

/* A key with a component of small order can make valid signatures, but a committee file with it cannot be read. */
static void keys_that_no_committee_file_takes_are_refused(void **state)
{
    const struct election_terms terms = sample_terms(3);
    const uint8_t order_four[32] = {0};
    struct election_entry entry;
    struct public_key *keys[] = {&entry.key, &entry.network_key};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        entry = *sample_entry(8);
        assert_int_equal(crypto_core_ed25519_add(keys[i]->bytes, keys[i]->bytes, order_four), 0);
        assert_int_equal(entry_check(&entry, &terms, &error), ERR_CONFIG);
    }
    entry.network_key = entry.key;
    assert_int_equal(entry_check(&entry, &terms, &error), ERR_CONFIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_golden_entry_is_read),
        cmocka_unit_test(the_signature_covers_every_byte_the_key_and_the_contract),
        cmocka_unit_test(the_neighbours_of_each_refused_range_pass),
        cmocka_unit_test(private_addresses_pass_only_under_local_terms),
        cmocka_unit_test(special_addresses_never_pass),
        cmocka_unit_test(no_form_of_ipv6_hides_an_ipv4_address),
        cmocka_unit_test(a_host_name_is_no_address),
        cmocka_unit_test(five_ports_must_fit_above_the_system_ports),
        cmocka_unit_test(keys_that_no_committee_file_takes_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
