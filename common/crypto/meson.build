# common/format/crypto.h over libsodium; and a cheap stand-in for it, for the simulator only.
common_sodium = static_library('common_sodium', 'sodium.c', include_directories: root, dependencies: sodium)
common_sodium_dep = declare_dependency(link_with: common_sodium, include_directories: root, dependencies: sodium)
crypto_fast_source = files('fast.c')

# Vector forms of hash_pages, each for its own instruction set and chosen at run time. Always -O3: with less,
# the sixteen words of the state do not stay in registers. The other options keep gcc from moving the rounds'
# instructions about (a fifth). For libFuzzer without sanitizers: clang takes minutes for the two files with them.
hash_lanes = []
in_our_order = cc.get_supported_arguments('-fno-tree-vectorize', '-fno-schedule-insns2', '-fno-tree-reassoc', '-fno-tree-ter')
hash_lanes_options = ['optimization=3'] + (get_option('fuzz') ? ['b_sanitize=none'] : [])
# ASan checks their reads of the pages. Checks of the stack and of arithmetic would keep the state out of registers.
lighter_checks = get_option('b_sanitize') == 'none' ? [] : cc.get_supported_arguments('-fno-sanitize=undefined', '--param=asan-stack=0')
# Without SSSE3's byte shuffle, compiling this for x86 takes half a minute.
hash_lanes += static_library('hash_lanes_neon', 'hash_lanes_neon.c',
  c_args: [host_machine.cpu_family() == 'x86_64' ? '-mssse3' : [], lighter_checks],
  include_directories: root, override_options: hash_lanes_options)
if host_machine.cpu_family() == 'x86_64'
  foreach source, option : {'hash_lanes_avx2.c': '-mavx2', 'hash_lanes_avx512.c': '-mavx512f'}
    hash_lanes += static_library('hash_lanes' + option, source,
      c_args: [option, in_our_order, lighter_checks],
      include_directories: root, override_options: hash_lanes_options)
  endforeach
endif
common_crypto = static_library('common_crypto', 'hash_pages.c', link_with: hash_lanes, include_directories: root)
