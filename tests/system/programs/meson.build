# The production programs as shared objects, from the product's own libraries.
system_seams = custom_target('seams', input: [system_machine, system_shim, system_disk, system_limits, system_engine],
  output: 'seams.txt', command: [find_program('seams.py'), '@OUTPUT@', '@INPUT@'])

system_gcov = []
if get_option('b_coverage')
  system_gcov = custom_target('libgcov_real.a', input: system_seams, output: 'libgcov_real.a',
    command: [find_program('real_gcov.py'), '@OUTPUT@', '@INPUT@', cc.cmd_array()])
endif

# -Bsymbolic: a program calls its own copy of a function that the simulator has too.
system_program_settings = {
  'name_prefix': '',
  'include_directories': root,
  'implicit_include_directories': false, # or <limits.h> would be this folder's
  'link_args': ['-Wl,-Bsymbolic', '-Wl,@' + system_seams.full_path()],
  'link_depends': system_seams,
  'link_with': system_gcov,
  'link_whole': [system_links, system_shim],
}

# These are compiled again, with limits that a seed draws. Their objects take the place of the libraries' own.
variable_sources = []
foreach file : ['core/accounts.c', 'core/batch_table.c', 'core/checkpoint.c', 'core/checkpointer.c', 'core/proposer.c',
    'core/step/batches.c', 'core/step/checkpoints.c', 'core/step/epoch.c', 'core/step/ordering.c',
    'core/step/recovery.c', 'core/step/restore.c', 'history/fetch.c', 'history/ranges.c', 'history/supply.c',
    'order/fault_history.c', 'order/orderer.c', 'store/batch_log.c', 'store/batch_retain.c', 'store/retain.c', 'store/sweep.c', 'mesh/mesh.c',
    'migration/old_store.c']
  variable_sources += files('../../../consensus' / file)
endforeach
variable_limits = static_library('variable_limits', variable_sources, include_directories: root, implicit_include_directories: false,
  c_args: ['-include', 'tests/system/programs/variable_limits.h'], dependencies: consensus_node_dep)
variable_objects = {
  'dsn-node': variable_limits.extract_all_objects(recursive: false),
  'dsn-signer': variable_limits.extract_objects(files('../../../consensus/core/checkpoint.c')),
}
test('system_limits', find_program('check_limits.py'), args: variable_sources, suite: ['sim', 'ci'])

variable_objects += {'hostile-node': variable_objects['dsn-node']}
hostile_sources = files('hostile/member.c', 'hostile/reports.c', 'hostile/streams.c', 'hostile/submissions.c')
hostile_seams = []
foreach name : ['accounts_fits_caps', 'accounts_may_ever_propose', 'accounts_may_propose', 'accounts_may_vote',
    'backpressure_admit', 'call_greet', 'call_receive', 'call_send', 'gate_open', 'http_reply_json', 'mesh_broadcast',
    'mesh_send', 'receipt_sign', 'submit_take_message']
  hostile_seams += '-Wl,--wrap=' + name
endforeach

# libdsn's constructor would set a variable while the world is loaded, when no process exists yet.
system_libdsn = static_library('system_libdsn', libdsn_sources, c_args: '-Dconstructor=unused', include_directories: root,
  implicit_include_directories: false, dependencies: [proto_client, proto_verify, common_dep])

# name: [source of main, dependencies]
system_program_table = {
  'dsn-node': [files('../../../consensus/node/main.c', 'invariants.c'),
    [consensus_node_dep, declare_dependency(link_args: '-Wl,--wrap=core_step')]],
  'hostile-node': [files('../../../consensus/node/main.c', '../../cluster/programs/forge.c') + hostile_sources,
    [consensus_node_dep, declare_dependency(link_args: hostile_seams)]],
  'dsn-signer': [files('../../../consensus/signer/main.c'), consensus_signer_dep],
  'dsn-sequencer': [files('../../../sequencer/main.c'), [mocks_dep, sequencer_dep]],
  'dsn-feeder': [feeder_main, sequencer_dep],
  'dsn-rollup': [[rollup_main, files('l1_meter.c')],
    [rollup_node_dep, declare_dependency(link_args: '-Wl,--wrap=batcher_next_block')]],
  'world': [system_world_sources,
    [consensus_node_dep, proto_client, proto_json, rollup_host_dep, declare_dependency(link_with: system_libdsn)]],
}
system_programs = [shared_module('dsn', objects: dsn_tool.extract_all_objects(recursive: false),
  dependencies: dsn_tool_needs, kwargs: system_program_settings)]
foreach name, program : system_program_table
  system_programs += shared_module(name, commit_source, program[0], objects: variable_objects.get(name, []),
    dependencies: program[1], kwargs: system_program_settings)
endforeach
