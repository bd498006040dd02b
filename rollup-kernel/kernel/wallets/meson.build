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
foreach name : ref10_functions
  wallets_args += '-D@0@=wallets_@0@'.format(name)
endforeach
kernel_wallets_host = declare_dependency(dependencies: sodium,
  link_with: static_library('kernel_wallets_host', kernel_wallets_sources, '../blake2b.c', kernel_wallets_host_charge,
    ed25519_multiples, libsodium_source, include_directories: root, c_args: wallets_args))
