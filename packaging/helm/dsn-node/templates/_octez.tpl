{{/* A container that runs docker/operator/operator.sh. Takes `node` (the values of rollupNode), `job`, `feederUrl` and `metrics`. */}}
{{- define "dsn.octez" -}}
{{- $octez := .node.octez }}
{{- $image := required "rollupNode.octez.image: name what docker/operator/Dockerfile builds" $octez.image -}}
{{ include "dsn.container" (dict "Values" (dict "image" $image)) }}
# Links keep the keys off the volume, and leave the client's directory writable.
command:
  - sh
  - -ec
  - |
    mkdir -p "$OPERATOR_HOME/$NETWORK/client"
    for file in public_key_hashs public_keys secret_keys; do
      link=$OPERATOR_HOME/$NETWORK/client/$file
      ln -s "/wallet/$file" "$link" 2>/dev/null || [ -L "$link" ]
    done
    exec sh /usr/local/bin/operator.sh "$@"
  - operator.sh
args:
  - run_{{ .job }}
  {{- with .metrics }}
  - --metrics-addr
  - 0.0.0.0:{{ .containerPort }}
  {{- end }}
  {{- if eq .job "node" }}{{ include "dsn.extraArgs" .node | indent 2 }}{{ end }}
env:
  {{- range $name, $value := dict
        "HOME" "/tmp"
        "OPERATOR_HOME" "/data"
        "KERNEL" "/kernel/kernel.wasm"
        "NETWORK" (required "rollupNode.octez.network: name the L1 network" $octez.network)
        "NODE_URI" (required "rollupNode.octez.nodeUrl: name the RPC of an L1 node" $octez.nodeUrl)
        "ROLLUP_ADDRESS" (required "rollupNode.octez.rollupAddress: expected sr1..." $octez.rollupAddress)
        "BATCHING_KEYS" .node.batchingKeys
        "DAL_NODE_URI" $octez.dalNodeUrl
        "SNAPSHOT" ($octez.snapshot | default "")
        "FEEDER_URI" .feederUrl
        "PREIMAGES" (ternary "" "/preimages" (empty .node.preimagesClaim))
        "OUTBOX_CONTRACTS" (join "," $octez.outboxContracts)
        "RPC_ADDR" "0.0.0.0"
        "RPC_PORT" .node.port
        "PUBLISHER_PORT" (add1 .node.port) }}
  - {name: {{ $name }}, value: {{ quote $value }}}
  {{- end }}
{{- end }}
