#!/bin/sh
# build_kernel.sh [--mode MODE] OUTPUT LIBSODIUM_DIRECTORY [clang options]: compiles the rollup kernel to wasm32.
# build_kernel.sh --sources: lists the sources of all modes, except the curves (kernel_curves.sh).
#
#   MODE          is the default with    OUTPUT is
#   library       OUTPUT.a               what checks and orders the inbox, for other kernels (dsn_kernel.h)
#   wrapper       GUEST_WRAPPER=1        the module that `dsn kernel wrap` merges with a guest (rollup-kernel/kernel/wrapper)
#   application   APPLICATION=FILE.c     the kernel of that application (rollup-kernel/application/application.h)
#   custom        KERNEL=FILE.c          that file's kernel, over the library's sources
#   plain         none of these          the kernel with the applications `log` and `counter`
#
# APPLICATION may also be a library, FILE.a. WALLETS and STEP_LIMIT are as in its Makefile.
#
# With KERNEL_DRAFT=1 an application's kernel is optimized less, and gets the section dsn-draft, which keeps it out of real rollups.
#
# With OBJECTS=DIRECTORY what did not change since the last time is not compiled again.
#
# With KERNEL_WRAPPER=FILE.c that file stands between kernel and applications: it defines application_log and
# application_counter, and the real ones are inner_application_log and inner_application_counter (tests).
#
# With BUILT_KERNELS=DIRECTORY a kernel is copied from there if the same command has made it, and applications share what
# they can. The test runner passes an empty directory to its two builds.
#
# With WERROR=1 warnings are errors.
#
# The same sources and tools give the same bytes: no paths, dates or host names get in. The result is checked with
# every WebAssembly feature after the MVP switched off. rollup-kernel/README.md tells what each option is for.
set -eu

kernel=rollup-kernel/kernel
sources_in() { # FOLDER NAME...
    folder=$1
    shift
    for name; do printf '%s ' "$folder/$name.c"; done
}
format="$(sources_in common/format batch bcs bytes codec committee micheline page preblock signed_call)
    common/wallet/token.c"
calls=$(sources_in common/wallet address base58 call outcome receiver text)
core=$(sources_in $kernel apply blake2b bridge bundle chain config crypto dsn_kernel handover inbox module pages scalar \
    settings sha512 slots storage exits pace receivers results upgrade upgrade_failure verify withdrawal_message withdrawals work \
    governance successor)
loop=$(sources_in $kernel/apps outbox run state)
builtin=$(sources_in $kernel/apps counter log)
wrapper=$(sources_in $kernel/wrapper clock delayed entry environment factor level life message_calls offer outbox plan \
    pointers progress queue root run_limits setup store_calls undo)
runtime=$(sources_in $kernel/runtime calls entry fault fees heap journal layout migration records report runtime sandbox \
    spent timers trial)
tables="$(sources_in common/tables page reader schema) $kernel/apps/tables.c
    $(sources_in $kernel/tables ids moved bulk match requests tables tree)"
if [ "${1:-}" = --sources ]; then
    # The last three have options or a place in the link of their own.
    printf '%s\n' $format $calls $core $loop $builtin $wrapper $runtime $tables \
        $kernel/memory.c $kernel/runtime/variables.c $kernel/tables/cache.c
    exit
fi

refuse() {
    echo "$1" >&2
    exit 2
}
mode=
if [ "${1:-}" = --mode ] && [ $# -ge 2 ]; then
    mode=$2
    shift 2
    [ "$mode" = application ] || APPLICATION=
    [ "$mode" = custom ] || KERNEL=
fi
[ $# -ge 2 ] || refuse "usage: build_kernel.sh [--mode MODE] OUTPUT LIBSODIUM_DIRECTORY [clang options]"
output=$(realpath "$1")
sodium=$(realpath "$2")/src/libsodium
shift 2
application=${APPLICATION:+$(realpath "$APPLICATION")}
kernel_file=${KERNEL:+$(realpath "$KERNEL")}
[ "${output%.a}" = "$output" ] || : "${mode:=library}"
[ -z "${GUEST_WRAPPER:-}" ] || : "${mode:=wrapper}"
[ -z "$application" ] || : "${mode:=application}"
[ -z "$kernel_file" ] || : "${mode:=custom}"
: "${mode:=plain}"
draft=
[ "$mode/${KERNEL_DRAFT:-}" != application/1 ] || draft=draft

# The order of the sources decides the kernel's bytes. `format` and the curves come before these, without `defines`, so
# that all modes share their objects.
[ -z "$kernel_file" ] || loop= # such a kernel has its own
case $mode in
plain) sources="$core $loop" defines= ;;
custom)
    sources=$core defines=
    [ -n "$kernel_file" ] || refuse "--mode custom: expected KERNEL=FILE.c"
    ;;
