system_world_sources += files(
  'changes.c',
  'check_answers.c',
  'check_ledger.c',
  'check_sequencers.c',
  'faults.c',
  'l1.c',
  'requests.c',
  'rollups.c',
  'servers.c',
  'steps.c',
  'subscribers.c',
  'wallets.c')
