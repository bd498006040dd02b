/* Which program keeps its data in a directory, by the names in it. */
#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/config/directory_label.h"

#define MEMBER "dsn-node"

static const struct {
    const char *pattern;
    const char *inside; /* what the entry must contain; "": nothing */
    const char *program;
} signs[] = {
    {"meta", "/CURRENT", MEMBER},
    {"epoch-[0-9]*", "/meta", MEMBER},
    {"lost", "/meta", MEMBER},
    {"epochs", "", MEMBER},
    {"migration", "", MEMBER},
    {"batches", "/.", MEMBER},
    {"0[0-9][0-9][0-9][0-9][0-9][0-9][0-9].log", "",
     MEMBER}, /* in batches/; RocksDB pads to only 6 digits */
    {"optimistic", "/CURRENT", "dsn-sequencer"},
    {"outcomes", "/CURRENT", "dsn-sequencer"},
    {"calls", "/CURRENT", "dsn-sequencer"},
    {"preblocks.log", "", "dsn-sequencer"},
    {"rollup.log", "", "dsn-rollup"},
    {"guard.[0-9a-f][0-9a-f]*", "", "dsn-signer"},
    {"label.[0-9a-f][0-9a-f]*", "", "dsn-signer"},
    {"dsn-dev-[0-9]*", "", "dsn dev"},
    {"wasm_2_0_0", "/.", "a rollup node"},
};

static const char *owner_by(const char *directory, const char *name, bool is_strict)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        if (!is_strict && strcmp(signs[i].program, MEMBER) != 0) continue;
        if (fnmatch(signs[i].pattern, name, 0) != 0) continue;
        (void)snprintf(path, sizeof path, "%s/%s%s", directory, name, signs[i].inside);
        if (access(path, F_OK) == 0) return signs[i].program;
    }
    return NULL;
}

enum status directory_owner_check(const char *directory,
                                  const char *kind,
                                  bool is_strict,
                                  struct error_line *error)
{
    DIR *listing = opendir(directory);
    enum status status = OK;

    if (listing == NULL) return OK; /* whoever writes there says why */
    for (const struct dirent *entry; status == OK && (entry = readdir(listing)) != NULL;) {
        const char *owner = owner_by(directory, entry->d_name, is_strict);

        if (owner != NULL)
            status = error_line_set(error, ERR_CONFIG,
                                    "%s: holds the data of %s (%s); give %s a directory of its own",
                                    directory, owner, entry->d_name, kind);
    }
    (void)closedir(listing);
    return status;
}
