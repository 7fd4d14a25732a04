/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * command_list.h - the requests of administrators: one row for each body of Command
 * (proto/log.proto).
 *
 * PURE. The switches over commands are made of these rows: the compiler names a body without one.
 *
 *   BODY, member, Type   as protobuf-c calls them; the handler is admin_<member>() (admin_*.c)
 *   valid     is it well-formed? (event.c) Names of what must exist are only bounded there: a wrong
 *             one is an answer, not a broken event
 *   prepare   what the host that was asked does before it proposes it (clusterd/requests/command.c)
 *   gate      until that is open nobody may say it (level.h); GATE_NONE: it always was there
 *   acts      a disarmed cluster refuses it, as it would begin something at once (from `cmd`)
 *   helps     it helps to lift a barrier and is taken behind one (from `c`, `cmd`)
 *   effects   what it does to a VM (controller/conflicts.h). ON(field, EFFECT): the field names the VM.
 *             BY(field, function): its arguments decide. AS_TASK: its kind does. PER_VM: its work judges
 *             each VM when it reaches it. NO_VM: it touches no existing VM
 */
#ifndef HV_RESOURCE_STATE_COMMAND_LIST_H
#define HV_RESOURCE_STATE_COMMAND_LIST_H

/* clang-format off */
#define COMMAND_LIST(X) \
	/*BODY            member          Type           valid               prepare                gate                 acts   helps  effects */ \
	X(VM_ADD,         vm_add,         VmAdd,         vm_add_valid,       prepare_vm_add,        GATE_NONE,           false, false, NO_VM) \
	X(VM_REMOVE,      vm_remove,      VmRemove,      any_valid,          prepare_nothing,       GATE_NONE,           cmd->vm_remove->stop_first, false, ON(name, REMOVE)) \
	X(VM_START,       vm_start,       VmStart,       any_valid,          prepare_vm_start,      GATE_NONE,           false, false, BY(name, of_start)) \
	X(VM_STOP,        vm_stop,        VmStop,        vm_stop_valid,      prepare_vm_stop,       GATE_NONE,           false, false, ON(name, STOP)) \
	X(VM_MIGRATE,     vm_migrate,     VmMigrate,     any_valid,          prepare_vm_migrate,    GATE_NONE,           true,  false, ON(name, MIGRATE)) \
	X(VM_PAUSE,       vm_pause,       VmPause,       any_valid,          prepare_nothing,       GATE_NONE,           true,  false, ON(name, CONTROL)) \
	X(VM_RESUME,      vm_resume,      VmResume,      any_valid,          prepare_nothing,       GATE_NONE,           true,  false, ON(name, CONTROL)) \
	X(VM_RESET,       vm_reset,       VmReset,       any_valid,          prepare_nothing,       GATE_NONE,           true,  false, ON(name, CONTROL)) \
	X(VM_REBOOT,      vm_reboot,      VmReboot,      any_valid,          prepare_vm_reboot,     GATE_VM_REBOOT,      true,  false, ON(name, CONTROL)) \
	X(VM_RESTART,     vm_restart,     VmRestart,     vm_restart_valid,   prepare_vm_restart,    GATE_VM_RESTART,     true,  false, ON(name, CONTROL)) \
	X(VM_OVERLAY,     vm_overlay,     VmOverlay,     vm_overlay_valid,   prepare_vm_overlay,    GATE_VM_OVERLAY,     false, false, ON(name, CHOOSE_DISKS)) \
	X(VM_SAVE,        vm_save,        VmSave,        any_valid,          prepare_vm_save,       GATE_VM_SAVE,        true,  false, ON(name, SAVE)) \
	X(VM_TASK,        vm_task,        VmTask,        vm_task_valid,      prepare_vm_task,       GATE_VM_TASK,        true,  false, AS_TASK) \
	X(VM_SET,         vm_set,         VmSet,         vm_set_valid,       prepare_vm_set,        GATE_NONE,           false, false, BY(name, of_set)) \
	X(VM_LOCK,        vm_lock,        VmLock,        vm_lock_valid,      prepare_nothing,       GATE_NONE,           false, false, BY(name, of_lock)) \
	X(GUEST_ACCESS,   guest_access,   GuestAccess,   guest_access_valid, prepare_nothing,       GATE_GUEST_ACCESS,   false, false, NO_VM) \
	X(RULE_ADD,       rule_add,       RuleAdd,       rule_add_valid,     prepare_rule_add,      GATE_NONE,           false, false, NO_VM) \
	X(BALANCE,        balance,        Balance,       any_valid,          prepare_nothing,       GATE_LOAD,           true,  false, PER_VM) \
	X(BALANCE_STEP,   balance_step,   BalanceStep,   step_of_balance_valid, prepare_refused,    GATE_LOAD,           true,  false, PER_VM) \
	X(RULE_REMOVE,    rule_remove,    RuleRemove,    any_valid,          prepare_nothing,       GATE_NONE,           false, false, NO_VM) \
	X(STORAGE_ADD,    storage_add,    StorageAdd,    any_valid,          prepare_storage_add,   GATE_STORAGES,       false, false, NO_VM) \
	X(STORAGE_REMOVE, storage_remove, StorageRemove, any_valid,          prepare_nothing,       GATE_STORAGES,       false, false, NO_VM) \
	X(ARRAY_ADD,      array_add,      ArrayAdd,      any_valid,          prepare_nothing,       GATE_ARRAYS,         false, false, NO_VM) \
	X(ARRAY_REMOVE,   array_remove,   ArrayRemove,   any_valid,          prepare_nothing,       GATE_ARRAYS,         false, false, NO_VM) \
	X(PATHS_RECOUNT,  paths_recount,  PathsRecount,  any_valid,          prepare_nothing,       GATE_ARRAYS,         false, false, NO_VM) \
	X(STORAGE_DRAIN,  storage_drain,  StorageDrain,  storage_drain_valid, prepare_storage_drain, GATE_STORAGE_DRAIN, true,  false, PER_VM) \
	X(STORAGE_DRAIN_STEP, storage_drain_step, StorageDrainStep, storage_drain_step_valid, prepare_refused, GATE_STORAGE_DRAIN, true, false, PER_VM) \
	X(TRASH_NOTE,     trash_note,     TrashNote,     trash_note_valid,   prepare_nothing,       GATE_TRASH,          false, false, NO_VM) \
	X(IMAGE_CHANGE,   image_change,   ImageChange,   image_change_valid, prepare_nothing,       GATE_IMAGES,         false, false, NO_VM) \
	X(NETWORK_ADD,    network_add,    NetworkAdd,    any_valid,          prepare_network_add,   GATE_NETWORKS,       false, false, NO_VM) \
	X(NETWORK_REMOVE, network_remove, NetworkRemove, any_valid,          prepare_network_remove, GATE_NETWORKS,      false, false, NO_VM) \
	X(DEVICE_ADD,     device_add,     DeviceAdd,     any_valid,          prepare_device_add,    GATE_STOCK,          false, false, NO_VM) \
	X(DEVICE_REMOVE,  device_remove,  DeviceRemove,  any_valid,          prepare_nothing,       GATE_STOCK,          false, false, NO_VM) \
	X(PROJECT_SET,    project_set,    ProjectSet,    any_valid,          prepare_nothing,       GATE_PROJECTS,       false, false, NO_VM) \
	X(PROJECT_REMOVE, project_remove, ProjectRemove, any_valid,          prepare_nothing,       GATE_PROJECTS,       false, false, NO_VM) \
	X(PROJECT_ASSIGN, project_assign, ProjectAssign, any_valid,          prepare_nothing,       GATE_PROJECTS,       false, false, PER_VM) \
	X(FIREWALL_SET,   firewall_set,   FirewallSet,   any_valid,          prepare_firewall_set,  GATE_FIREWALL,       false, false, PER_VM) \
	X(FIREWALL_REMOVE, firewall_remove, FirewallRemove, any_valid,       prepare_nothing,        GATE_FIREWALL,     false, false, PER_VM) \
	X(NIC_GUARD,      nic_guard,      NicGuard,      any_valid,          prepare_nic_guard,     GATE_FIREWALL,       false, false, PER_VM) \
	X(BACKUP_TARGET_ADD, backup_target_add, BackupTargetAdd, any_valid,  prepare_nothing,       GATE_BACKUP,         false, false, NO_VM) \
	X(BACKUP_TARGET_REMOVE, backup_target_remove, BackupTargetRemove, any_valid, prepare_nothing, GATE_BACKUP,       false, false, NO_VM) \
	X(BACKUP_PASSWORD, backup_password, BackupPassword, any_valid,       prepare_nothing,       GATE_BACKUP_PASSWORD, false, false, NO_VM) \
	X(BACKUP_JOB_ADD, backup_job_add, BackupJobAdd,  any_valid,          prepare_backup_job,    GATE_BACKUP,         false, false, NO_VM) \
	X(BACKUP_JOB_SET, backup_job_set, BackupJobSet,  any_valid,          prepare_backup_job_set, GATE_BACKUP_JOBS,   false, false, NO_VM) \
	X(BACKUP_JOB_REMOVE, backup_job_remove, BackupJobRemove, any_valid,  prepare_nothing,       GATE_BACKUP,         false, false, NO_VM) \
	X(BACKUP_JOB_RUN, backup_job_run, BackupJobRun,  any_valid,          prepare_nothing,       GATE_BACKUP,         true,  false, PER_VM) \
	X(VM_BACKUP,      vm_backup,      VmBackup,      any_valid,          prepare_vm_backup,     GATE_BACKUP,         true,  false, ON(name, BACK_UP)) \
	X(BACKUP_UPKEEP,  backup_upkeep,  BackupUpkeep,  any_valid,          prepare_nothing,       GATE_BACKUP,         true,  false, PER_VM) \
	X(BACKUP_RESTORE, backup_restore, BackupRestore, backup_restore_valid, prepare_nothing,     GATE_RESTORE_LIST,   cmd->backup_restore->n_items > 0, false, PER_VM) \
	X(RESTORE_STEP,   restore_step,   RestoreStep,   restore_step_valid, prepare_refused,       GATE_RESTORE_LIST,   true,  false, PER_VM) \
	X(SITE_TOKEN_ADD, site_token_add, SiteTokenAdd,  site_token_add_valid, prepare_nothing,       GATE_REPLICA,        false, false, NO_VM) \
	X(SITE_ADD,       site_add,       SiteAdd,       site_add_valid,     prepare_site_add,      GATE_REPLICA,        false, false, NO_VM) \
	X(SITE_SET,       site_set,       SiteSet,       site_set_valid,     prepare_nothing,       GATE_REPLICA,        false, false, NO_VM) \
	X(SITE_REMOVE,    site_remove,    SiteRemove,    any_valid,          prepare_site_remove,   GATE_REPLICA,        false, false, NO_VM) \
	X(REPLICA_ADD,    replica_add,    ReplicaAdd,    replica_add_valid,  prepare_replica_add,   GATE_REPLICA,        false, false, BY(vm, of_replica_add)) \
	X(REPLICA_SET,    replica_set,    ReplicaSet,    any_valid,          prepare_replica_set,   GATE_REPLICA,        false, false, PER_VM) \
	X(REPLICA_REMOVE, replica_remove, ReplicaRemove, any_valid,          prepare_replica_remove, GATE_REPLICA,        false, false, PER_VM) \
	X(REPLICA_SWITCH, replica_switch, ReplicaSwitch, replica_switch_valid, prepare_replica_switch, GATE_REPLICA,        true,  false, PER_VM) \
	X(REPLICA_RESTORE, replica_restore, ReplicaRestore, replica_restore_valid, prepare_replica_restore, GATE_REPLICA_RESTORE, true, false, PER_VM) \
	X(REPLICA_ACCEPT, replica_accept, ReplicaAccept, replica_accept_valid, prepare_refused,       GATE_REPLICA,        false, false, PER_VM) \
	X(NODE_DRAIN,     node_drain,     NodeDrain,     any_valid,          prepare_nothing,       GATE_NONE,           false, false, PER_VM) \
	X(NODE_RESUME,    node_resume,    NodeResume,    any_valid,          prepare_node_resume,   GATE_NONE,           false, false, PER_VM) \
	X(NODE_SHUTDOWN,  node_shutdown,  NodeShutdown,  any_valid,          prepare_nothing,       GATE_NONE,           false, false, PER_VM) \
	X(NODE_POWER_ON,  node_power_on,  NodePowerOn,   any_valid,          prepare_nothing,       GATE_POWER_ON,       true,  false, NO_VM) \
	X(NODE_FENCE,     node_fence,     NodeFence,     any_valid,          prepare_node_fence,    GATE_NONE,           true,  is_lost(c, cmd->node_fence->node), NO_VM) \
	X(NODE_RELEASE,   node_release,   NodeRelease,   any_valid,          prepare_nothing,       GATE_NONE,           false, false, NO_VM) \
	X(FENCE_ADD,      fence_add,      FenceAdd,      fence_add_valid,    prepare_fence_add,     GATE_NONE,           false, false, NO_VM) \
	X(FENCE_REMOVE,   fence_remove,   FenceRemove,   any_valid,          prepare_nothing,       GATE_NONE,           false, false, NO_VM) \
	X(FENCE_LEVEL,    fence_level,    FenceLevel,    fence_level_valid,  prepare_nothing,       GATE_NONE,           false, false, NO_VM) \
	X(FENCE_TEST,     fence_test,     FenceTest,     any_valid,          prepare_nothing,       GATE_NONE,           true,  false, NO_VM) \
	X(FENCE_CONFIRM,  fence_confirm,  FenceConfirm,  any_valid,          prepare_fence_confirm, GATE_NONE,           false, true, NO_VM) \
	X(OP_CANCEL,      op_cancel,      OpCancel,      any_valid,          prepare_nothing,       GATE_NONE,           false, false, PER_VM) \
	X(ALERT_TEST,     alert_test,     AlertTest,     any_valid,          prepare_nothing,       GATE_ALERTS,         false, false, NO_VM) \
	X(ALERT_ADD,      alert_add,      AlertAdd,      any_valid,          prepare_nothing,       GATE_ALERT_RECEIVERS, false, false, NO_VM) \
	X(ALERT_REMOVE,   alert_remove,   AlertRemove,   any_valid,          prepare_nothing,       GATE_ALERT_RECEIVERS, false, false, NO_VM) \
	X(FAILOVER_ACKNOWLEDGE, failover_acknowledge, FailoverAcknowledge, any_valid, prepare_nothing, GATE_ACKNOWLEDGE, false, false, NO_VM) \
	X(GRANT_SET,      grant_set,      GrantSet,      any_valid,          prepare_nothing,       GATE_PROJECTS,       false, false, NO_VM) \
	X(ACCESS_TOKEN_ADD, access_token_add, AccessTokenAdd, any_valid,     prepare_access_token,  GATE_API,            false, false, NO_VM) \
	X(ACCESS_TOKEN_SET, access_token_set, AccessTokenSet, any_valid,     prepare_nothing,       GATE_TOKEN_SET,      false, false, NO_VM) \
	X(ACCESS_TOKEN_REMOVE, access_token_remove, AccessTokenRemove, any_valid, prepare_nothing,  GATE_API,            false, false, NO_VM) \
	X(ACCESS_PROVIDER_SET, access_provider_set, AccessProviderSet, any_valid, prepare_nothing, GATE_LOGINS, false, false, NO_VM) \
	X(ACCESS_PROVIDER_REMOVE, access_provider_remove, AccessProviderRemove, any_valid, prepare_nothing, GATE_LOGINS, false, false, NO_VM) \
	X(ACCESS_LOGIN_ADD, access_login_add, AccessLoginAdd, any_valid, prepare_login_add, GATE_LOGINS, false, false, NO_VM) \
	X(ACCESS_LOGIN_REMOVE, access_login_remove, AccessLoginRemove, any_valid, prepare_nothing, GATE_LOGINS, false, false, NO_VM) \
	X(ACCESS_USER_ADD, access_user_add, AccessUserAdd, any_valid, prepare_nothing, GATE_PASSWORDS, false, false, NO_VM) \
	X(ACCESS_USER_SET, access_user_set, AccessUserSet, any_valid, prepare_nothing, GATE_PASSWORDS, false, false, NO_VM) \
	X(ACCESS_USER_REMOVE, access_user_remove, AccessUserRemove, any_valid, prepare_nothing, GATE_PASSWORDS, false, false, NO_VM) \
	X(ACCESS_DIRECTORY_SET, access_directory_set, AccessDirectorySet, any_valid, prepare_directory_set, GATE_PASSWORDS, false, false, NO_VM) \
	X(ACCESS_DIRECTORY_REMOVE, access_directory_remove, AccessDirectoryRemove, any_valid, prepare_nothing, GATE_PASSWORDS, false, false, NO_VM) \
	X(ACCESS_FACTOR_SET, access_factor_set, AccessFactorSet, any_valid, prepare_nothing, GATE_FACTORS, false, false, NO_VM) \
	X(API_SET,        api_set,        ApiSet,        any_valid,          prepare_api_set,       GATE_API,            false, false, NO_VM) \
	X(BOOT_CERTIFICATE_ADD, boot_certificate_add, BootCertificateAdd, any_valid, prepare_nothing, GATE_SECURE_BOOT, false, false, NO_VM) \
	X(BOOT_CERTIFICATE_REMOVE, boot_certificate_remove, BootCertificateRemove, any_valid, prepare_nothing, GATE_SECURE_BOOT, false, false, NO_VM) \
	X(PROXY_SET, proxy_set, ProxySet, any_valid, prepare_nothing, GATE_PROXY, false, false, NO_VM) \
	X(PROXY_REMOVE, proxy_remove, ProxyRemove, any_valid, prepare_nothing, GATE_PROXY, false, false, NO_VM) \
	X(SETTING_SET,    setting_set,    SettingSet,    setting_set_valid,  prepare_setting_set,   GATE_NONE,           false, false, NO_VM) \
	X(ROLL,           roll,           Roll,          roll_valid,         prepare_roll,          GATE_ROLL,           true,  false, PER_VM) \
	X(ROLL_CONTINUE,  roll_continue,  RollContinue,  roll_continue_valid, prepare_nothing,      GATE_ROLL,           true,  false, PER_VM) \
	X(DRILL,          drill,          Drill,         drill_valid,        prepare_drill,         GATE_DRILL,          true,  false, PER_VM) \
	X(ROLL_CANCEL,    roll_cancel,    RollCancel,    any_valid,          prepare_nothing,       GATE_ROLL,           false, false, NO_VM) \
	X(ARM,            arm,            Arm,           any_valid,          prepare_arm,           GATE_NONE,           false, !cmd->arm->disarm && gate_open(c, GATE_ARM_AT_BARRIER), NO_VM) \
	X(SITE_SHUTDOWN,  site_shutdown,  SiteShutdown,  any_valid,          prepare_site_shutdown, GATE_SITE,           false, false, PER_VM) \
	X(SITE_STARTUP,   site_startup,   SiteStartup,   any_valid,          prepare_site_startup,  GATE_SITE,           false, false, PER_VM) \
	X(UPGRADE_FINISH, upgrade_finish, UpgradeFinish, any_valid,          prepare_upgrade_finish, GATE_UPGRADE_FINISH, false, false, NO_VM) \
	X(QUORUM_FORCE,   quorum_force,   QuorumForce,   quorum_force_valid, prepare_refused,       GATE_NONE,           false, true, NO_VM) \
	X(QUORUM_DEVICE,  quorum_device,  QuorumDevice,  quorum_device_valid, prepare_quorum_device, GATE_NODE_LIST,     false, false, NO_VM) \
	X(QUORUM_TUNE,    quorum_tune,    QuorumTune,    quorum_tune_valid,  prepare_quorum_tune,   GATE_TIMERS,         false, false, NO_VM) \
	X(TOKEN_ADD,      token_add,      TokenAdd,      token_add_valid,    prepare_token_add,     GATE_NODE_LIST,      false, false, NO_VM) \
	X(NODE_JOIN,      node_join,      NodeJoin,      node_join_valid,    prepare_node_join,     GATE_NODE_LIST,      false, false, NO_VM) \
	X(NODE_ADDRESS,   node_address,   NodeAddress,   node_address_valid, prepare_node_address,  GATE_NODE_LIST,      false, false, NO_VM) \
	X(ZONE_SET,       zone_set,       ZoneSet,       any_valid,          prepare_nothing,       GATE_ZONES,          false, false, NO_VM) \
	X(NODE_REMOVE,    node_remove,    NodeRemove,    node_remove_valid,  prepare_node_remove,   GATE_NODE_LIST,      true,  false, NO_VM)
/* clang-format on */

#endif
