# SPDX-License-Identifier: GPL-2.0-or-later
# Prometheus alert rules for hvcluster. Every active host reports the whole cluster, so the rules aggregate over the hosts.
groups:
  - name: hvcluster
    rules:
      - alert: HvclusterDaemonDown
        expr: hvcluster_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "clusterd on {{ $labels.instance }} does not answer"
          description: "Run 'systemctl status clusterd' there."

      - alert: HvclusterMetricsStale
        expr: max by (instance) (time() - node_textfile_mtime_seconds{file=~"(.*/)?hvcluster.prom"}) > 90
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The metrics of {{ $labels.instance }} are not renewed"
          description: "Run 'systemctl status hvcluster-metrics.timer hvcluster-metrics.service' there."

      - alert: HvclusterClusterSilent
        expr: group by (cluster) (last_over_time(hvcluster_info[1d])) unless group by (cluster) (hvcluster_info)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No host of cluster {{ $labels.cluster }} reports"
          description: "Check the hosts' power and network, and corosync, clusterd and node_exporter on them."

      - alert: HvclusterNoQuorum
        expr: max by (cluster) (hvcluster_quorate) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has no quorum"
          description: "No VM is started or moved. Run 'hvcluster quorum'."

      - alert: HvclusterNodeInactive
        expr: hvcluster_active == 0 and hvcluster_up == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not take part in its cluster"
          description: "'hvcluster status' there says why."

      # A host can be fenced and back between two samples, so the time of its loss counts, too.
      - alert: HvclusterNodeLost
        expr: group by (cluster, node) (hvcluster_node_failed == 1 or time() - (hvcluster_node_last_loss_timestamp_seconds > 0) < 600)
        labels: {severity: critical}
        annotations:
          summary: "Host {{ $labels.node }} of cluster {{ $labels.cluster }} was lost"
          description: "Run 'hvcluster host show {{ $labels.node }}' and 'hvcluster report failover'."

      - alert: HvclusterFencingStuck
        expr: max by (cluster, node) (hvcluster_node_state{state=~"lost|fencing"} and ignoring (state) hvcluster_node_failed == 1) == 1
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Lost host {{ $labels.node }} is not proven off"
          description: "Its VMs cannot start elsewhere. 'hvcluster status' says what is missing."

      - alert: HvclusterHypervisorDown
        expr: max by (cluster, node) (hvcluster_node_hypervisor_failed) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "libvirt on {{ $labels.node }} does not answer"
          description: "Run 'systemctl status libvirtd' there."

      - alert: HvclusterConditionError
        expr: group by (cluster, node, code) (hvcluster_node_condition{severity!="warning"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Host {{ $labels.node }} reports {{ $labels.code }}"
          description: "'hvcluster host show {{ $labels.node }}' has the cause and the remedy."

      - alert: HvclusterConditionWarning
        expr: group by (cluster, node, code) (hvcluster_node_condition{severity="warning"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Host {{ $labels.node }} reports {{ $labels.code }}"
          description: "'hvcluster host show {{ $labels.node }}' has the cause and the remedy."

      - alert: HvclusterLogUnwritable
        expr: max by (cluster, node) (hvcluster_node_log_failed) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Host {{ $labels.node }} cannot write the cluster's log"
          description: "Its disk is full, fails or hangs. Run 'journalctl -u clusterd' there."

      - alert: HvclusterStorageUnusable
        expr: max by (cluster, node) (hvcluster_node_storage_faults) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Host {{ $labels.node }} cannot use storage of VMs"
          description: "Run 'hvcluster storage'."

      - alert: HvclusterStorageNearlyFull
        expr: max by (cluster, storage) (hvcluster_storage_nearly_full) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Storage {{ $labels.storage }} of cluster {{ $labels.cluster }} is nearly full"
          description: "VMs pause when it is full. Run 'hvcluster storage show {{ $labels.storage }}'."

      - alert: HvclusterStorageFillsUp
        expr: >
          min by (cluster, storage) (predict_linear(hvcluster_storage_free_bytes[1h], 4 * 3600)) < 0
          and max by (cluster, storage) (hvcluster_storage_nearly_full) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "Storage {{ $labels.storage }} of cluster {{ $labels.cluster }} will be full within four hours"
          description: "VMs pause when it is full. Run 'hvcluster storage show {{ $labels.storage }}'."

      - alert: HvclusterVMsDown
        expr: max by (cluster) (hvcluster_vms_down) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has VMs down ({{ $value }})"
          description: "Run 'hvcluster status'."

      - alert: HvclusterVMNeedsAttention
        expr: max by (cluster, vm) (hvcluster_vm_attention{state!="migrating"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "VM {{ $labels.vm }} is not in the requested state"
          description: "Run 'hvcluster vm explain {{ $labels.vm }}'."

      - alert: HvclusterQuorumAtRisk
        expr: min by (cluster) (hvcluster_spare_nodes) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} cannot lose another host"
          description: "Run 'hvcluster quorum'."

      - alert: HvclusterQuorumDeviceSilent
        expr: min by (cluster) (hvcluster_quorum_device_voting) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The witness of cluster {{ $labels.cluster }} gives no vote"
          description: "Check corosync-qnetd on the witness, and corosync-qdevice on the hosts."

      - alert: HvclusterNodeCannotBeFenced
        expr: min by (cluster, node) (hvcluster_node_fencing_ready) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Host {{ $labels.node }} cannot be fenced"
          description: "If the host fails, its VMs stay down. Run 'hvcluster fence test {{ $labels.node }}'."

      - alert: HvclusterNoFailoverCapacity
        expr: min by (cluster, node) (hvcluster_node_failover_fits) == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The VMs of {{ $labels.node }} would not fit on the other hosts"
          description: "Run 'hvcluster check'."

      - alert: HvclusterVMsUnprotected
        expr: max by (cluster) (hvcluster_vms_unprotected) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has VMs that would not survive the loss of a host ({{ $value }})"
          description: "'hvcluster vm list' has the reason and the remedy for each."

      - alert: HvclusterNodeQuarantined
        expr: max by (cluster, node) (hvcluster_node_quarantined) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Host {{ $labels.node }} was fenced too often and gets no VMs"
          description: "Find the cause, then run 'hvcluster host release {{ $labels.node }}'."

      - alert: HvclusterDisarmed
        expr: min by (cluster) (hvcluster_armed) == 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} is disarmed"
          description: "Nothing is fenced, started or moved before 'hvcluster arm'."

      - alert: HvclusterRollFailed
        expr: max by (cluster) (hvcluster_roll_failed) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The update of the hosts of cluster {{ $labels.cluster }} has stopped"
          description: "'hvcluster roll status' says why. Then run 'hvcluster roll continue' or 'hvcluster roll cancel'."

      - alert: HvclusterTaskStuck
        expr: max by (cluster) (hvcluster_tasks_stuck) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A VM task in cluster {{ $labels.cluster }} is stuck"
          description: "'hvcluster status' names the step and its error."

      - alert: HvclusterSnapshotsOverdue
        expr: max by (cluster) (hvcluster_snapshot_warnings) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "VMs of cluster {{ $labels.cluster }} have old, many or unmerged snapshots"
          description: "'hvcluster status' names the VMs."

      - alert: HvclusterBackupFailed
        expr: max by (cluster, vm) (hvcluster_vm_backup_failed) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The latest backup of VM {{ $labels.vm }} has failed"
          description: "'hvcluster backups status {{ $labels.vm }}' says why."

      - alert: HvclusterBackupOverdue
        expr: max by (cluster, vm) (hvcluster_vm_backup_overdue) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "VM {{ $labels.vm }} lacks a backup that its job should have made"
          description: "Run 'hvcluster backups status {{ $labels.vm }}'."

      - alert: HvclusterBackupDamaged
        expr: max by (cluster, vm) (hvcluster_vm_backup_damaged_points) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "VM {{ $labels.vm }} has damaged backups ({{ $value }})"
          description: "Check the target's disks, then run 'hvcluster vm backup {{ $labels.vm }}' and 'hvcluster backups list {{ $labels.vm }}'."

      - alert: HvclusterBackupTestBootFailed
        expr: max by (cluster, vm) (hvcluster_vm_backup_test_failed) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The test boot of a backup of VM {{ $labels.vm }} has failed"
          description: "'hvcluster backups status {{ $labels.vm }}' says why."

      - alert: HvclusterBackupCopyFailed
        expr: max by (cluster, vm) (hvcluster_vm_backup_copy_failed) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backups of VM {{ $labels.vm }} could not be copied to a second target"
          description: "'hvcluster backups status {{ $labels.vm }}' says why."

      - alert: HvclusterBackupCopyOverdue
        expr: max by (cluster, vm) (hvcluster_vm_backup_copy_overdue) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "VM {{ $labels.vm }} lacks a second copy that its job should have made"
          description: "Run 'hvcluster backups status {{ $labels.vm }}'."

      - alert: HvclusterConfigurationNotStored
        expr: max by (cluster) (hvcluster_backup_configurations_failed) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The configuration of cluster {{ $labels.cluster }} could not be stored on a backup target"
          description: "'hvcluster backups target list' says why."

      - alert: HvclusterBackupTargetNearlyFull
        expr: max by (cluster, target) (hvcluster_backup_target_nearly_full) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Backup target {{ $labels.target }} of cluster {{ $labels.cluster }} is nearly full"
          description: "See 'hvcluster backups usage' and 'hvcluster backups prune'."

      - alert: HvclusterBackupJobWithoutDate
        expr: max by (cluster) (hvcluster_backup_jobs_without_date) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has backup jobs that never run again ({{ $value }})"
          description: "'hvcluster backups job list' says why they have no next date."

      - alert: HvclusterBackupJobPaused
        expr: max by (cluster) (hvcluster_backup_jobs_paused) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has backup jobs that are paused ({{ $value }})"
          description: "'hvcluster backups job list' names them, and 'hvcluster backups job resume' ends the pause."

      - alert: HvclusterVMsWithoutBackupJob
        expr: max by (cluster) (hvcluster_backup_vms_uncovered) > 0
        for: 60m
        labels: {severity: info}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has VMs that no backup job covers ({{ $value }})"
          description: "'hvcluster backups status' names them."

      - alert: HvclusterSiteUnreachable
        expr: max by (cluster) (hvcluster_sites_unreachable) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.cluster }} cannot reach a site that it is paired with"
          description: "'hvcluster site list' says why."

      - alert: HvclusterReplicaBehind
        expr: max by (cluster, vm) (hvcluster_vm_replica_late) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The replica of VM {{ $labels.vm }} is far behind"
          description: "'hvcluster replica list {{ $labels.vm }}' says why."

      - alert: HvclusterReplicaDamaged
        expr: max by (cluster, vm) (hvcluster_vm_replica_damaged) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The replica of VM {{ $labels.vm }} is damaged"
          description: "'hvcluster replica list {{ $labels.vm }}' says why."

      - alert: HvclusterReplicaNeedsAdministrator
        expr: max by (cluster, state) (hvcluster_replica_vms{state=~"decide|waiting|refused|ended"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has replicated VMs in the state {{ $labels.state }} ({{ $value }})"
          description: "'hvcluster replica list' names them, and the next command."

      - alert: HvclusterReplicaPaused
        expr: max by (cluster) (hvcluster_replica_vms{state="paused"}) > 0
        for: 60m
        labels: {severity: info}
        annotations:
          summary: "Cluster {{ $labels.cluster }} has VMs whose replication is paused ({{ $value }})"
          description: "'hvcluster replica list' names them."

      - alert: HvclusterCertificateExpires
        expr: min by (cluster, instance) (hvcluster_certificate_expiry_timestamp_seconds) - time() < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 30 days"
          description: "Run 'hvcluster pki show' there."

      - alert: HvclusterAlertProgramFails
        expr: max by (cluster, program) (hvcluster_alert_program_failed) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Alert program {{ $labels.program }} fails"
          description: "Run 'hvcluster alert list', and 'hvcluster alert test' after the repair."
