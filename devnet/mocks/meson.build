# What joins the imitations to dsn-sequencer. sequencer/meson.build makes the library.
mocks_sources = files(
  'catch_up.c',
  'mock_kernel.c',
  'mocks.c',
  'replays.c',
)
