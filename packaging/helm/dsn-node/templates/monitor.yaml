{{- if (.Values.podMonitor).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ include "dsn.labels" . | fromYaml | merge dict (.Values.podMonitor.labels | default dict) | toJson }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
  podMetricsEndpoints:
    # The rules of monitoring/kubernetes.yml, which explains them.
    - relabelings:
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_container_port_name]
          regex: dsn-(node|sequencer|observer);http|dsn-rollup;(feeder|metrics|metrics-dal)
          action: keep
        - {sourceLabels: [__meta_kubernetes_pod_container_name], targetLabel: job, replacement: dsn-$1}
        - {sourceLabels: [__meta_kubernetes_pod_container_port_name], regex: metrics.*, targetLabel: job, replacement: dsn-rollup-node}
        - sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name, __meta_kubernetes_pod_container_name]
          separator: /
          targetLabel: instance
        - {sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_part_of], targetLabel: network}
        - {sourceLabels: [__meta_kubernetes_pod_label_dsn_chain], targetLabel: chain}
      {{- with .Values.podMonitor.endpoint }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
{{- end }}
