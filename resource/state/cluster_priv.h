/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_priv.h - the state from inside resource/: what may change it, and the books that must be
 * kept.
 *
 * PURE. Two kinds of members: the state proper (encoded, hashed) and what is derived from it (sets,
 * counters). Derived members never decide anything that the state would not: a replica that was
 * just decoded from a snapshot and one that has run for weeks take the same next step. Hence the
 * rule that nothing but the state survives a step: `dirty`, `freed` and the touched lists are empty
 * at its end.
 */
#ifndef HV_RESOURCE_STATE_CLUSTER_PRIV_H
#define HV_RESOURCE_STATE_CLUSTER_PRIV_H

#include "resource/state/action.h"
#include "resource/state/alert.h"
#include "resource/state/api.h"
#include "resource/state/project.h"
#include "resource/state/cluster.h"
#include "resource/state/former_ties.h"
#include "resource/state/proxy.h"
#include "resource/state/roll.h"

#include <string.h>

#define X(name, text, meaning) +1
enum { STATE_COUNT_VM = VM_STATE_LIST(X) };
#undef X
#define ENDED_WAITABLE (HV_MAX_ENDED_OPS * 3 / 4)
#define ENDED_OTHER (HV_MAX_ENDED_OPS / 4)

/* Settings that are words: in the order of their list in setting.c. */
enum node_shutdown { SHUTDOWN_CONDITIONAL, SHUTDOWN_FREEZE, SHUTDOWN_FAILOVER, SHUTDOWN_MIGRATE };
enum placement_mode { PLACE_BALANCED, PLACE_COUNT, PLACE_CAPACITY, PLACE_PACK, PLACE_LOAD };

/* The settings, as numbers. */
enum storage_loss { STORAGE_EVACUATE, STORAGE_STAY, STORAGE_FENCE_NODE }; /* as in the setting */
struct tuning {
	uint32_t migration_mib_per_s;
	bool fence_always, fence_seen, power_on, maintenance_return, fence_on_stop_failure,
	    preemption, sticky, uplink_evacuates, nfs_lock_release;
	enum storage_loss storage_loss;
	bool full_resumes;
	enum node_shutdown node_shutdown;
	enum placement_mode placement;
	uint64_t load_window_us;
	uint32_t vcpus_per_cpu, storage_warn_percent, backup_parallel;
	uint64_t frozen_timeout_us, join_timeout_us;
	uint64_t apart_grace_us, apart_limit_us;
	bool majority_at_once;
	uint64_t manager_grace_us, startup_grace_us, start_retry_us, start_retry_max_us,
	    fence_retry_us, fence_retry_max_us, restart_window_us;
	uint64_t fence_priority_delay_us, fence_window_us, fence_test_interval_us, quarantine_us;
	uint32_t quarantine_fences, survive;
	bool survive_zone; /* then `survive` is at least 1 */
	uint64_t quorum_loss_grace_us;
	uint32_t network_outage_ms;
	uint64_t copy_replace_us, last_round_us;
	unsigned quorum_loss; /* as in its setting's list of words */
	bool migrate_ahead;
	uint32_t start_parallel, migrate_parallel, stop_timeout_s, start_timeout_s,
	    migrate_timeout_s, fence_timeout_s, drain_tries;
};

/* (controller/alerts/protection_note.h) */
struct protection_note {
	uint32_t unprotected;
	uint64_t mark; /* stands for the set of these VMs */
};

