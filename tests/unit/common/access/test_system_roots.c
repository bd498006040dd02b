/* Goal: without --tls-ca, HTTPS and gRPC trust what the system's curl trusts, and nothing more. Method: a real server of each
 * kind with a self-signed certificate, which the variables of curl lead to or not. */
#include <event2/event.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/directory.h"
#include "common/http/http.h"
#include "tests/unit/common/access/pki.h"
#include "tests/unit/consensus/api/api_world.h"
#include "tests/unit/unit.h"

static struct pki_folder pki;
static struct tls_identity *identity; /* of both servers: certificate 0 */
static struct tls_holder *holder;
static struct http_server *server;
static struct world world;
static const struct tls_roots system_roots = {NULL};

static int bundles_parsed;
static bool is_rerooted; /* HTTPS then takes the working directory for the root directory */

int load_file(X509_STORE *store, const char *file) __asm__("__real_X509_STORE_load_file");
int count_and_load(X509_STORE *store, const char *file) __asm__("__wrap_X509_STORE_load_file");
int load_path(X509_STORE *store, const char *path) __asm__("__real_X509_STORE_load_path");
int reroot_and_load(X509_STORE *store, const char *path) __asm__("__wrap_X509_STORE_load_path");

int count_and_load(X509_STORE *store, const char *file)
{
    bundles_parsed++;
    return load_file(store, file + (is_rerooted && file[0] == '/'));
}

int reroot_and_load(X509_STORE *store, const char *path)
{
    return load_path(store, path + (is_rerooted && path[0] == '/'));
}

/* The working directory is pki.path, so certificate N is N.pem. */
static void link_by_hash(const char *directory, int number)
{
    FILE *file = fopen(pki.certificate[number], "re");
    char name[64];

    assert_non_null(file);
    X509 *certificate = PEM_read_X509(file, NULL, NULL, NULL);
    snprintf(name, sizeof name, "%s/%08lx.0", directory, X509_subject_name_hash(certificate));
    X509_free(certificate);
    fclose(file);
    assert_true(directory_make(directory, 0700));
    assert_int_equal(symlink(pki.certificate[number], name), 0);
}

static int clear_variables(void **state)
{
    (void)state;
    return unsetenv("CURL_CA_BUNDLE") | unsetenv("SSL_CERT_FILE") | unsetenv("SSL_CERT_DIR") |
           unsetenv("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH") | unsetenv("GRPC_SYSTEM_SSL_ROOTS_DIR");
}

static void on_done(void *context, const struct http_response *response)
{
    *(int *)context = response->code;
}

/* A POST, which has a connection of its own. */
static bool https_connects(const struct tls_roots *roots)
{
    struct event_base *base = event_base_new();
    int code = 0;

    http_call_start(base, &(struct http_call_options){
                              .url = {.host = "127.0.0.1", .port = http_server_port(server)},
                              .tls = roots,
                              .method = "POST",
                              .path = "/",
                              .timeout_ms = PATIENCE_MS,
                              .response_bytes_max = 1000,
                              .on_done = on_done,
                              .context = &code,
                          });
    event_base_dispatch(base);
    event_base_free(base);
    return code != 0;
}

static bool grpc_connects(const struct tls_roots *roots)
{
    change_client(&world, "https", roots, NULL);
    submit(&world, CLIENT_LEVEL_PLAIN, "hello");
    struct client_event *event = next_event(&world);
    const bool connects = event->code == CLIENT_OK;

    client_event_free(world.client, event);
    return connects;
}

static void both_follow_the_variables_of_curl(void **state)
{
    static const struct {
        const char *curl_bundle, *file, *directories, *grpc_bundle;
        bool connects;
    } cases[] = {
        {"", "", "", "", false},
        {"0.pem", "", "", "", true},
        {"", "0.pem", "", "", true},
        {"", "", "hashed", "", true},
        {"", "", "missing:hashed", "", true},
        {"", "0.pem", "other", "", true},
        {"", "missing", "hashed", "", true},
        {"0.pem", "1.pem", "other", "", true},
        {"", "0.pem", "", "2.pem", true},
        {"1.pem", "0.pem", "hashed", "", false},
        {"", "1.pem", "other", "", false},
        {"", "missing", "missing", "", false},
        {"", "", ".", "", false}, /* 0.pem is there, but not under its hash */
    };

    (void)state;
    link_by_hash("hashed", 0);
    link_by_hash("other", 1);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        setenv("CURL_CA_BUNDLE", cases[i].curl_bundle, 1);
        setenv("SSL_CERT_FILE", cases[i].file, 1);
        setenv("SSL_CERT_DIR", cases[i].directories, 1);
        setenv("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", cases[i].grpc_bundle, 1);
        if (https_connects(&system_roots) != cases[i].connects) fail_msg("case %zu: HTTPS", i);
        if (grpc_connects(&system_roots) != cases[i].connects) fail_msg("case %zu: gRPC", i);
    }
}

