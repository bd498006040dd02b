/* A stream kept in a file, by dsn-listener --save or dsn snapshot export:
 *
 *   the header      "DSNSAVED" | version u32 LE | network (common/config/network_name.h)
 *   for each item   length u32 LE | encoded exporter.SubDag
 *   the seal        0 u32 | digest 32: of (the digest before it, from 0 on | item), over the header and all items
 *
 * A file with a header must end with the seal. Version 1 has no header. A listener writes that, because other programs read
 * its file while it grows, and no seal, as nobody knows where it ends. */
#ifndef CLI_SNAPSHOT_SAVED_H
#define CLI_SNAPSHOT_SAVED_H

#include "common/config/config.h"
#include "common/file_draft.h"

/* An item is at most this long: the longest message that a client takes, because the first item has all handovers. */
#define SAVED_ITEM_BYTES_MAX (128u * 1024u * 1024u)

#define SAVED_VERSION        2u
#define SAVED_HEADER_BYTES   (8u + 4u + NETWORK_NAME_BYTES)

struct saved;

/* For reading; "-": stdin. With a line: ERR_IO, also for a header that is cut; ERR_CORRUPT for a compressed file; or ERR_CONFIG
 * for a later version. */
enum status saved_open(struct saved **ret_saved, const char *path, struct error_line *error);

/* NULL for version 1. */
const struct network_name *saved_network(const struct saved *saved);

/* ERR_CONFIG with a line if the header names another network, or the first item another namespace. Before saved_read. */
enum status saved_check_network(struct saved *saved,
                                const struct lineage *lineage,
                                struct error_line *error);

/* ERR_CONFIG with a line when `path` is a regular file that is not empty and does not begin like a saved stream. ERR_IO when
 * such a file cannot be read. */
enum status saved_check_replaceable(const char *path, struct error_line *error);

/* For writing, from the beginning; "-": stdout. ERR_IO, or the error of saved_check_replaceable, with a line. */
enum status saved_create(struct saved **ret_saved, const char *path, struct error_line *error);

/* The same for a temporary file, TARGET.part unless another export has that name. The caller publishes or discards the draft. */
enum status saved_create_draft(struct saved **ret_saved,
                               struct file_draft *ret_draft,
                               const char *target,
                               struct error_line *error);

void saved_close(struct saved *saved); /* NULL is fine */

/* The next item; its view is valid until the next call. ERR_NOT_FOUND at the end, ERR_CORRUPT in
 * the middle of an item or at a wrong or missing seal. */
enum status saved_read(struct saved *saved, struct bytes *ret_subdag);

/* Whether the end that was reached had a seal: nothing is missing. */
bool saved_is_sealed(const struct saved *saved);

/* Before the first item of a file that will be sealed. ERR_IO. */
enum status saved_write_header(struct saved *saved, const struct committee *committee);

/* ERR_IO when it cannot be written whole. ERR_TOO_LARGE above SAVED_ITEM_BYTES_MAX. */
enum status saved_write(struct saved *saved, struct bytes subdag);

/* The last thing to write; the file is durable then. ERR_IO. */
enum status saved_seal(struct saved *saved);

#endif
