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
{{- range $offset, $name := list "primary" "export" "transactions" "worker" "http" "exportNode" "transactionsNode" }}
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
