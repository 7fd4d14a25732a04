/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/forecast/outcome.h"

#include "proto/change.pb-c.h"
#include "proto/snapshot.pb-c.h"
#include "proto/vmfiles.pb-c.h"
#include "resource/controller/fence/node_off.h"
#include "resource/controller/task/task_kind.h"
#include "resource/forecast/incident.h"
#include "resource/state/vm_memory.h"

#define SOME_MARKER 2

/* VMs that a revert or a restore in place starts with another size. */
struct restarts {
	char *names[TASKS_MAX];
	size_t count;
};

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

static struct vm_size next_size(const struct vm *vm)
{
	return vm->next_size.mem_mib
		   ? vm->next_size
		   : (struct vm_size){(uint32_t)vm->mem_mib, vm->vcpus, vm->pages, vm->page_kib};
}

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

static void expect_revert(struct cluster *c, struct vm *vm, struct restarts *restarts)
{
	_cleanup_task_data_ Hv__SnapshotTask *d = task_data(vm, &hv__snapshot_task__descriptor);
	const struct vm_snapshot *s = snapshot_find(&vm->snapshots, d->name);

	if (d->action != HV__SNAPSHOT_ACTION__SNAPSHOT_REVERT || !s)
		return;
	if (s->mem_mib)
		define_size(c, vm, (struct vm_size){s->mem_mib, s->vcpus, vm->pages, vm->page_kib});
	if (vm->intent == INTENT_STARTED || (d->memory && s->memory))
		restarts->names[restarts->count++] = hv_xstrdup(vm->name);
}

/* A rehearsal's switch brings no definition, so it fails, and a VM that ran starts again. */
static void expect_replace(struct cluster *c, struct vm *vm, struct restarts *restarts)
{
	_cleanup_task_data_ Hv__VmFiles *files = task_data(vm, &hv__vm_files__descriptor);
	struct vm_size size = next_size(vm);
	bool stops = files->stop_first && !(vm->task->flags & TASK_OVERRULED);
	bool starts = ((files->start || files->instant) && !task_start_called_off(vm)) ||
		      (!stops && vm->intent == INTENT_STARTED);

	if (!starts || !files->replacement || task_at(vm, "files-drop") || task_at(vm, "start"))
		return;
	if (files->replacement->mem_mib)
		size.mem_mib = (uint32_t)files->replacement->mem_mib;
	define_size(c, vm, size);
	if (!vm->node || vm->intent == INTENT_STOPPED)
		restarts->names[restarts->count++] = hv_xstrdup(vm->name);
}

static void expect_tasks(struct cluster *c, struct restarts *restarts)
{
	for (size_t i = 0; i < c->tasks.count; i++) {
		struct vm *vm = c->tasks.items[i];

		if (!vm->task->rc && strcmp(vm->task->kind, "change") == 0)
			expect_change(c, vm);
		if (!vm->task->rc && strcmp(vm->task->kind, "snapshot") == 0)
			expect_revert(c, vm, restarts);
		if (!vm->task->rc && strcmp(vm->task->kind, "replace") == 0)
			expect_replace(c, vm, restarts);
	}
}

static void restart(struct rehearsal *r, char *name)
{
	Hv__VmStart start = HV__VM_START__INIT;
	Hv__VmStop stop = HV__VM_STOP__INIT;

	stop.name = start.name = name;
	stop.force = true;
	REHEARSE(r, VM_STOP, vm_stop, &stop);
	rehearsal_finish(r);
	REHEARSE(r, VM_START, vm_start, &start);
	rehearsal_finish(r);
}

static void resize(struct cluster *c, const struct outcome_size *to)
{
	struct vm *vm = to ? vm_find_name(c, to->vm) : NULL;
	struct vm_size size;

	if (!vm)
		return;
	size = next_size(vm);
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

static void finish_with(struct rehearsal *r, struct restarts *restarts)
{
	rehearsal_finish(r);
	for (size_t i = 0; i < restarts->count; i++) {
		restart(r, restarts->names[i]);
		free(restarts->names[i]);
	}
}

void outcome_finish(struct rehearsal *r)
{
	struct restarts restarts = {0};

	expect_tasks(r->c, &restarts);
	show_new_storages(r->c);
	rehearsal_tick(r);
	finish_with(r, &restarts);
}

struct cluster *outcome_of(const struct image *state, const Hv__Event *ev,
			   const struct outcome_size *size)
{
	Hv__SiteStartup startup = HV__SITE_STARTUP__INIT;
	struct restarts restarts = {0};
	struct rehearsal r;

	rehearsal_begin(&r, state, 0);
	r.c->verdicts_final =
	    !ev; /* the cluster may try an unfit host for a command, and succeed */
	if (ev && !is_accepted(&r, ev, size)) {
		cluster_free(rehearsal_end(&r));
		return NULL;
	}
	expect_tasks(r.c, &restarts);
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
	finish_with(&r, &restarts);
	return rehearsal_end(&r);
}
