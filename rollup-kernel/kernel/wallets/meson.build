# wallets.h with all schemes, compiled natively. The program must define dsn_charge and common/format/crypto.h, and link
# common/wallet.
#
#   in a test:               dependencies: kernel_wallets_native
#   in an installed library: objects: kernel_wallets_objects
kernel_wallets_library = static_library('kernel_wallets', 'wallets.c', '../blake2b.c',
  include_directories: root, override_options: 'b_sanitize=none')
kernel_wallets_objects = kernel_wallets_library.extract_all_objects(recursive: true)
kernel_wallets_native = declare_dependency(link_with: kernel_wallets_library, dependencies: sodium)

# What scripts/kernel_curves.sh compiles: for `depend_files` of a kernel with an application.
kernel_wallets_files = files('wallets.c', 'wallets.h', '../../../scripts/kernel_curves.sh')
