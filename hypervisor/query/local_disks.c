/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For `restore`: has this host the local disks of a VM? */
#include "hypervisor/definition/kept.h"
#include "hypervisor/query/query.h"
#include "hypervisor/running/qemu_proc.h"
#include "hypervisor/storage/file_call.h"
#include "proto/storage_kind.h"

#include <errno.h>
#include <string.h>

/* The innermost storage decides, since a shared one may be mounted within a local one. NULL: it is not local. */
static const char *local_place_of(const Hv__LocalDisksQuery *request, const char *path)
{
	const char *found = "";

	for (size_t i = 0; i < request->n_places; i++)
		if (storage_lies_in(path, request->places[i]) &&
		    strlen(request->places[i]) > strlen(found))
			found = request->places[i];
	for (size_t i = 0; i < request->n_shared; i++)
		if (storage_lies_in(path, request->shared[i]) &&
		    strlen(request->shared[i]) > strlen(found))
			return NULL;
	return *found ? found : NULL;
}

enum hv_rc query_local_disks(struct query *q, const Hv__LocalDisksQuery *request,
			     Hv__LocalDisks *reply)
{
	_cleanup_kept_ struct kept_list kept = {0};

	if (!hv_uuid_valid(request->uuid))
		return query_fail(q, HV_BAD_INPUT, NULL, "the query names no VM");
	kept_read(request->xml, strlen(request->xml), &kept);
	if (*request->changes)
		kept_read_changes(request->changes, strlen(request->changes), &kept);
	for (size_t i = 0; i < kept.count && !*reply->found; i++) {
		const struct kept *k = &kept.at[i];
		const char *place = local_place_of(request, k->name);

		if (!place || k->kind != KEPT_DISK || k->use != KEPT_OWN || k->detached)
			continue;
		reply->named = true;
		if (file_call(FILE_MODE, k->path, NULL))
			message_set(&reply->found, k->path);
		else if (errno != ENOENT)
			return query_fail(q, HV_IO, NULL, "cannot read %s: %s", k->path,
					  strerror(errno));
		else if (!file_call(FILE_MODE, place, NULL))
			reply->lacks_place = true;
	}
	reply->runs = *reply->found && qemu_proc_find(request->uuid) > 0;
	return HV_OK;
}
