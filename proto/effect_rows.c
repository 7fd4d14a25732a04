/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The topics that each command can affect. The compiler names a command without a row. */
#include "proto/effect_list.h"

#define RUNS TOPIC(VMS)
#define PLACES (TOPIC(VMS) | TOPIC(PROTECTION))
/* A VM's tags and its project choose its jobs, rules and groups. */
#define BELONGS                                                                                    \
	(TOPIC(BACKUPS) | TOPIC(RULES) | TOPIC(PROJECTS) | TOPIC(REPLICAS) | TOPIC(FIREWALL) |     \
	 TOPIC(ROLES))
#define ANYTHING (PLACES | BELONGS | TOPIC(TIES) | TOPIC(DATA))

#define POWER (EFFECT(VM_STOPS) | EFFECT(VM_RESTARTS) | EFFECT(VM_STARTS))
#define DISKS (EFFECT(DATA_DELETED) | EFFECT(DATA_SET_ASIDE) | EFFECT(ROOM_NEEDED))
#define PORTS (EFFECT(PORT_OPENS) | EFFECT(PORT_CLOSES))
#define ANY_ROLE (EFFECT(ROLE_GAINED) | EFFECT(ROLE_LOST))
#define LEAVES_HOST (EFFECT(VM_MOVES) | EFFECT(VM_STARTS))