library) sources=$core defines=-DAPPLICATION_OWN ;;
wrapper) sources="$core $wrapper" defines="-DWRAPPER -DAPPLICATION_OWN" ;;
application)
    format="$format $calls" sources="$core $loop $runtime $tables"
    defines="-DAPPLICATION_SANDBOX ${STEP_LIMIT:+-DSANDBOX_STEPS_MAX=$STEP_LIMIT} -DAPPLICATION_OWN"
    [ -n "$application" ] || refuse "--mode application: expected APPLICATION=FILE.c or FILE.a"
    ;;
*) refuse "--mode $mode: expected plain, custom, application, library or wrapper" ;;
esac

kept=${OBJECTS:+$(realpath "$OBJECTS")}
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
shared=${BUILT_KERNELS:-${kept:-$work}}
# Lists of files are split at spaces, so what lies in the user's folders gets a name in `work`.
ln -s "${kept:-$work}" "$work/kept"
kept=$work/kept
newest=$(ls -td scripts/build_kernel.sh scripts/kernel_* common/format/* common/tables/* common/wallet/* common/wrapped/* $kernel/* $kernel/*/* rollup-kernel/application/* | head -n 1)
# shellcheck disable=SC3013 # every sh has -nt
is_fresh() { [ "$1" -nt "$newest" ]; }
publish() { cp "$1" "$2.$$" && mv "$2.$$" "$2"; } # other builds may be reading it

built=
if [ -n "${BUILT_KERNELS:-}" ]; then
    settings="$mode$draft,$application,$kernel_file,${KERNEL_WRAPPER:-},${WALLETS:-},${STEP_LIMIT:-},$*"
    built=$BUILT_KERNELS/$(echo "$settings" | sha256sum | cut -c -64)
    if is_fresh "$built"; then
        cp "$built" "$output"
        exit
    fi
fi
keep_built() { [ -z "$built" ] || publish "$output" "$built"; }

resources=$(clang -print-resource-dir)
target="--target=wasm32-unknown-unknown -mcpu=mvp -Oz -ffunction-sections -fdata-sections"
common="$target -std=c17 -flto -ffreestanding -fno-builtin
    -nostdinc -isystem $resources/include -isystem $kernel/shim -fomit-frame-pointer
    -I. -isystem $sodium/include/sodium -isystem $sodium/include
    -isystem $sodium/crypto_sign/ed25519/ref10
    -DNATIVE_LITTLE_ENDIAN -DCONFIGURED=1 -DSODIUM_STATIC"
warnings="-Wall -Wextra -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wvla -Wundef"
[ "${WERROR:-}" != 1 ] || warnings="$warnings -Werror"

# Only the plain kernel trades speed for size: it must fit into one origination.
small_field='' small_link='' small_passes=''
if [ $mode = plain ]; then
    small_field="-include private/ed25519_ref10.h -include $kernel/shim/small_field.h"
    small_link="-mllvm -disable-lsr -mllvm -inline-threshold=0 -mllvm -disable-machine-sink
        -mllvm -enable-pre=false -mllvm -enable-load-pre=false"
    small_passes="--converge --flatten --rereloop -Oz -Oz --const-hoisting --reorder-functions --reorder-locals"
fi

cache=$(command -v ccache || true) # most kernels share most objects
objects=
compile() { # SOURCE OBJECT options...
    source=$1 object=$kept/$2
    shift 2
    is_fresh "$object" || $cache clang $common "$@" -c "$source" -o "$object"
    objects="$objects $object"
}
compile_each() { # SOURCES options...
    list=$1
    shift
    for each in $(printf '%s\n' $list | sed "h; s,^$kernel/,,; s,/,_,g; s,c$,o,; G; s,\n,:,"); do # OBJECT:SOURCE
        speed=
        [ ${each#*:} != common/tables/page.c ] || speed=-O2 # every lookup scans hundreds of entries
        compile ${each#*:} ${each%:*} $warnings $speed "$@"
    done
}
if [ $mode = application ] && [ ! -e "$kept/runtime_limit_${STEP_LIMIT:-}" ]; then
    rm -f "$kept"/runtime_*
    : >"$kept/runtime_limit_${STEP_LIMIT:-}"
fi
compile_each "$format" "$@"
. scripts/kernel_curves.sh
set -- $defines "$@"
compile_each "$sources" "$@"

# declare_features FILE: appends the section that rollup-kernel/host/kernel_features.h describes.
case $mode/" $* " in
wrapper/*) features="governance " ;;
*" -DAPPLICATION_OWN "*) features="config governance bridge bridge-2 tokens new-kinds " ;;
*) features="config " ;;
esac
[ $mode != application ] || features="${features}application trial "
declare_features() {
    content=$(printf '\14dsn-features%s' "dsn namespaces appointed $features")
    [ ${#content} -lt 128 ] || refuse "the section of features needs a length of two bytes"
    printf '\0%b%s' "\\0$(printf %o ${#content})" "$content" >>"$1"
}

# The library is one object, in which only the interface has a name, so that a kernel may call its own functions as it
# likes. Many bring memcpy and its kin: ours give way to them.
if [ $mode = library ]; then
    llvm-link $objects -o "$work/linked.bc"
    interface=dsn_open,dsn_allow_upgrades,dsn_message,dsn_next,dsn_stop,dsn_charge,dsn_withdraw,dsn_refund_address
    interface=$interface,dsn_allow_tokens,dsn_deposited_token,dsn_withdraw_token,dsn_keep_results,dsn_add_result
    opt -passes=internalize -internalize-public-api-list=$interface "$work/linked.bc" -o "$work/library.bc"
    clang $target -c -x ir "$work/library.bc" -o "$work/dsn_kernel.o"
    declare_features "$work/dsn_kernel.o" # the linker copies it into the kernel
    clang $common -fno-lto $warnings -c "$kernel/memory.c" -o "$work/memory.o"
    rm -f "$output"
    llvm-ar rcsD "$output" "$work/dsn_kernel.o" "$work/memory.o"
    keep_built
    exit
fi

inner=
if [ -n "${KERNEL_WRAPPER:-}" ]; then
    inner="-Dapplication_log=inner_application_log -Dapplication_counter=inner_application_counter"
    compile "$KERNEL_WRAPPER" wrapper.o $warnings "$@"
fi
ours=$objects objects=
if [ -n "$kernel_file" ]; then
    compile "$kernel_file" kernel.o $warnings "$@"
fi
memory="-z stack-size=65536 --initial-memory=1638400 --max-memory=1638400"
if [ $mode = application ]; then
    # The linker puts the variables of bitcode last, so the application must be machine code to stay between the marks.
    compile "$kernel/runtime/variables.c" variables_begin.o -fno-lto
    if [ "${application%.a}" = "$application" ]; then
        rm -f "$kept/application.o"
        compile "$application" application.o -fno-lto -Wall -Wextra "-fmacro-prefix-map=${application%/*}/=" "$@"
    elif [ "$(llvm-ar p "$application" 2>&- | head -c 2)" = BC ]; then
        wasm-ld --relocatable --whole-archive "$application" -o "$work/application.o"
        objects="$objects $work/application.o"
    else
        ln -s "$application" "$work/application.a"
        objects="$objects $work/application.a"
    fi
    compile "$kernel/runtime/variables.c" variables_end.o -fno-lto -DSIDE='"end"'
    memory="-z stack-size=98304 --export=__heap_base --export=sandbox.layout --export=sandbox.data_begin
        --export=sandbox.data_end --export=sandbox.zeros_begin --export=sandbox.zeros_end"
elif [ $mode = wrapper ]; then
    pages=$(sed -n 's/^#define WRAPPED_MEMORY_PAGES \([0-9]*\)u$/\1/p' common/wrapped/wrapped.h)
    memory="-z stack-size=65536 --initial-memory=$((pages * 65536))"
elif [ $mode = plain ]; then
    compile_each "$builtin" $inner "$@"
fi

# An application without tables needs little memory for their pages.
if [ $mode = application ]; then
    small=$(llvm-nm --quiet --undefined-only $objects 2>/dev/null | grep -q ' dsn_table_' || echo -DTABLES_SMALL_CACHE)
    theirs=$objects objects=$ours
    compile "$kernel/tables/cache.c" "runtime_cache$small.o" $warnings $small "$@"
    ours=$objects objects=$theirs
fi

# The arena is linked last, so that all other addresses are below 1 MiB and take a byte less in the code.
arena=$kept/dsn_kernel.o
ours="${ours%%"$arena"*}${ours#*"$arena"} $arena"

theirs=$objects objects=
compile "$kernel/memory.c" kernel_memory.o $warnings "$@"
primitives=$objects

# The stack comes first, so that running out of it traps instead of eating data; so no object is in the lowest
# KiB, which wasm-opt is told (it may then fold small offsets).
run_linker() { wasm-ld --no-entry --gc-sections --stack-first --lto-O2 $small_link "$@"; }

# An application may use any name: where one of ours is the same, ours becomes private.
names() { llvm-nm --quiet --extern-only --format=just-symbols "$@" | grep '[^:]$'; } # without the files' names
find_public() {
    names --defined-only $theirs >"$work/taken" 2>/dev/null || true # a library may hold a newer LLVM's bitcode
    names --defined-only $ours | grep -vxFf "$work/taken" >"$work/public"
}
merge_ours() {
    llvm-link $ours | opt -passes=internalize -internalize-public-api-file="$work/public" -o "$work/ours.o"
}

# Making machine code of ours takes most of a build. Of the application, that depends only on the names that it has and uses.
if [ $mode = application ]; then
    find_public
    names --defined-only $primitives | cat - "$work/public" >"$work/offered"
    names $theirs 2>/dev/null | grep -xFf "$work/offered" | LC_ALL=C sort -u >"$work/used"
    code=$shared/code_$(cat scripts/build_kernel.sh "$work/public" "$work/used" $primitives $ours | sha256sum | cut -c -64).o
    if [ ! -e "$code" ]; then
        merge_ours
        roots=$(sed 's/^/--undefined=/' "$work/used")
        run_linker --allow-undefined --export=sandbox.layout $roots --save-temps $primitives "$work/ours.o" -o "$work/ours"
        find "$kept/" -name 'code_*.o' -mtime +0 -delete
        publish "$work/ours.lto.o" "$code"
    fi
    # Rust's library has its own memcpy and kin, which the linker takes unless it has seen ours.
    [ "${application%.a}" != "$application" ] || primitives=
    ln -s "$(realpath "$code")" "$work/code.o"
    objects="$primitives $theirs $work/code.o"
elif [ -n "$kernel_file" ]; then
    find_public
    merge_ours
    objects="$primitives $theirs $work/ours.o"
else
    objects="$primitives $theirs $ours"
fi

is_mvp() {
    wasm-validate --disable-mutable-globals --disable-saturating-float-to-int --disable-sign-extension \
        --disable-simd --disable-multi-value --disable-bulk-memory --disable-reference-types "$1"
}

# LLVM 19 links in sign extension despite -mcpu=mvp. Current rustc also uses memory.copy, memory.fill and a longer encoding
# of call_indirect. Debian's binaryen cannot lower all of these, so they are replaced in the text format.
lower_to_mvp() {
    wasm2wat "$1" -o "$work/linked.wat"
    {
        awk '
            $1 ~ /^i(32|64)\.extend(8|16|32)_s/ {
                type = substr($1, 1, 3)
                bits = type ".const " (substr(type, 2) - substr($1, 11))
                sub(/i[^)]*/, bits " " type ".shl " bits " " type ".shr_s")
            }
            $1 ~ /^memory\.(copy|fill)/ { sub(/memory\./, "call $lowered_") }
            { print }' "$work/linked.wat" | sed '$s/)$//'
        cat <<'WAT'
