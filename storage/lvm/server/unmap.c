/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the array of extents that are about to become free (doc/internals/lun.md#unmapping). A discard may arrive
 * late, so it is a write like any other: under a hold, which no deadline ends, and without the lock.
 */
#include "storage/lvm/server/files.h"

#include <unistd.h>

#define PIECE_BYTES (256 * HV_MIB)
#define SLICE_MS 1000
#define REST_US 200000 /* for whoever waits for the volume */

bool unmap_slice(const Hv__LunCatalog *t, const Hv__LunVolume *v, uint64_t *at)
{
	const uint64_t until_ms = mono_ms() + SLICE_MS, end = table_capacity(v);

	while (*at < end && mono_ms() < until_ms) {
		const uint64_t len = MIN(end - *at, PIECE_BYTES);

		if (!volume_transfer(t, v, UNMAPS, NULL, len, *at))
			return false;
		*at += len;
	}
	return true;
}

void unmap_rest(void)
{
	usleep(REST_US);
}

/* ---- volumes without a file */

/* How far each is done, by its slot. */
static struct progress {
	uint64_t number, at;
} progress[LUN_MAX_VOLUMES];

/* Without a name only the lock shows that no other host is just removing it. NULL with EBUSY: it is gone, or in use. */
static Hv__LunCatalog *hold_unused(struct file *f)
{
	_cleanup_message_ Hv__LunAnswer *a = NULL;
	_cleanup_change_ struct change c = {0};
	const Hv__LunVolume *v;

	if (!change_begin(&c, FOR_WORK))
		return NULL;
	v = table_volume(c.t, f->number);
	request_note(EBUSY, "%s", strerror(EBUSY));
	if (!v || !v->n_segments || !table_is_unused(c.t, v) || f->asked)
		return NULL;
	f->asked = MODE(WRITE);
	a = log_try(LOG_REQUEST(HOLD, .volume = f->number, .mode = MODE(WRITE),
				.bytes = table_capacity(v), .may_be_old = true));
	return a && a->result == RESULT(GRANTED) ? steal_ptr(c.t) : NULL;
}

bool unmap_unused(const Hv__LunVolume *v)
{
	struct progress *own = &progress[v->slot];
	_cleanup_message_ Hv__LunCatalog *t = NULL;
	_cleanup_file_ struct file *f = NULL;

	if (own->number != v->number)
		*own = (struct progress){v->number, 0};
	if (own->at >= table_capacity(v))
		return true;
	f = file_ref(v->number);
	pthread_mutex_lock(&f->busy);
	t = hold_unused(f);
	/* The room of the storage counts for more than that of the array. */
	if (t && !unmap_slice(t, table_volume(t, v->number), &own->at)) {
		request_log();
		own->at = UINT64_MAX;
	}
	f->is_deleted = true;
	file_release(f);
	pthread_mutex_unlock(&f->busy);
	return own->at >= table_capacity(v);
}
