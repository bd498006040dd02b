#include "common/http/trust_store.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/access/access.h"
#include "common/log.h"

static struct {
    pthread_mutex_t lock;
    X509_STORE *store; /* NULL: none yet */
    char *version;     /* of its files */
} shared = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* On a system without a bundle, libcurl's own serves. Its path may be of the build machine, where another user of this one
 * could have put a file. */
static void add_bundle_of_libcurl(struct system_roots *roots)
{
    CURL *easy = curl_easy_init();
    const char *path = NULL;
    struct stat found;

    CHECK(easy != NULL);
    curl_easy_getinfo(easy, CURLINFO_CAINFO, &path);
    if (path != NULL && lstat(path, &found) == 0 &&
        (found.st_uid == 0 || found.st_uid == geteuid()))
        (void)snprintf(roots->bundle, sizeof roots->bundle, "%s", path);
    curl_easy_cleanup(easy);
}

static void find_roots(struct system_roots *ret)
{
    system_roots_find(ret, "");
    if (ret->bundle[0] == '\0') add_bundle_of_libcurl(ret);
}

static void describe_file(FILE *out, const char *path)
{
    struct stat found = {0};

    (void)stat(path, &found);
    (void)fprintf(out, "%s %llu %lld %lld.%ld\n", path, (unsigned long long)found.st_ino,
                  (long long)found.st_size, (long long)found.st_ctim.tv_sec, found.st_ctim.tv_nsec);
}

/* A text that changes when the files do. The caller frees it. */
static char *version_of(struct system_roots roots)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);

    CHECK(out != NULL);
    describe_file(out, roots.bundle);
    for (char *rest = roots.directories; rest != NULL;)
        describe_file(out, strsep(&rest, ":"));
    CHECK(fclose(out) == 0);
    return text;
}

static X509_STORE *load(const struct system_roots *roots)
{
    X509_STORE *store = X509_STORE_new();

    CHECK(store != NULL);
    if (roots->bundle[0] != '\0' && X509_STORE_load_file(store, roots->bundle) != 1)
        log_warn("tls: the certificate authorities are not loaded: %s: expected a readable file of "
                 "PEM certificates",
                 roots->bundle);
    if (roots->directories[0] != '\0') (void)X509_STORE_load_path(store, roots->directories);
    ERR_clear_error();
    /* As in curl, an intermediate authority in the store needs no root above it. */
    CHECK(X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1);
    return store;
}

/* Before each handshake. libcurl fills the context's other store, so it never changes the shared one. */
static CURLcode on_ssl_context(CURL *easy, void *ssl_context, void *context)
{
    struct system_roots roots;

    (void)easy;
    (void)context;
    find_roots(&roots);
    char *version = version_of(roots);
    CHECK(pthread_mutex_lock(&shared.lock) == 0);
    if (shared.store == NULL || strcmp(version, shared.version) != 0) {
        X509_STORE_free(shared.store);
        shared.store = load(&roots);
    }
    free(shared.version);
    shared.version = version;
    CHECK(SSL_CTX_set1_verify_cert_store(ssl_context, shared.store) == 1);
    CHECK(pthread_mutex_unlock(&shared.lock) == 0);
    return CURLE_OK;
}

/* ---- libcurl with GnuTLS, which takes authorities only as a file ----------------------------- */

struct memory_file {
    struct memory_file *next;
    int fd;
    char text[];
};

static struct memory_file *memory_file_new(const char *text)
{
    const size_t len = strlen(text);
    const int fd = memfd_create("roots.pem", MFD_CLOEXEC);

    if (fd < 0) return NULL;
    if (write(fd, text, len) != (ssize_t)len) {
        (void)close(fd);
        return NULL;
    }
    struct memory_file *file = malloc(sizeof *file + len + 1);
    CHECK(file != NULL);
    file->fd = fd;
    memcpy(file->text, text, len + 1);
    return file;
}

/* A descriptor of a file with this text, or -1. Each text keeps its descriptor until the process ends, because libcurl
 * reuses a connection whose authorities have the same path. Needs the lock. */
static int descriptor_of(const char *text)
{
    static struct memory_file *files;

    struct memory_file *file = files;
    while (file != NULL && strcmp(file->text, text) != 0)
        file = file->next;
    if (file == NULL && (file = memory_file_new(text)) != NULL) {
        file->next = files;
        files = file;
    }
    return file == NULL ? -1 : file->fd;
}

static int descriptor_of_system(void)
{
    static int fd = -1;
    struct system_roots roots;

    find_roots(&roots);
    char *version = version_of(roots);
    if (fd < 0 || strcmp(version, shared.version) != 0) {
        char *text = system_roots_text(&roots);
        fd = descriptor_of(text);
        free(text);
    }
    free(shared.version);
    shared.version = version;
    return fd;
}

/* `pem` is NULL for the system's. If no file can be made, the path names none, and the call fails. */
static void apply_as_file(CURL *easy, const char *pem)
{
    char path[32];

    CHECK(pthread_mutex_lock(&shared.lock) == 0);
    const int fd = pem != NULL ? descriptor_of(pem) : descriptor_of_system();
    CHECK(pthread_mutex_unlock(&shared.lock) == 0);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    CHECK(curl_easy_setopt(easy, CURLOPT_CAINFO, path) == CURLE_OK);
}

/* ---- any libcurl ----------------------------------------------------------------------------- */

/* Otherwise libcurl would also trust the paths that it was compiled with. */
static void clear_paths(CURL *easy)
{
    (void)curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
    (void)curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
}

void trust_store_apply(CURL *easy)
{
    const char *library = curl_version_info(CURLVERSION_NOW)->ssl_version;

    clear_paths(easy);
    if (library == NULL || strncmp(library, "OpenSSL/", 8) != 0 ||
        curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_ssl_context) != CURLE_OK)
        apply_as_file(easy, NULL);
}

void trust_store_apply_own(CURL *easy, char *pem)
{
    struct curl_blob roots = {pem, strlen(pem), CURL_BLOB_COPY};

    clear_paths(easy);
    if (curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &roots) != CURLE_OK) apply_as_file(easy, pem);
}
