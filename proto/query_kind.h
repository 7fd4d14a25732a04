/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * query_kind.h - the table of host queries: questions to hypervisord whose answers are not replicated.
 *
 *   hvcluster --> clusterd (role, hosts) --starts--> query-relay --TLS--> join-server --> hypervisord
 *       ^------------------- replies ---------------------+-------------(own host)------------^
 *
 *   number          travels between releases, and is never used again
 *   name            the handler is query_<name>() (hypervisor/query/query.h)
 *   request, reply  messages, each as protobuf-c spells its type and its descriptor
 *   role            the least that may ask (proto/request_list.h)
 *   seconds         how long a host may take to reply, and a client to read on in a stream
 */
#ifndef HV_PROTO_QUERY_KIND_H
#define HV_PROTO_QUERY_KIND_H

#include "base/base.h"
#include "proto/archive.pb-c.h"
#include "proto/arrays.pb-c.h"
#include "proto/compat.pb-c.h"
#include "proto/facts.pb-c.h"
#include "proto/filter.pb-c.h"
#include "proto/guest.pb-c.h"
#include "proto/log.pb-c.h"
#include "proto/lunlist.pb-c.h"
#include "proto/device.pb-c.h"
#include "proto/network.pb-c.h"
#include "proto/query.pb-c.h"
#include "proto/remains.pb-c.h"
#include "proto/replicaduty.pb-c.h"
#include "proto/seed.pb-c.h"
#include "proto/snapshot.pb-c.h"
#include "proto/stats.pb-c.h"
#include "proto/trash.pb-c.h"
#include "proto/usage.pb-c.h"
#include "proto/vmbackup.pb-c.h"
#include "proto/vmfiles.pb-c.h"
#include "proto/vmrecord.pb-c.h"

#define QUERY_SOCKET "query.sock" /* hypervisord's, in its run directory; for root only */
#define QUERY_MAX_CALLS 96	  /* that one hypervisord serves at a time */
#define QUERY_CONNECT_S 15	  /* added to a kind's time, for reaching the host */
#define GUEST_EXEC_MAX_S 3600
#define GUEST_EXEC_MARGIN_S 45 /* for a slow agent, beside the program's own time */
#define KEY_PRESSES_MAX 800 /* of a text fit into the 4 KiB that users other than root may send */
#define KEYS_AT_ONCE_MAX 6
#define USAGE_SNAPSHOT "@" /* proto/usage.proto; no disk's target begins so */

enum query_flag {
	QUERY_GUEST = 1 << 0,	     /* needs a running VM, and goes to its host only */
	QUERY_XML = 1 << 1,	     /* clusterd adds the definition of the VM that is named */
	QUERY_STREAM = 1 << 2,	     /* the connection stays open after the reply; for one host */
	QUERY_AUDITED = 1 << 3,	     /* sent after its audit entry is committed */
	QUERY_GUEST_ADMINS = 1 << 4, /* the group `guest_admins` may ask, whatever its role */
	QUERY_MAIN_LOOP = 1 << 5,    /* the handler runs in the main loop, and must not block */
	QUERY_READS = 1 << 6,	     /* it writes nothing, so a dry run may ask */
	QUERY_HERE = 1 << 10,	     /* goes to the host that is asked, not to the VM's */
};