static void given_roots_replace_those_of_the_system(void **state)
{
    struct tls_roots *given;
    struct error_line error;

    (void)state;
    setenv("SSL_CERT_FILE", "0.pem", 1);
    assert_int_equal(tls_roots_load(&given, "1.pem", &error), OK);
    assert_true(https_connects(&system_roots));
    assert_false(https_connects(given));
    assert_false(grpc_connects(given));
    tls_roots_free(given);
}

static void a_bundle_is_parsed_only_when_it_has_changed(void **state)
{
    (void)state;
    assert_int_equal(symlink("0.pem", "bundle"), 0);
    setenv("SSL_CERT_FILE", "bundle", 1);
    bundles_parsed = 0;
    for (int i = 0; i < 3; i++)
        assert_true(https_connects(&system_roots));
    assert_int_equal(bundles_parsed, 1);
    assert_int_equal(unlink("bundle") | symlink("1.pem", "bundle"), 0);
    assert_false(https_connects(&system_roots));
}

static void grpc_gets_no_text_if_it_finds_the_same(void **state)
{
    (void)state;
    assert_null(system_roots_for_grpc());
    link_by_hash("same", 0);
    setenv("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", "0.pem", 1);
    setenv("SSL_CERT_FILE", "0.pem", 1);
    setenv("SSL_CERT_DIR", "same", 1);
    assert_null(system_roots_for_grpc());
}

/* A variable that comes and goes makes the client load the files again. */
static bool https_connects_anew(void)
{
    setenv("SSL_CERT_FILE", "1.pem", 1);
    (void)https_connects(&system_roots);
    unsetenv("SSL_CERT_FILE");
    return https_connects(&system_roots);
}

static void the_files_of_each_distribution_are_found(void **state)
{
    static const char *const bundles[] = {"etc/ssl/certs/ca-certificates.crt",
                                          "etc/ssl/certs/ca-bundle.crt"};

    (void)state;
    is_rerooted = true;
    assert_true(directory_make("etc/ssl/certs", 0700));
    for (size_t i = 0; i < sizeof bundles / sizeof bundles[0]; i++) {
        assert_int_equal(symlink(pki.certificate[0], bundles[i]), 0);
        assert_true(https_connects_anew());
        assert_int_equal(unlink(bundles[i]), 0);
    }
    assert_false(https_connects_anew());
    link_by_hash("etc/ssl/certs", 0);
    assert_true(https_connects_anew());
    is_rerooted = false;
}

static void with_identity(struct api_options *options)
{
    options->access.tls = identity;
}

static int set_up(void **state)
{
    struct error_line error;

    (void)state;
    if (pki_folder_open(&pki) != 0 || chdir(pki.path) != 0) return -1;
    assert_int_equal(tls_identity_load(&identity, "0.pem", "0.key", &error), OK);
    holder = tls_holder_new(identity);
    assert_int_equal(http_server_open(&server, &(struct address){"127.0.0.1", 0},
                                      &(struct http_server_options){.tls = holder}, &error),
                     OK);
    world = open_world(with_identity);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    close_world(&world);
    http_server_close(server);
    tls_holder_free(holder);
    tls_identity_free(identity);
    unit_remove_tree(pki.path);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(both_follow_the_variables_of_curl, clear_variables),
        cmocka_unit_test_setup(given_roots_replace_those_of_the_system, clear_variables),
        cmocka_unit_test_setup(a_bundle_is_parsed_only_when_it_has_changed, clear_variables),
        cmocka_unit_test_setup(grpc_gets_no_text_if_it_finds_the_same, clear_variables),
        cmocka_unit_test_setup(the_files_of_each_distribution_are_found, clear_variables),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