/* clang-format off */
/*        command, topics, kinds that are asked for */
#define ROWS(X) \
	X(VM_ADD,                  PLACES | TOPIC(FIREWALL), EFFECT(VM_STARTS) | EFFECT(VM_ADOPTED)) \
	X(VM_REMOVE,               PLACES | BELONGS, EFFECT(VM_STOPS) | EFFECT(VM_REMOVED)) \
	X(VM_START,                PLACES, EFFECT(VM_STARTS)) \
	X(VM_STOP,                 RUNS, EFFECT(VM_STOPS)) \
	X(VM_MIGRATE,              PLACES, EFFECT(VM_MOVES)) \
	X(VM_PAUSE,                RUNS, 0) \
	X(VM_RESUME,               RUNS, 0) \
	X(VM_RESET,                RUNS, EFFECT(VM_RESTARTS)) \
	X(VM_REBOOT,               RUNS, EFFECT(VM_RESTARTS)) \
	X(VM_RESTART,              RUNS, EFFECT(VM_RESTARTS)) \
	X(VM_OVERLAY,              RUNS, EFFECT(VM_STARTS)) \
	X(VM_SAVE,                 RUNS, EFFECT(VM_STOPS)) \
	X(VM_TASK,                 ANYTHING, POWER | DISKS | EFFECT(VM_MOVES) | EFFECT(VM_REMOVED) | EFFECT(VM_REJOINS)) \
	X(VM_SET,                  PLACES | BELONGS, 0) \
	X(VM_LOCK,                 RUNS | TOPIC(REPLICAS), 0) \
	X(GUEST_ACCESS,            0, 0) \
	X(RULE_ADD,                PLACES | TOPIC(RULES), EFFECT(VM_LEAVES_RULE)) \
	X(RULE_REMOVE,             PLACES | TOPIC(RULES), EFFECT(VM_LEAVES_RULE)) \
	X(BALANCE,                 RUNS, EFFECT(VM_MOVES)) \
	X(BALANCE_STEP,            0, 0) \
	X(STORAGE_ADD,             PLACES, 0) \
	X(STORAGE_REMOVE,          PLACES, 0) \
	X(ARRAY_ADD,               0, 0) \
	X(ARRAY_REMOVE,            0, 0) \
	X(PROXY_SET,               0, 0) \
	X(PROXY_REMOVE,            0, 0) \
	X(PATHS_RECOUNT,           0, 0) \
	X(STORAGE_DRAIN,           TOPIC(DATA), DISKS) \
	X(STORAGE_DRAIN_STEP,      0, 0) \
	X(TRASH_NOTE,              0, 0) \
	X(IMAGE_CHANGE,            0, 0) \
	X(NETWORK_ADD,             PLACES | TOPIC(FIREWALL), 0) \
	X(NETWORK_REMOVE,          PLACES | TOPIC(FIREWALL), 0) \
	X(DEVICE_ADD,              PLACES, 0) \
	X(DEVICE_REMOVE,           PLACES, 0) \
	X(PROJECT_SET,             0, 0) \
	X(PROJECT_REMOVE,          BELONGS, EFFECT(VM_LEAVES_PROJECT)) \
	X(PROJECT_ASSIGN,          RUNS | BELONGS, EFFECT(VM_LEAVES_PROJECT)) \
	X(FIREWALL_SET,            RUNS | TOPIC(FIREWALL), PORTS) \
	X(FIREWALL_REMOVE,         RUNS | TOPIC(FIREWALL), EFFECT(VM_LEAVES_GROUP)) \
	X(NIC_GUARD,               TOPIC(FIREWALL), EFFECT(GUARD_GOES)) \
	X(BACKUP_TARGET_ADD,       TOPIC(BACKUPS), 0) \
	X(BACKUP_TARGET_REMOVE,    TOPIC(BACKUPS), 0) \
	X(BACKUP_PASSWORD,         0, 0) \
	X(BACKUP_JOB_ADD,          TOPIC(BACKUPS), 0) \
	X(BACKUP_JOB_SET,          TOPIC(BACKUPS), 0) \
	X(BACKUP_JOB_REMOVE,       TOPIC(BACKUPS) | TOPIC(DATA), EFFECT(VM_LEAVES_JOB) | DISKS) \
	X(BACKUP_JOB_RUN,          0, 0) \
	X(VM_BACKUP,               0, 0) \
	X(BACKUP_UPKEEP,           TOPIC(DATA), DISKS) \
	X(BACKUP_RESTORE,          0, 0) \
	X(RESTORE_STEP,            0, 0) \
	X(SITE_TOKEN_ADD,          0, 0) \
	X(SITE_ADD,                0, 0) \
	X(SITE_SET,                0, 0) \
	X(SITE_REMOVE,             RUNS | TOPIC(REPLICAS), 0) \
	X(REPLICA_ADD,             TOPIC(REPLICAS), 0) \
	X(REPLICA_SET,             RUNS | TOPIC(REPLICAS), EFFECT(VM_LEAVES_REPLICATION)) \
	X(REPLICA_REMOVE,          PLACES | TOPIC(REPLICAS) | TOPIC(DATA), EFFECT(VM_LEAVES_REPLICATION) | EFFECT(VM_REMOVED) | DISKS) \
	X(REPLICA_SWITCH,          RUNS | TOPIC(DATA), POWER | DISKS) \
	X(REPLICA_RESTORE,         RUNS | TOPIC(DATA), POWER | DISKS) \
	X(REPLICA_ACCEPT,          0, 0) \
	X(NODE_DRAIN,              PLACES, LEAVES_HOST) \
	X(NODE_RESUME,             RUNS, LEAVES_HOST) \
	X(NODE_SHUTDOWN,           PLACES, LEAVES_HOST) \
	X(NODE_POWER_ON,           0, 0) \
	X(NODE_FENCE,              PLACES, POWER) \
	X(NODE_RELEASE,            RUNS, LEAVES_HOST) \
	X(FENCE_ADD,               PLACES, 0) \
	X(FENCE_REMOVE,            TOPIC(PROTECTION), 0) \
	X(FENCE_LEVEL,             TOPIC(PROTECTION), 0) \
	X(FENCE_TEST,              0, 0) \
	X(FENCE_CONFIRM,           RUNS, POWER) \
	X(OP_CANCEL,               RUNS, POWER | EFFECT(VM_MOVES)) \
	X(ALERT_TEST,              0, 0) \
	X(ALERT_ADD,               0, 0) \
	X(ALERT_REMOVE,            0, 0) \
	X(FAILOVER_ACKNOWLEDGE,    0, 0) \
	X(GRANT_SET,               TOPIC(ROLES), ANY_ROLE) \
	X(ACCESS_TOKEN_ADD,        TOPIC(ROLES), ANY_ROLE) \
	X(ACCESS_TOKEN_SET,        TOPIC(ROLES), ANY_ROLE) \
	X(ACCESS_TOKEN_REMOVE,     TOPIC(ROLES), ANY_ROLE) \
	X(ACCESS_PROVIDER_SET,     TOPIC(ROLES), 0) \
	X(ACCESS_PROVIDER_REMOVE,  TOPIC(ROLES), EFFECT(ROLE_LOST)) \
	X(ACCESS_LOGIN_ADD,        0, 0) \
	X(ACCESS_LOGIN_REMOVE,     0, 0) \
	X(ACCESS_USER_ADD,         TOPIC(ROLES), ANY_ROLE) \
	X(ACCESS_USER_SET,         TOPIC(ROLES), ANY_ROLE) \
	X(ACCESS_USER_REMOVE,      TOPIC(ROLES), ANY_ROLE) \
	X(ACCESS_DIRECTORY_SET,    TOPIC(ROLES), 0) \
	X(ACCESS_DIRECTORY_REMOVE, TOPIC(ROLES), EFFECT(ROLE_LOST)) \
	X(ACCESS_FACTOR_SET,       0, 0) \
	X(API_SET,                 0, 0) \
	X(BOOT_CERTIFICATE_ADD,    0, 0) \
	X(BOOT_CERTIFICATE_REMOVE, 0, 0) \
	X(SETTING_SET,             PLACES | TOPIC(ROLES), ANY_ROLE) \
	X(ROLL,                    0, 0) \
	X(ROLL_CONTINUE,           0, 0) \
	X(DRILL,                   0, 0) \
	X(ROLL_CANCEL,             0, 0) \
	X(ARM,                     PLACES, 0) \
	X(SITE_SHUTDOWN,           RUNS, EFFECT(VM_STOPS)) \
	X(SITE_STARTUP,            RUNS, EFFECT(VM_STARTS)) \
	X(UPGRADE_FINISH,          0, 0) \
	X(QUORUM_FORCE,            0, 0) \
	X(QUORUM_DEVICE,           TOPIC(PROTECTION), 0) \
	X(QUORUM_TUNE,             0, 0) \
	X(TOKEN_ADD,               0, 0) \
	X(NODE_JOIN,               0, 0) \
	X(NODE_ADDRESS,            0, 0) \
	X(ZONE_SET,                PLACES, 0) \
	X(NODE_REMOVE,             PLACES | TOPIC(RULES) | TOPIC(REPLICAS), LEAVES_HOST)
