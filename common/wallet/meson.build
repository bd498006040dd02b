# Freestanding: kernels with an application compile the same files to wasm32.
common_wallet_sources = files('address.c', 'base58.c', 'call.c', 'outcome.c', 'text.c', 'token.c')
common_wallet = static_library('common_wallet', common_wallet_sources, include_directories: root, dependencies: sodium)
