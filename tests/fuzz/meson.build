# Fuzz drivers, one per decoder: fuzz_<name>.c. Each is an ordinary test over its corpus and seeded changes of
# it; with the option `fuzz` (and clang) each is a libFuzzer program, too:
#
#   CC=clang meson setup build-fuzz -Dfuzz=true -Db_sanitize=address,undefined -Db_lundef=false
#   ninja -C build-fuzz && build-fuzz/tests/fuzz/fuzz_header tests/fuzz/corpus/header
#
# A driver for another folder's decoder adds its name and dependencies to the list, and its corpus.
fuzz_drivers = {
  'access_files': common_dep,
  'address': common_dep,
  'base58': rollup_host_dep,
  'batch': common_dep,
  'batch_log': consensus_store_dep,
  'certificate': common_dep,
  'checkpoint': [consensus_core_dep, common_dep],
  'committee': common_dep,
  'committee_json': common_dep,
  'config': common_dep,
  'core': [consensus_core_dep, common_dep],
  'decision': common_dep,
  'election': common_election_dep,
  'envelope': common_dep,
  'executed': [consensus_node_dep, verify_world_dep],
  'export': sequencer_dep,
  'grpc_message': consensus_api_dep,
  'handover': verify_world_dep,
  'header': common_dep,
  'history': [consensus_history_dep, verify_world_dep],
  'inbox': [kernel_native_rig_dep, common_dep],
  'kernel_config': rollup_host_dep,
  'key_file': common_dep,
  'legacy': common_dep,
  'mesh_frame': consensus_mesh_dep,
  'mesh_hello': consensus_mesh_dep,
  'mock_record': mock_committee_dep,
  'ordering_record': [consensus_order_dep, common_dep],
  'outcome': common_dep,
  'page': common_dep,
  'preblock': common_dep,
  'protobuf': [proto_wire, proto_messages, common_dep],
  'quorum': common_dep,
  'receipt': [proto_wire, common_dep],
  'record': [consensus_core_dep, common_dep],
  'recovery': [consensus_core_dep, common_dep],
  'rollup_answer': sequencer_dep,
  'rollup_block': sequencer_dep,
  'rollup_heads': sequencer_dep,
  'rollup_record': rollup_node_dep,
  'rollup_rpc': rollup_node_dep,
  'rollup_state': sequencer_dep,
  'saved': tools_dep,
  'sequencer_http': sequencer_dep,
  'micheline': common_dep,
  'short_refs': [consensus_core_dep, common_dep],
  'signed_call': common_dep,
  'signer_request': consensus_signer_dep,
  'store_row': consensus_store_dep,
  'store_tail': consensus_store_dep,
  'subdag': [proto_wire, common_dep],
  'tables': common_dep,
  'text': common_dep,
  'tls_files': common_dep,
  'vote': common_dep,
  'wallet_call': [kernel_wallets_native, common_dep],
  'wire': [consensus_core_dep, common_dep],
  'worker_frame': consensus_worker_dep,
  'wrap': rollup_host_dep,
}

# What some of them are made of besides. Whole worlds of nodes sign with crypto_fast: not libsodium is fuzzed there.
fuzz_sources = {
  'access_files': 'key_cache.c',
  'committee_json': 'key_cache.c',
  'config': 'memory_file.c',
  'election': ['../unit/common/election/sample.c', 'key_cache.c'],
  'executed': 'memory_file.c',
  'export': ['../unit/proto/verify_world.c', crypto_fast_source],
  'key_file': 'memory_file.c',
  'recovery': ['../unit/consensus/core/core_world.c', '../unit/consensus/core/core_world_store.c', crypto_fast_source],
  'rollup_rpc': 'http_rig.c',
  'saved': 'memory_file.c',
  'sequencer_http': 'http_rig.c',
  'tls_files': 'memory_file.c',
  'wrap': 'memory_file.c',
}
fuzz_link_args = {
  'access_files': '-Wl,--wrap=crypto_key_is_valid',
  'committee_json': '-Wl,--wrap=crypto_key_is_valid',
  'election': '-Wl,--wrap=crypto_key_is_valid',
  'executed': '-Wl,--wrap=mesh_charge,--wrap=mesh_send,--wrap=runtime_wake',
}

# Changes of each file in the tests; fewer where one costs more than some microseconds.
fuzz_changes = {
  'batch_log': 100,
  'config': 500,
  'core': 200,
  'election': 500,
  'export': 100,
  'grpc_message': 1000,
  'handover': 500,
  'history': 500,
  'inbox': 200,
  'recovery': 100,
  'rollup_rpc': 200,
  'sequencer_http': 200,
  'short_refs': 1000,
  'tls_files': 200,
  'wallet_call': 200,
  'wrap': 500,
}

fuzz_lib = static_library('fuzz_lib', 'fuzz.c', include_directories: root)
fuzz_replay = static_library('fuzz_replay', 'replay_main.c', include_directories: root)
foreach name, dependencies : fuzz_drivers
  sources = ['fuzz_' + name + '.c', fuzz_sources.get(name, [])]
  test('fuzz_' + name,
    executable('fuzz_' + name + '_replay', sources, link_whole: fuzz_replay, link_with: fuzz_lib,
      link_args: fuzz_link_args.get(name, []), include_directories: root, dependencies: [dependencies, fast_link]),
    args: [meson.current_source_dir() / 'corpus' / name, fuzz_changes.get(name, 2000).to_string()],
    suite: ['fuzz', 'quick', 'sanitize'], timeout: 120)
  if get_option('fuzz')
    executable('fuzz_' + name, sources, link_with: fuzz_lib,
      link_args: ['-fsanitize=fuzzer', fuzz_link_args.get(name, [])], include_directories: root,
      dependencies: dependencies)
  endif
endforeach

executable('make_corpus', 'make_corpus.c', 'make_corpus_hosts.c', 'make_corpus_node.c', 'corpus_file.c',
  '../unit/common/election/sample.c', '../unit/proto/epoch_world.c', '../unit/proto/verify_world.c',
  include_directories: root,
  dependencies: [consensus_core_dep, proto_wire, consensus_mesh_dep, mock_committee_dep, rollup_node_dep, common_election_dep],
  build_by_default: false)
