{{- define "dsn.anyAddress" -}}
{{ ternary "::" "0.0.0.0" .Values.ipv6 }}
{{- end }}

{{- define "dsn.rollupUrl" -}}
{{- if .Values.rollupNode.enabled -}}
http://{{ .Release.Name }}-rollup:{{ .Values.rollupNode.port }}
{{- else -}}
{{ .Values.rollupNode.url }}
{{- end }}
{{- end }}

{{- define "dsn.hasPublisher" -}}
{{- $node := .Values.rollupNode -}}
{{ if and .Values.sequencer.enabled $node.enabled (eq $node.kind "octez") $node.octez.dalNodeUrl }}true{{ end }}
{{- end }}

{{/* Ports for Octez' metrics, by container. A user's own --metrics-addr replaces the node's. */}}
{{- define "dsn.octezMetrics" -}}
{{- if not (join " " .extraArgs | contains "--metrics-addr") }}
node: {name: metrics, containerPort: 9933}
{{- end }}
publisher: {name: metrics-dal, containerPort: 9934}
{{- end }}

{{/* A map of flags as arguments. Empty values and zeros are left out. */}}
{{- define "dsn.flags" -}}
{{- range $name, $value := . }}
{{- if $value }}
- {{ printf "--%s=%s" $name (join "," $value) | quote }}
{{- end }}
{{- end }}
{{- end }}

{{- define "dsn.chainFlags" -}}
{{ include "dsn.flags" (dict "committee" "/network/committee.json" "namespace" (int .Values.rollupNamespace)) }}
{{- end }}

{{- define "dsn.extraArgs" -}}
{{- range .extraArgs }}
{{- if regexMatch "^--tls[-_]certificate(=|$)" (toString .) }}
{{- fail "extraArgs: the services and their probes use plain HTTP; end TLS at the ingress or load balancer" }}
{{- end }}
- {{ kindIs "string" . | ternary . (toJson .) | quote }}
{{- end }}
{{- end }}

{{- define "dsn.mounts" -}}
volumeMounts:
  - {name: data, mountPath: /data}
  - {name: network, mountPath: /network, readOnly: true}
  {{- if .Values.servicesSecret }}
  - {name: secrets, mountPath: /secrets, readOnly: true}
  {{- end }}
{{- end }}

{{- define "dsn.volumes" -}}
- name: network
  configMap:
    name: {{ required "committeeConfigMap: name the ConfigMap with committee.json" .Values.committeeConfigMap | quote }}
{{- with .Values.servicesSecret }}
- name: secrets
  secret: {secretName: {{ quote . }}, defaultMode: 0440}
{{- end }}
{{- include "dsn.clientKeyVolume" . }}
{{- end }}

{{/* These two take the values of rollupNode. */}}
{{- define "dsn.preimagesMount" -}}
{{- if .preimagesClaim }}
- {name: preimages, mountPath: /preimages, readOnly: true}
{{- end }}
{{- end }}

{{- define "dsn.preimagesVolume" -}}
{{- with .preimagesClaim }}
- name: preimages
  persistentVolumeClaim: {claimName: {{ quote . }}, readOnly: true}
{{- end }}
{{- end }}

{{/* Takes the name of a port. */}}
{{- define "dsn.probes" -}}
startupProbe:
  httpGet: {path: /healthz, port: {{ . }}}
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 120
livenessProbe:
  httpGet: {path: /healthz, port: {{ . }}}
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /readyz, port: {{ . }}}
  periodSeconds: 2
  timeoutSeconds: 2
{{- end }}

{{/* The following take a part: a dict with `root` and `name`. The member's Services and budget must not select its pods. */}}
{{- define "dsn.part.selector" -}}
app.kubernetes.io/name: dsn-{{ .name }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
{{- end }}

{{- define "dsn.part.labels" -}}
{{ include "dsn.part.selector" . }}
app.kubernetes.io/part-of: {{ .root.Values.network | quote }}
{{- end }}

{{- define "dsn.part.metadata" -}}
{{- if gt (len .root.Release.Name) 42 }}
{{- fail "release name: expected at most 42 characters, because the services' names and labels begin with it" }}
{{- end -}}
metadata:
  name: {{ .root.Release.Name }}-{{ .name }}{{ .suffix }}
  labels: {{- include "dsn.part.labels" . | nindent 4 }}
{{- end }}

{{/* Also takes `ports` by name, and optionally `suffix`, `service`, `readyOnly` and the number of one `pod`. */}}
{{- define "dsn.part.service" -}}
{{- $service := .service | default (dict "type" "ClusterIP") -}}
apiVersion: v1
kind: Service
{{ include "dsn.part.metadata" . }}
  annotations: {{ $service.annotations | default dict | toJson }}
spec:
  type: {{ $service.type }}
  {{- if .root.Values.ipv6 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  {{- if ne $service.type "ClusterIP" }}
  # Keeps the client's address, which the limits use.
  externalTrafficPolicy: Local
  {{- end }}
  publishNotReadyAddresses: {{ not .readyOnly }}
  selector: {{- include "dsn.part.selector" . | nindent 4 }}
    {{- if hasKey . "pod" }}
    statefulset.kubernetes.io/pod-name: {{ .root.Release.Name }}-{{ .name }}-{{ .pod }}
    {{- end }}
  ports:
    {{- range $name, $port := .ports }}
    - {name: {{ $name }}, port: {{ $port }}, targetPort: {{ $name }}}
    {{- end }}
{{- end }}

{{/* Also takes `storage`. It ends inside the pod's spec, where the caller adds containers and volumes. */}}
{{- define "dsn.part.statefulSetSpec" -}}
serviceName: {{ .root.Release.Name }}-{{ .name }}
podManagementPolicy: Parallel
selector:
  matchLabels: {{- include "dsn.part.selector" . | nindent 4 }}
volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .storage.className }}
      storageClassName: {{ quote . }}
      {{- end }}
      resources:
        requests: {storage: {{ .storage.size }}}
template:
  metadata:
    labels: {{- include "dsn.part.labels" . | nindent 6 }}
      {{- with int .root.Values.rollupNamespace }}
      # For Prometheus. Members give their series of namespace 0 no such label.
      dsn/chain: {{ quote . }}
      {{- end }}
    annotations: {{ toJson .root.Values.podAnnotations }}
  spec:
    automountServiceAccountToken: false
    # Variables named DSN_... are settings.
    enableServiceLinks: false
    imagePullSecrets: {{ toJson .root.Values.imagePullSecrets }}
    nodeSelector: {{ toJson .root.Values.nodeSelector }}
    tolerations: {{ toJson .root.Values.tolerations }}
    securityContext:
      runAsNonRoot: true
      runAsUser: 10001
      runAsGroup: 10001
      fsGroup: 10001
      fsGroupChangePolicy: OnRootMismatch
      seccompProfile: {type: RuntimeDefault}
{{- end }}
