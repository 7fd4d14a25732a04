/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/vm_backup/image.h"

#include "backup/nbd.h"
#include "backup/repo/store.h"
#include "hypervisor/backup/bitmap.h"
#include "proto/rbd_source.h"

#include <string.h>

char *image_named_after(const char *neighbour, const char *folder, const char *ending)
{
	_cleanup_free_ char *name = volumes_new_name(folder, ending);

	return hv_xasprintf("%.*s/%s", (int)strcspn(neighbour, "/"), neighbour, name);
}

struct volume_facts image_facts(const char *image)
{
	struct volume_facts facts;

	if (volume_identify(image, &facts) != HV_OK)
		fail(HV_IO, "%s", volume_error(image));
	return facts;
}

/* ---- snapshots */

static bool is_of_replica(const char *bitmap)
{
	return strncmp(bitmap, REPLICA_BITMAP_PREFIX, strlen(REPLICA_BITMAP_PREFIX)) == 0;
}

static char *snapshot_of(const char *bitmap)
{
	return is_of_replica(bitmap)
		   ? hv_xstrdup(bitmap)
		   : hv_xasprintf(RBD_SNAPSHOT_OF_BACKUP "%s",
				  bitmap + strnlen(bitmap, strlen(BITMAP_PREFIX)));
}

bool image_snapshot(const char *image, const char *bitmap)
{
	_cleanup_free_ char *snapshot = snapshot_of(bitmap);

	return volume_snapshot(image, snapshot);
}

uint8_t *image_changes(const char *image, uint64_t bytes, const char *from, const char *to)
{
	_cleanup_free_ char *since = snapshot_of(from), *until = to ? snapshot_of(to) : NULL;

	return volume_changes(image, bytes, since, until);
}

void image_tidy(const char *image, const char *prefix, char *const *kept, size_t n_kept)
{
	_cleanup_free_ char **names = hv_xcalloc(n_kept + 1, sizeof(*names));
	size_t count = 0;

	for (size_t i = 0; i < n_kept; i++)
		if (*kept[i])
			names[count++] = snapshot_of(kept[i]);
	volume_tidy(image, is_of_replica(prefix) ? RBD_SNAPSHOT_OF_REPLICA : RBD_SNAPSHOT_OF_BACKUP,
		    names, count);
	while (count)
		free(names[--count]);
}

void changes_mark(const uint8_t *changes, uint64_t bytes, uint32_t chunk_bytes, uint8_t *bits)
{
	for (uint64_t at = 0; at < bytes; at += VOLUME_CHANGE_BYTES) {
		uint64_t end = at + VOLUME_CHANGE_BYTES < bytes ? at + VOLUME_CHANGE_BYTES : bytes;

		if (bit_get(changes, at / VOLUME_CHANGE_BYTES))
			for (uint64_t chunk = at / chunk_bytes; chunk * chunk_bytes < end; chunk++)
				bit_put(bits, chunk, true);
	}
}
