/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores the reports of senders and keepers. */
#include "resource/controller/replica/replica.h"
#include "resource/controller/host_copy/host_copy.h"
#include "resource/controller/replica/stranger.h"
#include "resource/controller/task/task_kind.h"
#include "resource/placement/replica_host.h"
#include "resource/state/copy_doubt.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"

static uint64_t at_most(uint64_t value, uint64_t max)
{
	return value < max ? value : max;
}

static void take_problem(struct cluster *c, struct vm_replica *r, const char *said)
{
	_cleanup_free_ char *problem = stranger_text(said, REPLICA_PROBLEM_MAX);

	if (!r->problem)
		r->problem_us = c->now_us;
	text_set_optional(&r->problem, problem);
}

static void take_figures(struct cluster *c, struct vm_replica *r, const Hv__ReplicaSeen *seen)
{
	uint32_t permille = (uint32_t)at_most(seen->permille, 1000);

	if (*seen->problem && !seen->whole && !permille)
		return; /* the program has failed, and hypervisord knows no figures */
	if (permille > r->permille || seen->comparing != r->comparing ||
	    (seen->advances && !*seen->problem && gate_open(c, GATE_STALL)))
		r->progress_us = c->now_us;
	r->permille = permille;
	r->comparing = seen->comparing;
	r->sent_bytes = seen->sent_bytes;
	if (seen->disk_bytes)
		r->disk_bytes = at_most(seen->disk_bytes, REPLICA_BYTES_MAX);
}

/* A stop renews the serial, so the whole round of such a duty was read after it. */
static bool brings_last_writes(const struct cluster *c, const struct vm *vm,
			       const Hv__ReplicaSeen *seen)
{
	const struct vm_replica *r = vm->replica;

	return !vm->node && r->role == ROLE(SOURCE) && !r->has_all_writes && seen->whole &&
	       seen->read && seen->serial == r->serial && gate_open(c, GATE_LAST_ROUND);
}

static void sender_says(struct cluster *c, struct vm *vm, const Hv__ReplicaSeen *seen,
			uint64_t at_us)
{
	struct vm_replica *r = vm->replica;
	uint64_t age_ms = at_most(seen->age_ms, REPLICA_AGE_MAX_MS);
	/* A sender that has failed repeats its last round, which the other site may have lost since. */
	bool outdated = !r->whole && *seen->problem && gate_open(c, GATE_COPY_DAMAGE);

	if (seen->whole && !outdated && (!r->whole || age_ms < replica_age_ms(c, r, c->now_us))) {
		r->whole = true;
		replica_set_age(c, r, age_ms, at_us);
	}
	r->has_all_writes |= brings_last_writes(c, vm, seen);
	rounds_sender_says(c, vm, r, seen);
}

static void take_disks(char **list, const char *said)
{
	_cleanup_free_ char *clean = stranger_text(said, REPLICA_DISKS_TEXT_MAX);

	text_set_optional(list, clean);
}

static void take_source(struct cluster *c, const struct vm *vm, struct vm_replica *r,
			const Hv__ReplicaSeen *seen)
{
	if (seen->serial != r->serial || !gate_open(c, GATE_LAST_COPY))
		return;
	if (seen->source_damaged && r->problem && !r->source_damaged) {
		journal(c, SEV_ERROR, "vm", vm->name, "replica", "source damaged", r->problem);
		r->source_damaged = true;
	} else if (seen->whole && !r->problem && r->source_damaged) {
		journal(c, SEV_NOTICE, "vm", vm->name, "replica", "source sound", "rounds go on");
		r->source_damaged = false;
		c->freed = true;
	}
}

