# One release is one member, the services of one rollup, or both. docs/operate/kubernetes.md has the commands.

# Required: what docker/Dockerfile builds, with its tag or digest.
image: ""
imagePullSecrets: []

# Required for a member: a Secret with `key` and `network-key`, and never the offline key. All of it is in /keys.
keysSecret: ""
# Required: a ConfigMap with committee.json of the first epoch. All of it is in /network.
committeeConfigMap: ""
# For a node that committee.json does not name: what its member.json is called in that ConfigMap.
member: ""

# Required for a member without tokens or open ports: its clients' keys, as in --set-file admitted=acme/admitted.
# A change restarts nothing. The node follows when the kubelet has updated the file.
admitted: ""
# The members' gRPC ports that anybody may use: export, transactions or both. A member opens them, and the services
# then need no key. Open the transaction port only in a private network.
openPorts: []

# As given to `dsn committee join`: this port and the four after it.
portBase: 64010
# For an IPv6 or dual-stack cluster: listen on both address families.
ipv6: false
# Set it if members are in different regions. An init container of members and observers then loads the host's module
# tcp_bbr, and makes BBR the pod's default. It is privileged, which the Pod Security levels baseline and restricted refuse.
loadBbr: false
# Required for a member: its own rollup node, as in http://HOST:8932, or "none" if the network has no rollup.
ownRollupNode: ""
# A lower limit of the history, such as 20GiB.
# Empty: the node keeps its history until the volume is nearly full.
retainBytes: ""
# More flags of dsn-node, as in ["--accepted-tokens", "/keys/tokens"].
extraArgs: []
# For the node and its child HAProxy, which keeps itself below 512 MiB.
resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 4Gi}

proxy:
  # A Secret of the type kubernetes.io/tls, for clients that have tokens. The gRPC ports and the HTTP port show its
  # certificate. Clients that have a key need none.
  tlsSecret: ""

storage:
  size: 100Gi
  # Empty: the cluster's default.
  className: ""

services:
  # RELEASE-mesh, for the other members.
  mesh: {type: ClusterIP, annotations: {}}
  # RELEASE-clients, gRPC.
  clients: {type: ClusterIP, annotations: {}}
  # RELEASE-http, for monitoring.
  http: {type: ClusterIP, annotations: {}}

# Releases in a namespace that say the same here avoid each other's machines, and share one disruption budget.
network: dsn
disruptionBudget:
  # In one of them only: Kubernetes never evicts a pod that has two.
  create: true
  # 0: a machine is drained only when you delete the pod.
  maxUnavailable: 1

# For the Prometheus Operator. A plain Prometheus finds the pods with monitoring/kubernetes.yml.
podMonitor:
  enabled: false
  # What your Prometheus selects PodMonitors by.
  labels: {}
  # More fields of the endpoint, such as interval, authorization, or scheme and tlsConfig.
  endpoint: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []

# False: the release has no member, only the services below.
node:
  enabled: true

# The services also use image, imagePullSecrets, committeeConfigMap, ipv6, loadBbr, network, podAnnotations, nodeSelector and tolerations.

# The rollup's namespace in the committee. It is no Kubernetes namespace.
rollupNamespace: 0

# How the services reach the members.
members:
  # A Secret with `client-key`, from `dsn keygen`. Required without tokens, exportUrls or openPorts.
  clientKeySecret: ""
  # In failover order. Empty: the addresses in committee.json.
  exportUrls: []
  transactionUrls: []

# A Secret for token files and certificate authorities that extraArgs name. It is in /secrets of observers, sequencer and feeder.
servicesSecret: ""

observer:
  enabled: false
  # Ignored with autoscaling.
  replicas: 3
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 8
    # Percent of resources.requests.cpu.
    cpuUtilization: 70
  # RELEASE-observer: the page and the HTTP API.
  service: {type: ClusterIP, annotations: {}}
  # RELEASE-observer-export: the gRPC stream, which also supplies the snapshots.
  exportService: {type: ClusterIP, annotations: {}}
  # HTTP. gRPC has the next port.
  port: 64000
  snapshot:
    # Export ports of observers outside this release, tried after its own replicas.
    sources: []
    # More flags of `dsn snapshot fetch`.
    extraArgs: []
  # Leave room for the hash index and for compaction.
  keepBytes: 64GiB
  storage: {size: 100Gi, className: ""}
  # The addresses or subnets, separated by commas, of the proxies that set X-Forwarded-For.
  trustedProxy: ""
  # The RPC API of a Kubo node to publish pages to.
  ipfsApi: ""
  extraArgs: []
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 4Gi}

sequencer:
  enabled: false
  # If not enabled: a sequencer elsewhere, for the observers.
  url: ""
  port: 8080
  # The subnet of the cluster's pods, so that limits apply to each client and not to each observer.
  trustedProxy: ""
  storage: {size: 20Gi, className: ""}
  extraArgs: []
  resources:
    requests: {cpu: "1", memory: 1Gi}
    limits: {memory: 4Gi}

# For mode reveal. It shares the pod and the volume of the rollup node, and can also run there alone.
feeder:
  enabled: false
  port: 8090
  peerUrls: []
  ipfsGateways: []
  extraArgs: []
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}

rollupNode:
  enabled: false
  # If not enabled: a rollup node elsewhere, for the sequencer and the feeder.
  url: ""
  # octez: Octez' smart rollup node. local: dsn-rollup, which simulates L1.
  kind: octez
  # The publisher has the next port.
  port: 8932
  # For local: a ConfigMap with the packed kernel.wasm. For octez: one with an installer's pages, if it has any.
  kernelConfigMap: ""
  # For a wrapped kernel: a PersistentVolumeClaim with the pages that its guest reveals, and with those of an installer that
  # exceed a ConfigMap's 1 MiB. The rollup node copies them at its start, so delete its pod after you add the pages of an
  # upgrade. The sequencer reads them too, so use ReadOnlyMany.
  preimagesClaim: ""
  # Also given to the sequencer.
  batchingKeys: 1
  octez:
    # What docker/operator/Dockerfile builds.
    image: ""
    # The name of the L1 network, and the RPC of one of its nodes.
    network: ""
    nodeUrl: ""
    rollupAddress: ""
    # A Secret with public_key_hashs, public_keys and secret_keys of the operator script's client directory.
    walletSecret: ""
    # For mode dal. With a sequencer, it adds the rollup node that publishes slots.
    dalNodeUrl: ""
    # The URL of a rollup node's snapshot, or its path in the pod. Only a node without state imports it.
    snapshot: ""
    # For a wrapped kernel: the KT1 addresses whose outbox messages the node executes. Empty: any entrypoint `withdraw`.
    outboxContracts: []
  # The RPC spends the operator's tez. A NetworkPolicy admits the sequencer, the members of `network`, and these peers.
  allowFrom: []
  storage: {size: 100Gi, className: ""}
  extraArgs: []
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 8Gi}
