/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This host's copies of the small files, such as a TPM's state. Each is named by its checksum, so a change costs only its own. */
#include "storage/lvm/server/server.h"

#include "base/sha256.h"

#include <jansson.h>

static char *folder_of_copies(void)
{
	return hv_xasprintf(HOST_COPIES "/%s.small", server.name);
}

static char *name_of(const Hv__LunBlob *blob)
{
	return hex_of(blob->sum.data, blob->sum.len);
}

static json_t *names_in(const char *folder)
{
	_cleanup_closedir_ DIR *dir = opendir(folder);
	json_t *names = json_object();

	for (const struct dirent *e; dir && (e = readdir(dir));)
		if (e->d_type != DT_DIR)
			json_object_set_new(names, e->d_name, json_true());
	return names;
}

/* One that cannot be read is damaged, or a later change has replaced it. */
static bool keep(const char *folder, const Hv__LunBlob *blob)
{
	_cleanup_free_ char *name = name_of(blob), *path = path_join(folder, name);
	_cleanup_free_ char *lack = path_lacks_room(folder, blob->bytes, ROOM_ORDINARY);
	_cleanup_free_ void *data = blocks_new(blob->bytes);

	if (lack)
		return refuse(ENOSPC, "%s", lack);
	return !catalog_load_blob(blob, data) || file_replace(path, data, blob->bytes, NULL) ||
	       refuse(EIO, "cannot write %s: %m", path);
}

bool small_copies_add(const Hv__LunCatalog *t)
{
	_cleanup_free_ char *folder = folder_of_copies();
	json_auto_t *names = names_in(folder);

	mkdir(folder, 0700);
	for (size_t i = 0; i < t->n_entries; i++) {
		const Hv__LunBlob *blob = t->entries[i]->blob;
		_cleanup_free_ char *name = blob ? name_of(blob) : NULL;

		if (name && !json_object_get(names, name) && !keep(folder, blob))
			return false;
	}
	return true;
}

void small_copies_prune(const Hv__LunCatalog *t)
{
	_cleanup_free_ char *folder = folder_of_copies();
	json_auto_t *names = names_in(folder);

	for (size_t i = 0; i < t->n_entries; i++) {
		_cleanup_free_ char *name =
		    t->entries[i]->blob ? name_of(t->entries[i]->blob) : NULL;

		if (name)
			json_object_del(names, name);
	}
	for (void *at = json_object_iter(names); at; at = json_object_iter_next(names, at)) {
		_cleanup_free_ char *path = path_join(folder, json_object_iter_key(at));

		unlink(path);
	}
}

bool small_copy_restore(const struct change *c, const Hv__LunBlob *blob)
{
	_cleanup_free_ char *folder = folder_of_copies(), *name = name_of(blob);
	_cleanup_free_ char *path = path_join(folder, name);
	size_t len = 0;
	_cleanup_free_ void *data = file_load(path, SMALL_MAX, &len), *blocks = blocks_new(len);
	uint8_t sum[SHA256_DIGEST_SIZE];

	hv_assert(c->locked);
	if (data)
		sha256_of(data, len, sum);
	if (!data || len != blob->bytes || memcmp(sum, blob->sum.data, sizeof(sum)) != 0)
		return refuse_plainly(ENOENT);
	return member_transfer(NULL, 0, WRITES, memcpy(blocks, data, len), roundup(len, LUN_BLOCK),
			       blob->at) &&
	       members_flush();
}