void rounds_sender_says(struct cluster *c, struct vm *vm, struct vm_replica *r,
			const Hv__ReplicaSeen *seen)
{
	take_problem(c, r, seen->problem);
	take_source(c, vm, r, seen);
	take_figures(c, r, seen);
	if (seen->whole && gate_open(c, GATE_COPY_DISKS)) {
		take_disks(&r->copied_disks, seen->copied_disks);
		take_disks(&r->lacking_disks, seen->lacking_disks);
	}
	if (seen->serial != r->serial || vm->node)
		return;
	r->confirmed = seen->read;
	if (seen->no_overlays && replica_finds_overlays(c, vm)) {
		vm->find_overlays = false;
		journal(c, SEV_INFO, "vm", vm->name, "devices", "as known",
			"no overlay lies on its disks");
	}
	if (r->role == ROLE(HANDING_OVER) && seen->last_round == r->serial)
		r->last_whole = true;
}

bool rounds_take_damage(struct cluster *c, struct vm *vm, struct vm_replica *r,
			const Hv__ReplicaSeen *seen)
{
	_cleanup_free_ char *damage = NULL, *cause = NULL;

	if (seen->whole && r->damage) {
		journal(c, SEV_NOTICE, "vm", vm->name, "replica", "whole again",
			"the replica can take over");
		rounds_forget_damage(r);
	}
	if (seen->closed || !*seen->problem) /* the keeper may have given the round up */
		r->in_doubt &= seen->in_doubt;
	if (seen->whole || !*seen->damage || !gate_open(c, GATE_COPY_DAMAGE))
		return false;
	damage = stranger_text(seen->damage, REPLICA_PROBLEM_MAX);
	r->in_doubt = seen->in_doubt;
	if (r->in_doubt)
		cause = hv_xasprintf(COPY_IN_DOUBT " until its next sync, and only 'hvcluster "
						   "replica failover --force' starts it: %s",
				     damage);
	else
		cause =
		    hv_xasprintf("the replica cannot take over until it is sent again: %s", damage);
	if (!r->damage) {
		journal(c, SEV_ERROR, "vm", vm->name, "replica", "damaged", cause);
		r->progress_us = c->now_us;
	}
	text_set(&r->damage, cause);
	return true;
}

void replica_set_definition(struct cluster *c, struct vm *vm, const Hv__VmAdd *add)
{
	const Hv__StepDefinition d = {.xml = add->xml,
				      .mem_mib = add->mem_mib,
				      .vcpus = add->vcpus,
				      .pages = add->pages,
				      .page_kib = add->page_kib,
				      .n_storage = add->n_storage,
				      .storage = add->storage,
				      .media_places = add->media_places};

	task_set_definition(c, vm, &d);
}

/* Returns why it is refused, or NULL. */
static char *take_definition(struct cluster *c, struct vm *vm, const Hv__VmAdd *add)
{
	const char *place = replica_foreign_place(c, peer_site_of(c, vm->replica), vm, add);

	if (place)
		return hv_xasprintf("its definition uses %s, which is not granted", place);
	/* The restore was planned for the former definition's files. */
	if (task_takes_over(vm) && vm->replica->role == ROLE(TAKING_OVER))
		replica_stay_copy(c, vm, HV_TRY_AGAIN,
				  "its last sync has brought a new definition: repeat the command");
	replica_set_definition(c, vm, add);
	return NULL;
}

/* A copy that does not fit is not counted, so it takes nothing from those that do. */
static void count_bytes(struct cluster *c, struct vm_replica *r)
{
	struct peer_site *s = peer_site_of(c, r);
	uint64_t used = s ? s->used_bytes - r->counted_bytes + r->disk_bytes : 0;

	if (!s || r->origin ||
	    (s->grant.quota_bytes && used > s->grant.quota_bytes &&
	     r->disk_bytes > r->counted_bytes))
		return;
	s->used_bytes = used;
	r->counted_bytes = r->disk_bytes;
}

