/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * granted.h - what a role on a VM or a project allows (doc/internals/rights.md). Pure.
 *
 * Whatever is not listed needs a role on the cluster. clusterd/grants/ has the check of each request.
 */
#ifndef HV_PROTO_GRANTED_H
#define HV_PROTO_GRANTED_H

#include "proto/tags.h"

/* clang-format off */
#define GRANTED_REQUESTS(X) \
	X(STATUS, VIEWER) X(VM_LIST, VIEWER) X(VM_SHOW, VIEWER) X(DISK_LIST, VIEWER) X(NIC_LIST, VIEWER) X(VM_HISTORY, VIEWER) \
	X(VM_SNAPSHOTS, VIEWER) X(AVAILABILITY, VIEWER) X(TAG_LIST, VIEWER) X(STORAGE_LIST, VIEWER) X(NETWORK_LIST, VIEWER) \
	X(BACKUP_TARGETS, VIEWER) X(BACKUP_STATUS, VIEWER) X(PROJECT_LIST, VIEWER) X(ACCESS_SELF, VIEWER) X(OP, VIEWER) \
	X(EVENTS, VIEWER) X(SETTINGS, VIEWER) X(PROTECTION_LOST, OPERATOR) X(CPU, OWNER) \
	X(FIREWALL_LIST, VIEWER) X(FIREWALL_EXPLAIN, VIEWER) X(FIREWALL_TRY, OWNER)

/* VM_REMOVE is listed for the row of `vm remove`, which sends an owner's removal as a task. */
#define GRANTED_COMMANDS(X) \
	X(VM_START, OPERATOR) X(VM_STOP, OPERATOR) X(VM_SAVE, OPERATOR) X(VM_PAUSE, OPERATOR) X(VM_RESUME, OPERATOR) \
	X(FIREWALL_SET, OWNER) X(FIREWALL_REMOVE, OWNER) \
	X(VM_RESET, OPERATOR) X(VM_REBOOT, OPERATOR) X(VM_RESTART, OPERATOR) X(VM_BACKUP, OPERATOR) \
	X(NETWORK_ADD, OWNER) X(NETWORK_REMOVE, OWNER) \
	X(VM_SET, OWNER) X(VM_TASK, OWNER) X(VM_REMOVE, OWNER) X(OP_CANCEL, OWNER)

#define GRANTED_QUERIES(X) \
	X(GUEST_INFO, VIEWER) X(GUEST_TIME, VIEWER) X(ADDRESSES, VIEWER) X(STATS, VIEWER) X(LOAD, VIEWER) X(ACTIONS, VIEWER) \
	X(USAGE, VIEWER) X(IMAGE_LIST, VIEWER) X(STORAGE_SPACE, VIEWER) X(NETWORKS, VIEWER) X(BACKUP_LIST, VIEWER) \
	X(GUEST_TIME_SYNC, OPERATOR) X(SCREENSHOT, OPERATOR) X(CONSOLE_WATCH, OPERATOR) X(START_CHECK, OPERATOR) X(CAN_START, OPERATOR) \
	X(GUEST_EXEC, OWNER) X(CONSOLE_WRITE, OWNER) X(DISPLAY_CHECK, OWNER) X(DISPLAY, OWNER) X(SEND_KEYS, OWNER) \
	X(VM_PLAN, OWNER) X(CAN_RUN, OWNER) X(REVERT_NEEDS, OWNER) X(BACKUP_PLAN, OWNER) X(BACKUP_FILES, OWNER) \
	X(FIREWALL, VIEWER) X(TRASH_LIST, VIEWER) X(TRASH_PLAN, OWNER) X(TRASH_EMPTY, OWNER)
/* clang-format on */

#define GRANTED_GRACE_MAX_S 600 /* a drain waits for a VM that shuts down */
#define GRANTED_HINT "ask an administrator"
#define GRANTED_REMOVAL "an owner removes a VM only together with its disks"

/* Keys of `vm set`, disks and interfaces that concern only the guest itself. */
static inline bool granted_key(const char *key)
{
	return tags_have(
	    "memory,max_memory,vcpus,max_vcpus,os,firmware,secure_boot,tpm,boot,drives,"
	    "devices,firewall,notes,tags,tags+,tags-,freeze,freeze_timeout_s,guest_panic,guest_"
	    "shutdown,"
	    "guest_watchdog,heartbeat_s,heartbeat_idle_s,heartbeat_uptime_s,io_error,"
	    "reset_limit,reset_window_s,storage,target,bus,network,bridge,model,link,ip,serves",
	    key);
}

#endif
