#!/bin/bash
# On a machine that machine.sh makes, with dsn.deb and dpkg's list of what /usr has beside this file: the package is
# installed; its services start, hardened as they are, and do their work; one that hangs is started again; an upgrade leaves
# them running and keeps their data; and when the package is gone, what is the operator's is still there.
set -eu
trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR

PATIENCE=180 # seconds: six times what is more than enough on a good machine

step() { echo "$*"; }
pid() { systemctl show --property MainPID --value "$1"; }
until_true() { # COMMAND...: it succeeds at last
    local deadline=$((SECONDS + PATIENCE))
    while ((SECONDS < deadline)); do
        if "$@" >/dev/null 2>&1; then return; fi
        sleep 0.1
    done
    echo "not within $PATIENCE s: $*" >&2
    journalctl --no-pager --lines 30 >&2
    return 1
}
quietly() { "$@" >said 2>&1 || { tail -n 20 said >&2 && return 1; }; }
node_answers() { until_true curl --silent --fail "http://127.0.0.1:64014/$1"; }
as_node() { env -u DSN_COMMITTEE -u DSN_CLIENT_KEY setpriv --reuid dsn --regid dsn --clear-groups "$@"; }
doctor_sees_node() {
    as_node dsn doctor --config /etc/dsn/one.json --data-dir /var/lib/dsn/one |
        grep -q '^ok *ports *the node runs'
}
keeps_restarting() { [ "$(systemctl show --property NRestarts --value "$1")" -gt 6 ]; }
hang_node() { hung=$(pid dsn-node@one) && [ "$hung" != 0 ] && kill -STOP "$hung"; }
first_digest() { timeout "$PATIENCE" dsn-listener --json --complete --count 1 2>/dev/null | grep -o '"digest": *"[0-9a-f]*"'; }

# Where not even this starts, services cannot be tried.
printf '[Service]\nType=oneshot\nExecStart=true\nPrivateUsers=yes\nPrivateDevices=yes\nProtectSystem=strict\n' \
    >/etc/systemd/system/probe.service
systemctl start probe 2>/dev/null || exit 77

mkdir -p /var/lib/dpkg
cp status /var/lib/dpkg/
quietly dpkg --install dsn.deb
for user in dsn dsn-sequencer dsn-feeder dsn-observer; do id "$user" >/dev/null; done

dsn committee new --nodes 1 --dir net --admit "operator=$(dsn keygen --output operator.key)" >/dev/null 2>&1
export DSN_COMMITTEE=$PWD/net/committee.json DSN_CLIENT_KEY=$PWD/operator.key
mv net/node-1 /etc/dsn/one
chown -R dsn: /etc/dsn/one
ln -s one/node.json /etc/dsn/one.json
install --mode 644 net/committee.json /etc/dsn/
for name in observer feeder; do install --owner "dsn-$name" --mode 600 operator.key "/etc/dsn/$name.key"; done
committee='"committee": "/etc/dsn/committee.json"'
key() { echo "\"client_key\": \"/etc/dsn/$1.key\""; }
echo "{$committee, $(key observer), \"export_listen\": \"0.0.0.0:64001\"}" >/etc/dsn/show.json
echo "{$committee, $(key feeder), \"rollup_node_url\": \"\", \"pages_dir\": \"/var/lib/dsn/pages/pages\"}" >/etc/dsn/pages.json
echo '{"mock_consensus": true, "mock_rollup": true}' >/etc/dsn/post.json
services=(dsn-node@one dsn-observer@show dsn-feeder@pages dsn-sequencer@post)

install -D /dev/null /var/lib/dsn/one/init
systemctl start dsn-node@one || { journalctl --no-pager --lines 30; exit 1; }
[ ! -e /var/lib/dsn/one/init ]
: <>/dev/tcp/127.0.0.1/64014 # it had begun to serve when the start was over
node_answers healthz
node_answers readyz
until_true dsn submit --text hello
systemctl start "${services[@]}" || { journalctl --no-pager --lines 30; exit 1; }
until_true sh -c 'curl --silent http://127.0.0.1:64000/v1/status | grep -q "\"last\": *[1-9]"'
until_true curl --silent --fail http://127.0.0.1:8080/readyz
until_true doctor_sees_node
step "installed: ${services[*]} do their work"

as_node dsn committee admit --dir /etc/dsn/one late "$(dsn keygen --output late.key)" >/dev/null
until_true dsn submit --client-key late.key --text late
step "the running node admits another key"