static void keeper_says(struct cluster *c, struct vm *vm, const Hv__ReplicaSeen *seen,
			const Hv__Event *ev)
{
	const Hv__VmAdd *add = ev->replica_report->definition;
	struct vm_replica *r = vm->replica;
	bool knows = seen->whole || seen->closed || !*seen->problem, defined;
	_cleanup_free_ char *refusal = NULL;

	knows |= rounds_take_damage(c, vm, r, seen);
	take_figures(c, r, seen);
	count_bytes(c, r);
	if (seen->whole || (seen->in_doubt && r->in_doubt))
		replica_set_age(c, r, at_most(seen->age_ms, REPLICA_AGE_MAX_MS), ev->at_us);
	/* The hosts have found no disks so far, and check again. */
	for (size_t i = 0; seen->whole && !r->whole && i < c->n_nodes; i++)
		if (vm_verdict(vm, c->nodes[i]))
			vm_set_verdict(c, vm, c->nodes[i], NULL, (struct unmet){0});
	if (knows)
		r->whole = seen->whole;
	if (!r->whole)
		r->whole_s = 0;
	else if (!r->whole_s && !r->hold) /* a keeper that loses its state goes on from this date */
		r->whole_s = replica_date_s(r);
	/* A definition that is refused must not hold up a failover: the former one stays. */
	if (add && strcmp(add->uuid, vm->uuid) == 0) {
		refusal = take_definition(c, vm, add);
		defined = true;
	} else {
		defined = !*seen->xml || *seen->problem;
	}
	take_problem(c, r, refusal ? refusal : seen->problem);
	if (r->hold && (seen->held ? defined : knows)) {
		r->held = seen->held && r->whole;
		r->held_frozen = seen->held_frozen;
		r->held_wall_ms = c->wall_ms - at_most(seen->held_age_ms, c->wall_ms);
	}
	if (seen->closed && defined && seen->serial == r->serial) {
		r->closed = true;
		r->closed_round = seen->last_round;
	}
	/* The administrator has asked for a whole copy. */
	if (r->in_doubt && !r->forced && r->role == ROLE(TAKING_OVER) && !r->round)
		replica_stay_copy(c, vm, HV_FAILED, r->damage);
}

void replica_reported(struct cluster *c, const Hv__Event *ev)
{
	for (size_t i = 0; i < ev->replica_report->n_vms && gate_open(c, GATE_REPLICA); i++) {
		const Hv__ReplicaSeen *seen = ev->replica_report->vms[i];
		struct vm *vm = vm_get(c, seen->uuid);
		struct vm_replica *r = vm ? vm->replica : NULL;

		if (vm && vm->copy)
			copy_reported(c, vm, seen, ev);
		if (!r || seen->serial < r->keeper_serial || seen->serial > r->serial)
			continue;
		if (ev->proposer == r->keeper && r->releasing && seen->released)
			replica_set_keeper(c, vm, 0);
		else if (ev->proposer == r->keeper && !r->releasing && !seen->released)
			keeper_says(c, vm, seen, ev);
		else if (ev->proposer == r->sender && !vm_replica(vm) && seen->released)
			r->sender = 0;
		else if (ev->proposer == r->sender && vm_replica(vm) && !seen->released)
			sender_says(c, vm, seen, ev->at_us);
		vm_touch(c, vm);
	}
}

bool replica_seen_is_awaited(const struct cluster *c, hv_node_id node, const Hv__ReplicaSeen *seen)
{
	const struct vm *vm = cluster_vm(c, seen->uuid);
	const struct vm_replica *r = vm ? vm->replica : NULL;

	if (vm && vm->copy)
		return copy_seen_is_awaited(vm, node, seen);
	if (!r || !node || seen->serial < (seen->released ? r->keeper_serial : r->serial))
		return false;
	if (seen->released)
		return (node == r->keeper && r->releasing) ||
		       (node == r->sender && !vm_replica(vm));
	if (node == r->keeper)
		return !r->releasing &&
		       ((seen->closed && !r->closed) || (seen->whole && !r->whole) ||
			(*seen->damage && (r->whole || seen->in_doubt != r->in_doubt)) ||
			(r->hold && seen->held && !r->held && seen->whole));
	return node == r->sender && vm_replica(vm) &&
	       ((seen->whole && !r->whole) || (!vm->node && seen->read != r->confirmed) ||
		(seen->no_overlays && vm->find_overlays) || brings_last_writes(c, vm, seen) ||
		(r->role == ROLE(HANDING_OVER) && seen->last_round == r->serial && !r->last_whole));
}
