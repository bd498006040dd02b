{{- if .Values.node.enabled }}
{{- $ports := include "dsn.ports" . | fromYaml }}
{{- range $name, $served := dict "mesh" (list "primary" "worker") "clients" (list "export" "transactions") "http" (list "http") }}
{{- $service := get $.Values.services $name }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "dsn.labels" $ | nindent 4 }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  {{- if $.Values.ipv6 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  {{- if ne $service.type "ClusterIP" }}
  # Limits are by the address of who connects.
  externalTrafficPolicy: Local
  {{- end }}
  # A node becomes ready through the mesh, and is watched most when it is not, also at its export port.
  publishNotReadyAddresses: true
  selector: {{- include "dsn.selector" $ | nindent 4 }}
  ports:
    {{- range $served }}
    - {name: {{ . }}, port: {{ get $ports . }}, targetPort: {{ . }}}
    {{- end }}
{{- end }}
{{- end }}
