# The whole-system simulation (README.md).
subdir('machine')
subdir('disk')
subdir('links')
subdir('world')
subdir('rollups')
subdir('elections')
subdir('seats')
system_limits = static_library('system_limits', 'programs/limits.c', 'programs/shared.c', include_directories: root)
system_engine = static_library('system_engine', 'programs/engine.c', include_directories: root,
  c_args: ['-DSIM_KERNEL_WASM="@0@"'.format(wallets_built['payments'].full_path()),
    '-DSIM_KERNEL_CODE="@0@"'.format(kernel_payments_library.full_path())])

# What a simulator links. It exports its symbols, because the programs that it loads call them.
system_dep = declare_dependency(link_whole: [system_machine, system_disk, system_limits, system_engine],
  link_args: '-rdynamic', include_directories: root, dependencies: [libevent, sodium, rollup_host_dep])

subdir('programs')
subdir('selftest')
subdir('regressions')
subdir('mutations')
subdir('world/runner')

alias_target('system_simulation', system, system_programs)
test('system_repeats', find_program('selftest/repeats.py'), args: system, depends: system_programs,
  suite: ['sim', 'ci'], timeout: 120)
