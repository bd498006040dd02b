#!/usr/bin/env bash
# Prints the directory of the programs that `make test-kubernetes` runs. The first call installs them into
# build/kubernetes, from conda-forge and from Debian. Debian's packages are only unpacked, because they would start services.
set -euo pipefail
cd "$(dirname "$0")/.."

version=1.34.3
conda=("kubernetes-server=$version" "kubernetes-node=$version" "kubernetes-client=$version"
    kubernetes-helm runc cni-plugins coredns prometheus)
debian=(containerd etcd-server iptables libip4tc2 libip6tc2 libxtables12 libnetfilter-conntrack3 libnfnetlink0 libnftnl11 libmnl0)
prefix=$PWD/build/kubernetes

install_all() {
    command -v micromamba >/dev/null || {
        echo "setup: Kubernetes $version needs micromamba, or KUBERNETES_BIN with the directory of its programs" >&2
        exit 1
    }
    echo "setup: installing Kubernetes $version"
    rm -rf "$prefix"
    micromamba create -q -y -p "$prefix" --override-channels -c conda-forge "${conda[@]}"
    mkdir "$prefix/debian"
    cd "$prefix/debian"
    apt-get -qq -o APT::Sandbox::User=root download "${debian[@]}"
    for package in *.deb; do dpkg-deb --extract "$package" .; done
    rm ./*.deb
    ln -s "$PWD"/usr/bin/{containerd,containerd-shim-runc-v2,ctr,etcd} "$prefix/bin"
    libraries=$(echo "$PWD"/usr/lib/*-linux-gnu)
    for name in ip{,6}tables{,-save,-restore}; do
        printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" XTABLES_LIBDIR="%s/xtables" exec "%s" %s "$@"\n' \
            "$libraries" "$libraries" "$PWD/usr/sbin/xtables-nft-multi" "$name" >"$prefix/bin/$name"
        chmod +x "$prefix/bin/$name"
    done
    find "$prefix" -type f \( -name ptp -o -name host-local -o -name loopback \) -exec ln -s {} "$prefix/bin" \;
    echo "${conda[*]} ${debian[*]}" >"$prefix/installed"
}

mkdir -p build
exec 9>"$prefix.lock"
flock 9
[ "$(cat "$prefix/installed" 2>/dev/null)" = "${conda[*]} ${debian[*]}" ] || install_all >&2
echo "$prefix/bin"
