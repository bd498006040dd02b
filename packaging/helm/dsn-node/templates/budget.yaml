{{- if and .Values.node.enabled .Values.disruptionBudget.create }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  # Not the release's name, so that Helm refuses a second one.
  name: {{ .Values.network }}-members
  labels: {{- include "dsn.labels" . | nindent 4 }}
spec:
  maxUnavailable: {{ .Values.disruptionBudget.maxUnavailable }}
  selector:
    matchLabels: {{- include "dsn.network" . | nindent 6 }}
{{- end }}
