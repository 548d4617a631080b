# Alert rules for Prometheus, for the metrics of redlock::prometheus. Each names what to do.
groups:
  - name: redlock
    rules:
      - alert: RedlockNoQuorum
        expr: sum without (node) (redlock_node_votes) < redlock_quorum
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gets no locks: only {{ $value }} nodes can vote"
          action: "Bring back the nodes for which redlock_node_up or redlock_node_votes is 0."

      - alert: RedlockQuorumAtRisk
        expr: >-
          sum without (node) (redlock_node_votes) == redlock_quorum
          and count without (node) (redlock_node_votes) > redlock_quorum
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets no locks any more once one more node fails"
          action: "Bring back the nodes for which redlock_node_up or redlock_node_votes is 0."

      - alert: RedlockLocksLost
        expr: increase(redlock_losses_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} lost locks while it worked: {{ $labels.reason }}"
          action: >-
            ran_out: look for nodes that are down or slow, pauses of the process, or a short ttl.
            disowned: look for nodes that evict, expire too early, or restart without their keys.

      - alert: RedlockRenewalsFail
        expr: >-
          sum without (result) (rate(redlock_renewals_total{result="failed"}[5m]))
          > 0.01 * sum without (result) (rate(redlock_renewals_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the renewals of {{ $labels.instance }} fail; losses are near"
          action: "Look at redlock_node_timeouts_total and redlock_node_errors_total for the nodes."

      # The shortest twentieth, since most renewals stay quick while some begin to be late.
      - alert: RedlockRenewalSlackShrinks
        expr: >-
          histogram_quantile(0.05, rate(redlock_renewal_slack_seconds_bucket[5m]))
          < 0.5 * histogram_quantile(0.05, rate(redlock_renewal_slack_seconds_bucket[1h] offset 5m))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Leases of {{ $labels.instance }} come nearer to their end before each renewal"
          action: "Look for slow nodes (redlock_node_reply_seconds) and pauses of the process."

      - alert: RedlockAcquiresFail
        expr: >-
          sum without (result) (rate(redlock_acquires_total{result!~"granted|held_by_other|cancelled"}[5m]))
          > 0.01 * sum without (result) (rate(redlock_acquires_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the acquires of {{ $labels.instance }} fail, and not since others hold them"
          action: "Look at redlock_acquires_total by result, and at `redlock doctor`."

      - alert: RedlockNodeDown
        expr: count by (job, node) (redlock_node_up == 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} cannot be used by {{ $value }} instances of {{ $labels.job }}"
          action: "`redlock nodes` says why."

      # For a minute after a restart that lost keys this is as it must be.
      - alert: RedlockNodeGuarded
        expr: count by (job, node) (redlock_node_up == 1 and redlock_node_votes == 0)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is up, but has no vote: it may have forgotten locks"
          action: >-
            `redlock nodes` says why. restarted: it restarts again and again. promoted: it fails
            over again and again.
            unverified: allow INFO. clock_stepped: let NTP slew its clock.
