/* A network that is ready, for the parts of `dsn dev` that act on it. */
#ifndef CLI_DEV_RUNNING_H
#define CLI_DEV_RUNNING_H

#include "cli/ask.h"
#include "cli/dev/plan.h"
#include "common/dev_files.h"

struct running {
    const struct plan *plan;
    const struct workspace *workspace;
    struct server node, sequencer, observer;

    /* One step of a wait. Fails after a signal, or when a service has ended. */
    enum status (*pause)(void *context, struct error_line *error);

    /* Waits until no reload is pending and the sequencer's state has the history. `ret_run` is then reload_run. */
    enum status (*settle)(struct dev_stamp *ret_run, void *context, struct error_line *error);
    void *context;
};

/* The newest pre-block of the committee; 0 without an answer. */
static inline uint64_t running_last_preblock(const struct running *running)
{
    struct error_line ignored;
    json_t *status = ask(&running->observer, "/v1/status", NULL, &ignored);
    const json_int_t last =
        json_integer_value(json_object_get(json_object_get(status, "archive"), "last"));

    json_decref(status);
    return (uint64_t)last;
}

#endif