struct cluster {
	uint64_t index, now_us, wall_ms;
	uint64_t origin_ms; /* the date at cluster time 0 (calendar.h); 0: not known yet */
	uint32_t feature;   /* the cluster's level (level.h) */
	uint64_t trial_us;  /* when its upgrade ends by itself, 0: none is on trial (upgrade.h) */
	uint64_t admitted_index; /* of the latest command that `survive` concerns (admission.h) */
	uint32_t detect_ms;	 /* corosync's token and consensus; 0: not known */
	bool minority;
	bool reserve_anew; /* a host is proven off, and its VMs have no hosts yet (reservation.h) */
	uint64_t round_us; /* when the present round of a failover began (reservation.h); 0: none */
	struct node *nodes[HV_MAX_NODES]; /* ascending id */
	size_t n_nodes;
	struct set vms;		      /* by name */
	struct set ops;		      /* by id */
	struct journal_line *journal; /* a ring of HV_MAX_JOURNAL */
	uint64_t journal_first, journal_next;
	struct failover *failovers[HV_MAX_FAILOVERS]; /* ascending id */
	size_t n_failovers;
	uint32_t failovers_unseen; /* dropped from that list before they were acknowledged */
	struct downtime downtime;
	struct content *downtime_pages[DOWNTIME_PAGES]; /* NULL: empty */
	struct alerts alerts;
	struct protection_note protection;
	struct set alert_queue;			 /* by id */
	struct option settings[HV_MAX_SETTINGS]; /* those that were set, ascending key */
	size_t n_settings;
	struct rule *rules[HV_MAX_RULES]; /* ascending name */
	size_t n_rules;
	struct set storages;	  /* by place */
	struct network *networks; /* (network.h), ascending name */
	size_t n_networks;
	struct named_device *devices; /* (device.h), ascending name */
	size_t n_devices;
	enum arm_state arm;
	bool duel;		      /* the lost nodes may have a reduced quorum, too */
	uint64_t test_us;	      /* when the latest self-test of a fence device was begun */
	hv_op_id test_op;	      /* that one, while it runs */
	uint64_t watchdog_generation; /* even: they are in force (watchdog.h) */
	uint64_t balance_us;  /* stickiness off: when balance is looked at (balance.h), 0 never */
	hv_op_id balance_op;  /* of the command Balance (balance_step.h), 0 none */
	uint64_t restless_us; /* when one that was moved too often may be moved again (moves.h) */
	struct roll roll;
	struct host_list list;
	struct site_state site;
	struct backups backups;
	struct peer_sites sites;
	struct api api;
	struct boot_certificate *boot_certificates; /* (boot_certificate.h), ascending name */
	size_t n_boot_certificates;
	struct http_proxy proxy;
	struct projects projects;
	struct former_ties former_ties;
	struct firewall firewall;
	uint64_t identity; /* (cluster_id.h); 0: it has none yet */
	struct lun *luns;  /* (lun.h), oldest first */
	size_t n_luns;
	struct disk_array *arrays; /* (disk_array.h), ascending name */
	size_t n_arrays;
	uint64_t arrays_index;

	/* derived */
	struct set given_addresses; /* nic_addresses.h */
	struct tuning tuning;
	struct set by_uuid;
	struct set storage_names; /* the storages, by name */
	struct set new_storages;  /* those that have a look_us, by place */
	size_t local_storages;	  /* how many are of the kind `local` */
	bool places_without_storage;
	bool verdicts_final;	   /* in a forecast: no unfit host is tried (placement/fitness.h) */
	struct set ready;	   /* PENDING and not pausing, by rank */
	struct set blocked;	   /* BLOCKED, by rank */
	struct set reserving;	   /* have a reservation, by rank */
	struct set timers;	   /* retry_us set, by time */
	struct set away;	   /* have a home, by name */
	struct set movers;	   /* have a request to migrate that has not begun, by rank */
	struct set stale;	   /* operations that destroy a copy that is nobody's, by id */
	struct set storage_drains; /* those operations that run, by id */
	struct set drops;	   /* operations that delete a copy of local disks, by id */
	struct set sought;	   /* VMs that are looked for, by name (whereabouts.h) */
	struct set relocating;	   /* VMs that stop to be started elsewhere, by name */
	struct set tasks;	   /* VMs that have a task, by the id of its operation */
	struct set ailing;	   /* VMs whose guest does, by name */
	struct set uneasy; /* VMs that their rules want elsewhere, or not to run now, by name */
	struct vm_group **groups;
	size_t n_groups;
	struct set due;	     /* requests that are waited for, by deadline */
	struct set ended[2]; /* ended operations by time: waitable ones, others */
	uint32_t vms_in_state[STATE_COUNT_VM];
	struct written *written; /* the last image that was made (snapshot_vms.c) */
	uint64_t digest;	 /* sum of the hashes below */
	uint64_t inventory;	 /* sum of the VMs' inventory_hash and the storages' hash */
	struct vm_news *vm_news; /* the latest changes of VMs (vm_news.h) */
	uint64_t globals_hash;
	uint64_t luns_hash;

