/* Asking dsn-signer, the process that holds a member's signing keys in place of its node.
 *
 *     core --SIGN--> outbox, until its records are durable --> line --> signer: guard durable --> SIGNED --> core
 *
 * The signer believes nothing: it is given what is signed (request.h), and refuses what contradicts something that it has
 * signed (guard.h). To ask again is always harmless. A node that has its store is refused nothing that it needs (core.h). */
#ifndef CONSENSUS_SIGNER_SIGNER_H
#define CONSENSUS_SIGNER_SIGNER_H

#include "common/config/config.h"
#include "consensus/core/core.h"

struct event_base;
struct receipt;

/* ---- for the loop, which never waits --------------------------------------------------------- */

/* One core's questions. When the connection breaks it is made again, and what was not answered is asked again.
 * So is what a signer without namespaces has refused. */
struct signer_line;

struct signer_line_options {
    struct event_base *base;
    const char *path;
    uint64_t timeout_us;
    const struct core *core;
    const struct committee *committee;
    authority_t self;
    /* Both come from the loop, and must not close the line. */
    void (*on_answer)(void *context, struct core_event *event);
    /* ERR_IO: a question has waited for timeout_us. ERR_NOT_FOUND: the signer lacks the key. */
    void (*on_failure)(void *context, enum status status, const char *why);
    void *context;
};

struct signer_line *signer_line_open(const struct signer_line_options *options); /* never NULL */
void signer_line_close(struct signer_line *line);                                /* NULL is fine */

/* The message of a CORE_ACTION_SIGN, or SCOPE_BALLOT and a root. A vote list whose round the core has left behind gets no
 * answer. */
void signer_line_ask(struct signer_line *line, struct bytes message);

/* True while a question has waited for 2 s or more. False for NULL. */
bool signer_line_is_stalled(const struct signer_line *line);

/* True from a refusal for lack of namespaces until a signer is connected again. False for NULL. */
bool signer_line_is_outdated(const struct signer_line *line);

/* ---- for who can wait ------------------------------------------------------------------------ */

/* The key that the signer was started with; it is tried for so long. ERR_IO. */
enum status signer_first_key(struct public_key *ret_key,
                             const char *path,
                             uint64_t timeout_us,
                             struct error_line *error);

/* Whether the signer can sign with that key; waits a second at most. ERR_IO, ERR_NOT_FOUND. A signer that does not know
 * the request passes. */
enum status signer_check_key(const char *path,
                             const struct public_key *key,
                             struct error_line *error);

/* ERR_CONFIG if the signer, which holds that key, cannot sign above namespace 0; ERR_IO after a second. */
enum status signer_check_namespaces(const char *path,
                                    const struct public_key *key,
                                    struct error_line *error);

/* ERR_CONFIG if the signer uses that key for another network; ERR_IO if it does not answer in time. A signer that does not know
 * the request passes. */
enum status signer_check_network(const char *path,
                                 const struct public_key *key,
                                 const struct committee *committee,
                                 uint64_t timeout_us,
                                 struct error_line *error);

/* The same verdict. But a signer that has no network for the key yet does not take this one. */
enum status signer_peek_network(const char *path,
                                const struct public_key *key,
                                const struct committee *committee,
                                uint64_t timeout_us,
                                struct error_line *error);

/* A connection of one thread, made when it is needed. Begins with a path and an fd of -1. */
struct signer_caller {
    const char *path;
    int fd;
    uint64_t rests_until_us;
};

/* Fills in the signature. Waits for a second; after that was in vain, it fails at once for some more. */
bool signer_sign_receipt(struct signer_caller *caller,
                         struct receipt *receipt,
                         const struct digest *network,
                         const struct public_key *key);

void signer_caller_close(struct signer_caller *caller);

/* ---- bonded keys ----------------------------------------------------------------------------- */

/* A bonded key has an empty file KEY.HEX.bonded beside it, so the mark survives the loss of the signer's data. */
bool signer_is_key_bonded(const char *key_path, const struct public_key *key);

/* Sets the mark. ERR_CONFIG unless dsn-signer --bonded has made the key's guard in `data_dir`, and no signer used the key
 * there without that flag; ERR_IO. */
enum status signer_mark_key_bonded(const char *key_path,
                                   const struct public_key *key,
                                   const char *data_dir,
                                   struct error_line *error);

#endif
