/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/basis.h"

#include "base/fail.h"
#include "proto/message.h"

#include <string.h>

static char *basis_path(const struct repo *r)
{
	const char *writer = r->store->config->writer;

	if (!*writer || writer[strspn(writer, "0123456789abcdef")] || strlen(writer) > ID_DIGITS)
		fail(HV_BAD_INPUT, "backup target '%s' has no valid writer",
		     r->store->config->name);
	return hv_xasprintf("%s/hvcluster/%s.basis", r->uuid, writer);
}

Hv__BackupBasis *basis_load(struct repo *r)
{
	_cleanup_free_ char *path = basis_path(r);
	_cleanup_bytes_ struct bytes file = store_get(r->store, path, 0, REPO_FILE_MAX);
	_cleanup_bytes_ struct bytes plain = repo_unwrap(r, file);
	_cleanup_message_ Hv__BackupBasis *basis =
	    plain.data ? hv__backup_basis__unpack(NULL, plain.len, plain.data) : NULL;
	bool valid = basis;

	for (size_t i = 0; valid && i < basis->n_disks; i++)
		valid = disk_valid(basis->disks[i]);
	return valid ? steal_ptr(basis) : MESSAGE_NEW(backup_basis);
}

void basis_save(struct repo *r, const Hv__BackupBasis *basis)
{
	ProtobufCBinaryData packed = message_pack(&basis->base);
	_cleanup_bytes_ struct bytes file = repo_wrap(r, packed.data, packed.len);
	_cleanup_free_ char *path = basis_path(r);

	free(packed.data);
	store_put(r->store, path, file);
}

void basis_remove(struct repo *r)
{
	_cleanup_free_ char *path = basis_path(r);

	store_remove(r->store, path);
}

Hv__BasisDisk *basis_disk(const Hv__BackupBasis *basis, const char *name)
{
	for (size_t i = 0; i < basis->n_disks; i++)
		if (strcmp(basis->disks[i]->name, name) == 0)
			return basis->disks[i];
	return NULL;
}

void basis_mark(struct repo *r)
{
	_cleanup_message_ Hv__BackupBasis *basis = basis_load(r);

	for (size_t i = 0; i < basis->n_disks; i++)
		dir_mark_all(r, disk_trees(basis->disks[i]), disk_segments(basis->disks[i]));
}
