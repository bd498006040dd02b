# What needs a person. Each alert has its heading in docs/operate/runbook.md: what it means, what to look at, what to do.
#
# For the jobs of monitoring/prometheus.yml. Rules compare only targets with the same `network` label: to watch several
# networks, give that label to every target. Targets without it count as one network. One node is enough for the
# alerts about its network.
#
# severity: `page`, somebody has to get up; `ticket`, somebody has to look on the next working day.
groups:
  - name: members
    rules:
      - alert: MemberDown
        expr: up{job="dsn-node"} == 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook: docs/operate/runbook.md#memberdown

      # Each epoch numbers its members anew.
      - alert: MemberAway
        expr: >-
          max by (network, peer) (dsn_peer_up and ignoring (peer) dsn_epoch == on (network) group_left () max by (network) (dsn_epoch)) == 0
          and on (network) max by (network) (dsn_spare_members) >= 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Nobody reaches member {{ $labels.peer }}."
          runbook: docs/operate/runbook.md#memberaway

      - alert: MemberNotReady
        expr: dsn_ready == 0 and dsn_member == 1 and on (network) max by (network) (dsn_spare_members) >= 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} runs, and is not in step with the others."
          runbook: docs/operate/runbook.md#membernotready

      # A network that never could lose a member says nothing.
      - alert: NoSpareMember
        expr: max by (network) (dsn_spare_members) == 0 and on (network) min by (network) (max by (network, peer) (dsn_peer_up)) == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The network stands when one more member is lost."
          runbook: docs/operate/runbook.md#nosparemember

      - alert: NoQuorum
        expr: max by (network) (dsn_spare_members) < 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The network stands: no node in sight reaches a quorum."
          runbook: docs/operate/runbook.md#noquorum

      - alert: NothingOrdered
        expr: >-
          max by (network) (min_over_time(dsn_bytes_in_flight[2m]) + min_over_time(dsn_unordered_bytes[2m]) and dsn_member == 1) > 0
          and max by (network) (changes(dsn_preblock_index[2m])) == 0 and max by (network) (dsn_spare_members) >= 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Transactions wait, and no pre-block is made."
          runbook: docs/operate/runbook.md#nothingordered

      - alert: NothingCertified
        expr: >-
          max by (network, chain) (dsn_preblock_index) > max by (network, chain) (dsn_preblock_certified_index)
          and max by (network, chain) (changes(dsn_preblock_certified_index[2m])) == 0
          and on (network) max by (network) (dsn_spare_members) >= 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Pre-blocks are made and get no certificates: rollup and observers stand."
          runbook: docs/operate/runbook.md#nothingcertified

      - alert: MemberMisbehaves
        expr: increase(dsn_refused_total{reason=~"SIGNATURE|EQUIVOCATION"}[10m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} was sent what no honest member sends: {{ $labels.reason }}."
          runbook: docs/operate/runbook.md#membermisbehaves

      - alert: HandoverHangs
        expr: max by (network) (dsn_epoch_closing and dsn_epoch == on (network) group_left () max by (network) (dsn_epoch)) == 1
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The committee has decided to hand over to the next, and does not get there."
          runbook: docs/operate/runbook.md#handoverhangs

      - alert: EpochBehind
        expr: dsn_epoch < on (network) group_left () max by (network) (dsn_epoch)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is left in epoch {{ $value }}, which has ended."
          runbook: docs/operate/runbook.md#epochbehind

      - alert: ElectionOverdue
        expr: max by (network) (dsn_election_overdue) == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A seat should have changed, but no quorum has signed that step."
          runbook: docs/operate/runbook.md#electionoverdue

      - alert: MemberCannotElect
        expr: dsn_election_unable == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot vote in the election."
          runbook: docs/operate/runbook.md#membercannotelect

  - name: machines
    rules:
      - alert: KeepsRestarting
        expr: changes(process_start_time_seconds{job=~"dsn-.+"}[15m]) >= 3
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} was started {{ $value }} times in a quarter of an hour."
          runbook: docs/operate/runbook.md#keepsrestarting

      - alert: DiskNearlyFull
        expr: dsn_disk_free_bytes < 5e9
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left on its disk, and ends when it is full."
          runbook: docs/operate/runbook.md#disknearlyfull

      - alert: DiskFills
        expr: predict_linear(dsn_disk_free_bytes[6h], 3 * 86400) < 0 and dsn_disk_free_bytes >= 5e9
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the disk is full within three days if it goes on like this."
          runbook: docs/operate/runbook.md#diskfills

      - alert: DiskSlow
        expr: dsn_commit_seconds_max > 1 or dsn_append_seconds_max > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} waits up to {{ $value | humanizeDuration }} for its disk."
          runbook: docs/operate/runbook.md#diskslow

      - alert: BatchesRot
        expr: increase(dsn_batches_rotten_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.instance }} gives back other bytes than were written."
          runbook: docs/operate/runbook.md#batchesrot

      # A node learns that it is ahead from headers that nobody took in time: without a quorum that says nothing.
      - alert: ClockOff
        expr: dsn_clock_behind_seconds > 0 or (dsn_clock_ahead_seconds > 0 and dsn_spare_members >= 0)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: its clock and the others' differ by {{ $value | humanizeDuration }}."
          runbook: docs/operate/runbook.md#clockoff

      - alert: FilesRunOut
        expr: process_open_fds{job=~"dsn-.+"} > 0.8 * process_max_fds
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} has {{ $value }} files and connections open, and may have few more."
          runbook: docs/operate/runbook.md#filesrunout

      - alert: ClientsTurnedAway
        expr: increase(dsn_connections_refused_total[10m]) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} closes gRPC connections at once: clients hold all that they may."
          runbook: docs/operate/runbook.md#clientsturnedaway

  - name: rollup
    rules:
      - alert: ProgramDown
        expr: up{job=~"dsn-(sequencer|feeder|observer)"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} does not answer."
          runbook: docs/operate/runbook.md#programdown

      - alert: SequencerNotReady
        expr: dsn_sequencer_ready == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} cannot do its work; its /readyz says why."
          runbook: docs/operate/runbook.md#sequencernotready

      - alert: MemberRefusesClient
        expr: dsn_sequencer_refusing_members > 0 or dsn_observer_refusing_members > 0 or dsn_feeder_refusing_members > 0
        labels: {severity: ticket}
        annotations:
          summary: "A member does not admit the key or token of {{ $labels.instance }}; its log says which."
          runbook: docs/operate/runbook.md#memberrefusesclient

      - alert: BalanceLow
        expr: >-
          dsn_sequencer_balance_tez >= 0
          and dsn_sequencer_balance_tez < 5 + 7 * increase(dsn_sequencer_fees_tez_total[1d])
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "An account that pays for {{ $labels.instance }} has {{ $value }} tez left."
          runbook: docs/operate/runbook.md#balancelow

      - alert: PostsLost
        expr: increase(dsn_sequencer_messages_posted_again_total[10m]) > 0 and changes(dsn_sequencer_accepted_index[10m]) == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "What {{ $labels.instance }} posts does not get onto L1."
          runbook: docs/operate/runbook.md#postslost

      # A sequencer that cannot read on knows of no lag; the members do.
      - alert: RollupStands
        expr: >-
          (min_over_time(dsn_sequencer_lag_preblocks[10m]) > 0
          or max by (network, chain) (dsn_preblock_certified_index offset 10m) - on (network, chain) group_right () dsn_sequencer_applied_index > 0)
          and changes(dsn_sequencer_applied_index[10m]) == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "The rollup applies nothing, and {{ $value }} pre-blocks wait for it."
          runbook: docs/operate/runbook.md#rollupstands

      - alert: RollupHalted
        expr: dsn_sequencer_rollup_halted == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The rollup of {{ $labels.instance }} runs no transaction; its /readyz says why."
          runbook: docs/operate/runbook.md#rolluphalted

      - alert: RollupDiverges
        expr: increase(dsn_sequencer_divergences_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "The state ahead of L1 at {{ $labels.instance }} was not what the rollup computed."
          runbook: docs/operate/runbook.md#rollupdiverges

      - alert: BridgeNotOrdered
        expr: max by (network, chain) (dsn_bridge_items_seen offset 5m) > max by (network, chain) (dsn_bridge_items_ordered)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "A member sees deposits or forced transactions that the committee does not order."
          runbook: docs/operate/runbook.md#bridgenotordered

      - alert: BridgeNotSeen
        expr: dsn_bridge_items_ordered offset 5m > dsn_bridge_items_seen
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not see the bridge's log as far as the committee has ordered it."
          runbook: docs/operate/runbook.md#bridgenotseen

      - alert: FeederNotReady
        expr: dsn_feeder_ready == 0 or min_over_time(dsn_feeder_requests_waiting[5m]) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} lacks pages that its rollup node waits for."
          runbook: docs/operate/runbook.md#feedernotready

      - alert: ObserverBehind
        expr: >-
          dsn_observer_members_up == 0
          or dsn_observer_last_index + 100 < on (network, chain) group_left () max by (network, chain) (dsn_preblock_certified_index)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not have what the members have ordered."
          runbook: docs/operate/runbook.md#observerbehind

      - alert: ConflictingStatements
        expr: dsn_observer_accused_keys > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} has evidence that {{ $value }} keys signed conflicting statements."
          runbook: docs/operate/runbook.md#conflictingstatements

  - name: backpressure
    rules:
      - alert: SubmissionsRefused
        expr: >-
          increase(dsn_backlog_refusals_total[5m]) > 0 or increase(dsn_sequencer_backlog_refusals_total[5m]) > 0
          or increase(dsn_sequencer_fee_share_refusals_total[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing submissions because of the backlog or the fee budget's shares."
          runbook: docs/operate/runbook.md#submissionsrefused

      - alert: QuotaRefuses
        expr: increase(dsn_quota_refusals_total[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing submissions because of a quota."
          runbook: docs/operate/runbook.md#quotarefuses

      - alert: BacklogUnknown
        expr: dsn_backlog_stale == 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The rollup node of {{ $labels.instance }} is down or behind L1."
          runbook: docs/operate/runbook.md#backlogunknown

      - alert: FeeBudgetLow
        expr: >-
          dsn_fee_spent_tez / (dsn_fee_budget_tez > 0) > 0.8 < 1
          or dsn_sequencer_fee_spent_tez / (dsn_sequencer_fee_budget_tez > 0) > 0.8 < 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has used more than 80 % of its daily fee budget."
          runbook: docs/operate/runbook.md#feebudgetlow

      - alert: FeeBudgetSpent
        expr: >-
          dsn_fee_spent_tez >= (dsn_fee_budget_tez > 0)
          or dsn_sequencer_fee_spent_tez >= (dsn_sequencer_fee_budget_tez > 0)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} refuses all submissions: its daily fee budget is spent."
          runbook: docs/operate/runbook.md#feebudgetspent

  - name: commitments
    rules:
      - alert: CommitmentNotPublished
        expr: >-
          dsn_sequencer_published_age_levels > 4 * dsn_sequencer_commitment_period_levels
          or (max by (network) (dsn_sequencer_published_age_levels) < 0 and max by (network) (dsn_sequencer_rollup_up) == 1)
        for: 30m
        labels: {severity: page}
        annotations:
          summary: "A staker has published no commitment for four periods, or no sequencer watches a staker."
          runbook: docs/operate/runbook.md#commitmentnotpublished

      - alert: CommitmentNotCemented
        expr: dsn_sequencer_cemented_age_levels > dsn_sequencer_challenge_window_levels + 3600
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "The last cemented commitment is {{ $value }} levels old at {{ $labels.instance }}."
          runbook: docs/operate/runbook.md#commitmentnotcemented

      - alert: CommitmentDisputed
        expr: dsn_sequencer_disputes > 0
        labels: {severity: page}
        annotations:
          summary: "The rollup node of {{ $labels.instance }} is playing a refutation game."
          runbook: docs/operate/runbook.md#commitmentdisputed

      - alert: SettingsChangePending
        expr: dsn_sequencer_settings_pending_levels >= 0
        labels: {severity: page}
        annotations:
          summary: "New rollup settings take effect in {{ $value }} levels."
          runbook: docs/operate/runbook.md#settingschangepending

      - alert: KernelUpgradePending
        expr: dsn_sequencer_upgrade_pending_levels >= 0
        labels: {severity: page}
        annotations:
          summary: "An announced kernel can be activated in {{ $value }} levels."
          runbook: docs/operate/runbook.md#kernelupgradepending

      - alert: CommitteeReplacementPending
        expr: dsn_sequencer_replacement_pending_levels >= 0
        labels: {severity: page}
        annotations:
          summary: "The rollup's governance replaces its committee in {{ $value }} levels."
          runbook: docs/operate/runbook.md#committeereplacementpending

  - name: protocol
    rules:
      - alert: ProtocolChangePending
        expr: >-
          dsn_sequencer_protocol_upgrades_needed > 0
          or (max by (network) (dsn_sequencer_protocol_upgrades_needed) < 0 and max by (network) (dsn_sequencer_rollup_up) == 1)
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "A new protocol of Tezos needs an upgrade, or no sequencer can tell whether one is coming."
          runbook: docs/operate/runbook.md#protocolchangepending

      - alert: ProtocolChangeImminent
        expr: >-
          (dsn_sequencer_protocol_pending_seconds >= 0) < 3 * 86400 and dsn_sequencer_protocol_upgrades_needed > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "A new protocol of Tezos begins in {{ $value | humanizeDuration }}, and {{ $labels.instance }} is not ready."
          runbook: docs/operate/runbook.md#protocolchangeimminent
