/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * request_list.h - the table of what clients may ask (proto/control.proto): one row for each
 * request.
 *
 * clusterd dispatches by it (clusterd/requests/), and role.c reads the roles.
 *
 * ANSWER rows are views: view_NAME() fills the response from the state, at once; its declaration
 * (views.h) and its dispatch (control.c) follow from the row. NAME is also the request's field in
 * ControlRequest. HANDLE rows change something or let the client wait: a handler in control.c.
 *
 *   asked of   ANY_NODE: also of one that is not part of the active cluster; its answer is marked
 *              as stale. ACTIVE_NODE: any other refuses.
 *   role       the least that may ask (doc/reference/access.md). A view for VIEWER shows no secret, and
 *              starts no program. The role for a known kind of QUERY is in proto/query_kind.h.
 */
#ifndef HV_PROTO_REQUEST_LIST_H
#define HV_PROTO_REQUEST_LIST_H

#include "proto/role.h"

enum request_node { ANY_NODE, ACTIVE_NODE };

/* clang-format off */
/*             request          name             type              asked of     role */
#define REQUEST_LIST(ANSWER, HANDLE) \
	ANSWER(STATUS,          status,          StatusRequest,    ANY_NODE,    VIEWER) \
	ANSWER(VM_LIST,         vm_list,         VmListRequest,    ANY_NODE,    VIEWER) \
	ANSWER(VM_SHOW,         vm_show,         VmShowRequest,    ANY_NODE,    VIEWER) \
	ANSWER(DISK_LIST,       disk_list,       DeviceListRequest, ANY_NODE,   VIEWER) \
	ANSWER(NIC_LIST,        nic_list,        DeviceListRequest, ANY_NODE,   VIEWER) \
	ANSWER(NODE_SHOW,       node_show,       NodeShowRequest,  ANY_NODE,    VIEWER) \
	ANSWER(REPORT_FAILOVER, report_failover, ReportRequest,    ANY_NODE,    VIEWER) \
	ANSWER(VM_HISTORY,      vm_history,      VmHistoryRequest, ANY_NODE,    VIEWER) \
	ANSWER(VM_SNAPSHOTS,    vm_snapshots,    VmSnapshotsRequest, ANY_NODE,  VIEWER) \
	ANSWER(AVAILABILITY,    availability,    AvailabilityRequest, ANY_NODE, VIEWER) \
	ANSWER(ALERT_LIST,      alert_list,      AlertListRequest, ANY_NODE,    VIEWER) \
	ANSWER(FENCE_LIST,      fence_list,      FenceListRequest, ANY_NODE,    VIEWER) \
	ANSWER(SETTINGS,        settings,        SettingsRequest,  ANY_NODE,    VIEWER) \
	ANSWER(RULE_LIST,       rule_list,       RuleListRequest,  ANY_NODE,    VIEWER) \
	ANSWER(TAG_LIST,        tag_list,        TagListRequest,   ANY_NODE,    VIEWER) \
	ANSWER(PROJECT_LIST,    project_list,    ProjectListRequest, ANY_NODE,  VIEWER) \
	ANSWER(STORAGE,         storage,         StorageRequest,   ANY_NODE,    VIEWER) \
	ANSWER(STORAGE_LIST,    storage_list,    StorageListRequest, ANY_NODE,  VIEWER) \
	ANSWER(STORAGE_DRAIN,   storage_drain,   StorageDrainRequest, ANY_NODE, VIEWER) \
	ANSWER(NETWORK_LIST,    network_list,    NetworkListRequest, ANY_NODE,  VIEWER) \
	ANSWER(FIREWALL_LIST,   firewall_list,   FirewallListRequest, ANY_NODE, VIEWER) \
	ANSWER(FIREWALL_EXPLAIN, firewall_explain, FirewallExplainRequest, ANY_NODE, VIEWER) \
	ANSWER(FIREWALL_TRY,    firewall_try,    FirewallSet,      ANY_NODE,    ADMIN) \
	ANSWER(NAMED_DEVICES,   named_devices,   NamedDeviceRequest, ANY_NODE,  VIEWER) \
	ANSWER(CHECK,           check,           CheckRequest,     ANY_NODE,    ADMIN) \
	ANSWER(ARRAY_LIST,      array_list,      ArrayListRequest,  ANY_NODE,   VIEWER) \
	ANSWER(SECURE_BOOT,     secure_boot,     SecureBootRequest, ANY_NODE,   VIEWER) \
	ANSWER(PROXY,           proxy,           ProxyRequest,     ANY_NODE,    VIEWER) \
	ANSWER(PROXY_ACCESS,    proxy_access,    ProxyRequest,     ANY_NODE,    ADMIN) \
	ANSWER(QUORUM,          quorum,          QuorumRequest,    ANY_NODE,    VIEWER) \
	ANSWER(UPGRADE,         upgrade,         UpgradeRequest,   ANY_NODE,    VIEWER) \
	ANSWER(RING,            ring,            RingRequest,      ANY_NODE,    VIEWER) \
	ANSWER(ROLL,            roll,            RollRequest,      ANY_NODE,    VIEWER) \
	ANSWER(CPU,             cpu,             CpuRequest,       ANY_NODE,    VIEWER) \
	ANSWER(MOVE_PLAN,       move_plan,       MovePlanRequest,  ANY_NODE,    VIEWER) \
	ANSWER(BACKUP_TARGETS,  backup_targets,  BackupTargetsRequest, ANY_NODE, VIEWER) \
	ANSWER(BACKUP_JOBS,     backup_jobs,     BackupJobsRequest, ANY_NODE,   VIEWER) \
	ANSWER(BACKUP_STATUS,   backup_status,   BackupStatusRequest, ANY_NODE, VIEWER) \
	ANSWER(RESTORE_LIST,    restore_list,    RestoreListRequest, ANY_NODE,  VIEWER) \
	ANSWER(SITE_LIST,       site_list,       SiteListRequest,  ANY_NODE,    VIEWER) \
	ANSWER(REPLICA_LIST,    replica_list,    ReplicaListRequest, ANY_NODE,  VIEWER) \
	ANSWER(GRANT_LIST,      grant_list,      GrantListRequest, ANY_NODE,    ADMIN) \
	ANSWER(ACCESS_EXPLAIN,  access_explain,  AccessExplainRequest, ANY_NODE, ADMIN) \
	ANSWER(ACCESS_TOKEN_LIST, access_token_list, AccessTokenListRequest, ANY_NODE, ADMIN) \
	ANSWER(ACCESS_SELF,     access_self,     AccessSelfRequest, ACTIVE_NODE, VIEWER) \
	ANSWER(ACCESS_PROVIDER, access_provider, AccessProviderRequest, ANY_NODE, ADMIN) \
	ANSWER(ACCESS_LOGIN_LIST, access_login_list, AccessLoginListRequest, ANY_NODE, ADMIN) \
	ANSWER(ACCESS_USER_LIST, access_user_list, AccessUserListRequest, ANY_NODE, ADMIN) \
	ANSWER(ACCESS_FACTOR_LIST, access_factor_list, AccessFactorListRequest, ANY_NODE, ADMIN) \
	ANSWER(ACCESS_DIRECTORY, access_directory, AccessDirectoryRequest, ANY_NODE, ADMIN) \
	ANSWER(ACCESS_CREDENTIALS, access_credentials, AccessCredentialsRequest, ACTIVE_NODE, ADMIN) \
	ANSWER(API,             api,             ApiRequest,       ANY_NODE,    VIEWER) \
	ANSWER(SITE_CALL,       site_call,       SiteCallRequest,  ACTIVE_NODE, ADMIN) \
	HANDLE(BALANCE,         do_balance,                        ANY_NODE,    VIEWER) \
	HANDLE(OP,              do_op,                             ANY_NODE,    VIEWER) \
	HANDLE(EVENTS,          do_events,                         ANY_NODE,    VIEWER) \
	HANDLE(WHAT_IF,         control_what_if,                   ANY_NODE,    VIEWER) \
	HANDLE(PROTECTION_LOST, control_warning_ask,               ANY_NODE,    VIEWER) \
	HANDLE(SNAPSHOT,        do_snapshot,                       ANY_NODE,    ADMIN) \
	HANDLE(LUN,             control_lun,                       ANY_NODE,    ADMIN) \
	HANDLE(QUERY,           do_query,                          ANY_NODE,    ADMIN) \
	HANDLE(COMMAND,         do_command,                        ACTIVE_NODE, OPERATOR) \
	HANDLE(TRY_COMMAND,     control_try,                       ANY_NODE,    OPERATOR) \
	HANDLE(QUORUM_FORCE,    do_quorum_force,                   ANY_NODE,    ADMIN)

