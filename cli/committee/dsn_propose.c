/* dsn committee propose, check, show: one file out of what the members sent, and what everybody should look at before they
 * run it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/committee/lane_advice.h"
#include "cli/committee/member_folder.h"
#include "cli/committee/rule_flags.h"
#include "cli/dsn.h"
#include "common/config/config.h"
#include "common/format/format.h"

/* ---- what it is ------------------------------------------------------------------------------ */

/* Members on one host fail together: counted for the first of them. */
static void print_shared_host(const struct committee_file *file, uint32_t first)
{
    const char *host = file->entries[first].primary.host;
    uint32_t count = 0;

    for (uint32_t i = 0; i < file->committee.count; i++) {
        if (strcmp(file->entries[i].primary.host, host) != 0) continue;
        if (i < first) return;
        count++;
        for (uint32_t k = first; k < i; k++) {
            const struct address *other = &file->entries[k].primary;

            if (other->port != file->entries[i].primary.port || strcmp(other->host, host) != 0)
                continue;
            printf(
                "warning: %s and %s cannot both listen at %s:%u; give join another --port-base\n",
                file->entries[k].name, file->entries[i].name, host, other->port);
            break;
        }
    }
    if (count > 1) printf("note: %u members share the host %s and fail together\n", count, host);
}

/* They can replace all other keys, and the committee's digest does not cover them. */
static void print_offline_keys(const struct committee_file *file)
{
    struct public_key keys[AUTHORITIES_MAX] = {0};
    struct digest digest;
    char hex[2 * sizeof digest + 1];

    for (authority_t i = 0; i < file->committee.count; i++) {
        if (file->entries[i].has_offline_key)
            keys[i] = file->entries[i].offline_key;
        else
            printf("note: %s has no offline key: only a quorum can replace its keys\n",
                   file->entries[i].name);
    }
    crypto_hash_one(&digest, keys, file->committee.count * sizeof *keys);
    hex_encode(hex, &digest, sizeof digest);
    printf("offline keys %s\n", hex);
}

int dsn_committee_name_width(const struct committee_file *file, int least)
{
    uint64_t width = (uint64_t)least;

    for (authority_t i = 0; i < file->committee.count; i++)
        width = u64_max(width, strlen(file->entries[i].name));
    return (int)width;
}

void dsn_committee_print(const struct committee_file *file)
{
    const int width = dsn_committee_name_width(file, 20);
    const struct committee *committee = &file->committee;
    char hex[2 * sizeof committee->digest.bytes + 1];
    struct error_line warning;

    if (committee->epoch > 0) printf("epoch %llu\n", (unsigned long long)committee->epoch);
    printf("%-4s %-*s %10s  %-16s %s\n", "", width, "name", "stake", "key", "address");
    for (uint32_t i = 0; i < committee->count; i++) {
        char address[ADDRESS_TEXT_BYTES_MAX];
        address_format(address, &file->entries[i].primary);
        hex_encode(hex, committee->members[i].key.bytes, 8);
        printf("%-4u %-*s %10u  %-16s %s\n", i + 1, width, file->entries[i].name,
               committee->members[i].stake, hex, address);
    }
    printf("stake %llu: a quorum is %llu; the network goes on while faulty members have at most "
           "%llu\n",
           (unsigned long long)committee->total, (unsigned long long)committee->quorum,
           (unsigned long long)committee->validity - 1);
    if (committee->total % 3 != 1)
        printf("note: stake %llu is enough to tolerate as much\n",
               3 * (unsigned long long)committee->validity - 2);
    if (committee_file_warning(&warning, file)) printf("note: %s\n", warning.text);
    lane_advice_warn(committee->count, committee_file_lanes(file));
    for (uint32_t i = 0; i < committee->count; i++)
        print_shared_host(file, i);
    print_offline_keys(file);
    rule_flags_print(file);
    hex_encode(hex, committee->digest.bytes, sizeof committee->digest.bytes);
    printf("digest %s\n", hex);
}

enum status dsn_committee_add(struct committee_file *file,
                              const struct committee_file *added,
                              struct error_line *error)
{
    const uint32_t count = added->committee.count;

    if (count > AUTHORITIES_MAX - file->committee.count)
        return error_line_set(error, ERR_CONFIG, "more than %u members", AUTHORITIES_MAX);
    for (uint32_t i = 0; i < count; i++) {
        file->entries[file->committee.count] = added->entries[i];
        file->committee.members[file->committee.count++] = added->committee.members[i];
    }
    return OK;
}

/* What was put together is read as any committee file, so that it is refused for the same reasons. */
enum status dsn_committee_assemble(struct committee_file *file,
                                   const char *path,
                                   struct error_line *error)
{
    if (access(path, F_OK) == 0)
        return error_line_set(error, ERR_CONFLICT, "%s: exists already", path);
    key_seed_random(file->committee.network);
    network_id_bind(file);
    char *text = committee_file_text(file);
    enum status status = committee_file_parse(file, path, text, strlen(text), error);

    free(text);
    if (status == OK) status = committee_file_save(file, path, error);
    if (status != OK) return status;
    const struct error_line advice = lane_advice_unmeasured(file);
    if (advice.text[0] != '\0') printf("note: %s\n", advice.text);
    dsn_committee_print(file);
    return OK;
}

/* ---- propose --------------------------------------------------------------------------------- */

struct propose {
    char *output;
    struct rule_flags rules;
};

static const struct config_field propose_fields[] = {
    {"output", CONFIG_STRING, offsetof(struct propose, output), "committee.json", 0, 0, NULL,
     "file to create; never overwritten", 'o'},
    RULE_FIELDS(struct propose),
};

