# The whole-system simulation (README.md).
subdir('machine')
subdir('disk')
subdir('links')
subdir('world')
system_limits = static_library('system_limits', 'programs/limits.c', include_directories: root)

# What a simulator links. It exports its symbols, because the programs that it loads call them.
system_dep = declare_dependency(link_whole: [system_machine, system_disk, system_limits], link_args: '-rdynamic',
  include_directories: root, dependencies: [libevent, sodium])

subdir('programs')
subdir('selftest')
subdir('regressions')
subdir('world/runner')

alias_target('system_simulation', system, system_programs)
test('system_repeats', find_program('selftest/repeats.py'), args: system, depends: system_programs, suite: 'sim', timeout: 120)
