/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/what_if.h"

#include "resource/controller/fence/nfs_client.h"
#include "resource/controller/task/restore.h"
#include "resource/forecast/incident.h"
#include "resource/forecast/remedy.h"
#include "resource/placement/copy_takeover.h"
#include "resource/placement/rule.h"
#include "resource/placement/storage.h"
#include "resource/state/zone.h"

/* A VM before the question, and what was done with it since. */
struct track {
	char uuid[HV_UUID_LEN + 1];
	hv_node_id node;
	bool up, wanted, troubled; /* troubled: on a drained host, or its storage fails */
	bool started, stopped;
	size_t snapshots;
	uint64_t done_us;
	uint64_t lease_us; /* from the loss of its host to the end of that host's NFS locks */
	char *nfs;	   /* the same in words; NULL: it has no disk on NFS */
};

struct inquiry {
	const struct what_if_question *q;
	struct rehearsal r;
	struct what_if *w;
	uint64_t began_us;
	struct track *tracks; /* ascending uuid */
	size_t n_tracks;
	struct track added; /* stands for the VMs that the question adds */
};

static int track_cmp(const void *uuid, const void *track)
{
	return strcmp(uuid, ((const struct track *)track)->uuid);
}

static struct track *track_of(struct inquiry *in, const char *uuid)
{
	struct track *t = bsearch(uuid, in->tracks, in->n_tracks, sizeof(*t), track_cmp);

	return t ? t : &in->added;
}

static bool is_troubled(const struct cluster *c, const struct vm *vm)
{
	const struct node *n = cluster_node(c, vm->node);

	return n &&
	       (n->admin == NODE_DRAINING || (n->n_bad_storage && remedy_storage_fault(c, vm, n)));
}

static void track_all(struct inquiry *in)
{
	const struct cluster *c = in->r.c;

	in->n_tracks = c->by_uuid.count;
	in->tracks = hv_xcalloc(in->n_tracks + 1, sizeof(*in->tracks));
	for (size_t i = 0; i < in->n_tracks; i++) {
		const struct vm *vm = c->by_uuid.items[i];
		struct track *t = &in->tracks[i];

		memcpy(t->uuid, vm->uuid, strnlen(vm->uuid, HV_UUID_LEN));
		t->node = vm->node;
		t->up = vm_is_up(vm);
		t->snapshots = vm->snapshots.n_items;
		t->wanted = vm->intent == INTENT_STARTED;
		t->troubled = is_troubled(c, vm);
	}
}

static struct what_if_fence *fence_of(struct what_if *w, hv_node_id node)
{
	for (size_t i = 0; i < w->n_fences; i++)
		if (w->fences[i].node == node)
			return &w->fences[i];
	w->fences = hv_xrealloc(w->fences, w->n_fences + 1, sizeof(*w->fences));
	w->fences[w->n_fences] = (struct what_if_fence){.node = node};
	return &w->fences[w->n_fences++];
}

static void on_done(void *arg, const struct operation *op)
{
	struct inquiry *in = arg;
	uint64_t after_us = in->r.now_us - in->began_us;

	if (op->vm) {
		struct track *t = track_of(in, op->vm);
		const struct vm *vm = cluster_vm(in->r.c, op->vm);

		if (t->nfs && after_us < t->lease_us)
			after_us = t->lease_us;
		else if (!t->nfs && vm && vm->recover_from)
			after_us += pace_lock_us(&in->r.pace);
		t->started |= op->kind == OP_VM_START;
		t->stopped |= op->kind == OP_VM_STOP || op->kind == OP_VM_SAVE;
		t->done_us = after_us;
	} else if ((op->flags & OP_F_FINAL) && !(op->flags & OP_F_VACANT)) {
		struct what_if_fence *f = fence_of(in->w, op->victim);

		free(f->how);
		f->how = hv_xstrdup(op->device);
		f->after_us = after_us;
	} else {
		return;
	}
	if (after_us > in->w->duration_us)
		in->w->duration_us = after_us;
}

