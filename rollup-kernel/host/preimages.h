/* Where reveals come from: files named by 66 hex digits (00 | digest) in a directory, and behind it
 * an endpoint that is asked with GET URL/<66 hex digits>; what it gives is kept in the directory.
 * The machine's run is redone until the page is there, so that nobody waits here for long: an endpoint that has not
 * answered after 50 ms goes on beside, and its answer is there for a later try.
 * Source for what refuses a page: the rollup node v20261130, protocol 026 (reveals.ml). */
#ifndef HOST_PREIMAGES_H
#define HOST_PREIMAGES_H

#include "common/config/config.h"

struct preimages;

/* `directory` is made when missing. `endpoint` NULL or "http://host:port[/path]". ERR_CONFIG or
 * ERR_IO with a line. */
enum status preimages_open(struct preimages **ret_preimages,
                           const char *directory,
                           const char *endpoint,
                           struct error_line *error);
void preimages_close(struct preimages *preimages); /* NULL is fine */

/* The page into `ret_page` (4,096 bytes); its length, 0 when it cannot be had now. */
size_t preimages_get(struct preimages *preimages, uint8_t *ret_page, const struct digest *digest);

/* Whether the last page that was not given is refused: no file and nobody to ask, an endpoint that is not there, or another
 * answer than the page. Octez' node ends then. False while an answer may still come. */
bool preimages_refused(const struct preimages *preimages);

/* Stores a page under its hash, and takes it away again. False when it cannot be written. */
bool preimages_put(struct preimages *preimages, const uint8_t *page, size_t len);
void preimages_remove(struct preimages *preimages, const struct digest *digest);

/* What was stored so far outlives a loss of power. */
void preimages_sync(struct preimages *preimages);

#endif
