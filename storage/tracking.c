/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/tracking.h"

#include "base/fail.h"
#include "storage/verbs.h"

static const struct tracking_verbs *of(const char *name)
{
	if (!verbs_of(name)->tracking)
		fail(HV_BAD_INPUT,
		     "%s names no image: correct the disk's source with 'hvcluster vm edit'", name);
	return verbs_of(name)->tracking;
}

enum hv_rc volume_identify(const char *name, struct volume_facts *ret)
{
	return of(name)->identify(name, ret);
}

bool volume_snapshot(const char *name, const char *snapshot)
{
	return of(name)->snapshot(name, snapshot);
}

uint8_t *volume_changes(const char *name, uint64_t bytes, const char *since, const char *until)
{
	return of(name)->changes(name, bytes, since, until);
}

void volume_tidy(const char *name, const char *prefix, char **kept, size_t n_kept)
{
	of(name)->tidy(name, prefix, kept, n_kept);
}

uint64_t volume_used_bytes(const char *name)
{
	return of(name)->used_bytes(name);
}

struct program *volume_serve(const char *name, const char *export, const char *socket,
			     const char *ready_file)
{
	return of(name)->serve(name, export, socket, ready_file);
}

void volume_overlay_create(const char *name, const char *empty, uint64_t bytes)
{
	of(name)->overlay_create(name, empty, bytes);
}

bool volume_overlay_bytes(const char *name, uint64_t *ret)
{
	return of(name)->overlay_bytes(name, ret);
}

char *volume_survey(const char *place, char **names, size_t count)
{
	return of(place)->survey(place, names, count);
}

const char *volume_error(const char *name)
{
	return of(name)->error(name);
}
