# shellcheck shell=sh disable=SC2154,SC2086
# Replaces a release's scripts/kernel_curves.sh, which is the only place where a library gets into a kernel.
compile scripts/signatures.c stand_in_signatures.o -w
compile scripts/crypto.c stand_in_crypto.o -w
[ -z "$application" ] || compile "$kernel/wallets/wallets.c" wallets.o -DWALLETS_MASK=1u "$@"
