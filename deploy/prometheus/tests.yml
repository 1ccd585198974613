# promtool test rules tests.yml: each alert comes when it should, and the calm pair rings none.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: a calm pair rings nothing
    interval: 15s
    input_series:
      - series: 'up{job="lyncpin", instance="n1"}'
        values: '1x2000'
      - series: 'lyncpin_ready{job="lyncpin", instance="n1"}'
        values: '1x2000'
      - series: 'lyncpin_link_reconnects_total{job="lyncpin", instance="n1", link="cm1"}'
        values: '1x2000'
      - series: 'lyncpin_takeovers_total{job="lyncpin", instance="n1"}'
        values: '2x2000'
      - series: 'lyncpin_sign_in_refusals_total{job="lyncpin", instance="n1", reason="user_unknown"}'
        values: '7x2000'
      - series: 'lyncpin_sessions{job="lyncpin", instance="n1"}'
        values: '500x2000'
      - series: 'lyncpin_services_total{job="lyncpin", instance="n1", service="MakeCall", outcome="ok"}'
        values: '0+20x2000'
      - series: 'lyncpin_services_total{job="lyncpin", instance="n1", service="MakeCall", outcome="refused"}'
        values: '0+1x2000'
      - series: 'lyncpin_session_restarts_total{job="lyncpin", instance="n1"}'
        values: '1x2000'
      - series: 'lyncpin_sessions_parked_total{job="lyncpin", instance="n1"}'
        values: '0x2000'
      - series: 'lyncpin_store_bytes{job="lyncpin", instance="n1"}'
        values: '100000000x2000'
      - series: 'lyncpin_store_log_bytes{job="lyncpin", instance="n1"}'
        values: '100000000x2000'
      - series: 'lyncpin_build_info{job="lyncpin", instance="n1", version="0.9.0"}'
        values: '1x2000'
      - series: 'up{job="lyncpin", instance="n2"}'
        values: '1x2000'
      - series: 'lyncpin_ready{job="lyncpin", instance="n2"}'
        values: '1x2000'
      - series: 'lyncpin_link_reconnects_total{job="lyncpin", instance="n2", link="cm1"}'
        values: '1x2000'
      - series: 'lyncpin_takeovers_total{job="lyncpin", instance="n2"}'
        values: '2x2000'
      - series: 'lyncpin_sign_in_refusals_total{job="lyncpin", instance="n2", reason="user_unknown"}'
        values: '7x2000'
      - series: 'lyncpin_sessions{job="lyncpin", instance="n2"}'
        values: '500x2000'
      - series: 'lyncpin_services_total{job="lyncpin", instance="n2", service="MakeCall", outcome="ok"}'
        values: '0+20x2000'
      - series: 'lyncpin_services_total{job="lyncpin", instance="n2", service="MakeCall", outcome="refused"}'
        values: '0+1x2000'
      - series: 'lyncpin_session_restarts_total{job="lyncpin", instance="n2"}'
        values: '1x2000'
      - series: 'lyncpin_sessions_parked_total{job="lyncpin", instance="n2"}'
        values: '0x2000'
      - series: 'lyncpin_store_bytes{job="lyncpin", instance="n2"}'
        values: '100000000x2000'
      - series: 'lyncpin_store_log_bytes{job="lyncpin", instance="n2"}'
        values: '100000000x2000'
      - series: 'lyncpin_build_info{job="lyncpin", instance="n2", version="0.9.0"}'
        values: '1x2000'
    alert_rule_test:
      - eval_time: 2h
        alertname: LyncpinNodeDown
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinNobodyServes
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinLinkFlaps
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinTakeover
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinTakeoversRepeat
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinSignInsRefused
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinSessionsLost
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinServicesFail
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinSessionsRestart
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinSessionParked
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinStoreGrows
        exp_alerts: []
      - eval_time: 2h
        alertname: LyncpinVersionsDiffer
        exp_alerts: []
  - name: the verdict is critical
    interval: 15s
    input_series:
      - series: 'lyncpin_verdict_level{job="lyncpin", instance="n1"}'
        values: '2x100'
      - series: 'lyncpin_verdict_level{job="lyncpin", instance="n2"}'
        values: '2x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinVerdict
        exp_alerts:
          - exp_labels: {severity: critical, job: lyncpin}
            exp_annotations:
              summary: "The pair reports a problem. `lyncpin ctl status` names it, with its remedy"
              runbook: "docs/operate/runbook.md#lyncpinverdict"
  - name: one node is cut off, and the other serves
    interval: 15s
    input_series:
      - series: 'lyncpin_verdict_level{job="lyncpin", instance="n1"}'
        values: '2x100'
      - series: 'lyncpin_verdict_level{job="lyncpin", instance="n2"}'
        values: '1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinVerdict
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin}
            exp_annotations:
              summary: "The pair reports a problem. `lyncpin ctl status` names it, with its remedy"
              runbook: "docs/operate/runbook.md#lyncpinverdict"
  - name: a restart is no problem
    interval: 15s
    input_series:
      - series: 'lyncpin_verdict_level{job="lyncpin", instance="n1"}'
        values: '0x38 1x2 0x60'
      - series: 'lyncpin_verdict_level{job="lyncpin", instance="n2"}'
        values: '0x38 1x2 0x60'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinVerdict
        exp_alerts: []
  - name: a node fails, the other continues
    interval: 15s
    input_series:
      - series: 'up{job="lyncpin", instance="n1"}'
        values: '1x8 0x100'
      - series: 'up{job="lyncpin", instance="n2"}'
        values: '1x200'
      - series: 'lyncpin_ready{job="lyncpin", instance="n2"}'
        values: '1x200'
      - series: 'lyncpin_takeovers_total{job="lyncpin", instance="n2"}'
        values: '0x8 1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, instance: n1}
            exp_annotations:
              summary: "n1 cannot be scraped"
              description: "The other node serves all users. A second failure would stop the service."
              runbook: "docs/operate/runbook.md#lyncpinnodedown"
      - eval_time: 10m
        alertname: LyncpinNobodyServes
        exp_alerts: []
      - eval_time: 10m
        alertname: LyncpinTakeover
        exp_alerts:
          - exp_labels: {severity: info, job: lyncpin, instance: n2}
            exp_annotations:
              summary: "n2 took over the sessions of the other node"
              runbook: "docs/operate/runbook.md#lyncpintakeover"
      - eval_time: 10m
        alertname: LyncpinTakeoversRepeat
        exp_alerts: []
  - name: no node serves
    interval: 15s
    input_series:
      - series: 'lyncpin_ready{job="lyncpin", instance="n1"}'
        values: '0x100'
      - series: 'lyncpin_ready{job="lyncpin", instance="n2"}'
        values: '0x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinNobodyServes
        exp_alerts:
          - exp_labels: {severity: critical, job: lyncpin}
            exp_annotations:
              summary: "No node of the pair serves"
              description: "Users see the error icon in Lync. Calls on the phones continue."
              runbook: "docs/operate/runbook.md#lyncpinnobodyserves"
  - name: no figures at all
    interval: 15s
    input_series:
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinNobodyServes
        exp_alerts:
          - exp_labels: {severity: critical, job: lyncpin}
            exp_annotations:
              summary: "No node of the pair serves"
              description: "Users see the error icon in Lync. Calls on the phones continue."
              runbook: "docs/operate/runbook.md#lyncpinnobodyserves"
  - name: links
    interval: 15s
    input_series:
      - series: 'lyncpin_link_reconnects_total{job="lyncpin", instance="n1", link="cm1"}'
        values: '0+1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinLinkFlaps
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, instance: n1, link: cm1}
            exp_annotations:
              summary: "CTI link cm1 of n1 disconnects repeatedly"
              runbook: "docs/operate/runbook.md#lyncpinlinkflaps"
  - name: takeovers again and again
    interval: 15s
    input_series:
      - series: 'lyncpin_takeovers_total{job="lyncpin", instance="n1"}'
        values: '0+1x10 10x200'
    alert_rule_test:
      - eval_time: 30m
        alertname: LyncpinTakeoversRepeat
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin}
            exp_annotations:
              summary: "Sessions move between the nodes repeatedly"
              runbook: "docs/operate/runbook.md#lyncpintakeoversrepeat"
  - name: refused sign-ins
    interval: 15s
    input_series:
      - series: 'lyncpin_sign_in_refusals_total{job="lyncpin", instance="n1", reason="line_unknown"}'
        values: '0+15x200'
    alert_rule_test:
      - eval_time: 30m
        alertname: LyncpinSignInsRefused
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, reason: line_unknown}
            exp_annotations:
              summary: "Sign-ins are refused: line_unknown"
              runbook: "docs/operate/runbook.md#lyncpinsigninsrefused"
  - name: sessions break off
    interval: 15s
    input_series:
      - series: 'lyncpin_sessions{job="lyncpin", instance="n1"}'
        values: '500x40 10x100'
      - series: 'lyncpin_sessions{job="lyncpin", instance="n2"}'
        values: '500x40 20x100'
      - series: 'lyncpin_session_ends_total{job="lyncpin", instance="n1", reason="gone"}'
        values: '3x40 493x100'
      - series: 'lyncpin_session_ends_total{job="lyncpin", instance="n2", reason="route_lost"}'
        values: '0x40 480x100'
    alert_rule_test:
      - eval_time: 14m
        alertname: LyncpinSessionsLost
        exp_alerts:
          - exp_labels: {severity: critical, job: lyncpin}
            exp_annotations:
              summary: "Half of the sessions ended unexpectedly within ten minutes"
              runbook: "docs/operate/runbook.md#lyncpinsessionslost"
  - name: all users sign out
    interval: 15s
    input_series:
      - series: 'lyncpin_ready{job="lyncpin", instance="n1"}'
        values: '1x140'
      - series: 'lyncpin_sessions{job="lyncpin", instance="n1"}'
        values: '500x40 10x100'
      - series: 'lyncpin_session_ends_total{job="lyncpin", instance="n1", reason="signed_out"}'
        values: '3x40 403x100'
      - series: 'lyncpin_session_ends_total{job="lyncpin", instance="n1", reason="gone"}'
        values: '0x40 90x100'
    promql_expr_test: &no_critical_alert_at_14m
      - expr: count(ALERTS{alertstate="firing", severity="critical"})
        eval_time: 14m
        exp_samples: []
  - name: services fail
    interval: 15s
    input_series:
      - series: 'lyncpin_services_total{job="lyncpin", instance="n1", service="MakeCall", outcome="ok"}'
        values: '0+6x200'
      - series: 'lyncpin_services_total{job="lyncpin", instance="n1", service="MakeCall", outcome="failed"}'
        values: '0+6x200'
    alert_rule_test:
      - eval_time: 30m
        alertname: LyncpinServicesFail
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, service: MakeCall}
            exp_annotations:
              summary: "One in five MakeCall is refused or fails"
              runbook: "docs/operate/runbook.md#lyncpinservicesfail"
  - name: sessions restart and one is parked
    interval: 15s
    input_series:
      - series: 'lyncpin_session_restarts_total{job="lyncpin", instance="n1"}'
        values: '0+1x100'
      - series: 'lyncpin_sessions_parked_total{job="lyncpin", instance="n1"}'
        values: '0x30 1x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinSessionsRestart
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, instance: n1}
            exp_annotations:
              summary: "Sessions of n1 crash and restart repeatedly"
              runbook: "docs/operate/runbook.md#lyncpinsessionsrestart"
      - eval_time: 10m
        alertname: LyncpinSessionParked
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, instance: n1}
            exp_annotations:
              summary: "A session of n1 crashed three times on the same request and was parked"
              runbook: "docs/operate/runbook.md#lyncpinsessionparked"
  - name: the store grows
    interval: 15s
    input_series:
      - series: 'lyncpin_store_bytes{job="lyncpin", instance="n1"}'
        values: '4e9x400'
      - series: 'lyncpin_store_log_bytes{job="lyncpin", instance="n1"}'
        values: '1e9x400'
    alert_rule_test:
      - eval_time: 90m
        alertname: LyncpinStoreGrows
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, instance: n1}
            exp_annotations:
              summary: "The store of n1 is larger than 4 GB"
              runbook: "docs/operate/runbook.md#lyncpinstoregrows"
  - name: versions differ
    interval: 5m
    input_series:
      - series: 'lyncpin_build_info{job="lyncpin", instance="n1", version="0.9.0"}'
        values: '1x400'
      - series: 'lyncpin_build_info{job="lyncpin", instance="n2", version="0.10.0"}'
        values: '1x400'
    alert_rule_test:
      - eval_time: 30h
        alertname: LyncpinVersionsDiffer
        exp_alerts:
          - exp_labels: {severity: info, job: lyncpin}
            exp_annotations:
              summary: "The voters have run different versions for a day"
              runbook: "docs/operate/runbook.md#lyncpinversionsdiffer"
  - name: descriptors run out
    interval: 15s
    input_series:
      - series: 'lyncpin_open_files{job="lyncpin", instance="n1"}'
        values: '990x100'
      - series: 'lyncpin_open_files_max{job="lyncpin", instance="n1"}'
        values: '1024x100'
      - series: 'lyncpin_open_files{job="lyncpin", instance="n2"}'
        values: '100x100'
      - series: 'lyncpin_open_files_max{job="lyncpin", instance="n2"}'
        values: '1024x100'
    alert_rule_test:
      - eval_time: 10m
        alertname: LyncpinFilesRunOut
        exp_alerts:
          - exp_labels: {severity: warning, job: lyncpin, instance: n1}
            exp_annotations:
              summary: "n1 has almost no file descriptors left for connections"
              runbook: "docs/operate/runbook.md#lyncpinfilesrunout"
