/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keeper's stored state, which doc/internals/formats.md describes, and the ages in it. */
#include "hypervisor/vm_replica/keep.h"

#include "base/clock.h"
#include "base/summed.h"
#include "proto/volume_name.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_TIME_SLACK_MS 1000 /* a file is dated coarsely, and after its ages were taken */

static const struct summed_kind state_file = {"hvcluster-replica ", 1, false};

static bool is_valid(const Hv__KeptCopy *copy)
{
	KEPT_EACH (d, copy)
		if (!hv_name_valid(d->name) || !volume_name_is_whole(d->path))
			return false;
	if (!copy->latest && (copy->applied || copy->sealed || copy->ahead || copy->lowering))
		return false;
	return copy->n_disks <= KEEP_DISKS_MAX && (copy->applied || !copy->held);
}

Hv__KeptCopy *state_read(const char *path)
{
	ProtobufCBinaryData bytes = small_file_read(path, NULL);
	_cleanup_free_ char *data = (char *)bytes.data;
	_cleanup_message_ Hv__KeptCopy *copy = NULL;

	if (summed_read_head(&state_file, data, bytes.len, &(struct summed_head){0}) ==
	    SUMMED_LATER)
		fail(HV_CORRUPT, "%s is of a later release: upgrade this host", path);
	copy = summed_unpack(&state_file, &hv__kept_copy__descriptor, bytes);
	return copy && is_valid(copy) ? steal_ptr(copy) : NULL;
}

char *state_path(const struct keeper *k, const char *folder, const char *suffix)
{
	return hv_xasprintf("%s/%s" REPLICA_SUFFIX "%s", folder, k->duty->uuid, suffix);
}

char *state_home(const struct keeper *k, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	if (kept.folder && *kept.folder == '/')
		return steal_ptr(kept.folder);
	for (const struct kept *at = kept.at; at < kept.at + kept.count; at++)
		if (at->image && at->use == KEPT_OWN && !is_skipped(k->duty->keep, at->target))
			return volume_name_of_stored(at->image);
	return place_folder(k->duty->keep, "", "replica", k->duty->link);
}

/* Where the next keeper looks once the duty has the disks' definition. NULL: that is `home`. */
static char *next_home(const struct keeper *k)
{
	const Hv__KeptRound *applied = k->copy->applied;
	_cleanup_free_ char *home = applied && *applied->xml ? state_home(k, applied->xml) : NULL;

	return home && strcmp(home, k->home) != 0 ? steal_ptr(home) : NULL;
}

/* ---- ages: the largest that any clock gives */

static void grow_older(Hv__KeptCopy *copy, uint64_t ms)
{
	Hv__KeptRound *rounds[] = {copy->latest, copy->applied};
	uint64_t now_ms = wall_ms();

	for (size_t i = 0; i < ARRAY_SIZE(rounds); i++) {
		Hv__KeptRound *r = rounds[i];

		if (!r)
			continue;
		r->age_ms += ms;
		if (now_ms > r->date_ms && now_ms - r->date_ms > r->age_ms)
			r->age_ms = now_ms - r->date_ms;
	}
}

void state_age(struct keeper *k)
{
	uint64_t now_ms = boot_us() / HV_US_PER_MS;

	grow_older(k->copy, now_ms - k->aged_ms);
	k->aged_ms = now_ms;
}

/* By the storage's clock, which the former keeper's host shares, whatever its own clock said. */
static uint64_t ms_since_written(const char *path)
{
	_cleanup_free_ char *probe = hv_xasprintf("%s.clock", path);
	int fd = open(probe, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	struct stat then, now;
	int64_t ms = 0;

	if (fd < 0)
		return FILE_TIME_SLACK_MS;
	if (stat(path, &then) == 0 && fstat(fd, &now) == 0)
		ms = (now.st_mtim.tv_sec - then.st_mtim.tv_sec) * 1000 +
		     (now.st_mtim.tv_nsec - then.st_mtim.tv_nsec) / 1000000;
	close(fd);
	unlink(probe);
	return (ms > 0 ? (uint64_t)ms : 0) + FILE_TIME_SLACK_MS;
}

static void refresh(const char *path)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		close(fd);
}

/* Opening makes an NFS client forget the dates and missing files from before another host's keeper. */
static void refresh_with_folder(const char *path)
{
	_cleanup_free_ char *folder = path_folder(path);

	refresh(folder);
	refresh(path);
}

Hv__KeptCopy *state_load(struct keeper *k)
{
	_cleanup_free_ char *path = state_path(k, k->home, "");
	Hv__KeptCopy *copy;

	refresh_with_folder(path);
	place_prepare(k, path);
	k->aged_ms = boot_us() / HV_US_PER_MS;
	copy = state_read(path);
	if (!copy)
		return NULL;
	KEPT_EACH (d, copy)
		refresh_with_folder(d->path);
	grow_older(copy, ms_since_written(path));
	return copy;
}

/* ---- writing */

static void write_to(const struct keeper *k, const char *folder, const void *data, size_t len)
{
	_cleanup_free_ char *path = state_path(k, folder, "");

	small_file_write(path, data, len, 0);
}

void state_store(struct keeper *k)
{
	_cleanup_free_ char *next = next_home(k);
	_cleanup_free_ uint8_t *data = NULL;
	size_t len;

	state_age(k);
	data = summed_pack(&state_file, &k->copy->base, &len);
	if (next)
		write_to(k, next, data, len);
	write_to(k, k->home, data, len);
}

static void mark_in(const struct keeper *k, const char *folder, bool torn)
{
	_cleanup_free_ char *path = state_path(k, folder, REPLICA_TORN);

	if (torn == small_file_exists(path))
		return;
	if (torn)
		small_file_mark(path);
	else
		small_file_delete(path);
}

void state_mark_torn(const struct keeper *k, bool torn)
{
	_cleanup_free_ char *next = next_home(k);

	if (next)
		mark_in(k, next, torn);
	mark_in(k, k->home, torn);
}

bool state_is_torn(const struct keeper *k)
{
	_cleanup_free_ char *path = state_path(k, k->home, REPLICA_TORN);

	return small_file_exists(path);
}

void state_leave(const struct keeper *k, const char *folder)
{
	_cleanup_free_ char *path = state_path(k, folder, "");

	small_file_delete(path);
	mark_in(k, folder, false);
	storage_sync(folder);
}
