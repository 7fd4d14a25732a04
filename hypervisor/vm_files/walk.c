/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_files/walk.h"

#include "hypervisor/definition/domain_xml.h"
#include "hypervisor/vm_files/util.h"
#include "proto/storage_kind.h"
#include "storage/records/record_file.h"

#include <dirent.h>
#include <errno.h>
#include <search.h>
#include <string.h>
#include <unistd.h>

#define CHAIN_MAX 200 /* libvirt's limit; it also ends a chain that names itself */

void walk_done(struct walk *w)
{
	tdestroy(steal_ptr(w->seen), free);
}

bool walk_find(struct walk *w, const char *path, struct stat *ret)
{
	if (w->avoids && w->avoids(w, path))
		errno = EIO;
	else if (stat(path, ret) == 0)
		return true;
	if (errno != ENOENT && errno != ENOTDIR && errno != ELOOP && errno != ENAMETOOLONG)
		w->unreadable(w, path);
	return false;
}

static int compare(const void *a, const void *b)
{
	return identity_compare(a, b);
}

bool walk_has_seen(const struct walk *w, const struct stat *st)
{
	const struct identity id = identity_of(st);

	return tfind(&id, &w->seen, compare) != NULL;
}

bool walk_is_new(struct walk *w, const struct stat *st)
{
	const struct identity id = identity_of(st);

	if (walk_has_seen(w, st))
		return false;
	hv_assert(tsearch(hv_xmemdup(&id, sizeof(id)), &w->seen, compare));
	return true;
}

/* ---- chains */

static void meet_data_file(struct walk *w, int fd, const char *image)
{
	_cleanup_free_ char *path = image_data_file(fd, image);
	struct stat st;

	if (!path || !walk_find(w, path, &st) || S_ISDIR(st.st_mode))
		return;
	walk_is_new(w, &st);
	if (w->data_file)
		w->data_file(w, image, &st);
}

static char *base_of(struct walk *w, const char *path, const struct stat *st)
{
	int fd, error;
	char *base;

	if (!S_ISREG(st->st_mode) && !S_ISBLK(st->st_mode))
		return NULL;
	fd = image_open(path, st);
	if (fd >= 0)
		meet_data_file(w, fd, path);
	base = fd >= 0 ? image_base(fd, path) : NULL;
	error = errno;
	if (base && image_base_is_remote(fd))
		free(steal_ptr(base));
	if (fd >= 0)
		close(fd);
	errno = error;
	/* A file may be deleted meanwhile, and a device be on other hosts only. */
	if (!base && errno && errno != ENOENT && errno != ENOMEDIUM && errno != ENXIO)
		w->unreadable(w, path);
	return base;
}

bool chain_next(struct walk *w, struct chain *c)
{
	char *base = c->depth++ < CHAIN_MAX ? base_of(w, c->path, &c->st) : NULL;

	free(c->owned);
	c->path = c->owned = base;
	return base && walk_find(w, base, &c->st);
}

void chain_done(struct chain *c)
{
	free(steal_ptr(c->owned));
}

/* ---- folders */

void walk_folder(struct walk *w, const char *folder, unsigned depth,
		 void (*visit)(struct walk *w, const char *path, const struct stat *st))
{
	struct dirent *entry;
	struct stat own, st;
	DIR *dir;

	if (!walk_find(w, folder, &own) || !S_ISDIR(own.st_mode) || !walk_is_new(w, &own))
		return;
	dir = fdopendir(image_open(folder, &own));
	if (!dir) {
		if (stat(folder, &st) == 0 || errno != ENOENT)
			w->unreadable(w, folder);
		return;
	}
	while (errno = 0, (entry = readdir(dir))) {
		_cleanup_free_ char *path = path_join(folder, entry->d_name);

		if ((record_is_name(entry->d_name) && !storage_is_vm_folder(folder)) ||
		    !walk_find(w, path, &st))
			continue;
		if (S_ISREG(st.st_mode) && walk_is_new(w, &st))
			visit(w, path, &st);
		else if (S_ISDIR(st.st_mode) && storage_is_vm_folder(path))
			walk_folder(w, path, 0, visit);
		/* Hidden folders hold the snapshots of a file server. */
		else if (S_ISDIR(st.st_mode) && depth && *entry->d_name != '.' &&
			 st.st_dev == own.st_dev)
			walk_folder(w, path, depth - 1, visit);
	}
	if (errno)
		w->unreadable(w, folder);
	closedir(dir);
}
