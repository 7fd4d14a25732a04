/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/outcome.h"

#include "proto/change.pb-c.h"
#include "proto/snapshot.pb-c.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/fence/node_off.h"
#include "resource/controller/task/revert.h"
#include "resource/forecast/incident.h"
#include "resource/forecast/step_result.h"
#include "resource/state/vm_memory.h"

#define SOME_MARKER 2

#define REHEARSE(r, BODY, member, message)                                                         \
	do {                                                                                       \
		Hv__Command cmd = HV__COMMAND__INIT;                                               \
		Hv__Event event = HV__EVENT__INIT;                                                 \
                                                                                                   \
		cmd.body_case = HV__COMMAND__BODY_##BODY;                                          \
		cmd.member = (message);                                                            \
		event.body_case = HV__EVENT__BODY_COMMAND;                                         \
		event.command = &cmd;                                                              \
		rehearsal_step(r, event);                                                          \
	} while (0)

static void show_new_storages(struct cluster *c)
{
	for (size_t i = 0; i < c->storages.count; i++) {
		struct storage *s = c->storages.items[i];

		if (!s->look_us)
			continue;
		s->look_us = 0;
		s->marker = s->marker ? s->marker : SOME_MARKER;
		for (size_t k = 0; k < c->n_nodes; k++) {
			struct storage_sight *sight = storage_sight_make(s, c->nodes[k]->id);

			if (!sight->current || sight->works)
				sight->marker = s->marker;
			sight->works |= !sight->current;
			sight->current = true;
		}
		storage_changed(c, s);
		c->freed = true;
	}
}

/* ---- sizes */

static void define_size(struct cluster *c, struct vm *vm, struct vm_size size)
{
	vm->next_size = size;
	if (!vm->node && !vm_is_saved(vm))
		vm_set_size(c, vm, size);
	vm_touch(c, vm);
}

static void expect_change(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__VmChange *change = task_data(vm, &hv__vm_change__descriptor);
	enum vm_pages pages = change->huge_pages ? PAGES_HUGE : PAGES_SMALL;

	if (change->vcpus && change->mem_mib)
		define_size(c, vm,
			    (struct vm_size){(uint32_t)change->mem_mib, change->vcpus, pages,
					     change->page_kib});
}

static void expect_revert(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);
	const struct vm_size defined = revert_size(d->needs ? d->needs->defined : NULL);

	if (d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT)
		return;
	if (defined.mem_mib)
		define_size(c, vm, defined);
	else if (s && s->mem_mib)
		define_size(c, vm, (struct vm_size){s->mem_mib, s->vcpus, vm->pages, vm->page_kib});
}

static void expect_replace(struct cluster *c, struct vm *vm)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	struct vm_size size = rehearsed_size(vm);

	if (!files->replacement || !files->replacement->mem_mib || task_at(vm, "files-drop") ||
	    task_at(vm, "start"))
		return;
	size.mem_mib = (uint32_t)files->replacement->mem_mib;
	define_size(c, vm, size);
}

static void expect_tasks(struct cluster *c)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		struct vm *vm = c->tasks.items[i];

		if (!vm->task->rc && strcmp(vm->task->kind, "change") == 0)
			expect_change(c, vm);
		if (!vm->task->rc && strcmp(vm->task->kind, "snapshot") == 0)
			expect_revert(c, vm);
		if (!vm->task->rc && strcmp(vm->task->kind, "replace") == 0)
			expect_replace(c, vm);
	}
}

static void resize(struct cluster *c, const struct outcome_size *to)
{
	struct vm *vm = to ? vm_find_name(c, to->vm) : NULL;
	struct vm_size size;

	if (!vm)
		return;
	size = rehearsed_size(vm);
	size.vcpus = to->vcpus ? to->vcpus : size.vcpus;
	if (to->guaranteed_mib && vm_memory_is_dynamic(vm)) {
		vm_count_memory(c, vm, false);
		vm->memory_floor_mib = to->guaranteed_mib;
		vm_count_memory(c, vm, true);
	} else if (to->guaranteed_mib) {
		size.mem_mib = to->guaranteed_mib;
	}
	define_size(c, vm, size);
}

/* ---- the whole */

static bool is_accepted(struct rehearsal *r, const Hv__Event *ev, const struct outcome_size *size)
{
	/* A start places its VM at once. Other commands bring the VM or its size along. */
	if (ev->body_case == HV__EVENT__BODY_COMMAND &&
	    ev->command->body_case == HV__COMMAND__BODY_VM_START)
		resize(r->c, size);
	digest_update(r->c);
	rehearsal_step(r, *ev);
	for (size_t i = 0; i < r->out.count; i++)
		if (r->out.items[i].kind == ACTION_REPLY && r->out.items[i].rc != HV_OK)
			return false;
	return true;
}

void outcome_finish(struct rehearsal *r)
{
	r->completes_tasks = true;
	expect_tasks(r->c);
	show_new_storages(r->c);
	rehearsal_tick(r);
	rehearsal_finish(r);
}

struct cluster *outcome_of(const struct image *state, const Hv__Event *ev,
			   const struct outcome_size *size)
{
	Hv__SiteStartup startup = HV__SITE_STARTUP__INIT;
	struct rehearsal r;

	rehearsal_begin(&r, state, 0);
	r.c->verdicts_final =
	    !ev; /* the cluster may try an unfit host for a command, and succeed */
	if (ev && !is_accepted(&r, ev, size)) {
		cluster_free(rehearsal_end(&r));
		return NULL;
	}
	r.completes_tasks = true;
	expect_tasks(r.c);
	resize(r.c, size);
	show_new_storages(r.c);
	if (r.c->arm != ARMED) {
		r.c->arm = ARMED;
		barrier_lifted(r.c);
	}
	rehearsal_tick(&r);
	if (r.c->site.phase != SITE_UP)
		REHEARSE(&r, SITE_STARTUP, site_startup, &startup);
	incident_losses_confirmed(&r);
	rehearsal_finish(&r);
	return rehearsal_end(&r);
}
