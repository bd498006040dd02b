# What Prometheus reads, as docker/compose.yml has it. Anywhere else the targets are other ones, and the jobs keep their
# names: alerts.yml knows programs by them. A port that asks for a token gets it from `authorization` with `credentials_file`
# (docs/operate/access.md; the right is `read`).
# To watch several networks, add `labels: {network: NAME}` beside each `targets`.
global:
  scrape_interval: 10s
  evaluation_interval: 10s
rule_files: [alerts.yml, evm-alerts.yml]
scrape_configs:
  - job_name: dsn-node
    static_configs:
      - targets: [node-1:64014, node-2:64024, node-3:64034, node-4:64044, node-5:64054, node-6:64064, node-7:64074]
  - job_name: dsn-sequencer
    static_configs:
      - targets: [sequencer:8080]
  # - job_name: dsn-feeder      port 8090
  # - job_name: dsn-observer    port 64000
  # - job_name: evm-gateway     port 8545
