# Prometheus alert rules. They expect a scrape job named "callboard".
groups:
  - name: callboard
    rules:
      - alert: CallboardDown
        expr: up{job="callboard"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Prometheus cannot scrape the broker."}
      - alert: CallboardRestarting
        expr: changes(process_start_time_seconds{job="callboard"}[15m]) > 2
        labels: {severity: warning}
        annotations: {summary: "The broker restarts repeatedly."}
      - alert: CallboardFileLimit
        expr: process_open_fds{job="callboard"} / (process_max_fds > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Over 90% of the file descriptors are in use."}
      - alert: CallboardRobotDown
        expr: callboard_robots_up == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "A robot is disconnected."}
      - alert: CallboardLimitBlind
        expr: max without (cause) (callboard_rule_blind{cause!="away"}) == 1 and callboard_rule_limiting == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "A rule lacks an input and holds a robot back. Run callboard status."}
      - alert: CallboardBehind
        expr: max_over_time(callboard_node_behind_seconds[1m]) > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The broker is behind, so matches are late."}
      - alert: CallboardReadingsDropped
        expr: increase(callboard_node_readings_dropped_total[5m]) > 0
        labels: {severity: warning}
        annotations: {summary: "The broker is overloaded and drops readings."}
      - alert: CallboardNotificationsLost
        expr: increase(callboard_overlay_gaps_total[5m]) > 0
        labels: {severity: warning}
        annotations: {summary: "Clients have lost notifications."}
      - alert: CallboardSlowDelivery
        expr: histogram_quantile(0.99, rate(callboard_push_delivery_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Over 1% of notifications take more than 100 ms."}
      - alert: CallboardMemoryLimit
        expr: callboard_overlay_memory_bytes / (callboard_overlay_memory_limit_bytes > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Over 90% of limits.memory is in use."}
      - alert: CallboardDiskLimit
        expr: callboard_overlay_disk_bytes / (callboard_overlay_disk_limit_bytes > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Over 90% of limits.disk is in use."}
      - alert: CallboardDiskWritesFailing
        expr: increase(callboard_spool_failures_total[5m]) > 0
        labels: {severity: critical}
        annotations: {summary: "The broker cannot write to its data directory."}
      - alert: CallboardTasksWaiting
        expr: callboard_tasks_oldest_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A task has waited for over five minutes."}
      - alert: CallboardReloadFailed
        expr: callboard_config_last_reload_successful == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The last reload failed. The log has the errors."}
      - alert: CallboardCertificateExpiring
        expr: callboard_tls_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations: {summary: "A certificate expires within 14 days."}
      - alert: CallboardPairNotInSync
        expr: callboard_standby_stands{stands=~"alone|out"} == 1
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The pair cannot fail over without a gap."}
      - alert: CallboardOtherSideDown
        expr: callboard_standby_other_up == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The other side of the pair is unreachable."}
      - alert: CallboardWitnessDown
        expr: callboard_standby_witness_up == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "The witness does not answer, so the pair cannot fail over."}
      - alert: CallboardVirtualAddressFailed
        expr: callboard_standby_address_ok == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "A side cannot hold the virtual address. Run callboard standby status."}
      - alert: CallboardStoreDown
        expr: callboard_store_up == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The NATS store is unavailable."}
      - alert: CallboardFleetDown
        expr: callboard_fleet_up == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The NATS bucket of the pool is unavailable."}
