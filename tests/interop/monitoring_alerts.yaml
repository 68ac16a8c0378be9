# SPDX-License-Identifier: Apache-2.0
# For `promtool test rules`. Each test has healthy series beside the faulty one.
rule_files: [../../deploy/monitoring/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="presenced",instance="a"}', values: 1x90}
      - {series: 'up{job="presenced",instance="b"}', values: 0x90}
      - {series: 'up{job="web",instance="c"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedNodeUnreachable, eval_time: 0m}
      - alertname: PresencedNodeUnreachable
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: critical}
            exp_annotations:
              summary: "b cannot be scraped."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodeunreachable"
  - interval: 1m
    input_series:
      - {series: 'presenced_raft_is_leader{job="presenced",instance="a"}', values: 0x90}
      - {series: 'presenced_raft_is_leader{job="presenced",instance="b"}', values: 0x90}
      - {series: 'presenced_raft_is_leader{job="presenced-other",instance="c"}', values: 1x90}
      - {series: 'presenced_raft_is_leader{job="presenced-other",instance="d"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedNoLeader, eval_time: 0m}
      - alertname: PresencedNoLeader
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: critical}
            exp_annotations:
              summary: "presenced has no leader and refuses changes."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednoleader"
  - interval: 1m
    input_series:
      - {series: 'presenced_cluster_node_state{job="presenced",instance="a",node="n1",state="Normal"}', values: 1x90}
      - {series: 'presenced_cluster_node_state{job="presenced",instance="a",node="n1",state="Down"}', values: 0x90}
      - {series: 'presenced_cluster_node_state{job="presenced",instance="a",node="n2",state="Down"}', values: 1x90}
    alert_rule_test:
      - {alertname: PresencedNodeNotNormal, eval_time: 0m}
      - alertname: PresencedNodeNotNormal
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, node: n2, state: Down, severity: warning}
            exp_annotations:
              summary: "n2 is in the state Down."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodenotnormal"
  - interval: 1m
    input_series:
      - {series: 'presenced_raft_term{job="presenced",instance="a"}', values: 1+1x90}
      - {series: 'presenced_raft_term{job="presenced-other",instance="c"}', values: 1x70 2x20}
    alert_rule_test:
      - {alertname: PresencedFrequentElections, eval_time: 0m}
      - alertname: PresencedFrequentElections
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "presenced had more than four elections in 15 minutes."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfrequentelections"
  - interval: 1m
    input_series:
      - {series: 'presenced_raft_commit_index{job="presenced",instance="a"}', values: 100+100x90}
      - {series: 'presenced_raft_applied_index{job="presenced",instance="a"}', values: 90+100x90}
      - {series: 'presenced_raft_applied_index{job="presenced",instance="b"}', values: 90+10x90}
    alert_rule_test:
      - {alertname: PresencedNodeLagging, eval_time: 0m}
      - alertname: PresencedNodeLagging
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "b is more than two minutes behind the cluster."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodelagging"
  - interval: 1m
    input_series:
      - {series: 'presenced_up_seconds{job="presenced",instance="a"}', values: 0+60x70 0+60x20}
      - {series: 'presenced_up_seconds{job="presenced",instance="b"}', values: 0+60x70 5 65 5 65 5 65 5 65 125}
    alert_rule_test:
      - {alertname: PresencedNodeRestarting, eval_time: 0m}
      - alertname: PresencedNodeRestarting
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "b restarted more than twice in 15 minutes."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednoderestarting"
  - interval: 1m
    input_series:
      - {series: 'presenced_store_disk_free_bytes{job="presenced",instance="a"}', values: 3e9x90}
      - {series: 'presenced_store_disk_free_bytes{job="presenced",instance="b"}', values: 2e9x90}
      - {series: 'presenced_store_disk_free_bytes{job="presenced",instance="c"}', values: 250e9x90}
      - {series: 'presenced_store_disk_reserve_bytes{job="presenced",instance="a"}', values: 1e9x90}
      - {series: 'presenced_store_disk_reserve_bytes{job="presenced",instance="c"}', values: 200e9x90}
    alert_rule_test:
      - {alertname: PresencedDiskLow, eval_time: 0m}
      - alertname: PresencedDiskLow
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: critical}
            exp_annotations:
              summary: "b will soon refuse messages for lack of disk space."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddisklow"
          - exp_labels: {job: presenced, instance: c, severity: critical}
            exp_annotations:
              summary: "c will soon refuse messages for lack of disk space."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddisklow"
  - interval: 1m
    input_series:
      - {series: 'presenced_store_disk_full_seconds{job="presenced",instance="a"}', values: 2700000x90}
      - {series: 'presenced_store_disk_full_seconds{job="presenced",instance="b"}', values: 1036800x90}
    alert_rule_test:
      - {alertname: PresencedDiskFillingUp, eval_time: 30m}
      - alertname: PresencedDiskFillingUp
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "The disk of b will be full in 12 days."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddiskfillingup"
  - interval: 1m
    input_series:
      - {series: 'presenced_capacity_alarm{job="presenced",instance="a",scope="node"}', values: 0x40 1x50}
      - {series: 'presenced_capacity_alarm{job="presenced",instance="a",scope="failover"}', values: 1x90}
      - {series: 'presenced_capacity_alarm{job="presenced",instance="b",scope="failover"}', values: 1x90}
    alert_rule_test:
      - {alertname: PresencedCapacityLow, eval_time: 30m}
      - alertname: PresencedCapacityLow
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, scope: node, severity: warning}
            exp_annotations:
              summary: "presenced: the client sessions of a node are near or above its capacity."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcapacitylow"
      - {alertname: PresencedFailoverCapacityLow, eval_time: 0m}
      - alertname: PresencedFailoverCapacityLow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "presenced would be near or above its capacity after a node failure."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfailovercapacitylow"
  - interval: 1m
    input_series:
      - {series: 'presenced_raft_fsync_seconds_bucket{job="presenced",instance="a",le="0.1"}', values: 0+9x90}
      - {series: 'presenced_raft_fsync_seconds_bucket{job="presenced",instance="a",le="1.0"}', values: 0+9x90}
      - {series: 'presenced_raft_fsync_seconds_bucket{job="presenced",instance="a",le="+Inf"}', values: 0+9x90}
      - {series: 'presenced_raft_fsync_seconds_bucket{job="presenced",instance="b",le="0.1"}', values: 0+1x90}
      - {series: 'presenced_raft_fsync_seconds_bucket{job="presenced",instance="b",le="1.0"}', values: 0+9x90}
      - {series: 'presenced_raft_fsync_seconds_bucket{job="presenced",instance="b",le="+Inf"}', values: 0+9x90}
    alert_rule_test:
      - {alertname: PresencedDiskSlow, eval_time: 0m}
      - alertname: PresencedDiskSlow
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "Log writes on b take more than 250 ms."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddiskslow"
  - interval: 1m
    input_series:
      - {series: 'presenced_event_loop_lag_seconds_bucket{job="presenced",instance="a",le="0.1"}', values: 0+9x90}
      - {series: 'presenced_event_loop_lag_seconds_bucket{job="presenced",instance="a",le="1.0"}', values: 0+9x90}
      - {series: 'presenced_event_loop_lag_seconds_bucket{job="presenced",instance="a",le="+Inf"}', values: 0+9x90}
      - {series: 'presenced_event_loop_lag_seconds_bucket{job="presenced",instance="b",le="0.1"}', values: 0+1x90}
      - {series: 'presenced_event_loop_lag_seconds_bucket{job="presenced",instance="b",le="1.0"}', values: 0+9x90}
      - {series: 'presenced_event_loop_lag_seconds_bucket{job="presenced",instance="b",le="+Inf"}', values: 0+9x90}
    alert_rule_test:
      - {alertname: PresencedOverloaded, eval_time: 0m}
      - alertname: PresencedOverloaded
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "Event loops on b are more than 250 ms late."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedoverloaded"
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="presenced",instance="a"}', values: 70x90}
      - {series: 'process_open_fds{job="presenced",instance="b"}', values: 90x90}
      - {series: 'process_max_fds{job="presenced",instance="a"}', values: 100x90}
      - {series: 'process_max_fds{job="presenced",instance="b"}', values: 100x90}
    alert_rule_test:
      - {alertname: PresencedFileDescriptorsLow, eval_time: 0m}
      - alertname: PresencedFileDescriptorsLow
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "b uses more than 80% of its file descriptors."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfiledescriptorslow"
  - interval: 1m
    input_series:
      - {series: 'presenced_tls_certificate_not_after_seconds{job="presenced",instance="a"}', values: 1300000x90}
      - {series: 'presenced_tls_certificate_not_after_seconds{job="presenced",instance="b"}', values: 1100000x90}
      - {series: 'presenced_tls_certificate_not_after_seconds{job="presenced",instance="six-days"}', values: 518400x90}
      - {series: 'presenced_tls_certificate_not_before_seconds{job="presenced",instance="six-days"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedCertificateExpiring, eval_time: 0m}
      - alertname: PresencedCertificateExpiring
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "The certificate of b expires within 14 days."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcertificateexpiring"
  - interval: 1m
    input_series:
      - {series: 'presenced_session_logins_total{job="presenced",instance="a",result="failure"}', values: 0+90x90}
      - {series: 'presenced_session_logins_total{job="presenced-other",instance="c",result="failure"}', values: 0+9x90}
      - {series: 'presenced_session_logins_total{job="presenced-other",instance="c",result="success"}', values: 0+900x90}
    alert_rule_test:
      - {alertname: PresencedLoginFailures, eval_time: 0m}
      - alertname: PresencedLoginFailures
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "More than one login a second fails in presenced."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedloginfailures"
  - interval: 1m
    input_series:
      - {series: 'presenced_telephony_key_syncs_total{job="presenced",instance="a",result="synchronized"}', values: 0+1x90}
      - {series: 'presenced_telephony_key_syncs_total{job="presenced",instance="a",result="refused"}', values: 3x90}
      - {series: 'presenced_telephony_key_syncs_total{job="presenced",instance="a",result="unreachable"}', values: 0+1x90}
    alert_rule_test:
      - {alertname: PresencedKeySyncFailing, eval_time: 0m}
      - alertname: PresencedKeySyncFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, result: unreachable, severity: warning}
            exp_annotations:
              summary: "Key sync with a telephony cluster fails: unreachable."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedkeysyncfailing"
  - interval: 1m
    input_series:
      - {series: 'presenced_peer_up{job="presenced",instance="a",peer="east"}', values: 1x90}
      - {series: 'presenced_peer_up{job="presenced",instance="b",peer="east"}', values: 0x90}
      - {series: 'presenced_peer_up{job="presenced",instance="a",peer="west"}', values: 0x90}
      - {series: 'presenced_peer_up{job="presenced",instance="a",peer="removed"}', values: 0x90}
      - {series: 'presenced_peer_users{job="presenced",instance="a",peer="east"}', values: 5x90}
      - {series: 'presenced_peer_users{job="presenced",instance="a",peer="west"}', values: 5x90}
      - {series: 'presenced_peer_users{job="presenced",instance="a",peer="removed"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedPeerDown, eval_time: 0m}
      - alertname: PresencedPeerDown
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, peer: west, severity: warning}
            exp_annotations:
              summary: "presenced cannot reach its peer west."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedpeerdown"
  - interval: 1m
    input_series:
      - {series: 'presenced_ils_clusters{job="presenced",instance="a",status="unreachable"}', values: 1x90}
      - {series: 'presenced_ils_clusters{job="other",instance="b",status="up_to_date"}', values: 3x90}
    alert_rule_test:
      - {alertname: PresencedIlsClusterUnreachable, eval_time: 0m}
      - alertname: PresencedIlsClusterUnreachable
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "presenced cannot reach a cluster of its ILS network."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedilsclusterunreachable"
  - interval: 1m
    input_series:
      - {series: 'presenced_sip_overloads_total{job="presenced",instance="a"}', values: 7x90}
      - {series: 'presenced_sip_overloads_total{job="presenced",instance="b"}', values: 0+5x90}
    alert_rule_test:
      - {alertname: PresencedSipOverloaded, eval_time: 0m}
      - alertname: PresencedSipOverloaded
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "b refuses SIP requests because of load."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedsipoverloaded"
  - interval: 1m
    input_series:
      - {series: 'presenced_build_info{job="presenced",instance="a",version="1"}', values: 1x90}
      - {series: 'presenced_build_info{job="presenced",instance="b",version="2"}', values: 1x90}
      - {series: 'presenced_build_info{job="presenced-other",instance="c",version="1"}', values: 1x90}
    alert_rule_test:
      - {alertname: PresencedMixedVersions, eval_time: 0m}
      - alertname: PresencedMixedVersions
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: info}
            exp_annotations:
              summary: "The nodes of presenced run different versions."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedmixedversions"
  - interval: 1m
    input_series:
      - {series: 'presenced_backup_overdue_schedules{job="presenced",instance="a"}', values: 1x90}
      - {series: 'presenced_backup_overdue_schedules{job="presenced-other",instance="b"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedBackupOverdue, eval_time: 0m}
      - alertname: PresencedBackupOverdue
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: critical}
            exp_annotations:
              summary: "presenced has had no backup for two intervals."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedbackupoverdue"
  - interval: 1m
    input_series:
      - {series: 'presenced_backup_failed_schedules{job="presenced",instance="a"}', values: 1x90}
      - {series: 'presenced_backup_failed_schedules{job="presenced-other",instance="b"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedBackupFailing, eval_time: 0m}
      - alertname: PresencedBackupFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "A backup or its verification failed in presenced."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedbackupfailing"
  - interval: 1m
    input_series:
      - {series: 'presenced_restore_standby{job="presenced",instance="a"}', values: 1x90}
      - {series: 'presenced_restore_standby{job="presenced-other",instance="b"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedRestoreOnStandby, eval_time: 0m}
      - alertname: PresencedRestoreOnStandby
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: critical}
            exp_annotations:
              summary: "presenced is on standby: no peering, push or backups."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedrestoreonstandby"
  - interval: 1m
    input_series:
      - {series: 'presenced_check_state{job="presenced",instance="a",check="certs.expiry"}', values: 2x90}
      - {series: 'presenced_check_state{job="presenced",instance="a",check="disk.free"}', values: 1x90}
      - {series: 'presenced_check_state{job="presenced",instance="a",check="ldap.directory"}', values: 2x90}
    alert_rule_test:
      - {alertname: PresencedCheckFailed, eval_time: 0m}
      - alertname: PresencedCheckFailed
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, check: certs.expiry, severity: critical}
            exp_annotations:
              summary: "The check certs.expiry fails in presenced; run presencectl check."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcheckfailed"
  - interval: 1m
    input_series:
      - {series: 'presenced_check_state{job="presenced",instance="a",check="credentials.expiry"}', values: 1x90}
      - {series: 'presenced_check_state{job="presenced",instance="a",check="disk.free"}', values: 0x90}
      - {series: 'presenced_check_state{job="presenced",instance="a",check="node.drained"}', values: 1x90}
    alert_rule_test:
      - {alertname: PresencedCheckWarning, eval_time: 0m}
      - alertname: PresencedCheckWarning
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, check: credentials.expiry, severity: warning}
            exp_annotations:
              summary: "The check credentials.expiry warns in presenced; run presencectl check."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcheckwarning"
  - interval: 1m
    input_series:
      - {series: 'presenced_cluster_node_state{job="presenced",instance="a",node="n2",state="Idle"}', values: 1x90}
      - {series: 'presenced_cluster_node_state{job="presenced",instance="a",node="n1",state="Idle"}', values: 0x60 1x30}
      - {series: 'presenced_cluster_node_state{job="presenced",instance="a",node="n3",state="Normal"}', values: 1x90}
    alert_rule_test:
      - {alertname: PresencedNodeDrained, eval_time: 0m}
      - alertname: PresencedNodeDrained
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, node: n2, severity: warning}
            exp_annotations:
              summary: "n2 has been drained for an hour."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodedrained"
  - interval: 1m
    input_series:
      - {series: 'presenced_check_state{job="presenced",instance="a",check="ldap.authentication"}', values: 2x90}
      - {series: 'presenced_check_state{job="presenced-other",instance="b",check="ldap.directory"}', values: 1x90}
    alert_rule_test:
      - {alertname: PresencedLdapUnreachable, eval_time: 0m}
      - alertname: PresencedLdapUnreachable
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: a, severity: critical}
            exp_annotations:
              summary: "a can use none of the servers of an LDAP directory."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedldapunreachable"
  - interval: 1m
    input_series:
      - {series: 'presenced_check_state{job="presenced",instance="a",check="ldap.sync"}', values: 1x90}
      - {series: 'presenced_check_state{job="presenced-other",instance="b",check="ldap.sync"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedLdapSyncFailing, eval_time: 0m}
      - alertname: PresencedLdapSyncFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "An LDAP sync of presenced has failed, or has never run."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedldapsyncfailing"
  - interval: 1m
    input_series:
      - {series: 'presenced_check_state{job="presenced",instance="a",check="ldap.schedule"}', values: 1x90}
      - {series: 'presenced_check_state{job="presenced-other",instance="b",check="ldap.schedule"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedLdapSyncUnscheduled, eval_time: 0m}
      - alertname: PresencedLdapSyncUnscheduled
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "An LDAP directory of presenced has no sync schedule."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedldapsyncunscheduled"
  - interval: 1m
    input_series:
      - {series: 'presenced_check_state{job="presenced",instance="a",check="jobs.failed"}', values: 1x90}
      - {series: 'presenced_check_state{job="presenced-other",instance="b",check="jobs.failed"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedJobFailed, eval_time: 0m}
      - alertname: PresencedJobFailed
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "A job of presenced has failed."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedjobfailed"
  - interval: 1m
    input_series:
      - {series: 'presenced_spool_messages{job="presenced",instance="a"}', values: 7x90}
      - {series: 'presenced_spool_messages{job="presenced-other",instance="b"}', values: 0x75 7x15}
    alert_rule_test:
      - {alertname: PresencedSpoolNotEmpty, eval_time: 0m}
      - alertname: PresencedSpoolNotEmpty
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: a, severity: warning}
            exp_annotations:
              summary: "a holds messages that no other node has."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedspoolnotempty"
  - interval: 1m
    input_series:
      - {series: 'presenced_spool_refused_total{job="presenced",instance="a"}', values: 0+1x90}
      - {series: 'presenced_spool_refused_total{job="presenced-other",instance="b"}', values: 5x90}
    alert_rule_test:
      - {alertname: PresencedSpoolRefusing, eval_time: 0m}
      - alertname: PresencedSpoolRefusing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: a, severity: critical}
            exp_annotations:
              summary: "a refuses messages because its spool is full or unwritable."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedspoolrefusing"
  - interval: 1m
    input_series:
      - {series: 'presenced_federation_stanzas_failed_total{job="presenced",instance="a"}', values: 0+1x90}
      - {series: 'presenced_federation_stanzas_failed_total{job="presenced-other",instance="b"}', values: 0x70 3x20}
    alert_rule_test:
      - {alertname: PresencedFederationFailing, eval_time: 0m}
      - alertname: PresencedFederationFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "Stanzas of presenced for other XMPP servers keep bouncing."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfederationfailing"
  - interval: 1m
    input_series:
      - {series: 'presenced_push_notifications_total{job="presenced",instance="a",outcome="failed"}', values: 0+5x90}
      - {series: 'presenced_push_notifications_total{job="presenced",instance="a",outcome="sent"}', values: 0+5x90}
      - {series: 'presenced_push_notifications_total{job="presenced-other",instance="b",outcome="failed"}', values: 0+1x90}
      - {series: 'presenced_push_notifications_total{job="presenced-other",instance="b",outcome="sent"}', values: 0+50x90}
    alert_rule_test:
      - {alertname: PresencedPushFailing, eval_time: 0m}
      - alertname: PresencedPushFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "More than 20% of the push notifications of presenced fail."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedpushfailing"
  - interval: 1m
    input_series:
      - {series: 'presenced_calendar_polls_total{job="presenced",instance="a",result="failed"}', values: 0+5x90}
      - {series: 'presenced_calendar_polls_total{job="presenced",instance="a",result="read"}', values: 0+5x90}
      - {series: 'presenced_calendar_polls_total{job="presenced-other",instance="b",result="failed"}', values: 0+1x90}
      - {series: 'presenced_calendar_polls_total{job="presenced-other",instance="b",result="read"}', values: 0+50x90}
    alert_rule_test:
      - {alertname: PresencedCalendarFailing, eval_time: 0m}
      - alertname: PresencedCalendarFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "More than 20% of the calendar polls of presenced fail."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcalendarfailing"
  - interval: 1m
    input_series:
      - {series: 'presenced_feed_lag_seconds{job="presenced",instance="a"}', values: 900x90}
      - {series: 'presenced_feed_lag_seconds{job="presenced-other",instance="b"}', values: 2x90}
    alert_rule_test:
      - {alertname: PresencedFeedBehind, eval_time: 0m}
      - alertname: PresencedFeedBehind
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: critical}
            exp_annotations:
              summary: "The feed of presenced to PostgreSQL is far behind."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfeedbehind"
  - interval: 1m
    input_series:
      - {series: 'presenced_feed_stopped_feeds{job="presenced",instance="a"}', values: 1x90}
      - {series: 'presenced_feed_stopped_feeds{job="presenced-other",instance="b"}', values: 0x90}
    alert_rule_test:
      - {alertname: PresencedFeedStopped, eval_time: 0m}
      - alertname: PresencedFeedStopped
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, severity: warning}
            exp_annotations:
              summary: "The feed of presenced to PostgreSQL has stopped."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfeedstopped"
  - interval: 1m
    input_series:
      - {series: 'presenced_store_damaged{job="presenced",instance="a",database="state"}', values: 0x90}
      - {series: 'presenced_store_damaged{job="presenced",instance="b",database="state"}', values: 0x9 1x80}
      - {series: 'presenced_store_damaged_files_total{job="presenced",instance="a"}', values: 0x90}
      - {series: 'presenced_store_damaged_files_total{job="presenced",instance="b"}', values: 0x9 1x80}
    alert_rule_test:
      - {alertname: PresencedStoreDamaged, eval_time: 5m}
      - alertname: PresencedStoreDamaged
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, database: state, severity: critical}
            exp_annotations:
              summary: "The state database of b is damaged; run presencectl cluster status."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedstoredamaged"
      - {alertname: PresencedDiskDamagesFiles, eval_time: 5m}
      - alertname: PresencedDiskDamagesFiles
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: warning}
            exp_annotations:
              summary: "b has found a damaged file in the last day; check its disk."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddiskdamagesfiles"
  - interval: 1m
    input_series:
      - {series: 'presenced_node_diverged{job="presenced",instance="a"}', values: 0x9}
      - {series: 'presenced_node_diverged{job="presenced",instance="b"}', values: 0x4 1x4}
    alert_rule_test:
      - {alertname: PresencedNodesDiverged, eval_time: 0m}
      - alertname: PresencedNodesDiverged
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, severity: critical}
            exp_annotations:
              summary: "b and another node have diverged; presencectl cluster status says what to do."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodesdiverged"
  - interval: 1m
    input_series:
      - {series: 'presenced_node_impaired{job="presenced",instance="a",reason="disk_hung"}', values: 0x9}
      - {series: 'presenced_node_impaired{job="presenced",instance="b",reason="disk_hung"}', values: 0x4 1x4}
    alert_rule_test:
      - {alertname: PresencedNodeImpaired, eval_time: 0m}
      - alertname: PresencedNodeImpaired
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: presenced, instance: b, reason: disk_hung, severity: critical}
            exp_annotations:
              summary: "b cannot serve (disk_hung); presencectl cluster status says what to do."
              runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodeimpaired"
