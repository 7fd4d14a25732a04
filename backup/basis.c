/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/basis.h"

#include "base/clock.h"
#include "base/fail.h"
#include "proto/message.h"

#include <string.h>

#define SUFFIX ".basis"
#define ABANDONED_S (UINT64_C(30) * 86400) /* after which another cluster's basis holds no data */

static char *basis_path(const struct repo *r)
{
	const char *writer = r->store->config->writer;

	if (!*writer || writer[strspn(writer, "0123456789abcdef")] || strlen(writer) > ID_DIGITS)
		fail(HV_BAD_INPUT, "backup target '%s' has no valid writer",
		     r->store->config->name);
	return hv_xasprintf("%s/hvcluster/%s" SUFFIX, r->uuid, writer);
}

static Hv__BackupBasis *load_path(struct repo *r, const char *path)
{
	_cleanup_bytes_ struct bytes file = store_get(r->store, path, 0, REPO_FILE_MAX);
	_cleanup_bytes_ struct bytes plain = repo_unwrap(r, file);
	_cleanup_message_ Hv__BackupBasis *basis =
	    plain.data ? hv__backup_basis__unpack(NULL, plain.len, plain.data) : NULL;
	bool valid = basis;

	for (size_t i = 0; valid && i < basis->n_disks; i++)
		valid = disk_valid(basis->disks[i]);
	return valid ? steal_ptr(basis) : MESSAGE_NEW(backup_basis);
}

Hv__BackupBasis *basis_load(struct repo *r)
{
	_cleanup_free_ char *path = basis_path(r);

	return load_path(r, path);
}

static ProtobufCBinaryData pack_dated(Hv__BackupBasis basis)
{
	basis.saved_s = wall_ms() / 1000;
	return message_pack(&basis.base);
}

void basis_save(struct repo *r, const Hv__BackupBasis *basis)
{
	ProtobufCBinaryData packed = pack_dated(*basis);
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

static void mark_disks(struct repo *r, const Hv__BackupBasis *basis)
{
	for (size_t i = 0; i < basis->n_disks; i++)
		dir_mark_all(r, disk_trees(basis->disks[i]), disk_segments(basis->disks[i]));
}

void basis_mark(struct repo *r)
{
	_cleanup_message_ Hv__BackupBasis *basis = basis_load(r);

	mark_disks(r, basis);
}

enum basis_owner basis_owner_of(const struct store *s, const char *name)
{
	size_t digits = strspn(name, "0123456789abcdef");
	const char *writer = s->config->writer;

	if (!digits || digits > ID_DIGITS || strcmp(name + digits, SUFFIX) != 0)
		return BASIS_NONE;
	return digits == strlen(writer) && strncmp(name, writer, digits) == 0 ? BASIS_OWN
									      : BASIS_FOREIGN;
}

struct foreign {
	const struct repo *repo;
	char **paths;
	size_t n_paths;
};

static void add_foreign(const char *name, uint64_t size, void *user)
{
	struct foreign *f = user;

	if (basis_owner_of(f->repo->store, name) == BASIS_FOREIGN)
		MESSAGE_APPEND(f, paths, hv_xasprintf("%s/hvcluster/%s", f->repo->uuid, name));
}

void basis_mark_foreign(struct repo *r)
{
	_cleanup_free_ char *folder = hv_xasprintf("%s/hvcluster", r->uuid);
	struct foreign f = {.repo = r};

	store_list(r->store, folder, add_foreign, &f);
	for (size_t i = 0; i < f.n_paths; i++) {
		_cleanup_message_ Hv__BackupBasis *basis = load_path(r, f.paths[i]);

		if (!basis->saved_s || basis->saved_s + ABANDONED_S > wall_ms() / 1000)
			mark_disks(r, basis);
		free(f.paths[i]);
	}
	free(f.paths);
}