	/* of the step in progress */
	struct set dirty;   /* VMs to look at, by rank */
	struct set noticed; /* VMs whose rules are to be looked at anew, by name */
	bool changed;	    /* what balance goes by may have */
	bool freed;	    /* something that kept a VM from being placed may have gone */
	bool unsettled;	    /* a VM became uneasy while others were seen to */
	uint32_t op_seq;
	struct vm **touched_vms;
	size_t n_touched_vms, cap_touched_vms;
	struct operation **touched_ops;
	size_t n_touched_ops, cap_touched_ops;
	struct vm **gone; /* deleted in this step; freed at its end */
	size_t n_gone, cap_gone;
	struct action_list *out;
};

/* Why something is done: becomes a reason or a journal line. Strings are borrowed. */
struct why {
	enum reason_code code;
	const char *subject, *text;
	uint64_t number;
};
#define WHY(name, ...) ((struct why){.code = REASON_##name, __VA_ARGS__})
static inline struct why why_same(const struct reason *r)
{
	return (struct why){r->code, r->subject, r->text, r->number};
}
char *why_sentence(struct why why); /* caller frees */
/* The same as a part of another reason's text, which hosts compare before GATE_CODES. */
char *why_compared(const struct cluster *c, struct why why);

/* ---- order */
int vm_cmp_name(const void *a, const void *b);
int vm_cmp_rank(const void *a, const void *b); /* priority descending, then name */

/* ---- nodes */
struct node *node_get(struct cluster *c, hv_node_id id); /* NULL: no such node */
struct node *node_find_name(struct cluster *c, const char *name);
struct node *node_new(void);
bool node_index(struct cluster *c, struct node *n); /* takes it in; false: exists, or too many */
void node_free(struct node *n);
struct node *node_make(struct cluster *c,
		       hv_node_id id);		     /* found or new; NULL: HV_MAX_NODES reached */
void node_forget(struct cluster *c, struct node *n); /* must hold nothing */
const char *node_name(const struct cluster *c, hv_node_id id);
void node_touch(struct cluster *c, struct node *n);
static inline bool node_is_member(const struct node *n)
{
	return n && (n->state == NODE_ONLINE || n->state == NODE_JOINING);
}
/* May a step of a task or of a backup, a keeper or a release of locks be at work there? */
static inline bool node_has_steps(const struct node *n)
{
	return n->task_steps || n->backup_steps || n->keepers || n->nfs_releases;
}
/* May something of the cluster's be at work on the node? */
static inline bool node_has_work(const struct node *n)
{
	return n->owned.count || n->incoming.count || n->stale_ops || node_has_steps(n) ||
	       node_has_claims(n);
}
/* May its executor be given new work on VMs? */
static inline bool node_reachable(const struct node *n)
{
	return n && n->state == NODE_ONLINE && n->hypervisor_ok && !n->nfs_held;
}
/* The next fence device that must be told `on` before the node may hold VMs; NULL: none. */
struct fence_device *node_next_unfence(const struct node *n);
bool node_unfenced(const struct node *n);
/* True if the device only cuts its host off from the storage, and does not switch it off. */
bool fence_device_leaves_running(const struct fence_device *d);
/* Is it to hold VMs that it does not hold now? */
static inline bool node_takes_vms(const struct node *n)
{
	return n && n->admin == NODE_ACTIVE && n->leaving == NODE_STAYS && !n->quarantined &&
	       !n->log_lost_us && !n->blocks_growth && !n->in_transit && node_unfenced(n);
}
void fence_device_free(struct fence_device *d);

/* ---- VMs: every member that an index depends on has its setter */
/* The VM is locked or not managed. */
static inline bool vm_held_outside(const struct vm *vm)
{
	return !vm->managed || vm->lock;
}
static inline bool vm_in_task(const struct vm *vm)
{
	return vm->task || vm->held_by_task;
}
/* The VM's task fills its disks from a backup, and holds it on its host only. */
static inline bool vm_fills(const struct vm *vm)
{
	return vm->task && (vm->task->flags & STEP_FILLS);
}
/* The other host that keeps a replica of the VM's local disks; 0: none. */
static inline hv_node_id vm_copy_host(const struct vm *vm)
{
	return vm && vm->copy ? vm->copy->host : 0;
}
/* A failover to that replica is under way. */
static inline bool vm_takes_copy(const struct vm *vm)
{
	return vm && vm->copy && vm->copy->phase != COPY_KEPT;
}
/* A hash of the VM in which the figures of its replica, which change with each round, have no part. */
uint64_t vm_hash_for_forecast(const struct vm *vm);
/* Another site has the right to run the VM, or may have it; or its disks are being exchanged. */
static inline bool vm_start_barred(const struct vm *vm)
{
	return vm_takes_copy(vm) ||
	       (vm->replica && (!role_may_run(vm->replica->role) || vm->replica->waits));
}

