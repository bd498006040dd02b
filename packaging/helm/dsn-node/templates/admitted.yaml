{{- if and .Values.node.enabled .Values.admitted }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-admitted
  labels: {{- include "dsn.labels" . | nindent 4 }}
data:
  admitted: {{ toJson .Values.admitted }}
{{- end }}
