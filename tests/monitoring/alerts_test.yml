# SPDX-License-Identifier: GPL-2.0-or-later
# For `promtool test rules`. Each fault begins in minute 10: its alert is silent a minute before its time, and then fires.
rule_files: [../../monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: DaemonDown
    interval: 1m
    input_series:
      - {series: 'hvcluster_up{instance="host1"}', values: 1x9 0x70}
    alert_rule_test:
      - {alertname: HvclusterDaemonDown, eval_time: 10m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterDaemonDown", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="host1", severity="critical"}', value: 1}]

  - name: MetricsStale
    interval: 1m
    input_series:
      - series: 'node_textfile_mtime_seconds{instance="host1", file="/var/lib/prometheus/node-exporter/hvcluster.prom"}'
        values: 0+60x8 480x70
    alert_rule_test:
      - {alertname: HvclusterMetricsStale, eval_time: 10m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterMetricsStale", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="host1", severity="warning"}', value: 1}]

  - name: ClusterSilent
    interval: 1m
    input_series:
      - {series: 'hvcluster_info{cluster="lab", node="host1"}', values: 1x2 stale}
      - {series: 'hvcluster_info{cluster="lab", node="host2"}', values: 1x9 stale}
    alert_rule_test:
      - {alertname: HvclusterClusterSilent, eval_time: 11m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterClusterSilent", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{cluster="lab", severity="critical"}', value: 1}]

  - name: NoQuorum
    interval: 1m
    input_series:
      - {series: 'hvcluster_quorate{cluster="lab", instance="host2"}', values: 0x80}
      - {series: 'hvcluster_quorate{cluster="lab", instance="host1"}', values: 1x9 0x70}
    alert_rule_test:
      - {alertname: HvclusterNoQuorum, eval_time: 10m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterNoQuorum", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{cluster="lab", severity="critical"}', value: 1}]

  - name: NodeInactive
    interval: 1m
    input_series:
      - {series: 'hvcluster_active{instance="host1"}', values: 0x80}
      - {series: 'hvcluster_up{instance="host1"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterNodeInactive, eval_time: 11m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterNodeInactive", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="host1", severity="warning"}', value: 1}]

  - name: NodeLost
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_failed{cluster="lab", node="host3"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterNodeLost, eval_time: 9m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterNodeLost", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="critical"}', value: 1}]

  - name: FencingStuck
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_failed{cluster="lab", node="host3"}', values: 0x9 1x70}
      - {series: 'hvcluster_node_state{cluster="lab", node="host3", state="lost"}', values: 1x10 0 1 0}
      - {series: 'hvcluster_node_state{cluster="lab", node="host3", state="fencing"}', values: 0x10 1 0 1}
    alert_rule_test:
      - {alertname: HvclusterFencingStuck, eval_time: 12m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterFencingStuck", alertstate="firing"})
        eval_time: 13m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="critical"}', value: 1}]

  - name: HypervisorDown
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_hypervisor_failed{cluster="lab", node="host3"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterHypervisorDown, eval_time: 11m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterHypervisorDown", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="critical"}', value: 1}]

  - name: ConditionError
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_condition{cluster="lab", node="host3", code="watchdog-unsafe", severity="error"}', values: _x10 1x70}
      - {series: 'hvcluster_node_condition{cluster="lab", node="host3", code="balloon-missing", severity="warning"}', values: _x10 1x70}
    alert_rule_test:
      - {alertname: HvclusterConditionError, eval_time: 10m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterConditionError", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{cluster="lab", node="host3", code="watchdog-unsafe", severity="critical"}', value: 1}]

  - name: ConditionWarning
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_condition{cluster="lab", node="host3", code="watchdog-unsafe", severity="error"}', values: _x10 1x70}
      - {series: 'hvcluster_node_condition{cluster="lab", node="host3", code="balloon-missing", severity="warning"}', values: _x10 1x70}
    alert_rule_test:
      - {alertname: HvclusterConditionWarning, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterConditionWarning", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", node="host3", code="balloon-missing", severity="warning"}', value: 1}]

  - name: LogUnwritable
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_log_failed{cluster="lab", node="host3"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterLogUnwritable, eval_time: 10m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterLogUnwritable", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="critical"}', value: 1}]

  - name: StorageUnusable
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_storage_faults{cluster="lab", node="host3"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterStorageUnusable, eval_time: 10m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterStorageUnusable", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="critical"}', value: 1}]

  - name: StorageNearlyFull
    interval: 1m
    input_series:
      - {series: 'hvcluster_storage_nearly_full{cluster="lab", storage="nas"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterStorageNearlyFull, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterStorageNearlyFull", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", storage="nas", severity="warning"}', value: 1}]

  - name: StorageFillsUp
    interval: 1m
    input_series:
      - {series: 'hvcluster_storage_nearly_full{cluster="lab", storage="nas"}', values: 0x9 1x70}
      - {series: 'hvcluster_storage_free_bytes{cluster="lab", storage="nas"}', values: 1000-10x80}
      - {series: 'hvcluster_storage_nearly_full{cluster="lab", storage="steady"}', values: 1x80}
      - {series: 'hvcluster_storage_free_bytes{cluster="lab", storage="steady"}', values: 1000-1x80}
    alert_rule_test:
      - {alertname: HvclusterStorageFillsUp, eval_time: 19m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterStorageFillsUp", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{cluster="lab", storage="nas", severity="critical"}', value: 1}]

  - name: VMsDown
    interval: 1m
    input_series:
      - {series: 'hvcluster_vms_down{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterVMsDown, eval_time: 11m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterVMsDown", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{cluster="lab", severity="critical"}', value: 1}]

  - name: VMNeedsAttention
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_attention{cluster="lab", vm="db1", state="migrating"}', values: 1x80}
      - {series: 'hvcluster_vm_attention{cluster="lab", vm="web1", state="starting"}', values: _x10 1 1 stale}
      - {series: 'hvcluster_vm_attention{cluster="lab", vm="web1", state="failed"}', values: _x12 1x60}
    alert_rule_test:
      - {alertname: HvclusterVMNeedsAttention, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterVMNeedsAttention", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", vm="web1", severity="warning"}', value: 1}]

  - name: QuorumAtRisk
    interval: 1m
    input_series:
      - {series: 'hvcluster_spare_nodes{cluster="lab"}', values: 1x9 0x70}
    alert_rule_test:
      - {alertname: HvclusterQuorumAtRisk, eval_time: 24m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterQuorumAtRisk", alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: QuorumDeviceSilent
    interval: 1m
    input_series:
      - {series: 'hvcluster_quorum_device_voting{cluster="lab"}', values: 1x9 0x70}
    alert_rule_test:
      - {alertname: HvclusterQuorumDeviceSilent, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterQuorumDeviceSilent", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: NodeCannotBeFenced
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_fencing_ready{cluster="lab", node="host3"}', values: 1x9 0x70}
    alert_rule_test:
      - {alertname: HvclusterNodeCannotBeFenced, eval_time: 24m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterNodeCannotBeFenced", alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="warning"}', value: 1}]

  - name: NoFailoverCapacity
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_failover_fits{cluster="lab", node="host3"}', values: 1x9 0x70}
    alert_rule_test:
      - {alertname: HvclusterNoFailoverCapacity, eval_time: 39m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterNoFailoverCapacity", alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="warning"}', value: 1}]

  - name: VMsUnprotected
    interval: 1m
    input_series:
      - {series: 'hvcluster_vms_unprotected{cluster="lab"}', values: 0x9 2x70}
    alert_rule_test:
      - {alertname: HvclusterVMsUnprotected, eval_time: 24m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterVMsUnprotected", alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: NodeQuarantined
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_quarantined{cluster="lab", node="host3"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterNodeQuarantined, eval_time: 10m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterNodeQuarantined", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{cluster="lab", node="host3", severity="warning"}', value: 1}]

  - name: Disarmed
    interval: 1m
    input_series:
      - {series: 'hvcluster_armed{cluster="lab"}', values: 1x9 0x70}
    alert_rule_test:
      - {alertname: HvclusterDisarmed, eval_time: 69m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterDisarmed", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: RollFailed
    interval: 1m
    input_series:
      - {series: 'hvcluster_roll_failed{cluster="lab", instance="host1"}', values: 0x9 1x20 0x10}
      - {series: 'hvcluster_roll_failed{cluster="lab", instance="host2"}', values: 0x9 1x20 0x10}
    alert_rule_test:
      - {alertname: HvclusterRollFailed, eval_time: 14m, exp_alerts: []}
      - {alertname: HvclusterRollFailed, eval_time: 31m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterRollFailed", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: TaskStuck
    interval: 1m
    input_series:
      - {series: 'hvcluster_tasks_stuck{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterTaskStuck, eval_time: 19m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterTaskStuck", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: SnapshotsOverdue
    interval: 1m
    input_series:
      - {series: 'hvcluster_snapshot_warnings{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterSnapshotsOverdue, eval_time: 69m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterSnapshotsOverdue", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: BackupFailed
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_backup_failed{cluster="lab", vm="web1"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupFailed, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupFailed", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", vm="web1", severity="warning"}', value: 1}]

  - name: BackupOverdue
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_backup_overdue{cluster="lab", vm="web1"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupOverdue, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupOverdue", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", vm="web1", severity="critical"}', value: 1}]

  - name: BackupDamaged
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_backup_damaged_points{cluster="lab", vm="web1"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupDamaged, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupDamaged", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", vm="web1", severity="warning"}', value: 1}]

  - name: BackupTestBootFailed
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_backup_test_failed{cluster="lab", vm="web1"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupTestBootFailed, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupTestBootFailed", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", vm="web1", severity="warning"}', value: 1}]

  - name: BackupCopyFailed
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_backup_copy_failed{cluster="lab", vm="web1"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupCopyFailed, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupCopyFailed", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", vm="web1", severity="warning"}', value: 1}]

  - name: BackupCopyOverdue
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_backup_copy_overdue{cluster="lab", vm="web1"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupCopyOverdue, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupCopyOverdue", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", vm="web1", severity="warning"}', value: 1}]

  - name: ConfigurationNotStored
    interval: 1m
    input_series:
      - {series: 'hvcluster_backup_configurations_failed{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterConfigurationNotStored, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterConfigurationNotStored", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: BackupTargetNearlyFull
    interval: 1m
    input_series:
      - {series: 'hvcluster_backup_target_nearly_full{cluster="lab", target="nas"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupTargetNearlyFull, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupTargetNearlyFull", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="warning", target="nas"}', value: 1}]

  - name: BackupJobWithoutDate
    interval: 1m
    input_series:
      - {series: 'hvcluster_backup_jobs_without_date{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupJobWithoutDate, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupJobWithoutDate", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="critical"}', value: 1}]

  - name: BackupJobPaused
    interval: 1m
    input_series:
      - {series: 'hvcluster_backup_jobs_paused{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterBackupJobPaused, eval_time: 69m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterBackupJobPaused", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: VMsWithoutBackupJob
    interval: 1m
    input_series:
      - {series: 'hvcluster_backup_vms_uncovered{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterVMsWithoutBackupJob, eval_time: 69m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterVMsWithoutBackupJob", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{cluster="lab", severity="info"}', value: 1}]

  - name: SiteUnreachable
    interval: 1m
    input_series:
      - {series: 'hvcluster_sites_unreachable{cluster="lab"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterSiteUnreachable, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterSiteUnreachable", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="warning"}', value: 1}]

  - name: ReplicaBehind
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_replica_late{cluster="lab", vm="web", site="b"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterReplicaBehind, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterReplicaBehind", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="critical", vm="web"}', value: 1}]

  - name: ReplicaDamaged
    interval: 1m
    input_series:
      - {series: 'hvcluster_vm_replica_damaged{cluster="lab", vm="web", site="b"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterReplicaDamaged, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterReplicaDamaged", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="critical", vm="web"}', value: 1}]

  - name: ReplicaNeedsAdministrator
    interval: 1m
    input_series:
      - {series: 'hvcluster_replica_vms{cluster="lab", state="decide"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterReplicaNeedsAdministrator, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterReplicaNeedsAdministrator", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", severity="critical", state="decide"}', value: 1}]

  - name: ReplicaPaused
    interval: 1m
    input_series:
      - {series: 'hvcluster_replica_vms{cluster="lab", state="paused"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterReplicaPaused, eval_time: 69m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterReplicaPaused", alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{cluster="lab", severity="info"}', value: 1}]

  - name: CertificateExpires
    interval: 1m
    input_series:
      - {series: 'hvcluster_certificate_expiry_timestamp_seconds{cluster="lab", instance="host1", use="CA"}', values: 2592570x80}
    alert_rule_test:
      - {alertname: HvclusterCertificateExpires, eval_time: 14m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterCertificateExpires", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{cluster="lab", instance="host1", severity="warning"}', value: 1}]

  - name: AlertProgramFails
    interval: 1m
    input_series:
      - {series: 'hvcluster_alert_program_failed{cluster="lab", program="mail"}', values: 0x9 1x70}
    alert_rule_test:
      - {alertname: HvclusterAlertProgramFails, eval_time: 24m, exp_alerts: []}
    promql_expr_test:
      - expr: sum without (alertname, alertstate) (ALERTS{alertname="HvclusterAlertProgramFails", alertstate="firing"})
        eval_time: 25m
        exp_samples: [{labels: '{cluster="lab", program="mail", severity="warning"}', value: 1}]

  - name: a host that is fenced and back between two samples raises one alert, for ten minutes
    interval: 1m
    input_series:
      - {series: 'hvcluster_node_failed{cluster="lab", node="host3", instance="host1"}', values: 0x30}
      - {series: 'hvcluster_node_last_loss_timestamp_seconds{cluster="lab", node="host3", instance="host1"}', values: 0x9 550x20}
      - {series: 'hvcluster_node_last_loss_timestamp_seconds{cluster="lab", node="host3", instance="host2"}', values: 0x9 551x20}
    alert_rule_test:
      - {alertname: HvclusterNodeLost, eval_time: 9m, exp_alerts: []}
      - alertname: HvclusterNodeLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: {cluster: lab, node: host3, severity: critical}
            exp_annotations:
              summary: Host host3 of cluster lab was lost
              description: Run 'hvcluster host show host3' and 'hvcluster report failover'.
      - {alertname: HvclusterNodeLost, eval_time: 20m, exp_alerts: []}
