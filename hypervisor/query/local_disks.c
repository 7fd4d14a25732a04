/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For `vm add`, `restore` and `replica remove`: has this host the local disks of a VM? */
#include "hypervisor/definition/kept.h"
#include "hypervisor/query/query.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/task/files.h"
#include "proto/base_copies.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

/* NULL: the path is not on local storage. */
static const char *local_place_of(const Hv__LocalDisksQuery *request, const char *path)
{
	const char *local = innermost_place(path, request->places, request->n_places, NULL);

	return innermost_place(path, request->shared, request->n_shared, local) ? NULL : local;
}

/* The hosts of a template's clones have its disks, too. */
static bool is_base_copy(const char *path)
{
	_cleanup_free_ char *entry = base_copies_entry(vm_files_state_dir(), path);

	return access(entry, F_OK) == 0;
}

static enum hv_rc look(struct query *q, const Hv__LocalDisksQuery *request, Hv__LocalDisks *reply)
{
	_cleanup_kept_ struct kept_list kept = {0};

	if (*request->uuid ? !hv_uuid_valid(request->uuid) : !*request->xml)
		return query_fail(q, HV_BAD_INPUT, NULL, "the query names no VM");
	kept_read(request->xml, strlen(request->xml), &kept);
	if (*request->changes)
		kept_read_changes(request->changes, strlen(request->changes), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		const struct kept *k = &kept.at[i];
		const char *place = local_place_of(request, k->name);

		if (!place || k->kind != KEPT_DISK || k->use != KEPT_OWN || k->detached)
			continue;
		reply->named = true;
		if (file_call(FILE_MODE, k->path, NULL))
			message_set(is_base_copy(k->path) ? &reply->missing : &reply->found,
				    k->path);
		else if (errno != ENOENT)
			return query_fail(q, HV_IO, NULL, "cannot read " TYPED("%s") ": %s",
					  k->path, strerror(errno));
		else
			message_set(&reply->missing, k->path);
		reply->lacks_place |= *reply->missing && !file_call(FILE_MODE, place, NULL);
	}
	reply->runs = *reply->found && *request->uuid && qemu_proc_find(request->uuid) > 0;
	return HV_OK;
}

enum hv_rc query_local_disks(struct query *q, const Hv__LocalDisksQuery *request,
			     Hv__LocalDisks *reply)
{
	Hv__LocalDisksQuery named = HV__LOCAL_DISKS_QUERY__INIT;
	const Hv__CarryScope *storages = q->head->scope;

	if (!*q->head->uuid && storages) {
		named.xml = request->xml;
		named.places = storages->local;
		named.n_places = storages->n_local;
		named.shared = storages->shared;
		named.n_shared = storages->n_shared;
		return look(q, &named, reply);
	}
	named.uuid = q->head->uuid;
	named.xml = q->head->xml;
	named.places = q->head->local_places;
	named.n_places = q->head->n_local_places;
	return look(q, *named.uuid ? &named : request, reply);
}
