#include "common/access/system_roots.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/config/config.h"
#include "common/log.h"

/* Of one file, and of all together. A distribution's bundle has about 220 kB. */
#define PEM_BYTES_MAX (8u << 20)

#define HEX           "[0-9a-f]"
#define HASHED_NAME   HEX HEX HEX HEX HEX HEX HEX HEX ".[0-9]*"

/* Every distribution has this directory. Debian, SUSE, Arch and Alpine name its files by hash. Red Hat and NixOS put a bundle
 * there, and so do minimal images of Debian. */
#define SYSTEM_DIRECTORY "/etc/ssl/certs"

static const struct system_roots distribution = {
    .bundles = {SYSTEM_DIRECTORY "/ca-certificates.crt", SYSTEM_DIRECTORY "/ca-bundle.crt"},
    .directories = SYSTEM_DIRECTORY,
};

/* NULL if it is unset or empty. */
static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value == NULL || value[0] == '\0' ? NULL : value;
}

struct system_roots system_roots_get(void)
{
    const char *curl_bundle = variable("CURL_CA_BUNDLE");
    const char *bundle = curl_bundle != NULL ? curl_bundle : variable("SSL_CERT_FILE");
    const char *directories = curl_bundle != NULL ? NULL : variable("SSL_CERT_DIR");

    struct system_roots roots = distribution;
    if (bundle != NULL) roots = (struct system_roots){{bundle}, SYSTEM_DIRECTORY, true, false};
    if (directories != NULL) roots.directories = directories;
    roots.are_directories_named = directories != NULL;
    return roots;
}

/* ---- as text --------------------------------------------------------------------------------- */

/* PEM blocks, each once. */
struct blocks {
    char *text; /* of PEM_BYTES_MAX + 1 bytes */
    size_t len;
};

static void add_blocks(struct blocks *blocks, const char *text)
{
    for (const char *end; (text = strstr(text, "-----BEGIN ")) != NULL; text = end) {
        if ((end = strstr(text, "-----END ")) == NULL) return;
        end += strcspn(end, "\r\n");
        const size_t len = (size_t)(end - text);

        if (memmem(blocks->text, blocks->len, text, len) != NULL) continue;
        if (len >= PEM_BYTES_MAX - blocks->len) return;
        memcpy(blocks->text + blocks->len, text, len);
        blocks->len += len;
        blocks->text[blocks->len++] = '\n';
    }
}

static void add_file(struct blocks *blocks, const char *path, bool warns)
{
    struct text_file file;
    struct error_line error;

    if (text_file_read(&file, path, PEM_BYTES_MAX, false, &error) != OK) {
        if (warns) log_warn("tls: the certificate authorities are not loaded: %s", error.text);
        return;
    }
    add_blocks(blocks, file.text);
    text_file_free(&file);
}

/* Like OpenSSL, it ignores files with other names, and links that lead nowhere. */
static void add_directory(struct blocks *blocks, const char *directory)
{
    DIR *listing = opendir(directory);

    if (listing == NULL) return;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        char path[PATH_MAX + sizeof entry->d_name];

        if (fnmatch(HASHED_NAME, entry->d_name, 0) != 0) continue;
        (void)snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
        add_file(blocks, path, false);
    }
    (void)closedir(listing);
}

static void add_bundles(struct blocks *blocks, const struct system_roots *roots)
{
    for (const char *const *path = roots->bundles; *path != NULL; path++)
        add_file(blocks, *path, roots->is_bundle_named);
}

char *system_roots_for_grpc(void)
{
    const struct system_roots roots = system_roots_get();
    const char *grpc_bundle = variable("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH");
    const char *own = grpc_bundle != NULL ? grpc_bundle : distribution.bundles[0];
    const bool includes_own = grpc_bundle != NULL || strcmp(own, roots.bundles[0]) == 0;
    char list[PATH_MAX], *rest = list;

    if (!roots.is_bundle_named && !roots.are_directories_named) return NULL;
    struct blocks blocks = {malloc(PEM_BYTES_MAX + 1), 0};
    CHECK(blocks.text != NULL);
    if (includes_own) add_file(&blocks, own, grpc_bundle != NULL);
    const size_t own_len = blocks.len;
    if (grpc_bundle == NULL || roots.is_bundle_named) add_bundles(&blocks, &roots);
    (void)snprintf(list, sizeof list, "%s", roots.directories);
    while (rest != NULL && (grpc_bundle == NULL || roots.are_directories_named))
        add_directory(&blocks, strsep(&rest, ":"));

    /* gRPC takes an empty text for an error of the program, and this one for no authority. */
    const char *text = blocks.len == 0 ? "\n" : blocks.text;
    blocks.text[blocks.len] = '\0';
    char *copy = NULL;
    if (!includes_own || blocks.len > own_len) CHECK((copy = strdup(text)) != NULL);
    free(blocks.text);
    return copy;
}
