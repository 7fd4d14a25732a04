/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_items.h - one object of the state as one message; what the views are made of (private to
 * them).
 */
#ifndef HV_CLUSTERD_VIEWS_VIEW_ITEMS_H
#define HV_CLUSTERD_VIEWS_VIEW_ITEMS_H

#include "clusterd/views/views.h"
#include "setup/check/codes.h"

/* A copy that protobuf-c's free understands: NULL and "" become its own empty string. */
char *view_str(const char *s);
const char *view_node_name(const struct view *v, hv_node_id id); /* "" for 0 */
/* The answer "there is no node ...". */
enum hv_rc view_no_node(Hv__ControlResponse *r, const char *name);
uint64_t view_wall_of(const struct view *v, uint64_t at_us);

Hv__NodeInfo *view_node_info(const struct view *v, const struct node *n);
Hv__Count *view_state_count(enum vm_state state, uint32_t count);
Hv__VmInfo *view_vm_info(const struct view *v, const struct vm *vm);
Hv__OpInfo *view_op_info(const struct view *v, const struct operation *op);
/* view_storage_drain.c: the words of a drain's operation, and its results. */
void view_storage_drain_op(const struct view *v, const struct operation *op, Hv__OpInfo *info);
Hv__StorageDrainInfo *view_storage_drain_info(const struct storage_drain *d);
/* view_show.c: adds up to `most` of the VMs that a drain waits for, or a host that is apart. */
void view_held_by(const struct view *v, const struct operation *op, size_t most, Hv__OpInfo *info);
uint32_t view_op_permille(const struct view *v, const struct operation *op);
Hv__EventInfo *view_event_info(const struct journal_line *line);
Hv__FenceDeviceInfo *view_fence_info(const struct view *v, const struct node *n,
				     const struct fence_device *d);

/*
 * Adds to an array of messages as long as the answer stays small; takes the item. False: it was not
 * added (and is freed), the list ends here.
 */
struct view_budget {
	size_t left;
};

#define VIEW_LIST_LIMIT 500 /* items of a list in one answer */
/*
 * view_upgrade.c: what the upgrade waits for, or how to end it; NULL: there is none. Caller frees.
 */
char *view_upgrade_text(const struct view *v);
/* Hosts that corosync sees and that do not take part in the cluster. */
void view_awaited(const struct view *v, char ***ret_names, size_t *ret_count);
bool view_add(struct view_budget *b, void *list, size_t *count, void *item);
/* The latest `limit` journal lines about one object ("vm web1"), oldest first. */
void view_events_of(const struct view *v, struct view_budget *b, const char *object, size_t limit,
		    Hv__EventInfo ***ret_list, size_t *ret_count);
/* The rules that name this VM. */
void view_rules_of(const struct view *v, const struct vm *vm, struct view_budget *b,
		   Hv__RuleInfo ***list, size_t *count);
/* All fence devices of one node. */
void view_devices_of(const struct view *v, const struct node *n, struct view_budget *b,
		     Hv__FenceDeviceInfo ***list, size_t *count);
/* Hands a malloc'ed list of strings over to a message. */
void view_take_strings(char **strings, size_t n, char ***ret_list, size_t *ret_count);

/* view_storage.c: the places that the node cannot use, and why. Returns their number; `ret` gets `most`. */
struct storage_trouble {
	const char *place, *text;
};
size_t view_storage_trouble(const struct cluster *c, const struct node *n, size_t most,
			    struct storage_trouble *ret);

/* view_roll.c: NULL unless a roll has stopped half-way. The caller frees. */
char *view_roll_warning(const struct view *v);

/* view_tag.c: adds a line if a tag selects a VM in vain. */
void view_tag_warnings(const struct view *v, Hv__StatusResponse *s);

/* ---- view_task.c */
Hv__TaskInfo *view_task_info(const struct view *v, const struct vm_task *t);
/* Counts the tasks, and adds a line for each that does not get on. */
void view_task_warnings(const struct view *v, Hv__StatusResponse *s);
/* ---- view_backup_copy.c */
struct backup_job;
struct backup_target;
void view_copies_of_vm(const struct cluster *c, const struct vm *vm, Hv__VmBackupStatus *s);
void view_copies_of_job(const struct cluster *c, const struct backup_job *job,
			Hv__BackupJobInfo *info);
void view_copies_summary(const struct cluster *c, Hv__StatusResponse *s);
/* NULL: there is none, or no job uses the target any more. */
const char *view_configuration_problem(const struct cluster *c, const struct backup_target *t);

/* ---- view_replica.c */
void view_replica_of_vm(const struct view *v, const struct vm *vm, Hv__VmInfo *info);
Hv__ReplicaInfo *view_replica_info(const struct view *v,
				   const struct vm *vm); /* NULL: it has none */
void view_replica_summary(const struct view *v, Hv__StatusResponse *s);

/* ---- view_backup.c */
void view_backup_of_vm(const struct view *v, const struct vm *vm, Hv__VmInfo *info);
Hv__VmBackupStatus *view_vm_backups(const struct view *v, const struct vm *vm);
/* `op` is a run's, and has not ended. */
void view_backup_op(const struct view *v, const struct operation *op, Hv__OpInfo *info);
void view_backup_summary(const struct view *v, Hv__StatusResponse *s);

/* view_devices.c */
/* The resources, firmware, boot order, drives and interfaces of `vm show`. */
void view_vm_hardware(const struct view *v, const struct vm *vm, struct view_budget *b,
		      Hv__VmShowResponse *show);

/* view_alert.c: adds a line for each alert program that fails or is missing on a host. */
void view_alert_warnings(const struct view *v, char ***list, size_t *count);

/* view_vm_snapshots.c: number and age of snapshots, with warnings. */
void view_snapshot_summary(const struct view *v, Hv__StatusResponse *s);

/* ---- view_health.c */
/* Is the host away without an announcement or a drain? */
bool view_node_failed(const struct node *n);
/* Does a failure keep the VM from running? */
bool view_vm_is_down(const struct vm *vm);
bool view_vm_needs_attention(const struct vm *vm);
/* `s` is complete but for its health. */
void view_ended_ops(const struct view *v, struct view_budget *b, Hv__StatusResponse *s);
Hv__Health *view_health(const struct view *v, const Hv__StatusResponse *s);

/* ---- view_fence.c */
/* Would a device or the watchdog prove the node off? */
bool view_can_be_fenced(const struct view *v, const struct node *n);
/* Does its first level of fence devices leave it running, as fence_scsi does? */
bool view_is_only_cut_from_storage(const struct view *v, const struct node *n);
/* Would one network's outage reset the hosts, without anybody having accepted that? */
bool view_has_single_network(const struct view *v);
/* One word: could the node be fenced now? */
const char *view_fencing_word(const struct view *v, const struct node *n);
Hv__FencePathInfo *view_path_info(const struct view *v, const struct fence_path *p);
void view_fence_summary(const struct view *v, Hv__StatusResponse *s);
/* Brakes, quarantine, devices that fail their tests; at most about `most` in all. */
void view_fence_warnings(const struct view *v, size_t most, char ***list, size_t *count);

#endif