/* A task lets its VM start where a step asks for that, and after a crash. */
static inline bool vm_start_held(const struct vm *vm)
{
	const struct vm_task *t = vm->task;

	if (vm_held_outside(vm) || vm->held_by_task || vm_start_barred(vm) || vm->is_template)
		return true;
	if (!t)
		return false;
	if (t->flags & STEP_START)
		return vm->epoch != t->epoch;
	if (t->flags & STEP_FILLS)
		return t->step_op;
	return t->step_op || !t->recovering || !(t->flags & STEP_YIELDS);
}
/* Hands off: not started, stopped or moved by the cluster. What it began before goes on. */
static inline bool vm_held(const struct vm *vm)
{
	return vm_held_outside(vm) || vm_in_task(vm);
}
/* The VM's migration to this node has failed. */
static inline bool vm_refused(const struct vm *vm, hv_node_id node)
{
	for (size_t i = 0; i < vm->n_refused; i++)
		if (vm->refused[i] == node)
			return true;
	return false;
}
/* Why the node could not run the VM when it was checked last; NULL: nothing is known. */
static inline const char *vm_obstacle(const struct vm *vm, hv_node_id node)
{
	for (size_t i = 0; i < vm->n_obstacles; i++)
		if (vm->obstacles[i].node == node)
			return vm->obstacles[i].text;
	return NULL;
}
static inline bool vm_is_saved(const struct vm *vm)
{
	return vm->saved.file != NULL;
}
/* The VM pauses before it is moved again. After a failed migration other nodes are tried first. */
static inline bool vm_rests(const struct vm *vm)
{
	return vm->retry_us && !vm->n_refused;
}
struct why vm_held_why(const struct vm *vm); /* borrows its lock's text */
struct vm *vm_get(struct cluster *c, const char *uuid);
struct vm *vm_find_name(struct cluster *c, const char *name);
struct vm *vm_new(void);
void vm_free(struct vm *vm);
bool vm_index(struct cluster *c, struct vm *vm); /* takes it in; false: name or uuid exists */
void vm_delete(struct cluster *c,
	       struct vm *vm); /* out of every index; memory stays until the step ends */
void vm_touch(struct cluster *c, struct vm *vm);
void vm_dirty(struct cluster *c, struct vm *vm); /* to be looked at before the step ends */
void vm_set_state(struct cluster *c, struct vm *vm, enum vm_state state);
void vm_set_node(struct cluster *c, struct vm *vm, hv_node_id node);
void vm_set_uplink_fault(struct cluster *c, struct vm *vm, const char *fault); /* "": none */
void vm_set_target(struct cluster *c, struct vm *vm, hv_node_id target);
/* After a change of anything that vm_held() or vm_start_held() reads. */
void vm_hold_changed(struct cluster *c, struct vm *vm);
void vm_set_size(struct cluster *c, struct vm *vm, struct vm_size size); /* clears next_size */
void vm_set_retry(struct cluster *c, struct vm *vm, uint64_t retry_us);
void vm_set_lock(struct cluster *c, struct vm *vm, const char *reason); /* NULL: unlocked */
/* The VM has no owner, and the name is free. */
void vm_set_name(struct cluster *c, struct vm *vm, const char *name);
void vm_set_managed(struct cluster *c, struct vm *vm, bool managed);
void vm_set_priority(struct cluster *c, struct vm *vm, int32_t priority);
void vm_set_reserved(struct cluster *c, struct vm *vm, hv_node_id node);
void vm_set_home(struct cluster *c, struct vm *vm, hv_node_id home);
/* To a list of a VM's that the VM owns: most have none. */
void vm_nodes_add(hv_node_id **list, size_t *count, hv_node_id node);
void vm_set_relocating(struct cluster *c, struct vm *vm, bool relocating);
void vm_sought_changed(struct cluster *c, struct vm *vm); /* vm->sought */
/* Takes the VM's size out of its nodes' sums, or adds it: before and after a change of size. */
void vm_count_memory(struct cluster *c, struct vm *vm, bool add);
void vm_count_node(struct cluster *c, struct vm *vm,
		   bool add); /* owner's and target's books, for decode */

/* ---- operations */
struct operation *op_get(struct cluster *c, hv_op_id id);
void op_free(struct operation *op);
void op_touch(struct cluster *c, struct operation *op);
void op_index(struct cluster *c, struct operation *op,
	      int sign); /* counters and sets that depend on it */
