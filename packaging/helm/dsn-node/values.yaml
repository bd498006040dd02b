# One release is one member: docs/operating/containers.md.

# Required: what docker/Dockerfile builds, with its tag or digest.
image: ""
imagePullSecrets: []

# Required: a Secret with `key` and `network-key`, and never the offline key. All of it is in /keys.
keysSecret: ""
# Required: a ConfigMap with committee.json of the first epoch. All of it is in /network.
committeeConfigMap: ""
# For a node that committee.json does not name: what its member.json is called in that ConfigMap.
member: ""

# As given to `dsn committee join`: this port and the four after it. Behind the proxy the node has the next two.
portBase: 64010
# For an IPv6 or dual-stack cluster: listen on both address families.
ipv6: false
# More flags of dsn-node, as in ["--retain-bytes", "80GiB", "--token-file", "/keys/tokens"].
# With a rollup, add "--rollup-node-url", "http://HOST:8932" for backpressure.
# With "--tls-certificate" the HTTP port and its probes use TLS; set proxy.tlsSecret as well.
extraArgs: []
resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 4Gi}

# In front of the two gRPC ports.
proxy:
  # A Secret of the type kubernetes.io/tls; empty: no TLS.
  tlsSecret: ""
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    # HAProxy keeps itself below 512 MiB; the rest is for socket buffers.
    limits: {memory: 1Gi}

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

podAnnotations: {}
nodeSelector: {}
tolerations: []
