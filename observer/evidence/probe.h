/* Looks for forks. An observer follows one server at a time, so it would not see what the others serve.
 *
 * About once a second, the next server is asked for the newest pre-block that both have. Headers are chained, so equal
 * ones mean equal histories. A different one goes to the detector, and that server is next asked for the one before: not
 * every pre-block has a certificate, and certificates differ in their signers. */
#ifndef OBSERVER_EVIDENCE_PROBE_H
#define OBSERVER_EVIDENCE_PROBE_H

#include "observer/evidence/evidence.h"
#include "proto/bond/bond.h"

struct probe;

/* ERR_IO or ERR_CONFIG with a line. */
enum status probe_open(struct probe **ret,
                       const struct evidence_options *options,
                       struct detector *detector,
                       struct error_line *error);
void probe_close(struct probe *probe); /* NULL is fine */

#endif