(func $lowered_copy (param $to i32) (param $from i32) (param $len i32)
  (if (i32.lt_u (i32.sub (local.get $to) (local.get $from)) (local.get $len)) (then
    (loop $backwards
      (local.set $len (i32.sub (local.get $len) (i32.const 1)))
      (i32.store8 (i32.add (local.get $to) (local.get $len)) (i32.load8_u (i32.add (local.get $from) (local.get $len))))
      (br_if $backwards (local.get $len)))))
  (loop $words (if (i32.ge_u (local.get $len) (i32.const 8)) (then
    (i64.store align=1 (local.get $to) (i64.load align=1 (local.get $from)))
    (local.set $to (i32.add (local.get $to) (i32.const 8)))
    (local.set $from (i32.add (local.get $from) (i32.const 8)))
    (local.set $len (i32.sub (local.get $len) (i32.const 8)))
    (br $words))))
  (loop $bytes (if (local.get $len) (then
    (i32.store8 (local.get $to) (i32.load8_u (local.get $from)))
    (local.set $to (i32.add (local.get $to) (i32.const 1)))
    (local.set $from (i32.add (local.get $from) (i32.const 1)))
    (local.set $len (i32.sub (local.get $len) (i32.const 1)))
    (br $bytes)))))
(func $lowered_fill (param $to i32) (param $byte i32) (param $len i32)
  (loop $bytes (if (local.get $len) (then
    (local.set $len (i32.sub (local.get $len) (i32.const 1)))
    (i32.store8 (i32.add (local.get $to) (local.get $len)) (local.get $byte))
    (br $bytes))))))
