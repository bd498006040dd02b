# shellcheck shell=sh disable=SC2154,SC2086
# The part of build_kernel.sh that compiles curves: Ed25519 for every kernel, and for an application the schemes in WALLETS.
# A KERNEL gets them only if WALLETS is set.
#
#   scheme     constants   stack    (no scheme has variables; tz2 and ethereum share their constants)
#   tz1        17 KB       8 KB
#   tz2        9 KB        8 KB
#   tz3        2 KB        6 KB
#   ethereum   10 KB       8 KB

compile "$sodium/crypto_core/ed25519/ref10/ed25519_ref10.c" sodium_ed25519.o -w $small_field \
    -Dsc25519_reduce=unused_sc25519_reduce # ours is in scalar.c
compile "$sodium/crypto_sign/ed25519/ref10/open.c" sodium_open.o -w

# The libraries are compiled for speed, and with the compiler's own memcpy.
compile_wallets() {
    curves=${sodium%/*/*/*}/curves
    mask=0 parts=
    for scheme in ${WALLETS:-tz1}; do
        case $scheme in
        tz1) mask=$((mask | 1)) parts="$parts ed25519 ed25519_scalar" ;;
        tz2) mask=$((mask | 2)) parts="$parts ecdsa_secp256k1" ;;
        tz3) mask=$((mask | 4)) parts="$parts ecdsa_p256" ;;
        ethereum) mask=$((mask | 8)) parts="$parts ecdsa_secp256k1 ethereum" ;;
        *)
            echo "WALLETS: unknown scheme '$scheme'; expected tz1, tz2, tz3 or ethereum, separated by spaces" >&2
            exit 2
            ;;
        esac
    done
    if [ ! -d "$curves" ]; then
        echo "WALLETS: $curves is missing; run scripts/fetch_curves.sh ${curves%/*}" >&2
        exit 1
    fi
    if [ $((mask & 1)) = 1 ] && ! is_fresh "$shared/ed25519_multiples.h"; then
        python3 scripts/kernel_multiples.py "$work/multiples"
        publish "$work/multiples" "$shared/ed25519_multiples.h"
    fi
    for name in ecdsa_p256 ecdsa_secp256k1 ed25519 ed25519_scalar ethereum; do
        case "$parts " in *" $name "*) ;; *) continue ;; esac
        compile "$kernel/wallets/$name.c" "wallets_$name.o" $warnings -O2 -fbuiltin \
            -isystem "$sodium/include/sodium/private" -isystem "$sodium/crypto_core/ed25519/ref10" \
            -isystem "$sodium/crypto_hash/sha512/cp" -isystem "$shared" \
            -isystem "$curves/secp256k1/src" -isystem "$curves/bearssl" "$@"
    done
    compile "$kernel/wallets/wallets.c" "wallets_$mask.o" $warnings "-DWALLETS_MASK=${mask}u" "$@"
    compile common/wallet/keccak.c wallet_keccak.o $warnings -O2 -fbuiltin -isystem "$curves/rhash" "$@" # also for EIP-55
    compile "$sodium/crypto_hash/sha256/cp/hash_sha256_cp.c" sodium_sha256.o -w -O2 -fbuiltin # for base58's checksum
}
[ -z "$application${kernel_file:+${WALLETS:-}}" ] || compile_wallets "$@"
