# Alerts for the gateways of the EVM example, as the job `evm-gateway`. Each has its heading in docs/operate/evm.md.
# The label `network` and the severities are those of alerts.yml.
groups:
  - name: evm-gateways
    rules:
      - alert: GatewayDown
        expr: up{job="evm-gateway"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook: docs/operate/evm.md#gatewaydown

      - alert: GatewayNotReady
        expr: evm_gateway_ready == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot follow the chain, or cannot submit."
          runbook: docs/operate/evm.md#gatewaynotready

      - alert: GatewayLacksBlocks
        expr: evm_gateway_missing_blocks > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} lacks {{ $value }} blocks."
          runbook: docs/operate/evm.md#gatewaylacksblocks

      - alert: GatewayNotFinalizing
        expr: evm_gateway_finalized_block < evm_gateway_newest_block offset 20m
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has blocks that L1 has not finalized in half an hour."
          runbook: docs/operate/evm.md#gatewaynotfinalizing

      # From 24 MiB on, the pool refuses transactions that must wait.
      - alert: GatewayPoolFull
        expr: evm_gateway_pool_bytes > 23 * 1024 * 1024
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The pool of {{ $labels.instance }} is nearly full."
          runbook: docs/operate/evm.md#gatewaypoolfull

      # 10 tez a day are allowed for the fixed costs.
      - alert: FeesBelowCosts
        expr: >-
          sum by (network) (increase(dsn_sequencer_fees_tez_total[1h]))
          - sum by (network) (increase(evm_gateway_byte_fees_mutez_total[1h])) / 1e6 > 10 / 24
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "In the last hour, L1 cost {{ $value | humanize }} tez more than senders paid for their bytes."
          runbook: docs/operate/evm.md#feesbelowcosts
