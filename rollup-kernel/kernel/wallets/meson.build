# wallets.h with all schemes, compiled natively: `dependencies: kernel_wallets_native`. The program must define dsn_charge and
# common/format/crypto.h, and link common/wallet. scripts/kernel_curves.sh compiles the same files to wasm32.
ed25519_multiples = custom_target(output: 'ed25519_multiples.h',
  command: [find_program('../../../scripts/kernel_multiples.py'), '@OUTPUT@'])
wallets_args = ['-DNATIVE_LITTLE_ENDIAN', '-DCONFIGURED=1']
foreach folder : ['include/sodium', 'include/sodium/private', 'crypto_core/ed25519/ref10']
  wallets_args += '-isystem' + libsodium_directory / 'src/libsodium' / folder
endforeach
foreach folder : ['secp256k1/src', 'bearssl']
  wallets_args += '-isystem' + curves_directory / folder
endforeach
kernel_wallets_library = static_library('kernel_wallets', kernel_wallets_sources, '../blake2b.c', ed25519_multiples,
  libsodium_source, include_directories: root, c_args: wallets_args, build_by_default: get_option('tests'))
kernel_wallets_native = declare_dependency(link_with: kernel_wallets_library, dependencies: sodium)

# The same for host/signature.c, with this machine's arithmetic for Ed25519. common/key_tables includes libsodium's source too, so
# its functions get other names here.
wallets_args += '-Ddsn_charge=signature_charge'
wallets_args += cc.has_type('__int128') ? ['-DHAVE_TI_MODE'] : []
foreach prefix, names : {
  'fe25519': ['frombytes', 'invert', 'tobytes'],
  'ge25519': ['add', 'double_scalarmult_vartime', 'from_hash', 'from_uniform', 'frombytes', 'frombytes_negate_vartime',
    'has_small_order', 'is_canonical', 'is_on_curve', 'is_on_main_subgroup', 'p1p1_to_p2', 'p1p1_to_p3', 'p3_to_cached',
    'p3_tobytes', 'scalarmult', 'scalarmult_base', 'sub', 'tobytes'],
  'ristretto255': ['from_hash', 'frombytes', 'p3_tobytes'],
  'sc25519': ['invert', 'is_canonical', 'mul', 'muladd', 'reduce'],
}
  foreach name : names
    wallets_args += '-D@0@_@1@=wallets_@0@_@1@'.format(prefix, name)
  endforeach
endforeach
kernel_wallets_host = declare_dependency(dependencies: sodium,
  link_with: static_library('kernel_wallets_host', kernel_wallets_sources, '../blake2b.c', kernel_wallets_host_charge,
    ed25519_multiples, libsodium_source, include_directories: root, c_args: wallets_args))
