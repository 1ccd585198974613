# Alerts for a pair; each has an entry in docs/operate/runbook.md. `promtool test rules tests.yml` tests them.
# `instance` names the machine, `job` is "lyncpin" for both nodes and the witness. `critical`: users are affected, and a person must act
# now (alertmanager.yml sends it to the pager). One outage causes one critical alert.
groups:
  - name: lyncpin
    interval: 15s
    rules:
      - alert: LyncpinNodeDown
        expr: up{job="lyncpin"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped"
          description: "The other node serves all users. A second failure would stop the service."
          runbook: docs/operate/runbook.md#lyncpinnodedown
      - alert: LyncpinNobodyServes
        expr: >-
          (sum by (job) (lyncpin_ready{job="lyncpin"}) == 0 unless on (job) lyncpin_serves_alone == 1)
          or absent(lyncpin_ready{job="lyncpin"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No node of the pair serves"
          description: "Users see the error icon in Lync. Calls on the phones continue."
          runbook: docs/operate/runbook.md#lyncpinnobodyserves
      - alert: LyncpinServesAlone
        expr: lyncpin_serves_alone == 1 unless on (job) lyncpin_ready == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no quorum and serves alone"
          description: "Clients sign in again. Sessions are not replicated, and users and accounts cannot be edited."
          runbook: docs/operate/runbook.md#lyncpinservesalone
      - alert: LyncpinCutOff
        expr: lyncpin_serves_alone == 1 and on (job) lyncpin_ready == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is alone, and the other node serves the users"
          runbook: docs/operate/runbook.md#lyncpincutoff
      - alert: LyncpinNotReady
        expr: lyncpin_ready == 0 and lyncpin_draining == 0 unless lyncpin_serves_alone == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs but does not serve"
          runbook: docs/operate/runbook.md#lyncpinnotready
      - alert: LyncpinNoQuorum
        expr: lyncpin_cluster_may_act == 0 unless lyncpin_serves_alone == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no quorum and does not act"
          runbook: docs/operate/runbook.md#lyncpinnoquorum
      - alert: LyncpinNoSpare
        expr: min by (job) (lyncpin_cluster_spare_failures) < 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The loss of one more machine would stop the service"
          runbook: docs/operate/runbook.md#lyncpinnospare
      - alert: LyncpinVoterLags
        expr: max by (job, voter) (lyncpin_cluster_lag_entries) > 10000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Voter {{ $labels.voter }} is {{ $value }} entries behind"
          runbook: docs/operate/runbook.md#lyncpinvoterlags
      - alert: LyncpinLinkDown
        expr: lyncpin_link_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "CTI link {{ $labels.link }} of {{ $labels.instance }} is down"
          runbook: docs/operate/runbook.md#lyncpinlinkdown
      - alert: LyncpinNoLink
        expr: sum by (job, instance) (lyncpin_link_up) == 0 unless on (instance) lyncpin_draining == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no CTI link at all"
          runbook: docs/operate/runbook.md#lyncpinnolink
      - alert: LyncpinLinkFlaps
        expr: increase(lyncpin_link_reconnects_total[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "CTI link {{ $labels.link }} of {{ $labels.instance }} disconnects repeatedly"
          runbook: docs/operate/runbook.md#lyncpinlinkflaps
      - alert: LyncpinTrunkPeerDown
        expr: lyncpin_trunk_peer_up == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not reach {{ $labels.peer }}, a peer of the trunk"
          runbook: docs/operate/runbook.md#lyncpintrunkpeerdown
      - alert: LyncpinWebhookFails
        expr: min by (job, receiver) (lyncpin_webhook_up) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the webhook receiver {{ $labels.receiver }} fails or is behind"
          runbook: docs/operate/runbook.md#lyncpinwebhookfails
      - alert: LyncpinTakeover
        expr: increase(lyncpin_takeovers_total[10m]) > 0
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} took over the sessions of the other node"
          runbook: docs/operate/runbook.md#lyncpintakeover
      - alert: LyncpinTakeoversRepeat
        expr: sum by (job) (increase(lyncpin_takeovers_total[1h])) > 3
        labels: { severity: warning }
        annotations:
          summary: "Sessions move between the nodes repeatedly"
          runbook: docs/operate/runbook.md#lyncpintakeoversrepeat
      - alert: LyncpinSignInsRefused
        expr: sum by (job, reason) (rate(lyncpin_sign_in_refusals_total[10m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Sign-ins are refused: {{ $labels.reason }}"
          runbook: docs/operate/runbook.md#lyncpinsigninsrefused
      - alert: LyncpinSessionsLost
        # Sign-outs and repeated sign-ins are no losses.
        expr: >-
          sum by (job) (increase(lyncpin_session_ends_total{reason!~"signed_out|superseded"}[10m]))
          > 0.5 * sum by (job) (lyncpin_sessions offset 10m) > 10
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Half of the sessions ended unexpectedly within ten minutes"
          runbook: docs/operate/runbook.md#lyncpinsessionslost
      - alert: LyncpinServicesFail
        expr: sum by (job, service) (rate(lyncpin_services_total{outcome!~"ok|refused_here"}[5m])) > 0.2 * sum by (job, service) (rate(lyncpin_services_total[5m])) and sum by (job, service) (rate(lyncpin_services_total[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One in five {{ $labels.service }} is refused or fails"
          runbook: docs/operate/runbook.md#lyncpinservicesfail
      - alert: LyncpinSessionsRestart
        expr: increase(lyncpin_session_restarts_total[10m]) > 5
        labels: { severity: warning }
        annotations:
          summary: "Sessions of {{ $labels.instance }} crash and restart repeatedly"
          runbook: docs/operate/runbook.md#lyncpinsessionsrestart
      - alert: LyncpinSessionParked
        expr: increase(lyncpin_sessions_parked_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A session of {{ $labels.instance }} crashed three times on the same request and was parked"
          runbook: docs/operate/runbook.md#lyncpinsessionparked
      - alert: LyncpinCertificateExpires
        # certbot renews a certificate of 45 days when 15 are left.
        expr: lyncpin_certificate_expiry_seconds{use!="pages"} < 21 * 86400 or lyncpin_certificate_expiry_seconds < 10 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} expires within three weeks"
          runbook: docs/operate/runbook.md#lyncpincertificateexpires
      - alert: LyncpinCertificateExpired
        expr: lyncpin_certificate_expiry_seconds <= 0
        labels: { severity: critical }
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} has expired"
          runbook: docs/operate/runbook.md#lyncpincertificateexpired
      - alert: LyncpinStoreGrows
        expr: lyncpin_store_bytes + lyncpin_store_log_bytes > 4e9
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The store of {{ $labels.instance }} is larger than 4 GB"
          runbook: docs/operate/runbook.md#lyncpinstoregrows
      - alert: LyncpinDrainForgotten
        expr: lyncpin_draining == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has been drained for an hour"
          runbook: docs/operate/runbook.md#lyncpindrainforgotten
      - alert: LyncpinVersionsDiffer
        expr: count by (job) (count by (job, version) (lyncpin_build_info)) > 1
        for: 1d
        labels: { severity: info }
        annotations:
          summary: "The voters have run different versions for a day"
          runbook: docs/operate/runbook.md#lyncpinversionsdiffer
      - alert: LyncpinInputBroken
        expr: lyncpin_input_broken > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a broken input: {{ $labels.input }}"
          runbook: docs/operate/runbook.md#lyncpininputbroken
      - alert: LyncpinUsersDiffer
        expr: max by (job) (lyncpin_users_differ) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The two nodes have different lists of users"
          runbook: docs/operate/runbook.md#lyncpinusersdiffer
      - alert: LyncpinFilesRunOut
        expr: lyncpin_open_files > 0.9 * lyncpin_open_files_max
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has almost no file descriptors left for connections"
          runbook: docs/operate/runbook.md#lyncpinfilesrunout
