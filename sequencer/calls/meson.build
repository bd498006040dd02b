sequencer_calls_sources = files(
  'committee_clock.c',
  'fee_test.c',
  'in_flight.c',
  'inputs.c',
  'key.c',
  'overload.c',
  'spent_log.c',
  'tracker.c',
  'wakeup_plan.c',
)
