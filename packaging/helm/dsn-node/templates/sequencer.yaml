{{- if (.Values.sequencer).enabled }}
{{- $sequencer := .Values.sequencer }}
{{- $part := dict "root" . "name" "sequencer" "storage" $sequencer.storage "ports" (dict "http" $sequencer.port) }}
{{- if and .Values.observer.enabled (not $sequencer.trustedProxy) }}
{{- fail "sequencer.trustedProxy: set it to the subnet of your pods, or an observer's users all count as one address" }}
{{- end }}
{{- $publisherUrl := "" }}
{{- if include "dsn.hasPublisher" . }}
{{- $publisherUrl = printf "http://%s-rollup:%d" .Release.Name (add1 .Values.rollupNode.port) }}
{{- else if .Values.feeder.enabled }}
{{- $publisherUrl = printf "http://%s-rollup:%d" .Release.Name (int .Values.feeder.port) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "dsn.part.metadata" $part }}
spec:
  # Another sequencer needs its own --node-id, so it is another release.
  replicas: 1
  {{- include "dsn.part.statefulSetSpec" $part | nindent 2 }}
      containers:
        - name: sequencer
          {{- include "dsn.container" . | nindent 10 }}
          command: [dsn-sequencer]
          args:
            - --data-dir=/data/sequencer
            {{- include "dsn.chainFlags" . | indent 12 }}
            {{- include "dsn.clientKeyFlag" (list . $sequencer) | indent 12 }}
            {{- include "dsn.flags" (dict
                  "http-listen" (printf "%s:%d" (ternary "[::]" "0.0.0.0" .Values.ipv6) (int $sequencer.port))
                  "export-url" .Values.members.exportUrls
                  "transactions-url" .Values.members.transactionUrls
                  "rollup-node-url" (include "dsn.rollupUrl" . | required "rollupNode.url: the sequencer needs it, or rollupNode.enabled")
                  "publisher-url" $publisherUrl
                  "batching-keys" .Values.rollupNode.batchingKeys
                  "preimages" (ternary "" "/preimages" (empty .Values.rollupNode.preimagesClaim))
                  "l1-node-url" .Values.rollupNode.octez.nodeUrl
                  "trusted-proxy" $sequencer.trustedProxy) | indent 12 }}
            {{- include "dsn.extraArgs" $sequencer | indent 12 }}
          ports:
            - {name: http, containerPort: {{ $sequencer.port }}}
          {{- include "dsn.probes" "http" | nindent 10 }}
          resources: {{ toJson $sequencer.resources }}
          {{- include "dsn.mounts" . | nindent 10 }}
            {{- include "dsn.clientKeyMount" . | indent 12 }}
            {{- include "dsn.preimagesMount" .Values.rollupNode | indent 12 }}
      volumes: {{- include "dsn.volumes" . | nindent 8 }}
        {{- include "dsn.preimagesVolume" .Values.rollupNode | indent 8 }}
---
# A sequencer that cannot post is not ready, but still answers reads.
{{ include "dsn.part.service" $part }}
{{- end }}