void op_restore_ended(struct cluster *c, struct operation *op);
void op_trim(struct cluster *c);

/* ---- rules */
struct rule *rule_get(struct cluster *c, const char *name);
bool rule_index(struct cluster *c, struct rule *r);  /* takes it in; false: exists, or too many */
void rule_unlink(struct cluster *c, struct rule *r); /* out of the list: the caller's */
void rule_forget(struct cluster *c, struct rule *r); /* out of the list, and freed */
void rules_forget_vm(struct cluster *c, struct vm *vm);		/* it is deleted */
void rules_forget_node(struct cluster *c, struct node *n);	/* it is forgotten */
bool rules_need_node(const struct cluster *c, hv_node_id node); /* a hard rule has no other */
void rules_replace_node(struct cluster *c, hv_node_id from, hv_node_id to); /* `to` is in no rule */
void rules_group(struct cluster *c); /* after rules were indexed or forgotten: vm->group anew */
/* The VM's place or state changed: it and those that its rules tie to it are looked at anew. */
void rules_notice(struct cluster *c, struct vm *vm);
/* Has a rule of this kind as many VMs and nodes as it must? */
bool rule_counts_right(Hv__RuleKind kind, size_t vms, size_t nodes);
bool rule_is_complete(const struct rule *r); /* the same; one by tags needs no VM */
/* Of a rule by tags. Both need rules_group() afterwards. */
void rule_add_vm(struct cluster *c, struct rule *r, struct vm *vm, size_t at);
void rule_drop_vm(struct cluster *c, struct rule *r, const struct vm *vm);
void rule_free(struct rule *r);
void vm_group_free(struct vm_group *g);
void rule_touch(struct cluster *c, struct rule *r);

/* ---- storages */
void storages_init(struct cluster *c);
void storages_done(struct cluster *c);
struct storage *storage_new(const char *name, enum storage_kind kind, const char *place);
void storage_free(struct storage *s);
bool storage_index(struct cluster *c,
		   struct storage *s); /* takes it in; false: name or place exists */
void storage_delete(struct cluster *c, struct storage *s);
uint64_t storage_hash(const struct storage *s); /* its part of the digest */
/* After each change of a storage. */
void storage_changed(struct cluster *c, struct storage *s);
/* The node's sight, made if there is none. */
struct storage_sight *storage_sight_make(struct storage *s, hv_node_id node);
/* Sets the places of a VM, which are copied. Automatic storages come and go with them. */
void storage_needs(struct cluster *c, struct vm *vm, char *const *places, size_t count,
		   uint32_t media_places);
/* Counts the users of each storage again, and changes nothing else. */
void storages_count(struct cluster *c);
/* After a storage was added or deleted: makes the automatic ones that VMs need, and deletes others. */
void storages_renew(struct cluster *c);
/* The gate has opened: the places of VMs become storages, which all hosts are assumed to have. */
void storages_inherit(struct cluster *c);
void storages_forget_node(struct cluster *c, hv_node_id node);
void storages_replace_host(struct cluster *c, const char *from, const char *to);

/* ---- digest */
void digest_update(struct cluster *c); /* rehash what was touched */
uint64_t digest_full(const struct cluster *c);

/* ---- settings */
void settings_load(struct cluster *c); /* tuning from settings */
/* Sets the cluster's level. A cluster that exists keeps the defaults that the level changes. */
void settings_enter_level(struct cluster *c, uint32_t level);
/* HV_OK, HV_NOT_FOUND (key), HV_BAD_INPUT (*ret_why: what it takes, static). An empty value: back
 * to the default. */
enum hv_rc setting_set(struct cluster *c, const char *key, const char *value, const char **ret_why);
/* As it was stored, also by earlier releases that took more; false: it cannot be read. */
bool setting_restore(struct cluster *c, const char *key, const char *value);
bool setting_known(const char *key);
uint32_t setting_level(const char *key); /* the least that takes it; it is known */

void reason_copy(struct reason *r, struct why why, uint64_t now_us);
/* From GATE_CODES on another text alone is no new reason: it keeps its date, which hosts compare. */
enum reason_news { REASON_IS_SAME, REASON_IS_REWORDED, REASON_IS_NEW };
enum reason_news reason_renew(const struct cluster *c, struct reason *r, struct why why);

#endif