static const struct config_program propose_program = {
    .name = "dsn committee propose",
    .arguments = "FILE...",
    .arguments_max = CONFIG_LIST_MAX,
    .about = "Combines the member.json files from dsn committee join, in the given order, into the "
             "committee file of a new network. All members must then compare its digest.",
    .fields = propose_fields,
    .fields_count = sizeof propose_fields / sizeof propose_fields[0],
};

int dsn_committee_propose(int argc, char **argv)
{
    static struct committee_file file; /* large */
    static struct committee_file added;
    struct config_arguments arguments;
    struct propose settings;
    struct error_line error;
    int code = config_start(&settings, &arguments, &propose_program, argc, argv);
    enum status status = OK;

    if (code != CONFIG_RUN) return code;
    if (arguments.count == 0)
        status = error_line_set(&error, ERR_CONFIG, "expected the members' files");
    for (size_t i = 0; status == OK && i < arguments.count; i++) {
        status = committee_file_load(&added, arguments.items[i], &error);
        if (status == OK) status = dsn_committee_add(&file, &added, &error);
    }
    if (status == OK) status = rule_flags_apply(&file, &settings.rules, &error);
    if (status == OK) status = dsn_committee_assemble(&file, settings.output, &error);
    config_free(&settings, &propose_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn committee propose", &error, status);
}

/* ---- show, check ----------------------------------------------------------------------------- */

static const struct config_program show_program = {
    .name = "dsn committee show",
    .arguments = "FILE",
    .arguments_max = 1,
    .about = "Shows a committee file's members, quorum and digest, and warns of a weak setup. All "
             "members must see the same digest before they start.",
};

static enum status load_argument(struct committee_file *file,
                                 const struct config_arguments *arguments,
                                 struct error_line *error)
{
    if (arguments->count != 1) return error_line_set(error, ERR_CONFIG, "expected one file");
    return committee_file_load(file, arguments->items[0], error);
}

int dsn_committee_show(int argc, char **argv)
{
    static struct committee_file file; /* large */
    struct config_arguments arguments;
    struct error_line error;
    int code = config_start(NULL, &arguments, &show_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = load_argument(&file, &arguments, &error);
    if (status != OK) return dsn_fail("dsn committee show", &error, status);
    dsn_committee_print(&file);
    return EXIT_SUCCESS;
}

struct check {
    char *dir;
};

static const struct config_field check_fields[] = {
    {"dir", CONFIG_STRING, offsetof(struct check, dir), NULL, 0, 0, NULL,
     "directory that dsn committee join created", 0},
};

static const struct config_program check_program = {
    .name = "dsn committee check",
    .arguments = "FILE",
    .arguments_max = 1,
    .about = "Shows a committee file, and fails unless it lists your member exactly as it joined. "
             "Then copies it to the member's directory, for node.json.",
    .fields = check_fields,
    .fields_count = 1,
};

static enum status find_self(authority_t *ret,
                             const struct committee_file *file,
                             const char *path,
                             struct error_line *error)
{
    uint8_t seed[KEY_SEED_BYTES];
    struct public_key key;
    struct secret_key secret;
    const enum status status = key_file_read(seed, path, error);

    if (status != OK) return status;
    crypto_key_pair(&key, &secret, seed);
    explicit_bzero(seed, sizeof seed);
    explicit_bzero(&secret, sizeof secret);
    if (committee_file_find(ret, file, &key) == OK) return OK;
    return error_line_set(error, ERR_IO, "%s: no member has this key", path);
}

/* Both files have the same lines; a line's field and value, without what is around them. */
static enum status compare(const char *text,
                           const char *own,
                           const char *own_path,
                           struct error_line *error)
{
    while (*text != '\0') {
        const size_t len = strcspn(text, "\n");
        const size_t own_len = strcspn(own, "\n");
        const size_t blanks = strspn(text, " ");

        if (len != own_len || memcmp(text, own, len) != 0)
            return error_line_set(error, ERR_IO, "the file has %.*s where %s has %.*s",
                                  (int)(strcspn(text, ",\n") - blanks), text + blanks, own_path,
                                  (int)(strcspn(own, ",\n") - blanks), own + blanks);
        text += len + 1;
        own += own_len + 1;
    }
    return OK;
}

static enum status check_own(const struct committee_file *file,
                             const char *directory,
                             struct error_line *error)
{
    static struct committee_file own; /* large */
    static struct committee_file there;
    char path[4096];
    authority_t self;

    snprintf(path, sizeof path, "%s/key", directory);
    enum status status = find_self(&self, file, path, error);
    snprintf(path, sizeof path, "%s/member.json", directory);
    if (status == OK) status = committee_file_load(&own, path, error);
    if (status != OK) return status;
    there.committee.count = 1;
    there.committee.members[0] = file->committee.members[self];
    there.entries[0] = file->entries[self];
    char *text = committee_file_text(&there);
    char *own_text = committee_file_text(&own);
    status = compare(text, own_text, path, error);
    free(text);
    free(own_text);
    if (status == OK)
        printf("member %u, %s, is as in %s\n", self + 1u, file->entries[self].name, path);
    return status;
}

int dsn_committee_check(int argc, char **argv)
{
    static struct committee_file file; /* large */
    struct config_arguments arguments;
    struct check settings;
    struct error_line error;
    int code = config_start(&settings, &arguments, &check_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = load_argument(&file, &arguments, &error);
    if (status == OK) status = network_id_check(&file, arguments.items[0], &error);
    if (status == OK) dsn_committee_print(&file);
    if (status == OK) status = check_own(&file, settings.dir, &error);
    if (status == OK) status = member_folder_put_network(settings.dir, arguments.items[0], &error);
    config_free(&settings, &check_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail("dsn committee check", &error, status);
}
