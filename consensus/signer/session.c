#include "consensus/signer/session.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/log.h"
#include "consensus/signer/bonded.h"
#include "consensus/signer/request.h"
#include "proto/bond/bond.h"

/* Behind one sync. */
#define ANSWERS_MAX 64u

struct held_key {
    struct public_key key;
    struct secret_key secret;
    struct guard guard; /* main is -1: none is held */
    bool has_bond;
    bool is_prepared; /* by open_bonded_files */
    char guard_path[PATH_MAX];
    char chains_path[PATH_MAX];
    char label_path[PATH_MAX];
};

struct session {
    struct vault *vault;
    int fd;
    struct held_key held; /* that of the last request */
    bool is_dirty;        /* its guard */
    bool are_chains_dirty;
    enum status failure;
    struct error_line *error;
    time_t logged;
    size_t answers_count;
    struct request_answer answers[ANSWERS_MAX];
    uint8_t input[REQUEST_BYTES_MAX];
};

/* ---- keys ------------------------------------------------------------------------------------ */

static enum status read_key(struct held_key *held, const char *path, struct error_line *error)
{
    uint8_t seed[KEY_SEED_BYTES];
    const enum status status = key_file_read(seed, path, error);

    if (status == OK) crypto_key_pair(&held->key, &held->secret, seed);
    explicit_bzero(seed, sizeof seed);
    return status;
}

static struct label_file label_of(const struct held_key *held)
{
    return (struct label_file){held->label_path, "signer guard", GUARD_VERSION};
}

/* Under the vault's lock. */
static enum status open_chains(struct held_key *held, struct error_line *error)
{
    if (held->guard.chains >= 0) return OK;
    return guard_open(&held->guard.chains, held->chains_path, GUARD_CHAINS_CELLS, !held->has_bond,
                      error);
}

static struct receipts_guard receipts_of(const struct held_key *held, struct vault *vault)
{
    return (struct receipts_guard){&vault->run, held->guard_path, held->guard.chains};
}

static enum status open_guard(struct held_key *held, struct vault *vault, struct error_line *error)
{
    const struct label_file label = label_of(held);
    struct network_name network;
    char stem[PATH_MAX];

    snprintf(stem, sizeof stem, "%s/label", vault->directory);
    key_file_beside(held->label_path, sizeof held->label_path, stem, &held->key);
    bonded_guard_path(held->guard_path, vault->directory, &held->key, "");
    bonded_guard_path(held->chains_path, vault->directory, &held->key, ".chains");
    held->has_bond = signer_is_key_bonded(vault->key_path, &held->key);
    if (held->has_bond && !vault->is_bonded)
        return error_line_set(error, ERR_CONFIG,
                              "--bonded: required, because the key of %s is bonded",
                              held->guard_path);
    pthread_mutex_lock(&vault->lock);
    enum status status = label_file_read(&network, &label, error);
    if (status == OK || status == ERR_NOT_FOUND)
        status = guard_open(&held->guard.main, held->guard_path, GUARD_MAIN_CELLS, !held->has_bond,
                            error);
    pthread_mutex_unlock(&vault->lock);
    return status;
}

/* Making these files takes longer than a node waits for REQUEST_HAS_KEY, so open_guard leaves them out. */
static enum status open_bonded_files(struct held_key *held,
                                     struct vault *vault,
                                     struct error_line *error)
{
    if (held->is_prepared) return OK;
    pthread_mutex_lock(&vault->lock);
    enum status status = bonded_note_unguarded(vault->directory, &held->key, held->guard.main,
                                               vault->is_bonded, error);
    if (status == OK && vault->is_bonded) status = open_chains(held, error);
    pthread_mutex_unlock(&vault->lock);
    if (status == OK && vault->is_bonded)
        status = receipts_prepare(receipts_of(held, vault), error);
    held->is_prepared = status == OK;
    return status;
}

static void drop_key(struct held_key *held)
{
    if (held->guard.main >= 0) (void)close(held->guard.main);
    if (held->guard.chains >= 0) (void)close(held->guard.chains);
    held->guard = (struct guard){-1, -1};
    held->is_prepared = false;
    explicit_bzero(&held->secret, sizeof held->secret);
}

