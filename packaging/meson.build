# What `meson install` puts beside programs and library: the manual with the .proto files, man pages, completion, the proxy's
# configuration, what watches (monitoring/), and a service for each program that runs for long. Only dsn.pc knows the prefix:
# scripts/install.sh moves the rest as it is.
install_data('../README.md', '../CHANGELOG.md', '../LICENSE', install_dir: get_option('datadir') / 'doc/dsn')
# docs/verify_proof.py is a link out of docs/. Whether meson follows a link depends on its version.
install_subdir('../docs', exclude_files: 'verify_proof.py', install_dir: get_option('datadir') / 'doc/dsn')
install_data('../clients/python/dsn/proof.py', rename: 'verify_proof.py', install_dir: get_option('datadir') / 'doc/dsn/docs')
# The manual links to these files beside the code.
foreach folder : ['consensus', 'consensus/core', 'consensus/migration', 'consensus/store', 'devnet',
    'rollup-kernel', 'rollup-kernel/host/wrap', 'rollup-kernel/kernel', 'scripts', 'sequencer', 'sequencer/ahead',
    'sequencer/plan', 'tests', 'tests/bench', 'tests/cluster', 'tests/releases', 'tests/fuzz',
    'tests/kernel/wrap', 'tests/octez', 'tests/sim', 'tests/system', 'tests/system/rollups', 'tests/system/world', 'model',
    'tests/sim/deployment', 'tests/system/mutations', 'tests/system/seats', 'examples/evm']
  install_data('..' / folder / 'README.md', install_dir: get_option('datadir') / 'doc/dsn' / folder)
endforeach
install_data('../observer/screenshot.png', install_dir: get_option('datadir') / 'doc/dsn/observer')
install_data(proto_files, install_dir: get_option('datadir') / 'doc/dsn/proto')
install_data('../docker/grpc-proxy.cfg', install_dir: get_option('datadir') / 'dsn')
install_subdir('../monitoring', install_dir: get_option('datadir') / 'dsn')
install_data('../docker/run-operator.sh', rename: 'dsn-operator', install_dir: get_option('bindir'), install_mode: 'rwxr-xr-x')
foreach file : ['Dockerfile', 'backup.sh', 'bridge.sh', 'operator.env.example', 'operator.sh']
  install_data('../docker/operator' / file, install_dir: get_option('datadir') / 'dsn/operator')
endforeach
install_data('dsn.conf', install_dir: 'lib/sysusers.d')
install_data('modules-load.conf', rename: 'dsn.conf', install_dir: 'lib/modules-load.d')

installable = [libdsn, kernel_wasm, libdsn_kernel, application_testing]
subdir('sdk')

completions = get_option('datadir') / 'bash-completion/completions'
fish_completions = get_option('datadir') / 'fish/vendor_completions.d'
install_data('completion/dsn.bash', rename: 'dsn', install_dir: completions)
install_data('completion/dsn.fish', install_dir: fish_completions)
install_data('completion/dsn.zsh', rename: '_dsn', install_dir: get_option('datadir') / 'zsh/site-functions')
man = find_program('../scripts/man.py')
foreach program : [
  [dsn_tool, 'keys, committees, status and checks of a DSN network'],
  [dsn_node, 'a member of a DSN committee'],
  [dsn_signer, 'the signing key of a DSN member, outside its node'],
  [dsn_sequencer, 'from a DSN committee to a rollup'],
  [dsn_feeder, 'pages for a rollup node'],
  [dsn_observer, 'what a DSN committee ordered, for everybody'],
  [dsn_rollup, 'a rollup node for development'],
  [dsn_listener, 'follow and verify what a DSN committee orders'],
  [dsn_spammer, 'send transactions to a DSN committee'],
]
  name = program[0].name()
  installable += program[0]
  installable += custom_target(name + '.1', command: [man, program[0], program[1]], capture: true, output: name + '.1',
    install: true, install_dir: get_option('mandir') / 'man1')
  if name != 'dsn'
    install_symlink(name, pointing_to: 'dsn', install_dir: completions)
    install_symlink(name + '.fish', pointing_to: 'dsn.fish', install_dir: fish_completions)
  endif
endforeach

# What `make install` and `make deb` build. It has no tests, even where they are configured.
alias_target('installable', installable)

# Each has a user of its own. Who reads files again at a hangup can be told to.
reload = 'ExecReload=sh -c \'kill -HUP $$MAINPID\'' # the program kill belongs to procps
tcp = 'RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK'
socket = '\n'.join(['RestrictAddressFamilies=AF_UNIX', 'PrivateNetwork=yes', 'IPAddressDeny=any', 'Group=dsn',
  'RuntimeDirectory=dsn-signer/%i', 'RuntimeDirectoryMode=0750', 'Environment=DSN_SOCKET=/run/dsn-signer/%i/socket'])
# The node's launcher turns the file `init` or `rejoin` in its data directory into that flag, for one start.
# Such a flag is never left on by accident, so it deletes the file `rejoined`, with which the node would refuse it.
# DSN_REJOIN reaches every instance, so it counts only where there is no store to put aside.
launchers = {'dsn-node': 'sh -ec \'if [ -n "$$DSN_REJOIN" ] && [ -e "$$STATE_DIRECTORY/meta" ]; then unset DSN_REJOIN; '
  + 'echo "DSN_REJOIN is ignored because a store exists; to replace it, create the file $$STATE_DIRECTORY/rejoin" >&2; fi; '
  + 'for word in init rejoin; do if rm "$$STATE_DIRECTORY/$$word" 2>/dev/null; then rm -f "$$STATE_DIRECTORY/rejoined"; '
  + 'set -- "$$@" --$$word; fi; done; exec "$$0" "$$@"\' '}
memory = '\n'.join(['# HAProxy, a child process, bounds the memory that gRPC clients can take. It must outlive the last answer.',
  'KillMode=mixed', 'MemoryMax=4G', 'MemorySwapMax=0'])
extras = {'dsn-observer': memory, 'dsn-node': memory}
install_data('dsn-proxy@.service', install_dir: 'lib/systemd/system')
foreach program, rest : {
  'dsn-node': ['node', 'dsn', reload],
  'dsn-signer': ['signer', 'dsn-signer', '# It reads a key when it is asked for it.', socket],
  'dsn-sequencer': ['sequencer', 'dsn-sequencer', reload],
  'dsn-feeder': ['feeder', 'dsn-feeder', '# It reads its files when it starts.'],
  'dsn-observer': ['observer', 'dsn-observer', reload],
}
  configure_file(input: 'service.in', output: program + '@.service',
    configuration: {'PROGRAM': program, 'NAME': rest[0], 'USER': rest[1], 'RELOAD': rest[2], 'REACH': rest.get(3, tcp),
      'LAUNCHER': launchers.get(program, ''), 'EXTRA': extras.get(program, ''),
      'DENY_JIT': program == 'dsn-sequencer' ? 'no' : 'yes'},
    install_dir: 'lib/systemd/system')
endforeach
