#!/usr/bin/env bash
# node.sh DIR COMMAND...: starts a Kubernetes of one node, and runs COMMAND on that node. run.py starts this script as
# process 1 of new namespaces, so the whole cluster ends with it. DIR has images.tar, and gets all state and logs.
set -euo pipefail
[ $$ -eq 1 ] || { echo "node.sh: expected to be process 1 of new namespaces; use make test-kubernetes" >&2; exit 2; }
dir=$1
shift
cd "$dir"
address=10.200.0.1
pods=10.244.0.0/16
services=10.96.0.0/16

# Only the settings below /proc/sys/net belong to a namespace. The kubelet insists on its own values for some others,
# which the whole machine shares, so it gets plain files with those values.
protect_kernel_settings() {
    mount --bind /proc/sys/net /proc/sys/net
    mount --rbind /proc/sys /proc/sys
    mount -o remount,bind,ro /proc/sys
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        file=$(mktemp -p /run)
        echo "${setting#*=}" >"$file"
        mount --bind "$file" "/proc/sys/${setting%=*}"
    done
}

# The new mounts have the cgroups that run.py made as their roots.
mount_sys() {
    local hierarchies
    hierarchies=$(findmnt -rn -t cgroup,cgroup2 -o TARGET,FSTYPE,FS-OPTIONS)
    umount --recursive --lazy /sys
    mount -t sysfs -o ro sys /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    while read -r target type options; do
        mkdir -p "$target"
        mount -t "$type" -o "$options" cgroup "$target"
    done <<<"$hierarchies"
    # In version 2, a cgroup that passes controllers on may have no process.
    if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
        mkdir /sys/fs/cgroup/daemons
        while read -r pid; do echo "$pid" >/sys/fs/cgroup/daemons/cgroup.procs; done </sys/fs/cgroup/cgroup.procs
    fi
}

isolate() {
    mount --make-rprivate /
    mkdir -p lib log etc/upper etc/work
    mount -t tmpfs tmpfs /run
    mount --bind lib /var/lib
    mount --bind log /var/log
    mount -t overlay -o "lowerdir=/etc,upperdir=$dir/etc/upper,workdir=$dir/etc/work" etc /etc
    rm -f /etc/resolv.conf
    printf 'nameserver %s\nsearch cluster.local\noptions ndots:5\n' $address >/etc/resolv.conf
    mount_sys
    protect_kernel_settings
    mount --make-rshared / # only with the containers
    hostname node
    ip link set lo up
    ip link add node type bridge
    ip address add $address/24 dev node
    ip link set node up
    ip route add $services dev node
    echo 1 >/proc/sys/net/ipv4/ip_forward
}

start() { "$@" >"/var/log/$1.log" 2>&1 & }

await() {
    local deadline=$((SECONDS + 900))
    until "$@" >/var/log/await.log 2>&1; do
        [ $SECONDS -lt $deadline ] || { echo "FAILED  $*: $(cat /var/log/await.log)"; exit 1; }
        sleep 2
    done
}

# Programs of the node find the same files and variables as a pod with a service account.
start_control_plane() {
    local account=/run/secrets/kubernetes.io/serviceaccount
    mkdir -p $account
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=kubernetes -addext subjectAltName=IP:$address \
        -keyout /run/api.key -out $account/ca.crt 2>/dev/null
    openssl rand -hex 16 | tr -d '\n' >$account/token
    echo "$(cat $account/token),admin,admin,system:masters" >/run/tokens.csv
    export KUBECONFIG=$dir/kubeconfig KUBERNETES_SERVICE_HOST=$address KUBERNETES_SERVICE_PORT=6443
    cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://$address:6443", certificate-authority: $account/ca.crt}}]
users: [{name: admin, user: {token: "$(cat $account/token)"}}]
contexts: [{name: test, context: {cluster: test, user: admin}}]
current-context: test
END
    chmod 600 "$KUBECONFIG"
    start etcd --data-dir /run/etcd
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $address \
        --service-cluster-ip-range $services --tls-cert-file $account/ca.crt --tls-private-key-file /run/api.key \
        --token-auth-file /run/tokens.csv --authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
        --service-account-issuer test --service-account-key-file /run/api.key --service-account-signing-key-file /run/api.key \
        --feature-gates MutatingAdmissionPolicy=true --runtime-config admissionregistration.k8s.io/v1beta1=true
    await kubectl get --raw /readyz
    # On a busy machine, leases and heartbeats would expire.
    start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
        --node-monitor-grace-period 1h --root-ca-file $account/ca.crt
    start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
}

start_containerd() {
    mkdir /run/cni
    cat >/run/cni/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
  {"type": "ptp", "ipam": {"type": "host-local", "subnet": "$pods", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
    cat >/run/containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$(dirname "$(command -v ptp)")", conf_dir = "/run/cni"}
END
    start containerd --config /run/containerd.toml
    await ctr --namespace k8s.io images import images.tar
}

start_node() {
    cat >/run/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
protectKernelDefaults: true
cgroupDriver: cgroupfs
oomScoreAdj: 0
failSwapOn: false
evictionHard: {memory.available: 0%, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
imageGCHighThresholdPercent: 100
runtimeRequestTimeout: 10m
clusterDNS: [$address]
clusterDomain: cluster.local
resolvConf: ""
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
END
    printf '. {\n bind %s\n kubernetes cluster.local {\n  kubeconfig %s\n }\n}\n' $address "$KUBECONFIG" >/run/Corefile
    start kubelet --config /run/kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip $address --volume-plugin-dir /run/volume-plugins
    # The size of the connection table is another setting of the whole machine.
    start kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode iptables --cluster-cidr $pods --oom-score-adj 0 \
        --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
    start coredns -conf /run/Corefile
    await kubectl wait --for condition=Ready node/node
    await getent hosts kubernetes.default.svc
}

# A cloud would create volumes on demand, and would have the CPUs and the memory that the chart requests.
provide_resources() {
    cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: {name: small-requests}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  reinvocationPolicy: Never
  mutations:
END
    for list in containers initContainers; do
        cat <<END
    - patchType: JSONPatch
      jsonPatch:
        expression: >
          object.spec.?$list.orValue([]).transformList(i, _, JSONPatch{op: "add",
            path: "/spec/$list/" + string(i) + "/resources/requests", value: {"cpu": "40m", "memory": "64Mi"}})
END
    done
    cat <<END
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: {name: small-requests}
spec: {policyName: small-requests}
END
    for number in {1..20}; do
        mkdir -p "/var/lib/volumes/$number"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: local-$number}
spec:
  storageClassName: local
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  local: {path: /var/lib/volumes/$number}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}
END
    done
}

isolate
start_control_plane
provide_resources | kubectl create -f - >/dev/null
start_containerd
start_node
"$@"