enum status vault_init(struct vault *ret_vault,
                       const char *key_path,
                       const char *directory,
                       bool is_bonded,
                       struct error_line *error)
{
    struct held_key held = {.guard = {-1, -1}};
    char found[PATH_MAX];
    enum status status = read_key(&held, key_file_or_heir(found, sizeof found, key_path), error);

    *ret_vault = (struct vault){key_path,  directory,
                                held.key,  PTHREAD_MUTEX_INITIALIZER,
                                is_bonded, {.lock = PTHREAD_MUTEX_INITIALIZER}};
    key_seed_random(ret_vault->run.id.bytes);
    if (status == OK) status = open_guard(&held, ret_vault, error);
    if (status == OK) status = open_bonded_files(&held, ret_vault, error);
    drop_key(&held);
    return status;
}

static void sync_guard(struct session *session)
{
    if (session->is_dirty && fdatasync(session->held.guard.main) != 0)
        session->failure = error_line_set(session->error, ERR_IO, "%s: %s",
                                          session->held.guard_path, strerror(errno));
    if (session->are_chains_dirty && fdatasync(session->held.guard.chains) != 0)
        session->failure = error_line_set(session->error, ERR_IO, "%s: %s",
                                          session->held.chains_path, strerror(errno));
    session->is_dirty = false;
    session->are_chains_dirty = false;
}

static enum status hold_key(struct session *session, const struct public_key *key)
{
    struct held_key *held = &session->held;
    struct vault *vault = session->vault;
    const bool is_first = memcmp(key, &vault->first, sizeof *key) == 0;
    char path[PATH_MAX];

    if (held->guard.main >= 0 && memcmp(key, &held->key, sizeof *key) == 0) return OK;
    sync_guard(session);
    if (session->failure != OK) return session->failure;
    drop_key(held);
    key_file_beside(path, sizeof path, vault->key_path, key);
    if (is_first && access(path, F_OK) != 0) snprintf(path, sizeof path, "%s", vault->key_path);
    if (read_key(held, path, session->error) != OK) return ERR_NOT_FOUND;
    if (memcmp(key, &held->key, sizeof *key) != 0)
        return error_line_set(session->error, ERR_NOT_FOUND, "%s: is another key", path);
    session->failure = open_guard(held, vault, session->error);
    return session->failure;
}

/* ---- requests -------------------------------------------------------------------------------- */

static enum status pass_guard(struct session *session, const struct request *request)
{
    static const char *const names[] = {[SCOPE_HEADER] = "header of round",
                                        [SCOPE_VOTES] = "votes of round",
                                        [SCOPE_PREBLOCK] = "pre-block",
                                        [SCOPE_CHECKPOINT] = "checkpoint"};
    struct held_key *held = &session->held;
    bool has_main = false, has_chains = false;

    if (request->claims_count == 0) return OK;
    for (size_t i = 0; i < request->claims_count; i++) {
        has_main |= request->claims[i].namespace == 0;
        has_chains |= request->claims[i].namespace > 0;
    }
    pthread_mutex_lock(&session->vault->lock);
    if (has_chains) session->failure = open_chains(held, session->error);
    enum status status = session->failure;
    if (status == OK) status = guard_take(&held->guard, request->claims, request->claims_count);
    pthread_mutex_unlock(&session->vault->lock);
    if (session->failure != OK) return status;
    if (status == OK) {
        session->is_dirty |= has_main;
        session->are_chains_dirty |= has_chains;
        return OK;
    }
    if (status == ERR_IO || status == ERR_CORRUPT) session->failure = status;
    return error_line_set(session->error, status, "%s: %s %" PRIu64 ": %s",
                          has_main ? held->guard_path : held->chains_path, names[request->scope],
                          request->claims[request->claims_count - 1].number, status_text(status));
}

static enum status pass_receipt(struct session *session, const struct request *request)
{
    if (!session->vault->is_bonded || request->receipt.level != STATEMENT_COMMITTED) return OK;
    const enum status status =
        receipts_take(receipts_of(&session->held, session->vault), &request->receipt,
                      &request->first_committee, session->error);

    if (status == ERR_IO || status == ERR_CORRUPT) session->failure = status;
    return status;
}

