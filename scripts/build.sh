#!/usr/bin/env bash
# build.sh DIR [meson options]: configures DIR once and builds it, or of it only $TARGETS.
#
# With -Dtests=false a new DIR needs only the packages of `setup.sh build`. A later call without that option adds the
# tests to DIR and keeps what was compiled.
set -euo pipefail
cd "$(dirname "$0")/.."
# Copies of the tree, such as the image test's, share compiled objects.
export CCACHE_NOHASHDIR=1
dir=$1
shift

configure() {
    echo "build: configuring $dir" >&2
    mkdir -p "$(dirname "$dir")"
    # Meson finds Debian's library directory only with dpkg-dev, which `make deb` may install after this.
    local triplet
    triplet=$(gcc -print-multiarch 2>/dev/null) || true
    if [[ -n $triplet && "$*" != *libdir* && "$*" != *--cross-file* ]]; then set -- "$@" "--libdir=lib/$triplet"; fi
    CC="${CC:-$(command -v ccache >/dev/null 2>&1 && echo 'ccache gcc' || echo gcc)}" \
        meson setup "$dir" "$@" >"$dir.log" 2>&1 || {
        tail -n 20 "$dir.log" >&2
        exit 1
    }
}

# Passes on ninja's messages in full, but only one of its status lines every five seconds.
show_progress() {
    local line shown=-5
    while IFS= read -r line; do
        case $line in
        "ninja: Entering directory"*) continue ;;
        "build: ["*)
            [ $((SECONDS - shown)) -ge 5 ] || continue
            shown=$SECONDS
            ;;
        esac
        printf '%s\n' "$line"
    done
}

wants_tests=true
[[ " $* " != *" -Dtests=false "* ]] || wants_tests=false
if [ ! -f "$dir/build.ninja" ]; then
    configure "$@"
elif $wants_tests && grep -qxF '[]' "$dir/meson-info/intro-tests.json"; then
    configure --reconfigure -Dtests=true
fi

# From meson 1.7 on, `all` leaves out the files that only tests need.
everything=all
if $wants_tests; then everything+=" meson-test-prereq"; fi
# shellcheck disable=SC2206 # a list
targets=(${TARGETS:-$everything})

# Silent when there is nothing to do. Progress goes to stderr, so that stdout belongs to whatever runs next.
ninja -C "$dir" -n "${targets[@]}" 2>/dev/null | grep -q '^ninja: no work to do' && exit 0
export NINJA_STATUS='build: [%f/%t] '
if [ -t 2 ]; then
    ninja -C "$dir" "${targets[@]}" >&2
else
    ninja -C "$dir" "${targets[@]}" | show_progress >&2
fi