/* A command makes its VM or host part of the answer, also if that was in trouble before. */
static void note_subject(struct inquiry *in, const Hv__Command *cmd)
{
	const struct cluster *c = in->r.c;
	const struct node *n = NULL;
	const struct vm *vm = NULL;

	if (cmd->body_case == HV__COMMAND__BODY_VM_START)
		vm = cluster_vm_by_name(c, cmd->vm_start->name);
	if (cmd->body_case == HV__COMMAND__BODY_NODE_DRAIN)
		n = cluster_node_by_name(c, cmd->node_drain->node);
	if (vm)
		track_of(in, vm->uuid)->wanted = false;
	for (size_t i = 0; n && i < n->owned.count; i++)
		track_of(in, ((const struct vm *)n->owned.items[i])->uuid)->troubled = false;
}

/* False: it is refused. */
static bool apply(struct inquiry *in, const Hv__Event *ev)
{
	Hv__Event probe = *ev;
	const char *why = "";

	probe.proposer = 1;
	if (!event_valid(&probe, &why)) {
		in->w->rc = HV_BAD_INPUT;
		in->w->refusal = hv_xstrdup(why);
		return false;
	}
	if (ev->body_case == HV__EVENT__BODY_COMMAND)
		note_subject(in, ev->command);
	rehearsal_step(&in->r, *ev);
	for (size_t i = 0; i < in->r.out.count; i++) {
		struct action *a = &in->r.out.items[i];

		if (a->kind != ACTION_REPLY || a->rc == HV_OK)
			continue;
		in->w->rc = a->rc;
		in->w->refusal = steal_ptr(a->text);
		in->w->hint = steal_ptr(a->hint);
		in->w->wording = steal_ptr(a->wording);
		return false;
	}
	rehearsal_finish(&in->r);
	return true;
}

static bool is_lost(const struct what_if_question *q, hv_node_id node)
{
	for (size_t i = 0; i < q->n_lose; i++)
		if (q->lose[i] == node)
			return true;
	return false;
}

/* A host that is apart reports no fault, so the rehearsal's state does not show it. */
static bool loses_storage_while_apart(const struct inquiry *in, const struct vm *vm)
{
	const struct what_if_question *q = in->q;

	if (!q->storage || (q->storage_node && q->storage_node != vm->node) ||
	    cluster_node(in->r.c, vm->node)->state != NODE_MANAGER_DOWN)
		return false;
	for (size_t i = 0; i < vm->n_storage; i++) {
		const struct storage *s = cluster_storage_of(in->r.c, vm->storage[i]);

		if (strcmp(s ? s->place : vm->storage[i], q->storage) == 0)
			return true;
	}
	return false;
}

/* False: nothing changes for the VM. */
static bool judge(struct inquiry *in, const struct vm *vm, struct what_if_vm *ret)
{
	const struct track *t = track_of(in, vm->uuid);
	const struct cluster *c = in->r.c;

	*ret = (struct what_if_vm){.from = t->node, .after_us = t->done_us};
	if (vm_is_up(vm) && in->w->quorum_lost && is_lost(in->q, vm->node)) {
		ret->change = WHAT_IF_DOWN;
		remedy_no_quorum(ret);
	} else if (!vm_is_up(vm) && vm->intent == INTENT_STOPPED && vm->managed) {
		ret->change = WHAT_IF_STOPPED;
		return t->up;
	} else if (!vm_is_up(vm)) {
		bool may_have_run = t->up || (t->wanted && is_lost(in->q, t->node));

		if (!may_have_run && !t->started && (t->wanted || vm->intent == INTENT_STOPPED))
			return false;
		ret->change = WHAT_IF_DOWN;
		if (!remedy_dark_zone(c, in->q->zone, vm, ret)) {
			remedy_down(c, vm, ret);
			remedy_lost_storage(c, in->q->zone, vm, ret);
		}
	} else if (!t->troubled && remedy_stuck(c, vm, ret)) {
		ret->change = WHAT_IF_STUCK;
		remedy_lost_storage(c, in->q->zone, vm, ret);
	} else if (!t->troubled && loses_storage_while_apart(in, vm)) {
		ret->change = WHAT_IF_STUCK;
		ret->why =
		    hv_xstrdup("its storage fails, and it cannot leave a host that is apart");
		ret->remedy = hv_xstrdup("bring that host back: see 'hvcluster status'");
	} else if (t->started) {
		_cleanup_free_ char *snapshots = copy_lacks_snapshots(t->snapshots);

		ret->change = t->stopped ? WHAT_IF_RESTARTED : WHAT_IF_STARTED;
		if (t->node && vm_copy_host(vm) == t->node)
			ret->why =
			    hv_xasprintf("on its replica, which lacks the writes of up to %u s%s",
					 vm->copy->max_loss_s, snapshots);
		else if (t->nfs)
			ret->why = hv_xstrdup(t->nfs);
	} else {
		ret->change = WHAT_IF_MIGRATED;
		ret->to = vm->node;
		return vm->node != t->node;
	}
	ret->to = ret->change == WHAT_IF_DOWN ? 0 : vm->node;
	return true;
}

