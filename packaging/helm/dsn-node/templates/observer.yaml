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
  {{- else }}
  {{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-observer" .Release.Name) }}
  # The present number. An upgrade that drops this field resets it to 1.
  replicas: {{ .spec.replicas }}
  {{- end }}
  {{- end }}
  # A rollback, or a manifest from `helm template`, can lower the number by accident, and a volume may hold evidence.
  persistentVolumeClaimRetentionPolicy: {whenScaled: Retain, whenDeleted: Retain}
  {{- include "dsn.part.statefulSetSpec" $part | nindent 2 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "dsn.part.selector" $part | nindent 14 }}
      initContainers:
        {{- if .Values.loadBbr }}
        {{- include "dsn.loadBbr" . | nindent 8 }}
        {{- end }}
        - name: snapshot
          {{- include "dsn.container" . | nindent 10 }}
          # All replicas need the same history, so the others wait for replica 0 if it has any. They must not wait
          # otherwise: an upgrade replaces replica 0 only when they are ready, and could never correct its settings.
          command:
            - sh
            - -ec
            - |
              case $POD_NAME in
                *-0) exec dsn snapshot fetch --first-replica "$@" ;;
              esac
              trap 'exit 1' TERM
              while :; do
                dsn snapshot fetch --wait=1m "$@" &
                wait $! && exit || [ $? -eq 1 ] || exit 2
                case $(curl -s --max-time 10 "$FIRST_REPLICA/readyz") in
                  "" | *"the archive is empty"*) exec dsn snapshot fetch --first-replica --wait=0s "$@" ;;
                esac
                echo "Replica 0 has pre-blocks: waiting until a replica is ready."
                sleep 1
              done
            - dsn
          args:
            - --data-dir=/data/archive
            {{- include "dsn.chainFlags" . | indent 12 }}
            {{- include "dsn.flags" (dict
                  "export-url" (prepend $observer.snapshot.sources $replicasUrl)
                  "keep-bytes" $observer.keepBytes) | indent 12 }}
            {{- include "dsn.extraArgs" $observer.snapshot | indent 12 }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: FIRST_REPLICA, value: "http://{{ .Release.Name }}-observer-first:{{ $observer.port }}"}
          resources: {{ toJson $observer.resources }}
          {{- include "dsn.mounts" . | nindent 10 }}
      containers:
        - name: observer
          {{- include "dsn.container" . | nindent 10 }}
          command: [dsn-observer]
          args:
            - --replica
            - --data-dir=/data/archive
            - --export-listen={{ ternary "[::]" "0.0.0.0" .Values.ipv6 }}:{{ $exportPort }}
            {{- include "dsn.chainFlags" . | indent 12 }}
            {{- include "dsn.clientKeyFlag" (list . $observer) | indent 12 }}
            {{- include "dsn.flags" (dict
                  "http-listen" (printf "%s:%d" (ternary "[::]" "0.0.0.0" .Values.ipv6) (int $observer.port))
                  "export-url" .Values.members.exportUrls
                  "transactions-url" .Values.members.transactionUrls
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
            {{- include "dsn.clientKeyMount" . | indent 12 }}
      volumes: {{- include "dsn.volumes" . | nindent 8 }}
---
{{ include "dsn.part.service" (dict "root" . "name" "observer" "readyOnly" true
     "service" $observer.service "ports" (dict "http" $observer.port)) }}
---
{{ include "dsn.part.service" (dict "root" . "name" "observer" "suffix" "-export" "readyOnly" true
     "service" $observer.exportService "ports" (dict "export" $exportPort)) }}
---
{{ include "dsn.part.service" (dict "root" . "name" "observer" "suffix" "-first" "pod" 0 "ports" (dict "http" $observer.port)) }}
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
