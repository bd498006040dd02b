# The configuration of a Prometheus that runs in a Kubernetes cluster, and may list and watch its pods. It finds every
# program of the Helm chart. With the Prometheus Operator, set the chart's podMonitor.enabled instead.
global:
  scrape_interval: 10s
  evaluation_interval: 10s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: dsn
    kubernetes_sd_configs: [{role: pod}]
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name, __meta_kubernetes_pod_container_port_name]
        regex: dsn-(node|sequencer|observer);http|dsn-rollup;(feeder|metrics|metrics-dal)
        action: keep
      # alerts.yml knows programs by their job.
      - {source_labels: [__meta_kubernetes_pod_container_name], target_label: job, replacement: dsn-$1}
      - {source_labels: [__meta_kubernetes_pod_container_port_name], regex: metrics.*, target_label: job, replacement: dsn-rollup-node}
      # A pod's address changes when it is replaced, and its name does not.
      - source_labels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name, __meta_kubernetes_pod_container_name]
        separator: /
        target_label: instance
      # The chart's values network and rollupNamespace.
      - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_part_of], target_label: network}
      - {source_labels: [__meta_kubernetes_pod_label_dsn_chain], target_label: chain}
