#!/bin/sh
# fetch_curves.sh DIRECTORY: unpacks the sources that wallet schemes other than tz1 need into DIRECTORY/curves, and prints
# that path. kernel_curves.sh expects it beside libsodium.
set -eu

[ $# = 1 ] || { echo "usage: fetch_curves.sh DIRECTORY" >&2; exit 2; }
mkdir -p "$1"
target=$(cd "$1" && pwd)
rm -rf "${target:?}/curves"

unpack() { # NAME tar options...
    file=$("$(dirname "$0")/download.sh" "$1")
    folder=$target/curves/$1
    shift
    mkdir -p "$folder"
    tar -xf "$file" -C "$folder" --no-same-owner --wildcards --no-wildcards-match-slash "$@"
}

unpack secp256k1 --strip-components=1 '*/COPYING' '*/include' '*/src/*.h' '*/src/secp256k1.c' '*/src/precomputed_*.c' \
    '*/src/modules/recovery/main_impl.h'

unpack bearssl --transform='s,.*/,,' '*/LICENSE.txt' '*/inc/*.h' '*/src/*.h' '*/src/codec/ccopy.c' '*/src/int/i31_*.c' \
    '*/src/int/i32_div32.c' '*/src/ec/ec_p256_m31.c' '*/src/ec/ec_secp*.c' '*/src/ec/ecdsa_i31_bits.c' \
    '*/src/ec/ecdsa_i31_vrfy_raw.c'

unpack rhash --transform='s,.*/,,' '*/COPYING' '*/librhash/sha3.[ch]' '*/librhash/byte_order.h' '*/librhash/ustd.h'

echo "$target/curves"
