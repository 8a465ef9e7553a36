# Each alert must fire for the instance "bad" only.
rule_files: [../../../../../../docs/examples/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="callboard",instance="bad"}', values: '0+0x20'}
      - {series: 'up{job="callboard",instance="good"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: critical}
            exp_annotations: {summary: "Prometheus cannot scrape the broker."}
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="callboard",instance="bad"}', values: '0+60x20'}
      - {series: 'process_start_time_seconds{job="callboard",instance="good"}', values: '0+0x10 600+0x10'}
    alert_rule_test:
      - alertname: CallboardRestarting
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "The broker restarts repeatedly."}
  - interval: 1m
    input_series:
      - {series: 'process_open_fds{job="callboard",instance="bad"}', values: '95+0x20'}
      - {series: 'process_open_fds{job="callboard",instance="good"}', values: '85+0x20'}
      - {series: 'process_max_fds{job="callboard",instance="bad"}', values: '100+0x20'}
      - {series: 'process_max_fds{job="callboard",instance="good"}', values: '100+0x20'}
    alert_rule_test:
      - alertname: CallboardFileLimit
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "Over 90% of the file descriptors are in use."}
  - interval: 1m
    input_series:
      - {series: 'callboard_robots_up{job="callboard",instance="bad",robot="r0"}', values: '0+0x20'}
      - {series: 'callboard_robots_up{job="callboard",instance="good",robot="r0"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardRobotDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning, robot: r0}
            exp_annotations: {summary: "A robot is disconnected."}
  - interval: 1m
    input_series:
      - {series: 'callboard_node_readings_dropped_total{job="callboard",instance="bad"}', values: '0+1x20'}
      - {series: 'callboard_node_readings_dropped_total{job="callboard",instance="good"}', values: '7+0x20'}
    alert_rule_test:
      - alertname: CallboardReadingsDropped
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "The broker is overloaded and drops readings."}
  - interval: 1m
    input_series:
      - {series: 'callboard_overlay_gaps_total{job="callboard",instance="bad"}', values: '0+1x20'}
      - {series: 'callboard_overlay_gaps_total{job="callboard",instance="good"}', values: '7+0x20'}
    alert_rule_test:
      - alertname: CallboardNotificationsLost
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "Clients have lost notifications."}
  - interval: 1m
    input_series:
      - {series: 'callboard_push_delivery_seconds_bucket{job="callboard",instance="bad",le="0.1"}', values: '0+90x20'}
      - {series: 'callboard_push_delivery_seconds_bucket{job="callboard",instance="good",le="0.1"}', values: '0+100x20'}
      - {series: 'callboard_push_delivery_seconds_bucket{job="callboard",instance="bad",le="1"}', values: '0+100x20'}
      - {series: 'callboard_push_delivery_seconds_bucket{job="callboard",instance="good",le="1"}', values: '0+100x20'}
      - {series: 'callboard_push_delivery_seconds_bucket{job="callboard",instance="bad",le="+Inf"}', values: '0+100x20'}
      - {series: 'callboard_push_delivery_seconds_bucket{job="callboard",instance="good",le="+Inf"}', values: '0+100x20'}
    alert_rule_test:
      - alertname: CallboardSlowDelivery
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "Over 1% of notifications take more than 100 ms."}
  - interval: 1m
    input_series:
      - {series: 'callboard_overlay_memory_bytes{job="callboard",instance="bad"}', values: '95+0x20'}
      - {series: 'callboard_overlay_memory_bytes{job="callboard",instance="good"}', values: '85+0x20'}
      - {series: 'callboard_overlay_memory_limit_bytes{job="callboard",instance="bad"}', values: '100+0x20'}
      - {series: 'callboard_overlay_memory_limit_bytes{job="callboard",instance="good"}', values: '100+0x20'}
    alert_rule_test:
      - alertname: CallboardMemoryLimit
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "Over 90% of limits.memory is in use."}
  - interval: 1m
    input_series:
      - {series: 'callboard_overlay_disk_bytes{job="callboard",instance="bad"}', values: '95+0x20'}
      - {series: 'callboard_overlay_disk_bytes{job="callboard",instance="good"}', values: '85+0x20'}
      - {series: 'callboard_overlay_disk_limit_bytes{job="callboard",instance="bad"}', values: '100+0x20'}
      - {series: 'callboard_overlay_disk_limit_bytes{job="callboard",instance="good"}', values: '100+0x20'}
    alert_rule_test:
      - alertname: CallboardDiskLimit
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "Over 90% of limits.disk is in use."}
  - interval: 1m
    input_series:
      - {series: 'callboard_node_behind_seconds{job="callboard",instance="bad"}', values: '3+0x20'}
      - {series: 'callboard_node_behind_seconds{job="callboard",instance="good"}', values: '0+0x18 2 0'}
    alert_rule_test:
      - alertname: CallboardBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "The broker is behind, so matches are late."}
  - interval: 1m
    input_series:
      - {series: 'callboard_spool_failures_total{job="callboard",instance="bad"}', values: '0+1x20'}
      - {series: 'callboard_spool_failures_total{job="callboard",instance="good"}', values: '7+0x20'}
    alert_rule_test:
      - alertname: CallboardDiskWritesFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: critical}
            exp_annotations: {summary: "The broker cannot write to its data directory."}
  - interval: 1m
    input_series:
      - {series: 'callboard_tasks_oldest_seconds{job="callboard",instance="bad",queue="docks"}', values: '0+60x20'}
      - {series: 'callboard_tasks_oldest_seconds{job="callboard",instance="good",queue="docks"}', values: '20+0x20'}
    alert_rule_test:
      - alertname: CallboardTasksWaiting
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning, queue: docks}
            exp_annotations: {summary: "A task has waited for over five minutes."}
  - interval: 1m
    input_series:
      - {series: 'callboard_config_last_reload_successful{job="callboard",instance="bad"}', values: '0+0x20'}
      - {series: 'callboard_config_last_reload_successful{job="callboard",instance="good"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardReloadFailed
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "The last reload failed. The log has the errors."}
  - interval: 1m
    input_series:
      - {series: 'callboard_tls_certificate_expiry_timestamp_seconds{job="callboard",instance="bad"}', values: '1100000+0x20'}
      - {series: 'callboard_tls_certificate_expiry_timestamp_seconds{job="callboard",instance="good"}', values: '1300000+0x20'}
    alert_rule_test:
      - alertname: CallboardCertificateExpiring
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "A certificate expires within 14 days."}
  - interval: 1m
    input_series:
      - {series: 'callboard_standby_stands{job="callboard",instance="bad",stands="alone"}', values: '1+0x20'}
      - {series: 'callboard_standby_stands{job="callboard",instance="good",stands="alone"}', values: '0+0x20'}
    alert_rule_test:
      - alertname: CallboardPairNotInSync
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning, stands: alone}
            exp_annotations: {summary: "The pair cannot fail over without a gap."}
  - interval: 1m
    input_series:
      - {series: 'callboard_standby_other_up{job="callboard",instance="bad"}', values: '0+0x20'}
      - {series: 'callboard_standby_other_up{job="callboard",instance="good"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardOtherSideDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "The other side of the pair is unreachable."}
  - interval: 1m
    input_series:
      - {series: 'callboard_standby_witness_up{job="callboard",instance="bad"}', values: '0+0x20'}
      - {series: 'callboard_standby_witness_up{job="callboard",instance="good"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardWitnessDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "The witness does not answer, so the pair cannot fail over."}
  - interval: 1m
    input_series:
      - {series: 'callboard_standby_address_ok{job="callboard",instance="bad"}', values: '0+0x20'}
      - {series: 'callboard_standby_address_ok{job="callboard",instance="good"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardVirtualAddressFailed
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: critical}
            exp_annotations: {summary: "A side cannot hold the virtual address. Run callboard standby status."}
  - interval: 1m
    input_series:
      - {series: 'callboard_store_up{job="callboard",instance="bad"}', values: '0+0x20'}
      - {series: 'callboard_store_up{job="callboard",instance="good"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardStoreDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: critical}
            exp_annotations: {summary: "The NATS store is unavailable."}
  - interval: 1m
    input_series:
      - {series: 'callboard_fleet_up{job="callboard",instance="bad"}', values: '0+0x20'}
      - {series: 'callboard_fleet_up{job="callboard",instance="good"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardFleetDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning}
            exp_annotations: {summary: "The NATS bucket of the pool is unavailable."}
  - interval: 1m
    input_series:
      - {series: 'callboard_rule_blind{job="callboard",instance="bad",rule="clear",robot="r0",cause="silent"}', values: '1+0x20'}
      - {series: 'callboard_rule_limiting{job="callboard",instance="bad",rule="clear",robot="r0"}', values: '1+0x20'}
      - {series: 'callboard_rule_blind{job="callboard",instance="good",rule="clear",robot="r0"}', values: '0+0x20'}
      - {series: 'callboard_rule_limiting{job="callboard",instance="good",rule="clear",robot="r0"}', values: '1+0x20'}
      - {series: 'callboard_rule_blind{job="callboard",instance="good",rule="clear",robot="r1",cause="away"}', values: '1+0x20'}
      - {series: 'callboard_rule_limiting{job="callboard",instance="good",rule="clear",robot="r1"}', values: '1+0x20'}
      - {series: 'callboard_rule_blind{job="callboard",instance="good",rule="bump",robot="r0",cause="no_device"}', values: '1+0x20'}
    alert_rule_test:
      - alertname: CallboardLimitBlind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {job: callboard, instance: bad, severity: warning, rule: clear, robot: r0}
            exp_annotations: {summary: "A rule lacks an input and holds a robot back. Run callboard status."}