static void conclude(struct inquiry *in)
{
	const struct cluster *c = in->r.c;
	struct what_if *w = in->w;

	w->vms = hv_xcalloc(c->vms.count + 1, sizeof(*w->vms));
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (judge(in, vm, &w->vms[w->n_vms]))
			w->vms[w->n_vms++].name = hv_xstrdup(vm->name);
	}
	for (size_t i = 0; i < c->n_nodes; i++)
		if ((c->nodes[i]->state == NODE_LOST || c->nodes[i]->state == NODE_FENCING) &&
		    is_lost(in->q, c->nodes[i]->id))
			free(steal_ptr(fence_of(w, c->nodes[i]->id)->how));
	w->measured = !in->r.pace.guessed;
}

/* The storage with the longest wait counts. */
static void track_nfs(const struct cluster *c, const struct vm *vm, struct track *t)
{
	const struct node *n = cluster_node(c, vm->node);

	for (size_t k = 0; k < vm->n_storage; k++) {
		const struct storage *s = nfs_disk_storage(c, vm, k);
		const struct storage_sight *mount = nfs_mount_of(s, n->id);
		const struct nfs_obstacle *obstacle = mount ? nfs_obstacle(c, n, s, 0) : NULL;
		uint64_t lease_us = obstacle ? nfs_lease_s(mount) * HV_US_PER_S : 0;

		if (!mount || (t->nfs && lease_us <= t->lease_us))
			continue;
		t->lease_us = lease_us;
		free(t->nfs);
		t->nfs = obstacle ? hv_xasprintf("waits for the NFS lease of storage %s: %s",
						 s->name, obstacle->why)
				  : hv_xstrdup("its NFS locks are released at once");
	}
}

static void lose_hosts(struct inquiry *in)
{
	const struct what_if_question *q = in->q;
	struct cluster *c = in->r.c;

	if (q->proven)
		c->arm = ARMED;
	in->r.now_us += q->detect_us;
	in->w->quorum_lost = q->loses_quorum || !incident_hosts_lost(&in->r, q->lose, q->n_lose,
								     q->keeps_quorum || q->proven);
	if (in->w->quorum_lost)
		return;
	for (size_t i = 0; !q->proven && i < in->n_tracks; i++) {
		const struct vm *vm = cluster_vm(c, in->tracks[i].uuid);

		if (vm && vm->node && is_lost(q, vm->node))
			track_nfs(c, vm, &in->tracks[i]);
	}
	if (q->proven) {
		in->r.gathers = in->r.in_waves;
		incident_losses_confirmed(&in->r);
	}
	if (in->r.gathers)
		rehearsal_tick(&in->r);
	rehearsal_finish(&in->r);
}

