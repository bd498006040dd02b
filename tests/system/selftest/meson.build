# Tests of the machine and the disk themselves.
selftest_directory = meson.current_build_dir()
selftest_settings = {'include_directories': root, 'link_with': common_shelf, 'dependencies': system_dep}
selftest_program_settings = system_program_settings + {'link_whole': system_shim, 'link_with': [common_shelf, system_gcov]}

test('system_disk', executable('test_disk', 'test_disk.c', 'cases.c', kwargs: selftest_settings), suite: ['sim', 'ci'])
test('system_machine', executable('test_machine', 'test_machine.c', 'cases.c', kwargs: selftest_settings),
  args: selftest_directory, depends: shared_module('guest', 'guest.c', kwargs: selftest_program_settings),
  suite: ['sim', 'ci'])

simulate = executable('simulate', 'simulate.c', kwargs: selftest_settings)
probes = static_library('probes', 'probe.c', 'probe_events.c', 'probe_files.c', 'probe_rocksdb.c', 'probe_sockets.c',
  '../../sim/random.c', include_directories: root)
test('system_against_real', find_program('compare.py'), args: selftest_directory, suite: ['sim', 'ci'], timeout: 300,
  depends: [
    executable('probe', link_whole: probes, link_with: common_shelf, dependencies: [libevent, rocksdb]),
    shared_module('probe', kwargs: selftest_program_settings + {'link_whole': [probes, system_shim]}),
    simulate])

test('system_symbols', find_program('../programs/check_symbols.py'), args: [simulate, system_programs],
  suite: ['sim', 'ci'])
