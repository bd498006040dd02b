subdir('format')
subdir('wallet')
subdir('tables')
subdir('wrapped')
subdir('crypto')
subdir('key_tables')
subdir('legacy')
subdir('config')
subdir('membership')
subdir('election')
subdir('access')
subdir('http')
subdir('tezos')
subdir('rollup')
subdir('served')
subdir('service')

# Tools that belong to no room.
common_shelf = static_library('common_shelf',
  'buffer.c',
  'check.c',
  'cid.c',
  'clock.c',
  'congestion.c',
  'digest_index.c',
  'dev_clock.c', 'directory.c',
  'file.c',
  'file_draft.c',
  'hangup.c',
  'json_hex.c',
  'json_parse.c',
  'latency.c',
  'lineage.c',
  'log.c',
  'log_output.c',
  'mailbox.c',
  'metrics.c',
  'quota.c',
  'rope.c',
  'stats.c',
  'supervisor.c',
  'timer.c',
  'verdict.c',
  'version.c',
  c_args: '-DDSN_VERSION="' + meson.project_version() + '"', include_directories: root,
  implicit_include_directories: false, # limits.h here would hide the C library's
  dependencies: [threads, jansson, libevent])

# A source of every installed program: version.h.
commit_source = custom_target('commit.c', input: '../scripts/commit.py', output: 'commit.c', depfile: 'commit.d',
  command: [find_program('python3'), '@INPUT@', '@OUTPUT@', '@DEPFILE@'])

# What every hosted program links: all of the above.
common_dep = declare_dependency(
  link_with: [common_served, common_service, common_rollup, common_tezos, common_tables, common_wallet, common_http, common_access, common_membership, common_config, common_crypto, common_legacy, common_shelf], include_directories: root,
  dependencies: [common_format_dep, common_sodium_dep, threads, jansson, openssl, gnutls, microhttpd, libevent, libcurl])

common_election_dep = declare_dependency(link_with: common_election, dependencies: common_dep)

subdir('db')
