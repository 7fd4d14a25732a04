/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/carry_scope.h"

#include "proto/message.h"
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