WAT
    } >"$work/lowered.wat"
    wat2wasm "$work/lowered.wat" -o "$1"
}

link() { run_linker $memory $objects "$@"; }
link --strip-all -o "$work/linked.wasm"
is_mvp "$work/linked.wasm" 2>/dev/null || lower_to_mvp "$work/linked.wasm"
level=-Oz
[ -z "$draft" ] || level=-O1
# Conversions of floats pass here, so that the check below can name the problem.
wasm-opt $level --mvp-features --enable-nontrapping-float-to-int --low-memory-unused $small_passes \
    "$work/linked.wasm" -o "$work/kernel.wasm"
# The step counter prices stack frames, so nothing may inline functions after it.
if [ $mode = application ]; then
    python3 scripts/kernel_meter.py "$work/kernel.wasm"
    wasm-opt --mvp-features --enable-nontrapping-float-to-int --remove-unused-module-elements --remove-unused-names \
        --dce --vacuum "$work/kernel.wasm" -o "$work/kernel.wasm"
fi
# What an application may bring: engines refuse the one, and INT_MIN / -1 stops every node of the rollup.
if ! wasm-objdump -d "$work/kernel.wasm" | awk '
    /\| .*f(32|64)/ || /div_s/ && last !~ /const/ { found = 1 }
    { last = $0 }
    END { exit found }'; then
    link --no-demangle -o "$work/named.wasm"
    python3 scripts/kernel_refusal.py "$work/named.wasm" >&2
    exit 1
fi
# A custom kernel, such as the installer, may leave DSN's code out.
if [ $mode != custom ] || llvm-nm --undefined-only "$kept/kernel.o" | grep -qw dsn_open; then
    declare_features "$work/kernel.wasm"
fi
[ -z "$draft" ] || printf '\0\12\11dsn-draft' >>"$work/kernel.wasm"
is_mvp "$work/kernel.wasm"
mv "$work/kernel.wasm" "$output"
keep_built
size=$(wc -c <"$output")
echo "kernel.wasm: $size bytes${draft:+, a draft for dsn dev}"
# Only a warning, because an installer can originate a kernel of any size.
limit=$(sed -n 's/^#define BATCH_BYTES_MAX \([0-9]*\)u$/\1/p' common/format/limits.h)
[ "$size" -le "$limit" ] ||
    echo "kernel.wasm: warning: an upgrade has at most $limit bytes, so this kernel can only start a new rollup" >&2
