/* What a sequencer knows of wallet calls, beyond their outcomes. docs/spec/kernel.md has the rules and the argument.
 *
 *   key.h              a call, whichever signature it carries
 *   spent_log.h        the calls that the kernel has spent, for longer than it keeps them
 *   inputs.h           the bytes that an outcome belongs to
 *   tracker.h          follows the kernel's runs, and tells whether a call can still run
 *   in_flight.h        the calls that were admitted and have not run, with their fees
 *   fee_test.h         whether a sender can pay for one more of them
 *   overload.h         when to refuse submissions, because they would wait too long
 *   committee_clock.h  the time by which the committee will order a call
 *   wakeup_plan.h      when to order a transaction, so that a timer runs */
#ifndef SEQUENCER_CALLS_CALLS_H
#define SEQUENCER_CALLS_CALLS_H

#include "sequencer/calls/committee_clock.h"
#include "sequencer/calls/in_flight.h"
#include "sequencer/calls/inputs.h"
#include "sequencer/calls/overload.h"
#include "sequencer/calls/tracker.h"
#include "sequencer/calls/wakeup_plan.h"

#endif
