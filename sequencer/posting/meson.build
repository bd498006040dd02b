sequencer_posting_sources = files(
  'post.c',
  'posting.c',
  'publish.c',
  'ways.c',
)
