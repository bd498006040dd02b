#!/usr/bin/env bash
# build.sh DIR [meson options]: configures DIR once and builds it, or of it only $TARGETS.
#
# With -Dtests=false a new DIR needs only the packages of `setup.sh build`. A later call without that option adds the
# tests to DIR and keeps what was compiled.
#
# WERROR=1 makes warnings errors in DIR, until a call with WERROR=0. CONDA_TOOLS names another environment than
# build/tools.
set -euo pipefail
cd "$(dirname "$0")/.."
# Copies of the tree, such as the image test's, share compiled objects.
export CCACHE_NOHASHDIR=1
# ccache then runs no preprocessor of its own, which saves a fifth of a first build.
export CCACHE_DEPEND=1
dir=$1
shift
if [[ $PWD == *[[:space:]]* ]]; then
    echo "build: '$PWD': the kernel's build needs a clone whose path has no spaces" >&2
    exit 2
fi
tools=${CONDA_TOOLS:-$PWD/build/tools}
[[ $tools != \~/* ]] || tools=$HOME${tools:1}
[ ! -d "$tools" ] || PATH=$tools/bin:$PATH

# The conda environment of the compiler, if it has one. Objects of one set of tools do not link with those of another.
environment=$(realpath "$(command -v gcc || echo /)")
environment=${environment%/bin/*}
[ -d "$environment/conda-meta" ] || environment=
if [ -f "$dir/build.ninja" ] && [ "$(cat "$dir/conda-environment" 2>/dev/null)" != "$environment" ]; then
    echo "build: the tools have changed, so $dir is built again" >&2
    rm -rf "${dir:?}/"
fi

case ${WERROR:-} in
1) werror=true ;;
0) werror=false ;;
"") werror= ;;
*)
    echo "build: WERROR=$WERROR: expected 1 or 0" >&2
    exit 2
    ;;
esac

configure() {
    echo "build: configuring $dir" >&2
    mkdir -p "$(dirname "$dir")"
    # Meson finds Debian's library directory only with dpkg-dev, which `make deb` may install after this.
    local triplet
    triplet=$(gcc -print-multiarch 2>/dev/null) || true
    if [[ "$*" != *libdir* && "$*" != *--cross-file* ]]; then
        [ -z "$environment" ] || set -- "$@" --libdir=lib
        [[ -n $environment || -z $triplet ]] || set -- "$@" "--libdir=lib/$triplet"
    fi
    CC="${CC:-$(command -v ccache >/dev/null 2>&1 && echo 'ccache gcc' || echo gcc)}" \
        meson setup "$dir" "$@" >"$dir.log" 2>&1 || {
        tail -n 20 "$dir.log" >&2
        exit 1
    }
    echo "$environment" >"$dir/conda-environment"
}

wants_tests=true
[[ " $* " != *" -Dtests=false "* ]] || wants_tests=false
if [ ! -f "$dir/build.ninja" ]; then
    configure ${werror:+"-Dwerror=$werror"} "$@"
elif $wants_tests && grep -qxF '[]' "$dir/meson-info/intro-tests.json"; then
    configure --reconfigure -Dtests=true
fi
if [ -n "$werror" ] && ! grep -qix "werror = $werror" "$dir/meson-private/cmd_line.txt"; then
    configure --reconfigure "-Dwerror=$werror"
fi

# From meson 1.7 on, `all` leaves out the files that only tests need.
everything=all
if $wants_tests; then everything+=" meson-test-prereq"; fi
# shellcheck disable=SC2206 # a list
targets=(${TARGETS:-$everything})

# Silent when there is nothing to do. Progress goes to stderr, so that stdout belongs to whatever runs next.
ninja -C "$dir" -n "${targets[@]}" 2>/dev/null | grep -q '^ninja: no work to do' && exit 0
ninja -C "$dir" "${targets[@]}" >&2
