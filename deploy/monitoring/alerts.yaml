# SPDX-License-Identifier: Apache-2.0
# Prometheus alert rules. They assume one scrape job for each cluster, with a name that begins
# with "presenced". runbook_url names the installed manual; replace its beginning if you serve
# the manual yourself.
groups:
  - name: presenced
    rules:
      - alert: PresencedNodeUnreachable
        expr: up{job=~"presenced.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodeunreachable"
      - alert: PresencedNoLeader
        expr: max by (job) (presenced_raft_is_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader and refuses changes."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednoleader"
      - alert: PresencedNodeImpaired
        expr: presenced_node_impaired == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot serve ({{ $labels.reason }}); presencectl cluster status says what to do."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodeimpaired"
      - alert: PresencedNodesDiverged
        expr: presenced_node_diverged == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and another node have diverged; presencectl cluster status says what to do."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodesdiverged"
      - alert: PresencedNodeNotNormal
        expr: max by (job, node, state) (presenced_cluster_node_state{state=~"Down|Failed Over.*|Running in Failed Mode|Failover Affected Services"}) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is in the state {{ $labels.state }}."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodenotnormal"
      - alert: PresencedFrequentElections
        expr: max by (job) (changes(presenced_raft_term[15m])) > 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} had more than four elections in 15 minutes."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfrequentelections"
      - alert: PresencedNodeLagging
        expr: max by (job) (presenced_raft_commit_index offset 2m) > on (job) group_right presenced_raft_applied_index
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is more than two minutes behind the cluster."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodelagging"
      - alert: PresencedNodeRestarting
        expr: resets(presenced_up_seconds[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarted more than twice in 15 minutes."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednoderestarting"
      - alert: PresencedStoreDamaged
        expr: presenced_store_damaged == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.database }} database of {{ $labels.instance }} is damaged; run presencectl cluster status."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedstoredamaged"
      - alert: PresencedDiskDamagesFiles
        expr: increase(presenced_store_damaged_files_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found a damaged file in the last day; check its disk."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddiskdamagesfiles"
      - alert: PresencedDiskLow
        expr: presenced_store_disk_free_bytes < 1.5 * presenced_store_disk_reserve_bytes or presenced_store_disk_free_bytes < 2 * 1024 ^ 3
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} will soon refuse messages for lack of disk space."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddisklow"
      - alert: PresencedDiskFillingUp
        expr: presenced_store_disk_full_seconds / 86400 < 30
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full in {{ $value | printf \"%.0f\" }} days."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddiskfillingup"
      - alert: PresencedCapacityLow
        expr: max by (job, scope) (presenced_capacity_alarm{scope!="failover"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the client sessions of a {{ $labels.scope }} are near or above its capacity."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcapacitylow"
      - alert: PresencedFailoverCapacityLow
        expr: max by (job) (presenced_capacity_alarm{scope="failover"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} would be near or above its capacity after a node failure."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfailovercapacitylow"
      - alert: PresencedDiskSlow
        expr: histogram_quantile(0.99, rate(presenced_raft_fsync_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Log writes on {{ $labels.instance }} take more than 250 ms."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presenceddiskslow"
      - alert: PresencedOverloaded
        expr: histogram_quantile(0.99, rate(presenced_event_loop_lag_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Event loops on {{ $labels.instance }} are more than 250 ms late."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedoverloaded"
      - alert: PresencedFileDescriptorsLow
        expr: process_open_fds{job=~"presenced.*"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its file descriptors."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfiledescriptorslow"
      - alert: PresencedCertificateExpiring
        expr: >-
          presenced_tls_certificate_not_after_seconds - time() < 14 * 86400
          unless presenced_tls_certificate_not_after_seconds - time()
          > (presenced_tls_certificate_not_after_seconds - presenced_tls_certificate_not_before_seconds) / 4
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 14 days."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcertificateexpiring"
      - alert: PresencedLoginFailures
        expr: sum by (job) (rate(presenced_session_logins_total{result="failure"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than one login a second fails in {{ $labels.job }}."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedloginfailures"
      - alert: PresencedKeySyncFailing
        expr: sum by (job, result) (increase(presenced_telephony_key_syncs_total{result!="synchronized"}[15m])) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Key sync with a telephony cluster fails: {{ $labels.result }}."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedkeysyncfailing"
      - alert: PresencedPeerDown
        # The gauges of a removed peer stay at 0 until the node restarts.
        expr: max by (job, peer) (presenced_peer_up) == 0 and max by (job, peer) (presenced_peer_users) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} cannot reach its peer {{ $labels.peer }}."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedpeerdown"
      - alert: PresencedIlsClusterUnreachable
        expr: max by (job) (presenced_ils_clusters{status="unreachable"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} cannot reach a cluster of its ILS network."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedilsclusterunreachable"
      - alert: PresencedRestoreOnStandby
        expr: max by (job) (presenced_restore_standby) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} is on standby: no peering, push or backups."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedrestoreonstandby"
      - alert: PresencedBackupOverdue
        expr: max by (job) (presenced_backup_overdue_schedules) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has had no backup for two intervals."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedbackupoverdue"
      - alert: PresencedBackupFailing
        expr: max by (job) (presenced_backup_failed_schedules) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A backup or its verification failed in {{ $labels.job }}."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedbackupfailing"
      - alert: PresencedFeedBehind
        expr: max by (job) (presenced_feed_lag_seconds) > 600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The feed of {{ $labels.job }} to PostgreSQL is far behind."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfeedbehind"
      - alert: PresencedFeedStopped
        expr: max by (job) (presenced_feed_stopped_feeds) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The feed of {{ $labels.job }} to PostgreSQL has stopped."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfeedstopped"
      - alert: PresencedSipOverloaded
        expr: rate(presenced_sip_overloads_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses SIP requests because of load."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedsipoverloaded"
      - alert: PresencedMixedVersions
        expr: count by (job) (count by (job, version) (presenced_build_info)) > 1
        for: 1h
        labels: {severity: info}
        annotations:
          summary: "The nodes of {{ $labels.job }} run different versions."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedmixedversions"
      - alert: PresencedCheckFailed
        expr: max by (job, check) (presenced_check_state{check!~"ldap.directory|ldap.authentication"}) == 2
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The check {{ $labels.check }} fails in {{ $labels.job }}; run presencectl check."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcheckfailed"
      - alert: PresencedCheckWarning
        expr: max by (job, check) (presenced_check_state{check!~"ldap.sync|ldap.schedule|jobs.failed|node.drained|raft.spool"}) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} warns in {{ $labels.job }}; run presencectl check."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcheckwarning"
      - alert: PresencedNodeDrained
        expr: max by (job, node) (presenced_cluster_node_state{state=~"Idle|Failing Over"}) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has been drained for an hour."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencednodedrained"
      - alert: PresencedLdapUnreachable
        expr: max by (job, instance) (presenced_check_state{check=~"ldap.directory|ldap.authentication"}) == 2
        for: 6m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can use none of the servers of an LDAP directory."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedldapunreachable"
      - alert: PresencedLdapSyncFailing
        expr: max by (job) (presenced_check_state{check="ldap.sync"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "An LDAP sync of {{ $labels.job }} has failed, or has never run."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedldapsyncfailing"
      - alert: PresencedLdapSyncUnscheduled
        expr: max by (job) (presenced_check_state{check="ldap.schedule"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "An LDAP directory of {{ $labels.job }} has no sync schedule."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedldapsyncunscheduled"
      - alert: PresencedJobFailed
        expr: max by (job) (presenced_check_state{check="jobs.failed"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A job of {{ $labels.job }} has failed."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedjobfailed"
      - alert: PresencedSpoolNotEmpty
        expr: presenced_spool_messages > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} holds messages that no other node has."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedspoolnotempty"
      - alert: PresencedSpoolRefusing
        expr: increase(presenced_spool_refused_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses messages because its spool is full or unwritable."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedspoolrefusing"
      - alert: PresencedFederationFailing
        expr: sum by (job) (increase(presenced_federation_stanzas_failed_total[30m])) > 10
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Stanzas of {{ $labels.job }} for other XMPP servers keep bouncing."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedfederationfailing"
      - alert: PresencedPushFailing
        expr: sum by (job) (rate(presenced_push_notifications_total{outcome="failed"}[15m])) / sum by (job) (rate(presenced_push_notifications_total[15m])) > 0.2
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "More than 20% of the push notifications of {{ $labels.job }} fail."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedpushfailing"
      - alert: PresencedCalendarFailing
        expr: sum by (job) (rate(presenced_calendar_polls_total{result="failed"}[15m])) / sum by (job) (rate(presenced_calendar_polls_total[15m])) > 0.2
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "More than 20% of the calendar polls of {{ $labels.job }} fail."
          runbook_url: "file:///usr/share/doc/presenced/manual/docs/operate/alerts.md#presencedcalendarfailing"
