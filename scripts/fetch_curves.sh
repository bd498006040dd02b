#!/bin/sh
# fetch_curves.sh DIRECTORY: unpacks the sources that wallet schemes other than tz1 need into DIRECTORY/curves, and prints
# that path. kernel_curves.sh expects it beside libsodium. The versions are those of Debian 13.
set -eu

[ $# = 1 ] || { echo "usage: fetch_curves.sh DIRECTORY" >&2; exit 2; }
mkdir -p "$1"
target=$(cd "$1" && pwd)
file=
. "$(dirname "$0")/download.sh"
rm -rf "${target:?}/curves"

unpack() { # FOLDER tar options...
    folder=$target/curves/$1
    shift
    mkdir -p "$folder"
    tar -xf "$file" -C "$folder" --no-same-owner --wildcards --no-wildcards-match-slash "$@"
}

fetch_debian libs/libsecp256k1/libsecp256k1_0.5.0.orig.tar.xz 13b70138be52d7a23bdf0ea39ed79799a30eb855f2ed82c028357f6432cd536b
unpack secp256k1 --strip-components=1 '*/COPYING' '*/include' '*/src/*.h' '*/src/secp256k1.c' '*/src/precomputed_*.c' \
    '*/src/modules/recovery/main_impl.h'

fetch_debian b/bearssl/bearssl_0.6+dfsg.1.orig.tar.xz 102a625bd8f6155260867a50c508df8d8c3f796985dd744df1a68e5cd1a79004
unpack bearssl --transform='s,.*/,,' '*/LICENSE.txt' '*/inc/*.h' '*/src/*.h' '*/src/codec/ccopy.c' '*/src/int/i31_*.c' \
    '*/src/int/i32_div32.c' '*/src/ec/ec_p256_m31.c' '*/src/ec/ec_secp*.c' '*/src/ec/ecdsa_i31_bits.c' \
    '*/src/ec/ecdsa_i31_vrfy_raw.c'

fetch_debian r/rhash/rhash_1.4.5.orig.tar.gz 6db837e7bbaa7c72c5fd43ca5af04b1d370c5ce32367b9f6a1f7b49b2338c09a
unpack rhash --transform='s,.*/,,' '*/COPYING' '*/librhash/sha3.[ch]' '*/librhash/byte_order.h' '*/librhash/ustd.h'

echo "$target/curves"
