# promtool tests of the alert rules, on synthetic series.
rule_files: [../../docs/monitoring/alerts.yml]
evaluation_interval: 10s

tests:
  # A restart and its one-minute guard raise no alert.
  - interval: 10s
    input_series:
      - {series: 'redlock_quorum{job="app",instance="a"}', values: '2x720'}
      - {series: 'redlock_voters{job="app",instance="a"}', values: '3x300 2x4 3x414'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n1"}', values: '1x720'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n2"}', values: '1x720'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n3"}', values: '1x720'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n1"}', values: '1x720'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n2"}', values: '1x720'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n3"}', values: '1x300 0x4 1x414'}
      - {series: 'redlock_losses_total{job="app",instance="a",reason="ran_out"}', values: '7x720'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="confirmed"}', values: '0+100x720'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="failed"}', values: '0x300 1x419'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="2"}', values: '0x720'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="5"}', values: '0x720'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="10"}', values: '0+100x720'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="+Inf"}', values: '0+100x720'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 51m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 2h, exp_samples: []}

  # One or two nodes never have a spare, so that alone raises no alert.
  - interval: 10s
    input_series:
      - {series: 'redlock_quorum{job="app",instance="a"}', values: '2x60'}
      - {series: 'redlock_voters{job="app",instance="a"}', values: '2x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n1"}', values: '1x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n2"}', values: '1x60'}
      - {series: 'redlock_quorum{job="app",instance="b"}', values: '1x60'}
      - {series: 'redlock_voters{job="app",instance="b"}', values: '1x60'}
      - {series: 'redlock_node_votes{job="app",instance="b",node="n1"}', values: '1x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: []}

  # Four masters of a cluster vote, but one lane has only one of them.
  - interval: 10s
    input_series:
      - {series: 'redlock_quorum{job="app",instance="a"}', values: '2x60'}
      - {series: 'redlock_voters{job="app",instance="a"}', values: '1x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n1"}', values: '1x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n2"}', values: '1x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n3"}', values: '1x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n4"}', values: '1x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{labels: '{alertname="RedlockNoQuorum"}', value: 1}]

  # One node of three is down, and another has no vote.
  - interval: 10s
    input_series:
      - {series: 'redlock_quorum{job="app",instance="a"}', values: '2x60'}
      - {series: 'redlock_voters{job="app",instance="a"}', values: '2x36 1x23'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n1"}', values: '1x60'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n2"}', values: '1x60'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n3"}', values: '0x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n1"}', values: '1x60'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n2"}', values: '1x36 0x23'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n3"}', values: '0x60'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RedlockQuorumAtRisk"}', value: 1}
          - {labels: '{alertname="RedlockNodeDown"}', value: 1}
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="RedlockNoQuorum"}', value: 1}
          - {labels: '{alertname="RedlockNodeDown",node="n3"}', value: 1}
          - {labels: '{alertname="RedlockNodeGuarded",node="n2"}', value: 1}

  # Renewals begin to fail and to come late after two hours, and a lock is lost.
  - interval: 10s
    input_series:
      - {series: 'redlock_losses_total{job="app",instance="a",reason="ran_out"}', values: '0x762 1x37'}
      - {series: 'redlock_acquires_total{job="app",instance="a",result="granted"}', values: '0+100x800'}
      - {series: 'redlock_acquires_total{job="app",instance="a",result="held_by_other"}', values: '0+100x800'}
      - {series: 'redlock_acquires_total{job="app",instance="a",result="too_slow"}', values: '0x720 3+3x79'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="confirmed"}', values: '0+100x800'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="failed"}', values: '0x720 2+2x79'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="2"}', values: '0x720 10+10x79'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="5"}', values: '0x720 10+10x79'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="10"}', values: '0+100x800'}
      - {series: 'redlock_renewal_slack_seconds_bucket{job="app",instance="a",le="+Inf"}', values: '0+100x800'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 119m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 130m
        exp_samples:
          - {labels: '{alertname="RedlockAcquiresFail"}', value: 1}
          - {labels: '{alertname="RedlockLocksLost"}', value: 1}
          - {labels: '{alertname="RedlockRenewalsFail"}', value: 1}
          - {labels: '{alertname="RedlockRenewalSlackShrinks"}', value: 1}

  # A node warning raises one alert for all instances, until it is gone. A server that can evict is safe.
  - interval: 10s
    input_series:
      - {series: 'redlock_node_warning{job="app",instance="a",node="n1",code="stamp"}', values: '1x18 stale'}
      - {series: 'redlock_node_warning{job="app",instance="b",node="n1",code="stamp"}', values: '1x18 stale'}
      - {series: 'redlock_node_warning{job="app",instance="a",node="n1",code="eviction"}', values: '1x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 30s, exp_samples: []}
      - expr: count by (alertname, node, code) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RedlockNodeUnsafe",node="n1",code="stamp"}', value: 1}]
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 4m, exp_samples: []}

  # A holder hangs for 20 minutes. In one job another instance waits, and in the other it is refused.
  - interval: 10s
    input_series:
      - {series: 'redlock_oldest_hold_seconds{job="waits",instance="a"}', values: '0+10x120 0x60'}
      - {series: 'redlock_longest_wait_seconds{job="waits",instance="b"}', values: '0+10x120 0x60'}
      - {series: 'redlock_oldest_hold_seconds{job="tries",instance="c"}', values: '0+10x120 0x60'}
      - {series: 'redlock_acquires_total{job="tries",instance="d",result="held_by_other"}', values: '0+1x180'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="RedlockHolderStuck",instance="a"}', value: 1}
          - {labels: '{alertname="RedlockHolderStuck",instance="c"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertname="RedlockLongWait",alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{alertname="RedlockLongWait"}', value: 1}]
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 22m, exp_samples: []}

  # A leader and its standby also contend for brief locks. Another job has a long hold to itself.
  - interval: 10s
    input_series:
      - {series: 'redlock_leases{job="app",instance="leader"}', values: '2x360'}
      - {series: 'redlock_oldest_hold_seconds{job="app",instance="leader"}', values: '0.2x360'}
      - {series: 'redlock_acquiring{job="app",instance="standby"}', values: '2x360'}
      - {series: 'redlock_longest_wait_seconds{job="app",instance="standby"}', values: '0.1x360'}
      - {series: 'redlock_acquires_total{job="app",instance="standby",result="held_by_other"}', values: '0+1x360'}
      - {series: 'redlock_oldest_hold_seconds{job="batch",instance="a"}', values: '0+10x360'}
      - {series: 'redlock_longest_wait_seconds{job="batch",instance="a"}', values: '0x360'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 1h, exp_samples: []}

  # One application has a long hold to itself, and another one is often refused a lock.
  - interval: 10s
    input_series:
      - {series: 'redlock_oldest_hold_seconds{job="batch",instance="a"}', values: '0+10x360'}
      - {series: 'redlock_acquires_total{job="web",instance="b",result="held_by_other"}', values: '0+1x360'}
    promql_expr_test:
      - {expr: 'count(ALERTS)', eval_time: 1h, exp_samples: []}

  # max_hold ends a lease. That is no fault of the nodes, and not critical.
  - interval: 10s
    input_series:
      - {series: 'redlock_losses_total{job="app",instance="a",reason="max_hold"}', values: '0x6 1x12'}
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RedlockMaxHoldReached",severity="warning"}', value: 1}]

  # A master fills up after five minutes, and the leader resigns. Another application has an election
  # of the same name, whose leader changes.
  - interval: 10s
    input_series:
      - {series: 'redlock_node_errors_total{job="app",instance="a",node="n1",code="OOM"}', values: '0x30 5+5x59'}
      - {series: 'redlock_node_errors_total{job="app",instance="b",node="n1",code="OOM"}', values: '0x30 5+5x59'}
      - {series: 'redlock_node_errors_total{job="app",instance="b",node="n2",code="MOVED"}', values: '0+1x90'}
      - {series: 'redlock_election_leaders{job="app",instance="a",election="e"}', values: '1x30 0x59'}
      - {series: 'redlock_election_leaders{job="app",instance="b",election="e"}', values: '0x90'}
      - {series: 'redlock_election_leaders{job="other",instance="c",election="e"}', values: '1x12 stale'}
      - {series: 'redlock_election_leaders{job="other",instance="d",election="e"}', values: '0x14 1x75'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: []}
      - expr: count by (alertname, node, code, election) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="RedlockNodeRefusesWrites",node="n1",code="OOM"}', value: 1}
          - {labels: '{alertname="RedlockNoLeader",election="e"}', value: 1}

  # From the fifth minute to the fifteenth, two masters answer late, and every acquire is cancelled.
  - interval: 1m
    input_series:
      - {series: 'redlock_quorum{job="app",instance="a"}', values: '2x20'}
      - {series: 'redlock_voters{job="app",instance="a"}', values: '3x20'}
      - {series: 'redlock_acquires_total{job="app",instance="a",result="cancelled"}', values: '0x5 20+20x9 200x4'}
      - {series: 'redlock_attempts_total{job="app",instance="a"}', values: '0+80x20'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="confirmed"}', values: '0x20'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n1"}', values: '0x5 160+160x9 1600x4'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n2"}', values: '0x5 160+160x9 1600x4'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n3"}', values: '0x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - expr: count by (alertname, instance, node) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="RedlockNodeTimesOut",instance="a",node="n1"}', value: 1}
          - {labels: '{alertname="RedlockNodeTimesOut",instance="a",node="n2"}', value: 1}
      - {expr: 'count(ALERTS)', eval_time: 18m, exp_samples: []}

  # Four quiet instances have one timeout each, one after the other.
  - interval: 10s
    input_series:
      - {series: 'redlock_attempts_total{job="app",instance="a"}', values: '0x90'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="confirmed"}', values: '0x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n1"}', values: '0x6 1x83'}
      - {series: 'redlock_attempts_total{job="app",instance="b"}', values: '0x90'}
      - {series: 'redlock_renewals_total{job="app",instance="b",result="confirmed"}', values: '0x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="b",node="n1"}', values: '0x15 1x74'}
      - {series: 'redlock_attempts_total{job="app",instance="c"}', values: '0x90'}
      - {series: 'redlock_renewals_total{job="app",instance="c",result="confirmed"}', values: '0x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="c",node="n1"}', values: '0x24 1x65'}
      - {series: 'redlock_attempts_total{job="app",instance="d"}', values: '0x90'}
      - {series: 'redlock_renewals_total{job="app",instance="d",result="confirmed"}', values: '0x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="d",node="n1"}', values: '0x33 1x56'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="pending"})', eval_time: 2m, exp_samples: [{value: 1}]}
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 15m, exp_samples: []}

  # Two masters stall for a minute, in which all commands time out.
  - interval: 10s
    input_series:
      - {series: 'redlock_attempts_total{job="app",instance="a"}', values: '0+100x90'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="confirmed"}', values: '0x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n1"}', values: '0x6 200+200x5 1200x77'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n2"}', values: '0x6 200+200x5 1200x77'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="pending"})', eval_time: 2m, exp_samples: [{value: 2}]}
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 15m, exp_samples: []}

  # In a rolling restart, each master in turn is silent while it shuts down.
  - interval: 10s
    input_series:
      - {series: 'redlock_attempts_total{job="app",instance="a"}', values: '0+4x90'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="confirmed"}', values: '0x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n1"}', values: '0x6 8x83'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n2"}', values: '0x15 8x74'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n3"}', values: '0x24 8x65'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="pending"})', eval_time: 2m, exp_samples: [{value: 1}]}
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 15m, exp_samples: []}

  # A small share of the commands always times out. One instance acquires, and the other renews.
  - interval: 10s
    input_series:
      - {series: 'redlock_attempts_total{job="app",instance="a"}', values: '0+100x90'}
      - {series: 'redlock_renewals_total{job="app",instance="a",result="confirmed"}', values: '0x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="a",node="n1"}', values: '0+5x90'}
      - {series: 'redlock_attempts_total{job="app",instance="b"}', values: '0x90'}
      - {series: 'redlock_renewals_total{job="app",instance="b",result="confirmed"}', values: '0+100x90'}
      - {series: 'redlock_node_timeouts_total{job="app",instance="b",node="n1"}', values: '0+5x90'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[1h])', eval_time: 15m, exp_samples: []}

  # A rolling restart, in which the probe sees no spare for four minutes.
  - interval: 30s
    input_series:
      - {series: 'redlock_probe_timestamp_seconds{job="app",instance="a"}', values: '0+30x20'}
      - {series: 'redlock_quorum{job="app",instance="a"}', values: '2x20'}
      - {series: 'redlock_voters{job="app",instance="a"}', values: '3 2x7 3x11'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n1"}', values: '1x20'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n2"}', values: '1x20'}
      - {series: 'redlock_node_up{job="app",instance="a",node="n3"}', values: '1x20'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n1"}', values: '1 0x2 1x16'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n2"}', values: '1x3 0x1 1x14'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n3"}', values: '1x5 0x2 1x11'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 10m, exp_samples: []}

  # The first probe fails, and a later one whose result stays for a minute. Then all fail.
  - interval: 30s
    input_series:
      - {series: 'redlock_probe_timestamp_seconds{job="app",instance="a"}', values: '0+30x30'}
      - {series: 'redlock_quorum{job="app",instance="a"}', values: '2x30'}
      - {series: 'redlock_voters{job="app",instance="a"}', values: '0 3x7 0 0 3x8 0x10'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 11m, exp_samples: []}
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="RedlockNoQuorum",severity="critical"}', value: 1}

  # After five minutes, the file of a gets old and that of b disappears. c only misses one probe.
  - interval: 30s
    input_series:
      - {series: 'redlock_probe_timestamp_seconds{job="app",instance="a"}', values: '0+30x10 300x109'}
      - {series: 'redlock_probe_timestamp_seconds{job="app",instance="b"}', values: '0+30x10 stale'}
      - {series: 'redlock_probe_timestamp_seconds{job="app",instance="c"}', values: '0+30x10 300 360+30x108'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="RedlockProbeStopped",instance="a"}', value: 1}
          - {labels: '{alertname="RedlockProbeStopped",instance="b"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="RedlockProbeStopped",instance="a"}', value: 1}
          - {labels: '{alertname="RedlockProbeStopped",instance="b"}', value: 1}

  # Of two years, n1 has 29 days left and n2 has 31. Of one day, n3 has 5 hours left and n4 has 7.
  # The clients a to d are like these four.
  - interval: 30s
    input_series:
      - {series: 'redlock_node_certificate_start_timestamp_seconds{job="app",instance="a",node="n1"}', values: '-60566400+0x20'}
      - {series: 'redlock_node_certificate_expiry_timestamp_seconds{job="app",instance="a",node="n1"}', values: '2505600x20'}
      - {series: 'redlock_client_certificate_start_timestamp_seconds{job="app",instance="a"}', values: '-60566400+0x20'}
      - {series: 'redlock_client_certificate_expiry_timestamp_seconds{job="app",instance="a"}', values: '2505600x20'}
      - {series: 'redlock_node_certificate_start_timestamp_seconds{job="app",instance="a",node="n2"}', values: '-60393600+0x20'}
      - {series: 'redlock_node_certificate_expiry_timestamp_seconds{job="app",instance="a",node="n2"}', values: '2678400x20'}
      - {series: 'redlock_client_certificate_start_timestamp_seconds{job="app",instance="b"}', values: '-60393600+0x20'}
      - {series: 'redlock_client_certificate_expiry_timestamp_seconds{job="app",instance="b"}', values: '2678400x20'}
      - {series: 'redlock_node_certificate_start_timestamp_seconds{job="app",instance="a",node="n3"}', values: '-68400+0x20'}
      - {series: 'redlock_node_certificate_expiry_timestamp_seconds{job="app",instance="a",node="n3"}', values: '18000x20'}
      - {series: 'redlock_client_certificate_start_timestamp_seconds{job="app",instance="c"}', values: '-68400+0x20'}
      - {series: 'redlock_client_certificate_expiry_timestamp_seconds{job="app",instance="c"}', values: '18000x20'}
      - {series: 'redlock_node_certificate_start_timestamp_seconds{job="app",instance="a",node="n4"}', values: '-61200+0x20'}
      - {series: 'redlock_node_certificate_expiry_timestamp_seconds{job="app",instance="a",node="n4"}', values: '25200x20'}
      - {series: 'redlock_client_certificate_start_timestamp_seconds{job="app",instance="d"}', values: '-61200+0x20'}
      - {series: 'redlock_client_certificate_expiry_timestamp_seconds{job="app",instance="d"}', values: '25200x20'}
    promql_expr_test:
      - expr: count by (alertname, node, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RedlockCertificateExpires",node="n1"}', value: 1}
          - {labels: '{alertname="RedlockCertificateExpires",node="n3"}', value: 1}
          - {labels: '{alertname="RedlockCertificateExpires",instance="a"}', value: 1}
          - {labels: '{alertname="RedlockCertificateExpires",instance="c"}', value: 1}

  # The probe guards n1, because the clock of n2 is behind. n3 is ahead, and n4 has one slow sample.
  # The probe of another site still reports its own guarded master.
  - interval: 30s
    input_series:
      - {series: 'redlock_node_up{job="app",instance="a",node="n1"}', values: '1x20'}
      - {series: 'redlock_node_votes{job="app",instance="a",node="n1"}', values: '0x20'}
      - {series: 'redlock_node_clock_offset_seconds{job="app",instance="a",node="n1"}', values: '0.9x20'}
      - {series: 'redlock_node_clock_offset_seconds{job="app",instance="a",node="n2"}', values: '-5+0x20'}
      - {series: 'redlock_node_clock_offset_seconds{job="app",instance="a",node="n3"}', values: '1.1x20'}
      - {series: 'redlock_node_clock_offset_seconds{job="app",instance="a",node="n4"}', values: '0x9 2 0x9'}
      - {series: 'redlock_node_up{job="app",instance="b",node="n5"}', values: '1x20'}
      - {series: 'redlock_node_votes{job="app",instance="b",node="n5"}', values: '0x20'}
      - {series: 'redlock_node_clock_offset_seconds{job="app",instance="b",node="n5"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RedlockClockOffset",node="n2"}', value: 1}
          - {labels: '{alertname="RedlockClockOffset",node="n3"}', value: 1}
          - {labels: '{alertname="RedlockNodeGuarded",node="n5"}', value: 1}

  # Two probes see n1 at 80 %. n2 has only a brief peak, and n3 hides its limit.
  - interval: 30s
    input_series:
      - {series: 'redlock_node_memory_used_bytes{job="app",instance="a",node="n1"}', values: '80x20'}
      - {series: 'redlock_node_memory_limit_bytes{job="app",instance="a",node="n1"}', values: '100x20'}
      - {series: 'redlock_node_memory_used_bytes{job="app",instance="b",node="n1"}', values: '80x20'}
      - {series: 'redlock_node_memory_limit_bytes{job="app",instance="b",node="n1"}', values: '100x20'}
      - {series: 'redlock_node_memory_used_bytes{job="app",instance="a",node="n2"}', values: '79x9 99 79x9'}
      - {series: 'redlock_node_memory_limit_bytes{job="app",instance="a",node="n2"}', values: '100x20'}
      - {series: 'redlock_node_memory_used_bytes{job="app",instance="a",node="n3"}', values: '99x20'}
    promql_expr_test:
      - expr: count by (alertname, node) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RedlockMemoryNearlyFull",node="n1"}', value: 1}