/* The first node that names a network labels the guard. Only the id counts, so that a mistyped committee file can be mended. */
static enum status check_network(struct session *session,
                                 struct signature *ret_id,
                                 const struct network_name *wanted)
{
    const struct label_file label = label_of(&session->held);
    struct network_name found;

    pthread_mutex_lock(&session->vault->lock);
    enum status status = label_file_read(&found, &label, session->error);
    if (status == ERR_NOT_FOUND) {
        found = *wanted;
        status = label_file_write(&label, wanted, session->error);
    }
    pthread_mutex_unlock(&session->vault->lock);
    session->failure = status;
    if (status != OK) return status;
    memcpy(ret_id, &found.id, sizeof found.id);
    return network_name_check(&(struct network_name){.id = found.id}, wanted,
                              session->held.guard_path, session->error);
}

/* Records nothing. A label that cannot be read fails the node's REQUEST_NETWORK. */
static void tell_network(struct session *session, struct signature *ret_id)
{
    const struct label_file label = label_of(&session->held);
    struct network_name found;
    struct error_line unused;

    if (label_file_read(&found, &label, &unused) == OK) memcpy(ret_id, &found.id, sizeof found.id);
}

static enum status sign(struct session *session,
                        struct signature *ret_signature,
                        struct bytes bytes)
{
    struct request request;

    if (request_read(&request, bytes) != OK)
        return error_line_set(session->error, ERR_MALFORMED, "nothing that a node signs");
    if (request.scope == REQUEST_FIRST_KEY) {
        memcpy(ret_signature, &session->vault->first, sizeof session->vault->first);
        return OK;
    }
    enum status status = hold_key(session, &request.key);
    if (status == OK && request.scope == REQUEST_HAS_KEY) tell_network(session, ret_signature);
    if (request.scope == REQUEST_HAS_KEY) return status;
    if (status == OK)
        status = session->failure =
            open_bonded_files(&session->held, session->vault, session->error);
    if (status == OK && request.scope == REQUEST_NETWORK)
        return check_network(session, ret_signature, &request.network);
    if (status == OK) status = pass_guard(session, &request);
    if (status == OK && request.scope == SCOPE_RECEIPT) status = pass_receipt(session, &request);
    if (status == OK)
        crypto_sign(ret_signature, request.scope, &request.digest, &session->held.secret);
    return status;
}

static bool receive(struct session *session, size_t len)
{
    for (size_t at = 0; at < len;) {
        const ssize_t got = recv(session->fd, session->input + at, len - at, 0);

        if (got == 0 || (got < 0 && errno != EINTR)) return false;
        if (got > 0) at += (size_t)got;
    }
    return true;
}

static bool take_request(struct session *session)
{
    struct request_answer answer = {0};
    struct reader reader = reader_make(session->input, 4);

    if (!receive(session, 4)) return false;
    const uint32_t len = reader_u32(&reader);
    if (len > sizeof session->input || !receive(session, len)) return false;
    answer.refusal =
        (uint8_t)-sign(session, &answer.signature, (struct bytes){session->input, len});
    if (answer.refusal != 0 && session->logged != time(NULL)) {
        session->logged = time(NULL);
        log_warn("signer: refused: %s", session->error->text);
    }
    session->answers[session->answers_count++] = answer;
    return session->failure == OK;
}

/* The one place where signatures leave. */
static bool give_answers(struct session *session)
{
    const size_t len = session->answers_count * sizeof *session->answers;

    session->answers_count = 0;
    sync_guard(session);
    return session->failure == OK &&
           send(session->fd, session->answers, len, MSG_NOSIGNAL) == (ssize_t)len;
}

enum status session_serve(struct vault *vault, int fd, struct error_line *error)
{
    struct session *session = calloc(1, sizeof *session);

    CHECK(session != NULL);
    session->vault = vault;
    session->fd = fd;
    session->error = error;
    session->held.guard = (struct guard){-1, -1};
    while (take_request(session)) {
        const bool has_more = recv(fd, session->input, 1, MSG_PEEK | MSG_DONTWAIT) > 0;

        if (has_more && session->answers_count < ANSWERS_MAX) continue;
        if (!give_answers(session)) break;
    }
    const enum status status = session->failure;
    drop_key(&session->held);
    free(session);
    return status;
}
