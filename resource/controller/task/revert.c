/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/task/revert.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/controller/reservation.h"
#include "resource/placement/cpu_vendor.h"
#include "resource/placement/placement.h"

void revert_ask(const struct cluster *c, const struct vm *vm, const struct vm_snapshot *s,
		Hv__SnapshotTask *d)
{
	const struct snapshot_tree *t = &vm->snapshots;

	message_set(&d->definition_file, snapshot_file_get(t, s->definition)->path);
	message_set(&d->definition_hash, s->definition_hash);
	if (d->memory && s->memory)
		message_set(&d->memory_file, snapshot_file_get(t, s->memory)->path);
	if (!d->judges)
		return;
	message_set(&d->memory_cpu, s->cpu ? s->cpu : "");
	while (d->n_asked_hosts)
		free(d->asked_hosts[--d->n_asked_hosts]);
	for (size_t i = 0; (vm->node || *d->memory_file) && i < c->n_nodes; i++)
		if (node_reachable(c->nodes[i]))
			MESSAGE_APPEND(d, asked_hosts, hv_xstrdup(c->nodes[i]->name));
}

struct vm_size revert_size(const Hv__RevertSize *size)
{
	if (!size || !size->mem_mib || !size->vcpus || size->page_kib > HV_PAGE_KIB_MAX)
		return (struct vm_size){0};
	return (struct vm_size){size->mem_mib, size->vcpus,
				size->huge_pages ? PAGES_HUGE : PAGES_SMALL,
				size->huge_pages ? size->page_kib : 0};
}

/* ---- the judgement */

static const char *obstacle_at(const Hv__RevertNeeds *needs, const struct node *n)
{
	for (size_t i = 0; i < needs->n_obstacles; i++)
		if (strcmp(needs->obstacles[i]->node, n->name) == 0)
			return needs->obstacles[i]->text;
	return NULL;
}

/* The VM's present run has ended by then, and VMs that it may preempt give way. */
static enum fit room_at(const struct cluster *c, const struct vm *vm, struct vm_size size,
			const struct node *n)
{
	struct vm then = *vm;
	struct load load = {0};

	then.mem_mib = size.mem_mib;
	then.vcpus = size.vcpus;
	then.pages = (enum vm_pages)size.pages;
	then.page_kib = size.page_kib;
	load_add(&load, &then, +1);
	for (size_t i = 0; i < n->owned.count; i++) {
		const struct vm *other = n->owned.items[i];

		if (other == vm || (c->tuning.preemption && other->priority < vm->priority))
			load_add(&load, other, -1);
	}
	return placement_room(c, n, &load);
}

/* Why a host that would take the VM as it is does not take it after the revert; NULL: it does. */
static char *hindrance_at(const struct cluster *c, const struct vm *vm,
			  const Hv__RevertNeeds *needs, const struct node *n, enum hv_rc *rc)
{
	struct vm_size size = revert_size(needs->saved ? needs->saved : needs->defined);
	enum fit room = vm->node && size.mem_mib ? room_at(c, vm, size, n) : FIT_OK;

	if (obstacle_at(needs, n)) {
		*rc = HV_REFUSED;
		return hv_xstrndup(obstacle_at(needs, n), HV_OBSTACLE_MAX);
	}
	if (room == FIT_CPU)
		return hv_xasprintf("no room for %u vCPUs", size.vcpus);
	if (room == FIT_STOCK)
		return hv_xstrdup("too few free devices or huge pages");
	return room == FIT_OK ? NULL : hv_xasprintf("no room for %u MiB", size.mem_mib);
}

static bool is_candidate(const struct cluster *c, const struct vm *vm, const char *vendor,
			 const struct node *n)
{
	return placement_stays(c, vm, n) && !vendor_is_foreign(vendor, n) &&
	       (vm->node == n->id || !fitness_lacks_disk(c, vm, n));
}

/* A stopped VM loses nothing by waiting for room, or for a host that is out of service. */
struct answer revert_judge(const struct cluster *c, const struct vm *vm,
			   const struct vm_snapshot *s, const Hv__RevertNeeds *needs)
{
	_cleanup_buffer_ struct buffer causes = {0};
	enum hv_rc rc = HV_NO_CAPACITY;

	if (!needs || (!vm->node && !needs->saved))
		return answer_ok(0);
	for (size_t i = 0; i < c->n_nodes; i++) {
		const struct node *n = c->nodes[i];
		_cleanup_free_ char *why = NULL;

		if (!is_candidate(c, vm, needs->saved ? s->cpu_vendor : NULL, n))
			continue;
		why = hindrance_at(c, vm, needs, n, &rc);
		if (!why)
			return answer_ok(0);
		buffer_join(&causes, "; ", "%s: %s", n->name, why);
	}
	if (!causes.len && !vm->node)
		return answer_ok(0);
	if (needs->saved)
		return answer_no(rc, SAME_WITH("--without-memory"),
				 "no host in service can run the memory of snapshot " SUBJECT
				 ", so nothing was changed%s%.280s",
				 s->name, causes.len ? ": " : "", causes.len ? causes.data : "");
	return answer_no(
	    rc, "stop the VM, revert it, and change it with " QUOTED_CMD("hvcluster vm set"),
	    "no host in service can run the VM as it was at snapshot " SUBJECT
	    ", so nothing was changed%s%.280s",
	    s->name, causes.len ? ": " : "", causes.len ? causes.data : "");
}

/* ---- the start */

void revert_bar_hosts(struct cluster *c, struct vm *vm, const Hv__RevertNeeds *needs)
{
	struct vm_task *t = vm->task;

	free(steal_ptr(t->barred));
	t->n_barred = 0;
	for (size_t i = 0; needs && i < c->n_nodes; i++) {
		if (!obstacle_at(needs, c->nodes[i]))
			continue;
		t->barred = hv_xrealloc(t->barred, t->n_barred + 1, sizeof(*t->barred));
		t->barred[t->n_barred++] = c->nodes[i]->id;
	}
	if (needs)
		reservation_resized(c, vm);
	vm_touch(c, vm);
}

void revert_count_memory(struct cluster *c, struct vm *vm, const struct vm_snapshot *s,
			 const Hv__RevertNeeds *needs)
{
	const struct vm_size defined = {(uint32_t)vm->mem_mib, vm->vcpus, vm->pages, vm->page_kib};
	const struct vm_size saved = revert_size(needs ? needs->saved : NULL);

	vm->awaits_start = s && s->differs;
	if (!saved.mem_mib || (saved.mem_mib == defined.mem_mib && saved.vcpus == defined.vcpus &&
			       saved.pages == defined.pages && saved.page_kib == defined.page_kib))
		return;
	vm_set_size(c, vm, saved);
	vm->next_size = defined;
	reservation_resized(c, vm);
}
