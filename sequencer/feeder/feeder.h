/* The pages of mode `reveal`, beside a rollup node: certified pre-blocks from consensus become files that the node reveals
 * from, before their headers are on L1; and whoever asks for a page by its hash gets it.
 *
 *     consensus --certified stream--> pages in the node's directory --age, once applied for good--> gone from there
 *                                           ^
 *     GET /HEX ---> in the directory? ------+--- no: known which pre-block has it? read from consensus again
 *                                           \--- no: asked of the other feeders, in turn
 *
 * Who asks waits for the answer: a page that is on its way must not look like one that is lost, since some rollup nodes
 * end at the first refusal. Members of the committee run one, too, which keeps the index for everybody
 * (page_index.h); consensus nodes themselves hash and serve nothing here. docs/operate/reveal.md. */
#ifndef SEQUENCER_FEEDER_FEEDER_H
#define SEQUENCER_FEEDER_FEEDER_H

#include "common/config/config.h"
#include "sequencer/source/source.h"

struct event_base;
struct feeder;
struct gateways;
struct http_request;
struct lineage;
struct tls_roots;

/* Other feeders that are asked. */
#define FEEDER_PEERS_MAX 16u

struct feeder_options {
    struct consensus *consensus;   /* outlives the feeder */
    const struct lineage *lineage; /* of the network; outlives the feeder */
    const char *pages_directory;   /* of the rollup node */
    const char *data_directory;    /* of the feeder */
    struct bytes prefix;           /* of the paths of the rollup's kernel */
    const struct url *node;        /* the rollup node; NULL: none, pages go by age alone */
    const struct tls_roots *roots; /* of TLS to node and peers; outlives the feeder */
    uint64_t keep_ms;              /* pages stay so long after they were written */
    uint64_t bytes_max;            /* of pages on disk; what is beyond waits */
    struct url peers[FEEDER_PEERS_MAX];
    uint32_t peers_count;

    /* Asked for every page that is not on disk. Outlives the feeder; NULL: none. Without `consensus` they are the only
     * source, and all other options are zero. */
    struct gateways *gateways;
};

/* Begins to work. ERR_IO or ERR_CONFIG with a line. */
enum status feeder_open(struct feeder **ret,
                        struct event_base *base,
                        const struct feeder_options *options,
                        struct error_line *error);

/* After the HTTP server, whose requests may wait here. NULL is fine. */
void feeder_close(struct feeder *feeder);

/* Answers with the page `digest`, now or later. `waits`: also when nobody knows of it yet; else that is 404. */
void feeder_get(struct feeder *feeder,
                struct http_request *request,
                const struct digest *digest,
                bool waits);

struct feeder_status {
    uint64_t last;    /* pre-block up to which all pages are, or were, on disk */
    uint64_t applied; /* by the rollup, for good */
    uint64_t pages;   /* on disk */
    uint64_t bytes;   /* that they take at most */
    uint64_t served;
    uint64_t read_again; /* pre-blocks of before */
    uint32_t waiting;    /* requests */
    int write_error;     /* errno, while pages cannot be written; else 0 */
    bool consensus_up;
    bool rollup_up;
    bool rollup_is_foreign; /* of another network */
    bool full;              /* nothing is written until the rollup has applied more */
};
struct feeder_status feeder_get_status(const struct feeder *feeder);

#endif
