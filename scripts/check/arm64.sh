#!/usr/bin/env bash
# arm64.sh [meson test arguments]: cross-builds the programs into build/arm64, and runs the unit tests under qemu-user.
#
# The arm64 libraries of this Debian release are unpacked into build/arm64-sysroot. They are not installed, because
# some would replace the machine's own.
set -euo pipefail
cd "$(dirname "$0")/../.."
build=build/arm64
sysroot=$PWD/build/arm64-sysroot
triplet=aarch64-linux-gnu

scripts/setup.sh arm64
libraries=$(scripts/setup.sh list-libraries)
if [ "$(cat "$sysroot/packages" 2>/dev/null)" != "$libraries" ]; then
    rm -rf "$sysroot"
    mkdir -p build
    mmdebstrap --mode=chrootless --variant=extract --architectures=arm64 --include="$libraries" \
        "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$sysroot"
    [ -e "$sysroot/lib" ] || ln -s usr/lib "$sysroot/lib"
    # An absolute link would lead out of the sysroot.
    find "$sysroot" -lname '/*' | while read -r link; do ln -sfn "$sysroot$(readlink "$link")" "$link"; done
    echo "$libraries" >"$sysroot/packages"
fi

[ -f $build/build.ninja ] || cat >$build.ini <<EOF
[binaries]
c = ['ccache', '$triplet-gcc', '--sysroot=$sysroot']
ar = '$triplet-ar'
strip = '$triplet-strip'
pkgconfig = 'pkg-config'
pkg-config = 'pkg-config'
exe_wrapper = ['qemu-aarch64', '-cpu', 'neoverse-n1', '-L', '$sysroot']

[properties]
sys_root = '$sysroot'
pkg_config_libdir = '$sysroot/usr/lib/$triplet/pkgconfig:$sysroot/usr/share/pkgconfig'

[built-in options]
c_link_args = ['-Wl,-rpath-link=$sysroot/usr/lib/$triplet:$sysroot/lib/$triplet']

[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
EOF

TARGETS=programs scripts/build.sh $build --cross-file $build.ini -Ddebug=false
# meson 1.7 would build the tests of every suite.
unit_tests=$(meson introspect $build --tests | python3 -c '
import json, sys
for test in json.load(sys.stdin):
    if "dsn:unit" in test["suite"]:
        print(*(word.partition(sys.argv[1])[2] for word in test["cmd"] if "/../" not in word))' "/$build/")
TARGETS=$unit_tests scripts/build.sh $build
meson test -C $build --no-rebuild --suite unit --timeout-multiplier 30 --print-errorlogs "$@"
