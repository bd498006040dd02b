{{- define "dsn.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "dsn.network" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/part-of: {{ .Values.network | quote }}
{{- end }}

{{- define "dsn.labels" -}}
{{ include "dsn.selector" . }}
app.kubernetes.io/part-of: {{ .Values.network | quote }}
{{- end }}

{{- define "dsn.ports" -}}
{{- range $offset, $name := list "primary" "export" "transactions" "worker" "http" }}
{{ $name }}: {{ add $.Values.portBase $offset }}
{{- end }}
{{- end }}

{{- define "dsn.container" -}}
image: {{ required "image: name what docker/Dockerfile builds" .Values.image | quote }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The kernel loads tcp_bbr when root names it. The default is the pod's own. */}}
{{- define "dsn.loadBbr" -}}
- name: bbr
  image: {{ .Values.image | quote }}
  securityContext: {privileged: true, runAsUser: 0, runAsNonRoot: false, readOnlyRootFilesystem: true}
  command:
    - sh
    - -c
    - echo bbr >/proc/sys/net/ipv4/tcp_congestion_control || echo "This host has no BBR. The pod starts without it."
  resources:
    requests: {cpu: 10m, memory: 16Mi}
    limits: {memory: 64Mi}
{{- end }}