/* clang-format on */

struct effect_row effect_row_of(Hv__Command__BodyCase body)
{
	switch (body) {
#define X(BODY, topics, asked)                                                                     \
	case HV__COMMAND__BODY_##BODY:                                                             \
		return (struct effect_row){topics, asked};
		ROWS(X) /* NOLINT(bugprone-branch-clone): rows may be alike */
#undef X
	case HV__COMMAND__BODY__NOT_SET:
	case _HV__COMMAND__BODY__CASE_IS_INT_SIZE:
		break;
	}
	return (struct effect_row){0};
}

/* clang-format off */
#define NAME_ONE_VM(X) \
	X(VM_ADD, vm_add) X(VM_REMOVE, vm_remove) X(VM_START, vm_start) X(VM_STOP, vm_stop) X(VM_MIGRATE, vm_migrate) \
	X(VM_PAUSE, vm_pause) X(VM_RESUME, vm_resume) X(VM_RESET, vm_reset) X(VM_REBOOT, vm_reboot) X(VM_RESTART, vm_restart) \
	X(VM_OVERLAY, vm_overlay) X(VM_SAVE, vm_save) X(VM_TASK, vm_task) X(VM_SET, vm_set) X(VM_LOCK, vm_lock) \
	X(VM_BACKUP, vm_backup) X(NIC_GUARD, nic_guard)
/* clang-format on */

const char *effect_subject_of(const Hv__Command *cmd)
{
	if (cmd->body_case == HV__COMMAND__BODY_VM_TASK && cmd->vm_task->create)
		return cmd->vm_task->create->name;
#define X(BODY, member)                                                                            \
	if (cmd->body_case == HV__COMMAND__BODY_##BODY)                                            \
		return cmd->member->name;
	NAME_ONE_VM(X)
#undef X
	return NULL;
}
