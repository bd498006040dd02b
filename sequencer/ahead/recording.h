/* Moves the outcomes of each run into the history, and learns what the kernel reports. docs/operate/sequencer.md#the-data-directory. */
#ifndef SEQUENCER_AHEAD_RECORDING_H
#define SEQUENCER_AHEAD_RECORDING_H

#include "sequencer/ahead/anchor.h"
#include "sequencer/ahead/replay.h"

/* Of the machine's first state. */
enum recording_origin { RECORDING_COPIED, RECORDING_RESUMED, RECORDING_TAKEOVER };

struct recording {
    const struct ahead_shared *shared;
    struct anchor *anchor;
    struct replay *replay;

    struct pvm *queries; /* the model for their machines; NULL before the first machine */
    struct in_flight *in_flight;
    struct committee_clock clock;
    enum recording_origin origin;
    bool is_started;  /* the history knows the machine */
    bool is_reported; /* its kernel reports outcomes, */
    struct outcome_features features;
    bool is_asked; /* for this run */
    struct digest kernel;
    uint64_t index_before;
    struct timers_summary timers_before;
    struct log_change malformed_logged;
    struct log_change fault_minute;
    uint32_t faults_logged; /* in that minute */
};

void recording_open(struct recording *ret,
                    const struct ahead_shared *shared,
                    struct anchor *anchor,
                    struct replay *replay);
void recording_close(struct recording *recording);

/* For a new machine, and around each of its runs. */
void recording_start(struct recording *recording, enum recording_origin origin);
bool recording_before_run(struct recording *recording, struct durable *durable);
void recording_after_run(struct recording *recording, struct durable *durable);

#endif
