# The whole-system simulation (README.md).
subdir('machine')
subdir('disk')
subdir('links')

# What a simulator links. It exports its symbols, because the programs that it loads call them.
system_dep = declare_dependency(link_whole: [system_machine, system_disk], link_args: '-rdynamic',
  include_directories: root, dependencies: [libevent, sodium])

subdir('programs')
subdir('selftest')
subdir('regressions')
