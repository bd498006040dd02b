#!/bin/bash
# On a machine that machine.sh makes, with dsn.deb beside this file: the package is installed; its services start, hardened as
# they are, and do their work; one that hangs is started again; an upgrade leaves them running; and when the package is gone,
# what is the operator's is still there.
set -eu

step() { echo "$*"; }
pid() { systemctl show --property MainPID --value "$1"; }
until_true() { # COMMAND...: within 30 s
    local tries
    for ((tries = 0; tries < 300; tries++)); do
        if "$@" >/dev/null 2>&1; then return; fi
        sleep 0.1
    done
    echo "not within 30 s: $*" >&2
    journalctl --no-pager --lines 30 >&2
    return 1
}

# Where not even this starts, services cannot be tried.
printf '[Service]\nType=oneshot\nExecStart=true\nPrivateUsers=yes\nPrivateDevices=yes\nProtectSystem=strict\n' \
    >/etc/systemd/system/probe.service
systemctl start probe 2>/dev/null || exit 77

mkdir -p /var/lib/dpkg
touch /var/lib/dpkg/status
dpkg --force-depends --install dsn.deb >/dev/null 2>&1
for user in dsn dsn-sequencer dsn-feeder dsn-observer; do id "$user" >/dev/null; done

dsn committee new --nodes 1 --dir net >/dev/null 2>&1
cp net/committee.json /etc/dsn/
install --owner dsn --mode 600 net/node-1/key net/node-1/network-key /etc/dsn/
committee='"committee": "/etc/dsn/committee.json"'
echo "{$committee, \"key\": \"/etc/dsn/key\", \"network_key\": \"/etc/dsn/network-key\"}" >/etc/dsn/one.json
echo "{$committee}" >/etc/dsn/show.json
echo "{$committee, \"rollup_node_url\": \"\", \"pages_dir\": \"/var/lib/dsn/pages/pages\"}" >/etc/dsn/pages.json
echo '{"mock_consensus": true, "mock_rollup": true}' >/etc/dsn/post.json
services=(dsn-node@one dsn-observer@show dsn-feeder@pages dsn-sequencer@post)

systemctl set-environment DSN_INIT=true
systemctl start dsn-node@one || { journalctl --no-pager --lines 30; exit 1; }
systemctl unset-environment DSN_INIT
curl --silent --fail http://127.0.0.1:64014/healthz >/dev/null # it had begun to serve when the start was over
until_true curl --silent --fail http://127.0.0.1:64014/readyz
dsn submit --text hello >/dev/null
systemctl start "${services[@]}" || { journalctl --no-pager --lines 30; exit 1; }
until_true sh -c 'curl --silent http://127.0.0.1:64000/v1/status | grep -q "\"last\": *1"'
until_true curl --silent --fail http://127.0.0.1:8080/readyz
setpriv --reuid dsn --regid dsn --clear-groups dsn doctor --config /etc/dsn/one.json --data-dir /var/lib/dsn/one |
    grep -q '^ok *ports *the node runs'
step "installed: ${services[*]} do their work"

install -D --owner dsn-signer --mode 600 /etc/dsn/key /etc/dsn/signer/key
echo '{"key": "/etc/dsn/signer/key"}' >/etc/dsn/pen.json
sed -i 's|"key": "[^"]*"|"signer": "/run/dsn-signer/pen/socket"|' /etc/dsn/one.json
services+=(dsn-signer@pen)
systemctl restart dsn-signer@pen dsn-node@one || { journalctl --no-pager --lines 30; exit 1; }
until_true dsn submit --text signed
if setpriv --reuid dsn --regid dsn --clear-groups test -r /etc/dsn/signer/key; then exit 1; fi
step "the node goes on with a signer, whose key it cannot read"

systemd-analyze verify --man=no "${services[@]/%/.service}"
for service in "${services[@]}"; do
    systemd-analyze security --threshold=20 "$service" | tail -n 1
done

before=$(pid dsn-node@one)
systemctl reload dsn-node@one dsn-sequencer@post
until_true sh -c 'journalctl --unit dsn-node@one | grep -q "read again"'
[ "$(pid dsn-node@one)" = "$before" ]

mkdir /etc/systemd/system/dsn-node@.service.d
printf '[Service]\nWatchdogSec=2\n' >/etc/systemd/system/dsn-node@.service.d/soon.conf
systemctl daemon-reload
systemctl restart dsn-node@one
hung=$(pid dsn-node@one)
kill -STOP "$hung"
until_true sh -c "! kill -0 $hung"
until_true systemctl is-active dsn-node@one
until_true curl --silent --fail http://127.0.0.1:64014/readyz
step "a node that hung was started again"

dpkg-deb --raw-extract dsn.deb newer
sed -i 's/^Version: .*/Version: 99/' newer/DEBIAN/control
dpkg-deb -Znone --build newer newer.deb >/dev/null
before=$(pid dsn-node@one)
dpkg --force-depends --install newer.deb >/dev/null 2>&1
[ "$(dpkg-query --show --showformat '${Version}' dsn)" = 99 ]
[ "$(pid dsn-node@one)" = "$before" ]
systemctl restart dsn-node@one
curl --silent --fail http://127.0.0.1:64014/healthz >/dev/null
step "an upgrade restarts nothing, and what is restarted then works"

dpkg --purge dsn >/dev/null 2>&1
for service in "${services[@]}"; do
    if systemctl is-active --quiet "$service"; then exit 1; fi
done
[ ! -e /usr/bin/dsn-node ] && [ -s /etc/dsn/key ] && [ -d /var/lib/dsn/one/meta ]
step "the package is gone; settings, keys and data are there"
