sequencer_calls_sources = files(
  'committee_clock.c',
  'in_flight.c',
  'inputs.c',
  'key.c',
  'overload.c',
  'spent_log.c',
  'tracker.c',
  'trial.c',
  'wakeup_plan.c',
)
