# libsodium's pinned sources, for files that include its Ed25519 arithmetic. Each such file but one must rename its functions.
ref10_source = custom_target(output: 'libsodium.path', capture: true,
  depend_files: downloads,
  command: [find_program('../../scripts/fetch_libsodium.sh'), meson.current_build_dir()])
ref10_args = ['-DCONFIGURED=1'] + (cc.has_type('__int128') ? ['-DHAVE_TI_MODE'] : [])
foreach folder : ['include/sodium', 'include/sodium/private', 'crypto_core/ed25519/ref10', 'crypto_sign/ed25519/ref10']
  ref10_args += '-isystem' + meson.current_build_dir() / 'libsodium/src/libsodium' / folder
endforeach
ref10_functions = []
foreach prefix, names : {
  'fe25519': ['frombytes', 'invert', 'tobytes'],
  'ge25519': ['add', 'double_scalarmult_vartime', 'from_hash', 'from_uniform', 'frombytes', 'frombytes_negate_vartime',
    'has_small_order', 'is_canonical', 'is_on_curve', 'is_on_main_subgroup', 'p1p1_to_p2', 'p1p1_to_p3', 'p3_to_cached',
    'p3_tobytes', 'scalarmult', 'scalarmult_base', 'sub', 'tobytes'],
  'ristretto255': ['from_hash', 'frombytes', 'p3_tobytes'],
  'sc25519': ['invert', 'is_canonical', 'mul', 'muladd', 'reduce'],
}
  foreach name : names
    ref10_functions += prefix + '_' + name
  endforeach
endforeach

# Optimized and without sanitizers in every build, like the system's library.
ed25519_args = ref10_args
foreach name : ref10_functions + ['crypto_sign_ed25519_open', 'crypto_sign_ed25519_verify_detached',
  '_crypto_sign_ed25519_verify_detached', '_crypto_sign_ed25519_ref10_hinit']
  ed25519_args += '-D@0@=pinned_@0@'.format(name)
endforeach
common_ed25519 = static_library('common_ed25519', 'ed25519.c', ref10_source, include_directories: root, c_args: ed25519_args,
  override_options: ['optimization=2', 'b_sanitize=none'])

# common/format/crypto.h over libsodium; and a cheap stand-in for it, for the simulator only.
common_sodium = static_library('common_sodium', 'sodium.c', link_with: common_ed25519, include_directories: root,
  dependencies: sodium)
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
