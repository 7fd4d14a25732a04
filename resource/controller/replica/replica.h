/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * replica.h - other sites and replicas (doc/internals/replica.md).
 *
 * PURE. Words, reports and commands only record facts and wishes. replicas_settle() then moves the
 * roles by what the state says, never by what led there.
 *
 * A site becomes the source of term T only on the other one's word "copy, term T, given away",
 * and a site that has said so can only run the VM in a later term. Two sources are thus impossible.
 */
#ifndef HV_RESOURCE_CONTROLLER_REPLICA_REPLICA_H
#define HV_RESOURCE_CONTROLLER_REPLICA_REPLICA_H

#include "resource/controller/answer.h"
#include "resource/controller/replica/query.h"
#include "resource/state/cluster_priv.h"

#define SITE_PATIENCE_US (30 * HV_US_PER_S)	/* before a site that does not answer is an alarm */
#define REPLICA_PATIENCE_US (600 * HV_US_PER_S) /* for a step that makes no progress */
#define WORD_RULES_BYTES 24576
#define REPLICA_AGE_MAX_MS (BACKUP_LATEST_S * 1000)

/* operation.flags of an OP_REPLICA. */
enum replica_op { REPLICA_OP_ADD, REPLICA_OP_HANDOVER, REPLICA_OP_FAILOVER, REPLICA_OP_OTHER };

#define EACH_REPLICA(vm, c)                                                                        \
	for (struct vm **at_ = (struct vm **)(c)->sites.vms.items, *vm;                            \
	     at_ && at_ < (struct vm **)(c)->sites.vms.items + (c)->sites.vms.count &&             \
	     (vm = *at_);                                                                          \
	     at_++)

static inline struct peer_site *peer_site_get(struct cluster *c, const char *name)
{
	return (struct peer_site *)cluster_peer_site(c, name);
}

static inline struct peer_site *peer_site_of(struct cluster *c, const struct vm_replica *r)
{
	return (struct peer_site *)cluster_peer_site_by_ca(c, r->ca);
}

/* The date of the copy, rounded down; never 0. */
static inline uint64_t replica_date_s(const struct vm_replica *r)
{
	return r->age_wall_ms > r->age_ms + 1000 ? (r->age_wall_ms - r->age_ms) / 1000 : 1;
}

static inline bool vm_is_made_or_deleted(const struct vm *vm)
{
	return vm->task && (vm->task->provisional || !strcmp(vm->task->kind, "delete") ||
			    !strcmp(vm->task->kind, "abandon"));
}

/* ---- shared with host copies, for which `r` is vm->copy->rounds. In the files of their topics. */

void rounds_op_leave(struct cluster *c, struct vm *vm, struct vm_replica *r, enum hv_rc rc,
		     const char *text);
/* Ends the VM's part in a failover's operation when it runs, or cannot. */
void rounds_await_start(struct cluster *c, struct vm *vm, struct vm_replica *r);
/* When the copy counts as behind. A first copy does when it makes no progress. */
uint64_t rounds_late_us(const struct cluster *c, const struct vm_replica *r);
void rounds_tell_late(struct cluster *c, struct vm *vm, struct vm_replica *r);
void rounds_renew_serial(struct cluster *c, struct vm *vm, struct vm_replica *r,
			 uint64_t situation);
/* Without `send` and `keep`; without `peer`. */
Hv__ReplicaDuty *rounds_duty(const struct vm *vm, const struct vm_replica *r);
Hv__SendDuty *rounds_send_duty(const struct cluster *c, const struct vm *vm,
			       const struct vm_replica *r);
/* Takes all of the report but the age. */
void rounds_sender_says(struct cluster *c, struct vm *vm, struct vm_replica *r,
			const Hv__ReplicaSeen *seen);
/* From a keeper's report. Returns whether that says that the copy is damaged. */
bool rounds_take_damage(struct cluster *c, struct vm *vm, struct vm_replica *r,
			const Hv__ReplicaSeen *seen);
void replica_set_definition(struct cluster *c, struct vm *vm, const Hv__VmAdd *add);

/* ---- role.c: the changes of role */

void replica_move(struct cluster *c, struct vm *vm, uint32_t role, uint64_t term,
		  enum severity severity, const char *cause);
/* Makes the VM a source. The caller has checked that it may become one. */
struct vm_replica *replica_begin(struct cluster *c, struct vm *vm, const struct peer_site *s,
				 const char *link, const Hv__ReplicaSettings *settings,
				 const char *cause);
void replica_set_intent(struct cluster *c, struct vm *vm, enum vm_intent intent, const char *cause);
/* The VM's part of its operation is over. The operation ends with its last VM, and first failure. */
void replica_op_leave(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *text);
/* The disks are a state of the VM, and become the copy of term `term`. */
void replica_give(struct cluster *c, struct vm *vm, uint64_t term, uint64_t round,
		  const char *cause);
void replica_call_off(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *cause);
/* Ends the replication at this site. */
void replica_end(struct cluster *c, struct vm *vm, const char *cause);
/* Acts on the other site's word. */
void replica_follow_word(struct cluster *c, struct vm *vm);
/* Calls a TAKING_OVER off. A VM that was given away before still is. */
void replica_stay_copy(struct cluster *c, struct vm *vm, enum hv_rc rc, const char *cause);
/* Is this a handover after which the VM must start here? If it cannot, the VM is given back. */
bool replica_takes_running_vm(const struct cluster *c, const struct vm_replica *r);
/* Of a VM that is TAKING_OVER, once its keeper has closed and released the copy. */
void replica_take(struct cluster *c, struct vm *vm);

