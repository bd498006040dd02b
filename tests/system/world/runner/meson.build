system = executable('system', commit_source, 'child.c', 'main.c', 'shrink.c', dependencies: [system_dep, common_dep])
