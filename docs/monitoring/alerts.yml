# Prometheus alert rules for the metrics of redlock's clients and of its probe (docs/monitoring.md).
# Each has a suggested action, and docs/runbook.md#symptoms has the details.
#
# In Kubernetes, one job can hold unrelated applications. The rules tell them apart by the labels
# namespace, service, app and app_kubernetes_io_name; add your own to those lists if you use others.
# A target there can also have a label `node`, which replaces ours or renames it to exported_node.
groups:
  - name: redlock
    rules:
      - alert: RedlockNoQuorum
        # The probe has its own rule below.
        expr: >-
          max without (node) (redlock_voters) < max without (node) (redlock_quorum)
          unless max without (node) (redlock_probe_timestamp_seconds)
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot acquire locks: only {{ $value }} nodes can vote"
          action: "Run `redlock nodes` to see why nodes do not vote. Do not restart one that is only full."

      # A rolling restart of three masters leaves no spare for a little over three minutes.
      - alert: RedlockQuorumAtRisk
        expr: >-
          max without (node) (redlock_voters) == max without (node) (redlock_quorum)
          and count without (node, exported_node) (redlock_node_votes) > max without (node) (redlock_quorum)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will lose its quorum if one more node fails"
          action: "Run `redlock nodes` to see why nodes do not vote. Do not restart one that is only full."

      - alert: RedlockLocksLost
        expr: increase(redlock_losses_total{reason!="max_hold"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} lost locks that it was holding: {{ $labels.reason }}"
          action: >-
            ran_out: check for down or slow nodes, process pauses, or a TTL that is too short.
            disowned: check the nodes for eviction, clock jumps, or restarts with data loss.

      - alert: RedlockMaxHoldReached
        expr: increase(redlock_losses_total{reason="max_hold"}[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} held a lock until max_hold ended it"
          action: "The nodes are not at fault. Look for hung or slow work in that instance."

      - alert: RedlockRenewalsFail
        expr: >-
          sum without (result) (rate(redlock_renewals_total{result="failed"}[5m]))
          > 0.01 * sum without (result) (rate(redlock_renewals_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 1% of renewals fail on {{ $labels.instance }}; locks may soon be lost"
          action: "Check redlock_node_timeouts_total and redlock_node_errors_total by node."

      # Uses the 5th percentile, because the first late renewals do not move the median.
      - alert: RedlockRenewalSlackShrinks
        expr: >-
          histogram_quantile(0.05, rate(redlock_renewal_slack_seconds_bucket[5m]))
          < 0.5 * histogram_quantile(0.05, rate(redlock_renewal_slack_seconds_bucket[1h] offset 5m))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Leases on {{ $labels.instance }} are being renewed closer to their expiry"
          action: "Check for slow nodes (redlock_node_reply_seconds) and process pauses."

      - alert: RedlockAcquiresFail
        expr: >-
          sum without (result) (rate(redlock_acquires_total{result!~"granted|held_by_other|cancelled"}[5m]))
          > 0.01 * sum without (result) (rate(redlock_acquires_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Over 1% of acquires fail on {{ $labels.instance }}, excluding contention"
          action: "Check redlock_acquires_total by result, and run `redlock doctor`."

      # An old lease, while an instance of the application waits or is refused. Elections count in
      # neither gauge. Raise the 300 s above your longest normal hold.
      - alert: RedlockHolderStuck
        expr: >-
          redlock_oldest_hold_seconds > 300 and on (job, namespace, service, app, app_kubernetes_io_name)
          (redlock_longest_wait_seconds > 60
          or increase(redlock_acquires_total{result="held_by_other"}[5m]) > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has held a lock for {{ $value | humanizeDuration }}"
          action: "Run `redlock top` to find the lock, or log lock_manager::locks() on that instance."

      # This also notices a holder that exports no metrics.
      - alert: RedlockLongWait
        expr: max by (job, namespace, service, app, app_kubernetes_io_name) (redlock_longest_wait_seconds) > 600
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: >-
            An acquire of {{ or $labels.app_kubernetes_io_name $labels.app $labels.service $labels.job }}
            has waited for {{ $value | humanizeDuration }}
          action: "Run `redlock top` to find the lock and its holder."

      # Every candidate must export its metrics. Keep `for` above the election's TTL.
      - alert: RedlockNoLeader
        expr: sum by (job, namespace, service, app, app_kubernetes_io_name, election) (redlock_election_leaders) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The election {{ $labels.election }} has no leader"
          action: >-
            As the clients' user, run `redlock nodes --require all` and `redlock status ELECTION`.
            If redlock_election_candidates is 0, they gave up on a refused login: restart them.

      - alert: RedlockNodeRefusesWrites
        expr: >-
          count by (job, namespace, service, app, app_kubernetes_io_name, node, code) (label_replace(
          increase(redlock_node_errors_total{code=~"OOM|MISCONF|NOREPLICAS"}[5m]) > 0,
          "node", "$1", "exported_node", "(.+)"))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} refuses writes, and so grants no locks: {{ $labels.code }}"
          action: >-
            OOM: free memory or raise maxmemory, but neither flush it nor let it evict.
            MISCONF: repair its disk. NOREPLICAS: restore its replicas.

      - alert: RedlockNodeDown
        expr: >-
          count by (job, namespace, service, app, app_kubernetes_io_name, node)
          (label_replace(redlock_node_up == 0, "node", "$1", "exported_node", "(.+)"))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.node }} grants no locks to {{ $value }} instances of
            {{ or $labels.app_kubernetes_io_name $labels.app $labels.service $labels.job }}
          action: "Run `redlock nodes` to see the cause."

      # A master that answers late counts as up, and callers that cancel their acquires hide the
      # failures from RedlockAcquiresFail. One stall stays in the range for less time than `for`.
      # The rule uses only counters, which forked Python workers export too.
      - alert: RedlockNodeTimesOut
        expr: >-
          label_replace(rate(redlock_node_timeouts_total[2m]) > ignoring (node, exported_node) group_left
          0.1 * (rate(redlock_attempts_total[2m]) + sum without (result) (rate(redlock_renewals_total[2m]))),
          "node", "$1", "exported_node", "(.+)")
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Commands from {{ $labels.instance }} to {{ $labels.node }} keep timing out"
          action: >-
            Check that master's CPU, disk, SLOWLOG and network, and do not restart it. If only one
            instance reports it, check that instance's CPU and network.

      # A one-minute guard after a restart is normal. If a master's clock is behind, the probe may
      # guard the healthy ones instead, so it leaves that case to RedlockClockOffset.
      - alert: RedlockNodeGuarded
        expr: >-
          count by (job, namespace, service, app, app_kubernetes_io_name, node) (label_replace(
          redlock_node_up == 1 and redlock_node_votes == 0
          unless on (job, instance) redlock_node_clock_offset_seconds < -1,
          "node", "$1", "exported_node", "(.+)"))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is up but cannot vote, because it may have lost lock keys"
          action: >-
            Run `redlock nodes` to see the cause.
            restarted: check for a crash loop. promoted: check for repeated failovers.
            flushed, evicted: give the locks a server of their own; see docs/your-redis.md.
            unverified: allow INFO. clock stepped: run chrony with maxslewrate 40000, and step a
            clock only while its server is stopped, as docs/procedures.md describes.
            `redlock doctor` shows which clock is wrong; it may be another master's.

      - alert: RedlockNodeUnsafe
        expr: >-
          count by (job, namespace, service, app, app_kubernetes_io_name, node, code)
          (label_replace(redlock_node_warning, "node", "$1", "exported_node", "(.+)"))
          unless on (code) redlock_node_warning{code="eviction"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} can give a lock two holders: {{ $labels.code }}"
          action: >-
            Run `redlock doctor`. stamp: allow the keys ~redlock-queue:*.
            restart_guard: see docs/your-redis.md.
            unlisted_sentinels: list all Sentinels in the URI.
            clock_rate: set chrony's maxslewrate to 40000 on servers and clients.
            lost_keys: the client's log names the resource; look for a flush or a forced release.

      # The remaining rules need the probe, and are silent without it.

      # A probe's result stays until the next one, so this waits for several failures in a row.
      - alert: RedlockNoQuorum
        expr: max without (node) (redlock_voters < redlock_quorum and redlock_probe_timestamp_seconds)
        for: 2m
        labels: {severity: critical, source: probe}
        annotations:
          summary: "The probe on {{ $labels.instance }} cannot acquire locks: only {{ $value }} nodes can vote"
          action: "Run `redlock nodes --require all` to see why nodes do not vote. Do not restart one that is only full."

      # From 30 days ahead, or in the last quarter of its lifetime if that is shorter.
      - alert: RedlockCertificateExpires
        expr: >-
          min by (job, namespace, service, app, app_kubernetes_io_name, node) (label_replace(
          redlock_node_certificate_expiry_timestamp_seconds - time() <= clamp_max(
          (redlock_node_certificate_expiry_timestamp_seconds
          - redlock_node_certificate_start_timestamp_seconds) / 4, 30 * 86400),
          "node", "$1", "exported_node", "(.+)"))
          or min without (node) (
          redlock_client_certificate_expiry_timestamp_seconds - time() <= clamp_max(
          (redlock_client_certificate_expiry_timestamp_seconds
          - redlock_client_certificate_start_timestamp_seconds) / 4, 30 * 86400))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            A certificate of {{ or $labels.node (print "the client on " $labels.instance) }}
            expires in {{ $value | humanizeDuration }}
          action: "Renew it, or the CA's if that expires first. `redlock doctor` shows the date."

      - alert: RedlockMemoryNearlyFull
        expr: >-
          max by (job, namespace, service, app, app_kubernetes_io_name, node) (label_replace(
          redlock_node_memory_used_bytes / redlock_node_memory_limit_bytes >= 0.8,
          "node", "$1", "exported_node", "(.+)"))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} uses {{ $value | humanizePercentage }} of its memory"
          action: >-
            Free memory or raise maxmemory, and do not restart or flush it. With noeviction, a full
            master refuses locks. With any other policy it evicts, and grants none, so move them
            off a cache.

      - alert: RedlockClockOffset
        expr: >-
          max by (job, namespace, service, app, app_kubernetes_io_name, node) (label_replace(
          abs(redlock_node_clock_offset_seconds) > 1, "node", "$1", "exported_node", "(.+)"))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has a clock that is {{ $value | humanizeDuration }} off"
          action: >-
            Compare `chronyc tracking` on all masters and on the probe's machine. Step a clock only
            while its server is stopped, as docs/procedures.md describes.

      # The range also covers a file or a node_exporter that has disappeared, for a day.
      - alert: RedlockProbeStopped
        expr: time() - max by (job, instance) (last_over_time(redlock_probe_timestamp_seconds[1d])) > 180
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The probe on {{ $labels.instance }} has not reported for {{ $value | humanizeDuration }}"
          action: "There, check redlock-probe.timer, `journalctl -u redlock-probe`, and node_exporter."
