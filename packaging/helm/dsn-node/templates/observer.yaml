{{- if (.Values.observer).enabled }}
{{- $observer := .Values.observer }}
{{- $scaling := $observer.autoscaling }}
{{- $part := dict "root" . "name" "observer" "storage" $observer.storage }}
{{- $exportPort := add1 $observer.port }}
{{- $replicasUrl := printf "http://%s-observer-export:%d" .Release.Name $exportPort }}
{{- $sequencer := .Values.sequencer }}
{{- $sequencerUrl := ternary (printf "http://%s-sequencer:%d" .Release.Name (int $sequencer.port)) $sequencer.url $sequencer.enabled }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "dsn.part.metadata" $part }}
spec:
  {{- if not $scaling.enabled }}
  replicas: {{ $observer.replicas }}
  {{- end }}
  # An old archive could end before the history that the members still keep.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Retain}
  {{- include "dsn.part.statefulSetSpec" $part | nindent 2 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "dsn.part.selector" $part | nindent 14 }}
      initContainers:
        - name: snapshot
          {{- include "dsn.container" . | nindent 10 }}
          # Only replica 0 may start without a snapshot, so that all have the same history.
          command:
            - sh
            - -ec
            - |
              case $POD_NAME in
                *-0) exec dsn snapshot fetch --first-replica "$@" ;;
                *) exec dsn snapshot fetch --wait=10m "$@" ;;
              esac
            - dsn
          args:
            - --data-dir=/data/archive
            {{- include "dsn.chainFlags" . | indent 12 }}
            {{- include "dsn.flags" (dict
                  "endpoint" (prepend $observer.snapshot.sources $replicasUrl)
                  "keep-bytes" $observer.keepBytes) | indent 12 }}
            {{- include "dsn.extraArgs" $observer.snapshot | indent 12 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          resources: {{ toJson $observer.resources }}
          {{- include "dsn.mounts" . | nindent 10 }}
      containers:
        - name: observer
          {{- include "dsn.container" . | nindent 10 }}
          command: [dsn-observer]
          args:
            - --replica
            - --grpc-proxy
            - --data-dir=/data/archive
            - --export-listen={{ ternary "[::]" "0.0.0.0" .Values.ipv6 }}:{{ $exportPort }}
            {{- include "dsn.chainFlags" . | indent 12 }}
            {{- include "dsn.flags" (dict
                  "http-addr" (include "dsn.anyAddress" .)
                  "http-port" $observer.port
                  "primary-node-url" .Values.members.exportUrls
                  "worker-node-url" .Values.members.transactionUrls
                  "sequencer-url" $sequencerUrl
                  "keep-bytes" $observer.keepBytes
                  "trusted-proxy" $observer.trustedProxy
                  "ipfs-api" $observer.ipfsApi) | indent 12 }}
            {{- include "dsn.extraArgs" $observer | indent 12 }}
          ports:
            - {name: http, containerPort: {{ $observer.port }}}
            - {name: export, containerPort: {{ $exportPort }}}
          {{- include "dsn.probes" "http" | nindent 10 }}
          # Serves until the Services have stopped sending new connections.
          lifecycle:
            preStop:
              exec: {command: [sleep, "10"]}
          resources: {{ toJson $observer.resources }}
          {{- include "dsn.mounts" . | nindent 10 }}
      volumes: {{- include "dsn.volumes" . | nindent 8 }}
---
{{ include "dsn.part.service" (dict "root" . "name" "observer" "readyOnly" true
     "service" $observer.service "ports" (dict "http" $observer.port)) }}
---
{{ include "dsn.part.service" (dict "root" . "name" "observer" "suffix" "-export" "readyOnly" true
     "service" $observer.exportService "ports" (dict "export" $exportPort)) }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "dsn.part.metadata" $part }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "dsn.part.selector" $part | nindent 6 }}
{{- if $scaling.enabled }}
{{- if gt (int $scaling.minReplicas) (int $scaling.maxReplicas) }}
{{- fail "observer.autoscaling.minReplicas: expected at most maxReplicas" }}
{{- end }}
{{- $_ := required "observer.resources.requests.cpu: the autoscaler needs it" (($observer.resources).requests).cpu }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
{{ include "dsn.part.metadata" $part }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: {{ .Release.Name }}-observer}
  minReplicas: {{ $scaling.minReplicas }}
  maxReplicas: {{ $scaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ $scaling.cpuUtilization }}}
  # Each new replica copies a whole archive from the busy ones.
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 60
      policies: [{type: Pods, value: 2, periodSeconds: 120}]
    scaleDown:
      stabilizationWindowSeconds: 900
      policies: [{type: Pods, value: 1, periodSeconds: 300}]
{{- end }}
{{- end }}
