/* committee.json: the committee record of common/format/committee.h with names and addresses, as people
 * edit it.
 *
 *   { "network": 64 hex digits, "epoch": 0,
 *     "authorities": [ { "name": "node-1", "key": 64 hex, "network_key": 64 hex, "stake": 1,
 *         "primary_address": "127.0.0.1:64010",       mesh, control plane
 *         "export_address": "127.0.0.1:64011",        gRPC, pre-blocks
 *         "transactions_address": "127.0.0.1:64012",  gRPC, transactions
 *         "worker_address": "127.0.0.1:64013",        mesh, batches
 *         "http_address": "127.0.0.1:64014" }, ... ] }
 *
 * Each of these is required. A member may have an "offline_key" (motion.h). The file may have "commit_rule",
 * "header_bytes", "lanes", "lane_windows", "namespaces", their count, and "quotas" (network_id.h limits the first epoch's):
 *   [ { "namespace": 1, "held_bytes": N, "daily_bytes": N, "burst_bytes": N }, ... ]
 * The order of the list is the order of the indexes. */
#ifndef COMMON_MEMBERSHIP_COMMITTEE_FILE_H
#define COMMON_MEMBERSHIP_COMMITTEE_FILE_H

#include "common/config/config.h"
#include "common/format/format.h"
#include "common/quota.h"

#define AUTHORITY_NAME_BYTES_MAX 64u
#define AUTHORITY_NAME_EXPECTED  "1..63 letters, digits, '-', '_' or '.'"
bool authority_name_is_valid(const char *name);

struct authority_entry {
    char name[AUTHORITY_NAME_BYTES_MAX]; /* letters, digits, '-', '_', '.'; distinct */
    bool has_offline_key;
    struct public_key offline_key;
    struct address primary;
    struct address exporter;
    struct address transactions;
    struct address worker;
    struct address http;
};

#define COMMIT_RULE_EXPECTED "bullshark, shoal, shoal-fast or all-anchors"
#define COMMIT_RULE_DEFAULT  "all-anchors"
extern const char *const commit_rule_names[]; /* ends with NULL */

/* The one of them that reads as `name`, or NULL. */
const char *commit_rule_named(const char *name);

/* About 140 KB: keep it on the heap or static. */
struct committee_file {
    struct committee committee;
    const char *commit_rule; /* one of commit_rule_names; NULL: the default */
    uint32_t header_bytes;   /* raised limit on the payload of a DAG header; 0: not raised */
    uint32_t lanes;          /* 0: one */
    bool has_scaled_windows; /* only with lanes */
    namespace_t last_namespace;
    struct quota quotas[NAMESPACES_MAX];
    struct authority_entry entries[AUTHORITIES_MAX];
};

static inline uint32_t committee_file_header_bytes(const struct committee_file *file)
{
    return file->header_bytes > 0 ? file->header_bytes : HEADER_PAYLOAD_BYTES_MAX;
}

static inline uint32_t committee_file_lanes(const struct committee_file *file)
{
    return file->lanes > 1 ? file->lanes : 1;
}

/* By how much the leader schedule's window and the admission window are longer than with one lane. */
static inline uint32_t committee_file_window_scale(const struct committee_file *file)
{
    return file->has_scaled_windows ? committee_file_lanes(file) : 1;
}

/* The only value of "lane_windows". */
#define LANE_WINDOWS_SCALED "scaled"

/* The only commit rule under which every lane has anchors in each round. */
#define LANES_COMMIT_RULE "all-anchors"

/* The newest optional field that the file has, of those that only a handover or a bound id can set; NULL: none. */
const char *committee_file_later_field(const struct committee_file *file);

/* Reads a file. ERR_IO, ERR_MALFORMED (not JSON) or ERR_CONFIG, with a line that names file and
 * field. */
enum status committee_file_load(struct committee_file *ret,
                                const char *path,
                                struct error_line *error);

/* The same from memory; `name` stands for the file in error lines. */
enum status committee_file_parse(struct committee_file *ret,
                                 const char *name,
                                 const char *text,
                                 size_t len,
                                 struct error_line *error);

/* The same for the file of a change; ERR_CONFIG also when it has other members than the change's record. */
enum status committee_file_of_change(struct committee_file *ret,
                                     const struct change *change,
                                     struct error_line *error);

/* Of the file of a change, as lineage_last_namespace; 0 if it cannot be read. */
namespace_t committee_file_last_namespace(const struct change *change);

/* The file's text, two spaces of indentation, with a final newline. To be freed with free(). */
char *committee_file_text(const struct committee_file *file);

/* Replaces the file as a whole, or leaves it as it was. ERR_IO. */
enum status committee_file_save(const struct committee_file *file,
                                const char *path,
                                struct error_line *error);

/* True, with a line to log, when one stake alone exceeds F: that member can stop the network. */
bool committee_file_warning(struct error_line *ret, const struct committee_file *file);

/* Index of the member that signs with `key`. ERR_NOT_FOUND. */
enum status committee_file_find(authority_t *ret,
                                const struct committee_file *file,
                                const struct public_key *key);

/* Index of the member of this name. ERR_NOT_FOUND. */
enum status committee_file_named(authority_t *ret,
                                 const struct committee_file *file,
                                 const char *name);

/* True when two members are equal in every field. */
bool committee_file_same(const struct committee_file *a,
                         authority_t of_a,
                         const struct committee_file *b,
                         authority_t of_b);

/* One member as the file has it. To be freed with free(). */
char *committee_file_member_text(const struct committee_file *file, authority_t member);

#endif
