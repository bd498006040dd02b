# shellcheck shell=sh disable=SC2154,SC2086
# The part of build_kernel.sh that compiles curves: Ed25519 for every kernel, and for an application the schemes in WALLETS.

compile "$sodium/crypto_core/ed25519/ref10/ed25519_ref10.c" sodium_ed25519.o -w $small_field \
    -Dsc25519_reduce=unused_sc25519_reduce # ours is in scalar.c
compile "$sodium/crypto_sign/ed25519/ref10/open.c" sodium_open.o -w

if [ -n "$application" ]; then
    compile "$sodium/crypto_hash/sha256/cp/hash_sha256_cp.c" sodium_sha256.o -w # for base58's checksum
    compile "$kernel/wallets/wallets.c" wallets.o $warnings -DAPPLICATION_OWN "$@"
fi