/* ---- note.c */

enum note_fate {
	NOTE_STAYS,
	NOTE_DONE,
	NOTE_TAKEN_HEARD, /* the note goes on with the end of the replication */
	NOTE_OVERTAKEN,	  /* the other site has failed over before it heard of the end */
};

/* As ReplicaWord.unaware. */
bool replica_is_unaware(const struct vm_replica *r);
/* Call before the VM's link ends at this site. */
void note_end(struct cluster *c, const struct vm *vm);
/* For both, a NULL `word`: the site says nothing of that VM. */
enum note_fate note_fate(const struct site_note *note, uint64_t asked_at,
			 const Hv__ReplicaWord *word);
void note_hear(struct cluster *c, struct peer_site *s, uint64_t asked_at, const char *uuid,
	       const Hv__ReplicaWord *word);

/* ---- wait.c */

void replica_set_waits(struct cluster *c, struct vm *vm, bool waits);
/* Call before the view changes any node. */
void replicas_see_view(struct cluster *c, const Hv__View *view);
/* Call after site_settle(): a shutdown of the site is an outage. */
void replicas_see_site(struct cluster *c);
void replica_wait_settle(struct cluster *c, struct vm *vm);
uint64_t replica_wait_deadline_us(const struct cluster *c, const struct vm *vm);

/* ---- alarm.c, peer_site.c */

void replica_alarm_settle(struct cluster *c, struct vm *vm);
uint64_t replica_alarm_deadline_us(const struct cluster *c, const struct vm_replica *r);
void peer_sites_settle(struct cluster *c);
uint64_t peer_sites_deadline_us(const struct cluster *c);

/* ---- replica_settle.c */

void replicas_settle(struct cluster *c);
/* Call after all other decisions of an entry, also behind a barrier. */
void replicas_close(struct cluster *c);
uint64_t replicas_deadline_us(const struct cluster *c);
/* For a forecast: releases all copies, and keeps roles as they are. */
void replicas_keep_still(struct cluster *c);

/* ---- duty.c */

void replica_keeper_settle(struct cluster *c, struct vm *vm);
/* Brings sender, hold and serial up to date. Leaves no work for the VM's own machine. */
void replica_duty_settle(struct cluster *c, struct vm *vm);
/* The map of storages as in ReplicaOffer, into an empty list. */
void replica_add_places(const struct cluster *c, const struct vm_replica *r,
			Hv__ReplicaMap ***places, size_t *count);

/* ---- grant.c */

/* The site's grant for this VM; `vm` NULL: for a new one. On the heap. */
Hv__KeepDuty *replica_grant(const struct cluster *c, const struct peer_site *s,
			    const struct vm *vm);
/* Can a copy be kept there? */
bool replica_fits_storage(const struct cluster *c, const struct storage *s);
/* A place of the definition that is neither granted nor the VM's already; NULL: none. */
const char *replica_foreign_place(const struct cluster *c, const struct peer_site *s,
				  const struct vm *vm, const Hv__VmAdd *definition);

/* ---- report.c, heard.c */

void replica_reported(struct cluster *c, const Hv__Event *ev);
void site_heard(struct cluster *c, const Hv__SiteHeard *ev);
/* Stores a word that word_clean() has made. */
void replica_hear(struct cluster *c, struct vm *vm, const Hv__ReplicaWord *word);

/* ---- rules.c */

void replica_rules_say(const struct cluster *c, const struct peer_site *s, Hv__SiteWord *word);
uint64_t replica_rules_hash(const struct cluster *c, const struct peer_site *s,
			    const Hv__SiteWord *word);
void replica_rules_follow(struct cluster *c, struct peer_site *s, const Hv__SiteWord *word);

/* ---- by_tag.c */

struct answer replica_tag_add(struct cluster *c, const char *actor, const Hv__ReplicaAdd *cmd);
struct answer replica_tag_remove(struct cluster *c, const char *actor, const char *tag);
/* The VM's present tags begin no replication, until it has lost them or gets `replica add`. */
void replica_decline(struct cluster *c, struct vm *vm);
/* The same for a VM that comes back with its UUID: its first round would overwrite an ended copy. */
void replica_decline_former(struct cluster *c, struct vm *vm);
void replica_tags_settle(struct cluster *c);
/* For a replication that the cluster begins by itself. On the heap. */
char *replica_own_link(const struct cluster *c);

/* ---- commands.c */

/* Refuses a test failover of a VM that is no copy, or has one already. */
struct answer replica_check_test(const struct cluster *c, const Hv__VmTask *task);
struct answer answer_replica_role(const struct cluster *c, const struct vm *vm);
struct answer answer_no_site(const char *name);
/* Records a task that was accepted. `vm` is the new one of a clone. */
void replica_task_begun(struct cluster *c, struct vm *vm, const Hv__VmTask *cmd);

/* ---- take_over_step.c: the step with which a task waits for its VM's failover */

static inline bool task_takes_over(const struct vm *vm)
{
	return vm->task && (vm->task->flags & STEP_TAKE_OVER);
}
/* Ends the step when the VM is taken over, or cannot be any more. */
void replica_task_settle(struct cluster *c, struct vm *vm, bool cancelled);

/* ---- admin_switch.c */

struct answer admin_replica_cancel(struct cluster *c, const char *actor, struct operation *op);

#endif