/* clang-format off */
/*        number, NAME, name, request, reply, role, seconds, flags */
#define QUERY_KINDS(X) \
	X(540, VM_PLAN, vm_plan, VmSpec, vm_spec, VmPlan, vm_plan, ADMIN, 60, QUERY_READS | QUERY_HERE) \
	X(541, FIND_DOMAIN, find_domain, DomainQuery, domain_query, DomainFound, domain_found, ADMIN, 20, QUERY_READS) \
	X(3400, SECURE_BOOT, secure_boot, BootSurvey, boot_survey, BootFindings, boot_findings, ADMIN, 60, QUERY_READS) \
	X(3562, SEED, seed, NoArguments, no_arguments, Seed, seed, ADMIN, 30, QUERY_READS | QUERY_XML) \
	X(520, SNAPSHOT_FILES, snapshot_files, SnapshotSurvey, snapshot_survey, SnapshotSurvey, snapshot_survey, ADMIN, 20, QUERY_READS | QUERY_XML) \
	X(5100, REVERT_NEEDS, revert_needs, SnapshotTask, snapshot_task, RevertNeeds, revert_needs, ADMIN, 60, QUERY_READS | QUERY_XML) \
	X(740, LEAVE_DEFINITION, leave_definition, LeaveDefinition, leave_definition, DefinitionLeft, definition_left, ADMIN, 30, QUERY_XML | QUERY_HERE) \
	X(741, ADD_CHECK, add_check, AddCheck, add_check, NoArguments, no_arguments, ADMIN, 15, QUERY_READS | QUERY_HERE) \
	X(742, START_CHECK, start_check, NoArguments, no_arguments, NoArguments, no_arguments, OPERATOR, 15, QUERY_READS | QUERY_HERE) \
	X(600, CAN_RUN, can_run, CanRunQuery, can_run_query, CanRunAnswer, can_run_answer, ADMIN, 30, QUERY_READS) \
	X(602, CAN_START, can_start, NoArguments, no_arguments, CanRunAnswer, can_run_answer, OPERATOR, 30, QUERY_READS | QUERY_XML) \
	X(1520, CARRY, carry, CanRunQuery, can_run_query, CanRunAnswer, can_run_answer, ADMIN, 30, 0) \
	X(1740, CARRY_STOPPED, carry_stopped, CanRunQuery, can_run_query, CanRunAnswer, can_run_answer, ADMIN, 30, QUERY_STREAM) \
	X(1741, CARRY_CHECK, carry_check, MoveCheckQuery, move_check_query, MoveCheckAnswer, move_check_answer, OPERATOR, 30, QUERY_READS | QUERY_XML) \
	X(1742, LOCAL_DISKS, local_disks, LocalDisksQuery, local_disks_query, LocalDisks, local_disks, ADMIN, 30, QUERY_READS | QUERY_XML) \
	X(601, MOVE_CHECK, move_check, MoveCheckQuery, move_check_query, MoveCheckAnswer, move_check_answer, OPERATOR, 30, QUERY_READS | QUERY_GUEST | QUERY_XML) \
	X(560, GUEST_INFO, guest_info, NoArguments, no_arguments, GuestInfo, guest_info, VIEWER, 30, QUERY_READS | QUERY_GUEST) \
	X(561, GUEST_TIME, guest_time, NoArguments, no_arguments, GuestTime, guest_time, VIEWER, 20, QUERY_READS | QUERY_GUEST) \
	X(562, GUEST_TIME_SYNC, guest_time_sync, NoArguments, no_arguments, GuestTime, guest_time, OPERATOR, 30, QUERY_GUEST | QUERY_AUDITED) \
	X(563, GUEST_EXEC, guest_exec, GuestExec, guest_exec, GuestExecResult, guest_exec_result, ADMIN, GUEST_EXEC_MAX_S + GUEST_EXEC_MARGIN_S, QUERY_GUEST | QUERY_AUDITED | QUERY_GUEST_ADMINS) \
	X(564, SCREENSHOT, screenshot, NoArguments, no_arguments, Screenshot, screenshot, OPERATOR, 20, QUERY_READS | QUERY_GUEST | QUERY_GUEST_ADMINS) \
	X(565, CONSOLE_WATCH, console_watch, NoArguments, no_arguments, ConsoleOutput, console_output, OPERATOR, 20, QUERY_READS | QUERY_GUEST | QUERY_STREAM | QUERY_GUEST_ADMINS) \
	X(566, CONSOLE_WRITE, console_write, ConsoleOpen, console_open, ConsoleOutput, console_output, ADMIN, 20, QUERY_GUEST | QUERY_STREAM | QUERY_AUDITED | QUERY_GUEST_ADMINS) \
	X(567, DISPLAY_CHECK, display_check, NoArguments, no_arguments, NoArguments, no_arguments, ADMIN, 20, QUERY_READS | QUERY_GUEST | QUERY_GUEST_ADMINS) \
	X(568, DISPLAY, display, NoArguments, no_arguments, NoArguments, no_arguments, ADMIN, 20, QUERY_GUEST | QUERY_STREAM | QUERY_AUDITED | QUERY_GUEST_ADMINS) \
	X(569, SEND_KEYS, send_keys, KeyPresses, key_presses, NoArguments, no_arguments, ADMIN, 300, QUERY_GUEST | QUERY_AUDITED | QUERY_GUEST_ADMINS) \
	X(2510, FACTS, facts, NoArguments, no_arguments, MachineFacts, machine_facts, VIEWER, 5, QUERY_READS) \
	X(2511, ADAPTERS, adapters, NoArguments, no_arguments, HostAdapters, host_adapters, VIEWER, 30, QUERY_READS) \
	X(2512, DISKS, disks, NoArguments, no_arguments, HostDisks, host_disks, VIEWER, 30, QUERY_READS) \
	X(2513, JOURNAL, journal, JournalQuery, journal_query, JournalLines, journal_lines, ADMIN, 30, QUERY_READS) \
	X(1420, ADDRESSES, addresses, NoArguments, no_arguments, HostAddresses, host_addresses, VIEWER, 10, QUERY_READS) \
	X(580, STATS, stats, StatsQuery, stats_query, HostStats, host_stats, VIEWER, 5, QUERY_READS | QUERY_MAIN_LOOP) \
	X(2500, LOAD, load, LoadQuery, load_query, LoadPoints, load_points, VIEWER, 10, QUERY_READS) \
	X(2501, ACTIONS, actions, ActionQuery, action_query, ActionLines, action_lines, VIEWER, 20, QUERY_READS) \
	X(620, USAGE, usage, UsageQuery, usage_query, Usage, usage, VIEWER, 35, QUERY_READS) \
	X(2800, DISK_TOTAL, disk_total, DiskTotalQuery, disk_total_query, DiskTotal, disk_total, ADMIN, 30, QUERY_READS | QUERY_XML) \
	X(1360, IMAGE_LIST, image_list, ImageQuery, image_query, ImageList, image_list, VIEWER, 20, QUERY_READS) \
	X(1361, IMAGE_REMOVE, image_remove, ImageQuery, image_query, StoredImage, stored_image, ADMIN, 70, QUERY_AUDITED) \
	X(3300, TRASH_LIST, trash_list, TrashQuery, trash_query, TrashList, trash_list, VIEWER, 20, QUERY_READS) \
	X(4450, TRASH_SEARCH, trash_search, TrashPlaces, trash_places, TrashList, trash_list, ADMIN, 20, QUERY_READS) \
	X(3301, TRASH_PLAN, trash_plan, TrashQuery, trash_query, TrashPlan, trash_plan, ADMIN, 120, QUERY_READS) \
	X(3302, TRASH_EMPTY, trash_empty, TrashQuery, trash_query, TrashList, trash_list, ADMIN, 86400, QUERY_AUDITED) \
	X(3303, TRASH_PUT_BACK, trash_put_back, TrashQuery, trash_query, TrashDisk, trash_disk, ADMIN, 120, QUERY_AUDITED) \
	X(1500, RBD_CHECK, rbd_check, StorageAdd, storage_add, NoArguments, no_arguments, ADMIN, 40, QUERY_READS) \
	X(3700, LUNS, luns, LunQuery, lun_query, HostLuns, host_luns, ADMIN, 60, QUERY_READS) \
	X(4500, PORTALS, portals, PortalQuery, portal_query, HostPortals, host_portals, ADMIN, 150, QUERY_READS) \
	X(3701, LUN_RESCAN, lun_rescan, LunQuery, lun_query, HostLuns, host_luns, ADMIN, 180, 0) \
	X(3702, LUN_CHANGE, lun_change, LunChange, lun_change, LunStorage, lun_storage, ADMIN, 3600, 0) \
	X(700, STORAGE_SPACE, storage_space, SpaceQuery, space_query, HostSpace, host_space, VIEWER, 5, QUERY_READS | QUERY_MAIN_LOOP) \
	X(1300, NETWORKS, networks, NetworkQuery, network_query, HostNetworks, host_networks, VIEWER, 30, QUERY_READS) \
	X(4100, FIREWALL, firewall, FilterCountQuery, filter_count_query, FilterCounts, filter_counts, VIEWER, 50, QUERY_READS) \
	X(3100, NAMED_DEVICES, named_devices, DeviceQuery, device_query, HostUnits, host_units, VIEWER, 30, QUERY_READS) \
	X(900, BACKUP_TARGET, backup_target, BackupQuery, backup_query, BackupTargetState, backup_target_state, ADMIN, 60, 0) \
	X(2240, BACKUP_REKEY, backup_rekey, BackupQuery, backup_query, BackupRekeyed, backup_rekeyed, ADMIN, 1800, 0) \
	X(901, BACKUP_LIST, backup_list, BackupQuery, backup_query, BackupList, backup_list, VIEWER, 300, QUERY_READS) \
	X(2200, BACKUP_USAGE, backup_usage, BackupQuery, backup_query, BackupUsage, backup_usage, VIEWER, 1800, QUERY_READS) \
	X(2201, BACKUP_WASTE, backup_waste, BackupQuery, backup_query, BackupWaste, backup_waste, ADMIN, 3600, QUERY_READS) \
	X(1040, BACKUP_CONFIGURATION, backup_configuration, BackupQuery, backup_query, BackupConfiguration, backup_configuration, ADMIN, 300, QUERY_READS) \
	X(902, BACKUP_PLAN, backup_plan, BackupQuery, backup_query, BackupPlan, backup_plan, ADMIN, 600, QUERY_READS) \
	X(3560, BACKUP_INVENTORY, backup_inventory, BackupQuery, backup_query, BackupInventory, backup_inventory, ADMIN, 1800, QUERY_READS) \
	X(3561, REMAINS, remains, RemainsQuery, remains_query, Remains, remains, ADMIN, 60, QUERY_READS) \
	X(4400, VM_RECORDS, vm_records, RecordsQuery, records_query, FoundRecords, found_records, ADMIN, 300, QUERY_READS) \
	X(1680, BACKUP_SWEEP, backup_sweep, BackupSweep, backup_sweep, NoArguments, no_arguments, ADMIN, 1800, QUERY_XML | QUERY_HERE) \
	X(1020, BACKUP_TEST, backup_test, BackupQuery, backup_query, BootTest, boot_test, OPERATOR, 60, QUERY_READS) \
	X(1060, BACKUP_FILES, backup_files, BackupQuery, backup_query, NoArguments, no_arguments, ADMIN, 600, QUERY_READS | QUERY_STREAM) \
	X(1100, REPLICA_PLAN, replica_plan, ReplicaPlanQuery, replica_plan_query, ReplicaPlan, replica_plan, ADMIN, 60, QUERY_READS) \
	/* end of the table */
/* clang-format on */

enum query_number {
#define X(number, NAME, ...) HV_QUERY_##NAME = (number),
	QUERY_KINDS(X)
#undef X
};

struct query_kind {
	const ProtobufCMessageDescriptor *request, *reply;
	uint32_t number, timeout_ms;
	unsigned flags;
};

/* NULL: this release has no such kind. */
const struct query_kind *query_kind_find(uint32_t number);
bool query_kind_has(uint32_t number, enum query_flag flag);

#endif