install -D --owner dsn-signer --mode 600 /etc/dsn/one/key /etc/dsn/signer/key
echo '{"key": "/etc/dsn/signer/key"}' >/etc/dsn/pen.json
sed -i 's|"key": "[^"]*"|"signer": "/run/dsn-signer/pen/socket"|' /etc/dsn/one/node.json
services+=(dsn-signer@pen)
systemctl restart dsn-signer@pen dsn-node@one || { journalctl --no-pager --lines 30; exit 1; }
until_true dsn submit --text signed
if setpriv --reuid dsn --regid dsn --clear-groups test -r /etc/dsn/signer/key; then exit 1; fi
step "the node goes on with a signer, whose key it cannot read"

printf '%s=127.0.0.1:%s\n' EXPORT 65001 EXPORT_NODE 64001 >/etc/dsn/show.proxy
services+=(dsn-proxy@show)
systemctl start dsn-proxy@show || { journalctl --no-pager --lines 30; exit 1; }
quietly timeout "$PATIENCE" dsn-listener --export-url 127.0.0.1:65001 --count 1
step "a separate proxy passes a pre-block on"
for service in dsn-node@one dsn-observer@show; do
    [ "$(systemctl show --property MemoryMax --value "$service")" != infinity ]
    systemctl status "$service" | grep -q 'haproxy -db'
done
quietly timeout "$PATIENCE" dsn-listener --export-url 127.0.0.1:64001 --count 1
step "node and observer serve gRPC through their own proxies"

echo '{"mock_consensus": true, "mock_rollup": true, "rpc_port": 64014}' >/etc/dsn/busy.json
mkdir /etc/systemd/system/dsn-sequencer@busy.service.d
printf '[Service]\nRestartSec=10ms\n' >/etc/systemd/system/dsn-sequencer@busy.service.d/soon.conf
systemctl daemon-reload
systemctl start dsn-sequencer@busy 2>/dev/null || true
until_true keeps_restarting dsn-sequencer@busy
systemctl stop dsn-sequencer@busy
step "a service whose port is busy keeps trying"

systemd-analyze verify --man=no "${services[@]/%/.service}"
for service in "${services[@]}"; do
    quietly systemd-analyze security --threshold=19 "$service" # tenths, at the most
    tail -n 1 said
done

before=$(pid dsn-node@one)
rm -f /usr/bin/kill # of procps, on which the package does not depend
systemctl reload dsn-node@one dsn-sequencer@post dsn-observer@show
until_true sh -c 'journalctl --unit dsn-node@one | grep -q "read again"'
[ "$(pid dsn-node@one)" = "$before" ]

mkdir /etc/systemd/system/dsn-node@.service.d
printf '[Service]\nWatchdogSec=2\n' >/etc/systemd/system/dsn-node@.service.d/soon.conf
systemctl daemon-reload
systemctl restart dsn-node@one
until_true hang_node
until_true sh -c "! kill -0 $hung"
until_true systemctl is-active dsn-node@one
node_answers readyz
step "a node that hung was started again"

rm -r /etc/systemd/system/dsn-node@.service.d # a busy machine stands still for as long
systemctl daemon-reload
systemctl restart dsn-node@one
first=$(first_digest)

dpkg-deb --raw-extract dsn.deb newer
sed -i 's/^Version: .*/Version: 99/' newer/DEBIAN/control
dpkg-deb -Znone --build newer newer.deb >/dev/null
before=$(pid dsn-node@one)
quietly dpkg --install newer.deb
[ "$(dpkg-query --show --showformat '${Version}' dsn)" = 99 ]
[ "$(pid dsn-node@one)" = "$before" ]
systemctl restart dsn-node@one
node_answers readyz
until_true dsn submit --text upgraded
[ "$(first_digest)" = "$first" ]
step "an upgrade restarts nothing, and what is restarted then has its pre-blocks and orders more"

systemctl set-environment DSN_REJOIN=true
systemctl restart dsn-node@one
systemctl unset-environment DSN_REJOIN
[ ! -e /var/lib/dsn/one/lost ]
until_true sh -c 'journalctl --unit dsn-node@one | grep -q "DSN_REJOIN is ignored"'
touch /var/lib/dsn/one/rejoin
systemctl restart --no-block dsn-node@one
until_true sh -c 'journalctl --unit dsn-node@one | grep -q -e --rejoin'
[ ! -e /var/lib/dsn/one/rejoin ]
step "only the file in its data directory makes a node put its store aside, once"

quietly dpkg --purge dsn
for service in "${services[@]}"; do
    if systemctl is-active --quiet "$service"; then exit 1; fi
done
[ ! -e /usr/bin/dsn-node ]
[ -s /etc/dsn/one/key ]
[ -d /var/lib/dsn/one/meta ]
step "the package is gone; settings, keys and data are there"
