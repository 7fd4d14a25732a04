/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/carry_scope.h"

#include "clusterd/requests/need_question.h"
#include "proto/message.h"
#include "resource/placement/fitness.h"
#include "resource/placement/local_disks.h"
#include "resource/state/level.h"

Hv__CarryScope *carry_scope_of(const struct cluster *c, const struct vm *vm)
{
	Hv__CarryScope *scope;

	if ((vm ? !local_place(c, vm) : !c->local_storages) || !gate_open(c, GATE_CARRY_LAYERS))
		return NULL;
	scope = MESSAGE_NEW(carry_scope);
	scope->is_template = vm && vm->is_template;
	for (size_t i = 0; vm && i < vm->snapshots.n_files; i++) {
		const struct snapshot_file *f = &vm->snapshots.files[i];

		if (f->format && strcmp(f->format, "qcow2") == 0)
			MESSAGE_APPEND(scope, images, hv_xstrdup(f->path));
		else
			MESSAGE_APPEND(scope, files, hv_xstrdup(f->path));
	}
	for (size_t i = 0; i < cluster_storage_count(c); i++) {
		const struct storage *s = cluster_storage_at(c, i);

		if (!storage_kind_has(s->kind, CAN_SHARE))
			MESSAGE_APPEND(scope, local, hv_xstrdup(s->place));
		else if (s->marker)
			MESSAGE_APPEND(scope, shared, hv_xstrdup(s->place));
	}
	return scope;
}

/* The same path means another file for a VM on another host. */
static bool is_elsewhere(const struct cluster *c, const struct vm *vm, hv_node_id host)
{
	bool known = vm->node || (local_place(c, vm) && !fitness_disk_host_is_guessed(vm));

	return known && fitness_disk_host(vm) && fitness_disk_host(vm) != host &&
	       vm->target != host;
}

bool carry_scope_question(struct kept_cache *cache, const struct cluster *c, const struct vm *vm,
			  hv_node_id host, Hv__NeedQuestion **ret)
{
	_cleanup_message_ Hv__NeedQuestion *q = MESSAGE_NEW(need_question);

	*ret = NULL;
	for (size_t i = 0; !vm->is_template && i < vm->snapshots.n_files; i++)
		if (local_path(c, vm->snapshots.files[i].path))
			MESSAGE_APPEND(q, files, hv_xstrdup(vm->snapshots.files[i].path));
	if (!q->n_files)
		return true;
	if (!kept_cache_fill(cache, c))
		return false;
	for (size_t i = 0; i < cluster_vm_count(c); i++) {
		const struct vm *other = cluster_vm_at(c, i);

		if (other != vm && !is_elsewhere(c, other, host))
			need_question_add_vm(q, other, kept_cache_of(cache, other));
	}
	q->vms_only = true;
	message_set(&q->way_out,
		    "a migration deletes it on this host, so give that VM a copy first");
	if (q->n_others)
		*ret = steal_ptr(q);
	return true;
}
