# The sources are in cli/. The programs are linked here, because users' scripts name build/*/consensus/tools/.
dsn_listener = executable('dsn-listener', commit_source, listener_main, include_directories: root, dependencies: tools_dep, install: true)
dsn_spammer = executable('dsn-spammer', commit_source, spammer_main, include_directories: root, dependencies: tools_dep, install: true)
dsn_tool_needs = [tools_dep, common_election_dep, consensus_node_dep, consensus_signer_dep, proto_bond, proto_json, proto_members, observer_archive_dep, rollup_host_dep, libevent, jansson]
# -fPIC, because tests/system links the same objects into a shared object.
dsn_tool = executable('dsn', commit_source, dsn_sources, bonds_embedded, seats_embedded,
  c_args: ['-DDSN_VERSION="' + meson.project_version() + '"', '-fPIC'],
  include_directories: root, dependencies: dsn_tool_needs, install: true)
