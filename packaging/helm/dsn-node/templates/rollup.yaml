{{- if or (.Values.rollupNode).enabled (.Values.feeder).enabled }}
{{- $node := .Values.rollupNode }}
{{- $feeder := .Values.feeder }}
{{- $isOctez := and $node.enabled (eq $node.kind "octez") }}
{{- $feederUrl := ternary (printf "http://127.0.0.1:%d" (int $feeder.port)) "" $feeder.enabled }}
{{- $pages := ternary (printf "/data/%s/rollup-node/wasm_2_0_0" $node.octez.network) "/data/pages" $isOctez }}
{{- $ports := dict }}
{{- if $node.enabled }}{{ $_ := set $ports "node" $node.port }}{{ end }}
{{- if include "dsn.hasPublisher" . }}{{ $_ := set $ports "publisher" (add1 $node.port) }}{{ end }}
{{- if $feeder.enabled }}{{ $_ := set $ports "feeder" $feeder.port }}{{ end }}
{{- $metrics := ternary (include "dsn.octezMetrics" $node | fromYaml) dict $isOctez }}
{{- $part := dict "root" . "name" "rollup" "storage" $node.storage "ports" $ports }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "dsn.part.metadata" $part }}
spec:
  # Two nodes with the same L1 keys would send conflicting operations.
  replicas: 1
  {{- include "dsn.part.statefulSetSpec" $part | nindent 2 }}
      {{- if and $node.enabled (not $isOctez) $node.preimagesClaim }}
      initContainers:
        - name: preimages
          {{- include "dsn.container" . | nindent 10 }}
          command: [sh, -ec, "mkdir -p {{ $pages }}; find /preimages -maxdepth 1 -name '00*' -exec cp -f -t {{ $pages }} {} +"]
          resources: {{ toJson $node.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- include "dsn.preimagesMount" $node | indent 12 }}
      {{- end }}
      containers:
        {{- range $name, $port := omit $ports "feeder" }}
        - name: {{ $name }}
          {{- if $isOctez }}
          {{- include "dsn.octez" (dict "node" $node "job" $name "feederUrl" $feederUrl "metrics" (get $metrics $name)) | nindent 10 }}
          {{- else }}
          {{- $_ := required "rollupNode.kernelConfigMap: name the ConfigMap with the packed kernel.wasm" $node.kernelConfigMap }}
          {{- include "dsn.container" $ | nindent 10 }}
          command: [dsn-rollup]
          args:
            - --kernel=/kernel/kernel.wasm
            - --data-dir=/data/rollup
            {{- include "dsn.flags" (dict
                  "rpc-addr" (include "dsn.anyAddress" $)
                  "rpc-port" $port
                  "batching-keys" $node.batchingKeys
                  "preimages" $pages
                  "preimages-endpoint" $feederUrl) | indent 12 }}
            {{- include "dsn.extraArgs" $node | indent 12 }}
          {{- end }}
          ports:
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- with get $metrics $name }}
            - {{ toJson . }}
            {{- end }}
          # No liveness probe: a long level can keep a healthy node from answering.
          readinessProbe:
            httpGet: {path: /health, port: {{ $name }}}
            timeoutSeconds: 5
          resources: {{ toJson $node.resources }}
          volumeMounts:
            - {name: data, mountPath: /data}
            {{- if $node.kernelConfigMap }}
            - {name: kernel, mountPath: /kernel, readOnly: true}
            {{- end }}
            {{- if $isOctez }}
            - {name: wallet, mountPath: /wallet, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- include "dsn.preimagesMount" $node | indent 12 }}
            {{- end }}
        {{- end }}
        {{- if $feeder.enabled }}
        - name: feeder
          {{- include "dsn.container" . | nindent 10 }}
          command: [dsn-feeder]
          args:
            - --data-dir=/data/feeder
            - "--rollup-node-url={{ ternary (printf "http://127.0.0.1:%d" (int $node.port)) $node.url $node.enabled }}"
            {{- include "dsn.chainFlags" . | indent 12 }}
            {{- include "dsn.clientKeyFlag" (list . $feeder) | indent 12 }}
            {{- include "dsn.flags" (dict
                  "http-listen" (printf "%s:%d" (ternary "[::]" "0.0.0.0" .Values.ipv6) (int $feeder.port))
                  "pages-dir" $pages
                  "export-url" .Values.members.exportUrls
                  "peer-url" $feeder.peerUrls
                  "ipfs-gateway" $feeder.ipfsGateways) | indent 12 }}
            {{- include "dsn.extraArgs" $feeder | indent 12 }}
          ports:
            - {name: feeder, containerPort: {{ $feeder.port }}}
          {{- include "dsn.probes" "feeder" | nindent 10 }}
          resources: {{ toJson $feeder.resources }}
          {{- include "dsn.mounts" . | nindent 10 }}
            {{- include "dsn.clientKeyMount" . | indent 12 }}
        {{- end }}
      volumes:
        {{- include "dsn.volumes" . | nindent 8 }}
        {{- include "dsn.preimagesVolume" $node | indent 8 }}
        {{- with $node.kernelConfigMap }}
        - name: kernel
          configMap: {name: {{ quote . }}}
        {{- end }}
        {{- if $isOctez }}
        - name: wallet
          secret:
            secretName: {{ required "rollupNode.octez.walletSecret: name the Secret with the operator's keys" $node.octez.walletSecret | quote }}
            defaultMode: 0440
        - name: tmp
          emptyDir: {sizeLimit: 1Gi}
        {{- end }}
---
{{ include "dsn.part.service" $part }}
{{- if $node.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
{{ include "dsn.part.metadata" $part }}
spec:
  podSelector:
    matchLabels: {{- include "dsn.part.selector" $part | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "dsn.part.selector" (dict "root" . "name" "sequencer") | nindent 14 }}
        # Members read the backlog for backpressure.
        - podSelector:
            matchLabels: {{- include "dsn.network" . | nindent 14 }}
        {{- range $node.allowFrom }}
        - {{ toJson . }}
        {{- end }}
    {{- if $feeder.enabled }}
    - ports: [{port: {{ $feeder.port }}}]
    {{- end }}
    {{- range $name, $port := $metrics }}
    {{- if hasKey $ports $name }}
    - ports: [{port: {{ $port.containerPort }}}]
    {{- end }}
    {{- end }}
{{- end }}
{{- end }}