/*
 * The commands of operators; all others need ADMIN. A command belongs here only if it names no file
 * or program, changes no configuration, and cannot make a VM run twice.
 */
#define OPERATOR_COMMANDS(X) \
	X(VM_START) X(VM_STOP) X(VM_MIGRATE) X(VM_SAVE) X(VM_PAUSE) X(VM_RESUME) X(VM_RESET) X(VM_REBOOT) X(VM_LOCK) \
	X(NODE_DRAIN) X(NODE_RESUME) X(NODE_RELEASE) X(FENCE_TEST) X(OP_CANCEL) X(BALANCE) X(VM_BACKUP) X(VM_RESTART) \
	X(FAILOVER_ACKNOWLEDGE)

/*
 * A dry run needs the role of its command. But viewers have always had the plans of these, which name no
 * file or program and show no secret.
 */
#define VIEWER_TRIES(X) \
	X(VM_REMOVE) X(VM_MIGRATE) X(NODE_DRAIN) X(PROJECT_SET) X(BACKUP_JOB_ADD) X(SITE_SHUTDOWN) X(REPLICA_SWITCH)

/* A dry run sends only these, the views but for SITE_CALL, and the queries with QUERY_READS. */
#define READING_HANDLERS(X) X(BALANCE) X(OP) X(EVENTS) X(WHAT_IF) X(PROTECTION_LOST) X(SNAPSHOT) X(TRY_COMMAND)
/* clang-format on */

#endif