static void ask(struct inquiry *in)
{
	const struct what_if_question *q = in->q;

	for (size_t i = 0; i < q->n_events; i++)
		if (!apply(in, q->events[i]))
			return;
	if (q->storage) {
		incident_storage_fails(&in->r, q->storage, q->storage_node);
		rehearsal_finish(&in->r);
	}
	for (size_t i = 0; q->zone && i < in->r.c->storages.count; i++) {
		const struct storage *s = in->r.c->storages.items[i];

		if (zone_same(s->zone, q->zone))
			incident_storage_fails(&in->r, s->place, 0);
	}
	if (q->n_lose || (q->zone && q->loses_quorum))
		lose_hosts(in);
	conclude(in);
}

/* The drain runs already, or VMs are arriving. A forecast that waited for them would let other VMs return, too. */
static bool drain_cannot_wait(const struct cluster *c, const Hv__Event *ev)
{
	bool drain = ev->body_case == HV__EVENT__BODY_COMMAND &&
		     ev->command->body_case == HV__COMMAND__BODY_NODE_DRAIN;
	const struct node *n =
	    drain ? cluster_node_by_name(c, ev->command->node_drain->node) : NULL;

	return n && (n->admin == NODE_DRAINING || n->incoming.count);
}

/* A restore may take hours. Meanwhile a drain moves its running VM, and `vm migrate` is refused. */
static bool meets_restore(const struct cluster *c, const Hv__Event *ev)
{
	for (size_t i = 0; ev->body_case == HV__EVENT__BODY_COMMAND && i < c->tasks.count; i++) {
		const struct vm *vm = c->tasks.items[i];
		const struct node *n = cluster_node(c, vm->node);
		const Hv__Command *cmd = ev->command;

		if (!n || !restore_can_leave(c, vm, n))
			continue;
		if (cmd->body_case == HV__COMMAND__BODY_NODE_DRAIN &&
		    cluster_node_by_name(c, cmd->node_drain->node) == n)
			return true;
		if (cmd->body_case == HV__COMMAND__BODY_VM_MIGRATE &&
		    cluster_vm_by_name(c, cmd->vm_migrate->name) == vm)
			return true;
	}
	return false;
}

static bool happens_at_once(const struct cluster *c, const struct what_if_question *q)
{
	return q->n_events ? drain_cannot_wait(c, q->events[0]) || meets_restore(c, q->events[0])
			   : q->n_lose && !q->storage;
}

struct what_if *what_if_ask(const struct image *state, const struct what_if_question *q)
{
	struct inquiry in = {.q = q, .w = hv_xcalloc(1, sizeof(*in.w))};
	bool at_once;

	rehearsal_begin(&in.r, state, q->now_us);
	in.r.obstacles = q->obstacles;
	at_once = happens_at_once(in.r.c, q);
	if (!at_once)
		rehearsal_finish(&in.r);
	in.r.c->verdicts_final = !q->tries_unfit;
	track_all(&in);
	in.began_us = in.r.now_us;
	in.r.pace.guessed &= at_once;
	in.r.dead_bmcs = q->lose;
	in.r.n_dead_bmcs = q->dead_bmcs ? q->n_lose : 0;
	in.r.dark_zone = q->zone;
	in.r.heeds_tests = q->n_lose && !q->proven;
	in.r.in_waves = q->zone != NULL;
	in.r.untimed = q->proven;
	in.r.on_done = on_done;
	in.r.arg = &in;
	ask(&in);
	in.w->after = rehearsal_end(&in.r);
	for (size_t i = 0; i < in.n_tracks; i++)
		free(in.tracks[i].nfs);
	free(in.tracks);
	return in.w;
}

void what_if_free(struct what_if *w)
{
	if (!w)
		return;
	for (size_t i = 0; i < w->n_fences; i++)
		free(w->fences[i].how);
	for (size_t i = 0; i < w->n_vms; i++) {
		free(w->vms[i].name);
		free(w->vms[i].why);
		free(w->vms[i].remedy);
	}
	cluster_free(w->after);
	free(w->fences);
	free(w->vms);
	free(w->refusal);
	free(w->hint);
	wording_drop(&w->wording);
	free(w);
}
