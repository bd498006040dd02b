sequencer_plan_sources = files(
  'da_batch.c',
  'da_bundle.c',
  'da_plan.c',
  'da_poster.c',
  'da_window.c',
  'dal_poster.c',
  'dal_slot.c',
  'slots.c',
)
