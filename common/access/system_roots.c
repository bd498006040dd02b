#include "common/access/system_roots.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/config/config.h"
#include "common/log.h"

/* Of one file, and of all together. A distribution's bundle has about 220 kB. */
#define PEM_BYTES_MAX (8u << 20)

#define HEX           "[0-9a-f]"
#define HASHED_NAME   HEX HEX HEX HEX HEX HEX HEX HEX ".[0-9]*"

/* gRPC searches the same list in the same order. */
static const char *const bundles[] = {
    "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch, Gentoo, NixOS */
    "/etc/pki/tls/certs/ca-bundle.crt",                  /* Red Hat, Amazon Linux */
    "/etc/ssl/ca-bundle.pem",                            /* SUSE */
    "/etc/pki/tls/cacert.pem",                           /* OpenELEC */
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora */
    NULL,
};

static const char *const directories[] = {"/etc/ssl/certs", "/etc/pki/tls/certs", NULL};

/* NULL if it is unset or empty. */
static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value == NULL || value[0] == '\0' ? NULL : value;
}

static void choose(char ret[PATH_MAX],
                   const char *named,
                   const char *root,
                   const char *const *paths)
{
    for (; named == NULL && *paths != NULL; paths++) {
        (void)snprintf(ret, PATH_MAX, "%s%s", root, *paths);
        if (access(ret, R_OK) == 0) return;
    }
    (void)snprintf(ret, PATH_MAX, "%s", named == NULL ? "" : named);
}

void system_roots_find(struct system_roots *ret, const char *root)
{
    const char *curl_bundle = variable("CURL_CA_BUNDLE");
    const char *bundle = curl_bundle != NULL ? curl_bundle : variable("SSL_CERT_FILE");
    const char *named_directories = curl_bundle != NULL ? NULL : variable("SSL_CERT_DIR");

    choose(ret->bundle, bundle, root, bundles);
    choose(ret->directories, named_directories, root, directories);
    ret->is_bundle_named = bundle != NULL;
    ret->are_directories_named = named_directories != NULL;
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

char *system_roots_text(const struct system_roots *roots)
{
    struct blocks blocks = {malloc(PEM_BYTES_MAX + 1), 0};
    char list[PATH_MAX];

    CHECK(blocks.text != NULL);
    if (roots->bundle[0] != '\0') add_file(&blocks, roots->bundle, true);
    memcpy(list, roots->directories, sizeof list);
    for (char *rest = list; rest != NULL;)
        add_directory(&blocks, strsep(&rest, ":"));
    blocks.text[blocks.len] = '\0';
    return blocks.text;
}

char *system_roots_for_grpc(const struct system_roots *roots)
{
    const char *grpc_bundle = variable("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH");
    char own[PATH_MAX], list[PATH_MAX], *rest = list;

    if (grpc_bundle == NULL && variable("GRPC_SYSTEM_SSL_ROOTS_DIR") != NULL) return NULL;
    choose(own, grpc_bundle, "", bundles);
    const bool includes_own = grpc_bundle != NULL || strcmp(own, roots->bundle) == 0;
    struct blocks blocks = {malloc(PEM_BYTES_MAX + 1), 0};

    CHECK(blocks.text != NULL);
    if (includes_own && own[0] != '\0') add_file(&blocks, own, true);
    const size_t own_len = blocks.len;
    if (roots->bundle[0] != '\0' && (grpc_bundle == NULL || roots->is_bundle_named))
        add_file(&blocks, roots->bundle, true);
    memcpy(list, roots->directories, sizeof list);
    while (rest != NULL && (grpc_bundle == NULL || roots->are_directories_named))
        add_directory(&blocks, strsep(&rest, ":"));

    /* gRPC takes an empty text for an error of the program, and this one for no authority. */
    const char *text = blocks.len == 0 ? "\n" : blocks.text;
    blocks.text[blocks.len] = '\0';
    char *copy = NULL;
    if (!includes_own || blocks.len > own_len) CHECK((copy = strdup(text)) != NULL);
    free(blocks.text);
    return copy;
}
