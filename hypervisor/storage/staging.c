/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/staging.h"

#include "base/size.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/room_watch.h"
#include "proto/rbd_source.h"
#include "storage/rbd/pools.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* Parallel saves and restores must fit together, and libvirt's files only grow bit by bit. */
struct booking {
	char name[NAME_MAX + 1];
	uint64_t bytes;
};

static char folder[PATH_MAX];
static struct {
	pthread_mutex_t lock;
	struct booking *at;
	size_t count;
} booked = {.lock = PTHREAD_MUTEX_INITIALIZER};

void rbd_memory_init(const char *state_dir, const char *run_dir)
{
	_cleanup_free_ char *mark = hv_xasprintf("%s/memory-swept", run_dir);
	DIR *dir;

	snprintf(folder, sizeof(folder), "%s/memory", state_dir);
	dir = mkdir(mark, 0700) == 0 ? opendir(folder) : NULL;
	if (!dir)
		return;
	for (const struct dirent *e; (e = readdir(dir));)
		if (rbd_is_memory(e->d_name))
			unlinkat(dirfd(dir), e->d_name, 0);
	closedir(dir);
}

static const char *pooled_disk(const struct kept_list *kept)
{
	const char *disk = kept->folder ? NULL : kept_first_image(kept);

	return disk && rbd_pools_keep_files(disk) ? disk : NULL;
}

bool rbd_memory_is_pooled(const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	return pooled_disk(&kept) != NULL;
}

char *rbd_memory_image(const struct job *j, const char *file)
{
	_cleanup_kept_ struct kept_list kept = {0};
	_cleanup_free_ char *spare = NULL;
	const char *disk;

	if (!*file || strchr(file, '/'))
		return storage_at_has(file, NEEDS_OPEN) ? hv_xstrdup(file) : NULL;
	kept_read(j->xml_len ? (const char *)j->xml : "", j->xml_len, &kept);
	disk = pooled_disk(&kept);
	if (!disk)
		return NULL;
	/* The VM may have been saved before the pool was added, or before the upgrade. */
	spare = kept_beside(&kept, file);
	return file_call(FILE_MODE, spare, NULL) ? NULL : rbd_memory_name(disk, j->uuid, file);
}

char *rbd_memory_staging(const char *image)
{
	return hv_xasprintf("%s/%s", folder, basename(image));
}

char *rbd_memory_kept(const char *image)
{
	return hv_xasprintf("%s/%s.kept", folder, basename(image));
}

/* Replaces the image's booking; 0 bytes end it. Returns what the others have yet to write. */
static uint64_t book(const char *image, uint64_t bytes)
{
	uint64_t others = 0;

	pthread_mutex_lock(&booked.lock);
	for (size_t i = booked.count; i-- > 0;) {
		_cleanup_free_ char *staging = rbd_memory_staging(booked.at[i].name);
		struct stat st;
		uint64_t written = stat(staging, &st) == 0 ? (uint64_t)st.st_size : 0;

		if (strcmp(booked.at[i].name, basename(image)) == 0)
			booked.at[i] = booked.at[--booked.count];
		else if (written < booked.at[i].bytes)
			others += booked.at[i].bytes - written;
	}
	if (bytes) {
		booked.at = hv_xrealloc(booked.at, booked.count + 1, sizeof(*booked.at));
		snprintf(booked.at[booked.count].name, NAME_MAX + 1, "%s", basename(image));
		booked.at[booked.count++].bytes = bytes;
	}
	pthread_mutex_unlock(&booked.lock);
	return others;
}

void rbd_memory_unstage(const char *image)
{
	_cleanup_free_ char *staging = rbd_memory_staging(image);

	unlink(staging);
	book(image, 0);
}

static bool has_room(struct job *j, const char *image, uint64_t bytes)
{
	_cleanup_free_ char *lack = NULL;
	struct space space;

	bytes += book(image, bytes);
	mkdir(folder, 0700);
	/* Also a resume leaves some room: the cluster's log is on the same file system. */
	lack = room_measure(folder, &space)
		   ? room_lack(folder, space, bytes, ROOM_SCRATCH)
		   : hv_xasprintf("%s cannot be measured (%m): check it", folder);
	if (lack)
		job_finish(j, HV_IO,
			   "the memory passes through this host's disk, and %s, or link that "
			   "folder to a larger local disk",
			   lack);
	return !lack;
}

bool rbd_memory_fits(struct job *j, virDomainPtr d, const char *image)
{
	virDomainInfo info;
	uint64_t bytes = virDomainGetInfo(d, &info) == 0 ? (uint64_t)info.memory << 10 : 0;

	return rbd_call_probe(j, image, bytes) && has_room(j, image, bytes);
}

static struct program *start_on_staging(struct job *j, const char *verb, const char *image,
					int flags)
{
	_cleanup_free_ char *staging = rbd_memory_staging(image);
	int fd = open(staging, flags | O_CLOEXEC, 0600);
	struct program *p;

	if (fd < 0) {
		job_finish(j, HV_IO, "cannot open %s: %s", staging, strerror(errno));
		return NULL;
	}
	p = rbd_call_start(j, verb, image, fd);
	close(fd);
	return p;
}

struct program *rbd_memory_store(struct job *j, const char *image)
{
	return start_on_staging(j, "store-memory", image, O_RDONLY);
}

char *rbd_memory_fetch(struct job *j, const char *image)
{
	_cleanup_program_ struct program *size = NULL, *copy = NULL;
	_cleanup_free_ char *kept = rbd_memory_kept(image);

	if (access(kept, F_OK) == 0)
		return steal_ptr(kept);
	rbd_memory_unstage(image);
	size = rbd_call_start(j, "size", image, -1);
	if (!rbd_call_wait(j, size, 0) ||
	    !has_room(j, image, strtoull(program_output(size), NULL, 10)))
		return NULL;
	copy = start_on_staging(j, "read", image, O_WRONLY | O_CREAT | O_EXCL);
	return rbd_call_wait(j, copy, 0) ? rbd_memory_staging(image) : NULL;
}

struct program *rbd_memory_delete(struct job *j, const char *image)
{
	_cleanup_free_ char *kept = rbd_memory_kept(image);

	unlink(kept);
	rbd_memory_unstage(image);
	return rbd_call_start(j, "remove-memory", image, -1);
}
