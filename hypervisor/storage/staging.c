/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/staging.h"

#include "base/clock.h"
#include "base/text.h"
#include "hypervisor/conn.h"
#include "hypervisor/xml/live_xml.h"
#include "base/size.h"
#include "hypervisor/definition/kept.h"
#include "hypervisor/storage/file_call.h"
#include "hypervisor/storage/host.h"
#include "hypervisor/storage/room_watch.h"
#include "proto/volume_name.h"
#include "storage/memory_name.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define HEAD "head-"
#define HEAD_US (20 * HV_US_PER_S)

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

void staging_init(const char *state_dir, const char *run_dir)
{
	_cleanup_free_ char *mark = hv_xasprintf("%s/memory-swept", run_dir);
	DIR *dir;

	snprintf(folder, sizeof(folder), "%s/memory", state_dir);
	dir = mkdir(mark, 0700) == 0 ? opendir(folder) : NULL;
	if (!dir)
		return;
	for (const struct dirent *e; (e = readdir(dir));)
		if (memory_name_matches(e->d_name) || text_starts(e->d_name, HEAD))
			unlinkat(dirfd(dir), e->d_name, 0);
	closedir(dir);
}

static const char *pooled_disk(const struct kept_list *kept)
{
	const char *disk = kept->folder ? NULL : kept_first_image(kept);
	_cleanup_free_ char *volume = disk ? volume_name_of_stored(disk) : NULL;

	return volume && host_keeps_files(volume) ? disk : NULL;
}

bool staging_is_needed(const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	kept_read(xml, strlen(xml), &kept);
	return pooled_disk(&kept) != NULL;
}

char *staging_volume(const struct job *j, const char *file)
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
	return file_call(FILE_MODE, spare, NULL) ? NULL : memory_name_beside(disk, j->uuid, file);
}

char *staging_file(const char *image)
{
	return hv_xasprintf("%s/%s", folder, basename(image));
}

char *staging_kept(const char *image)
{
	return hv_xasprintf("%s/%s.kept", folder, basename(image));
}

/* Replaces the image's booking; 0 bytes end it. Returns what the others have yet to write. */
static uint64_t book(const char *image, uint64_t bytes)
{
	uint64_t others = 0;

	pthread_mutex_lock(&booked.lock);
	for (size_t i = booked.count; i-- > 0;) {
		_cleanup_free_ char *staging = staging_file(booked.at[i].name);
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

void staging_end(const char *image)
{
	_cleanup_free_ char *staging = staging_file(image);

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

bool staging_fits(struct job *j, virDomainPtr d, const char *image)
{
	virDomainInfo info;
	uint64_t bytes = virDomainGetInfo(d, &info) == 0 ? (uint64_t)info.memory << 10 : 0;

	return host_calls_at(image)->check_writable(j, image, bytes) && has_room(j, image, bytes);
}

static struct program *start_on_staging(struct job *j, enum volume_call call, const char *image,
					int flags)
{
	_cleanup_free_ char *staging = staging_file(image);
	int fd = open(staging, flags | O_CLOEXEC, 0600);
	struct program *p;

	if (fd < 0) {
		job_finish(j, HV_IO, "cannot open %s: %s", staging, strerror(errno));
		return NULL;
	}
	p = volume_call_start(j, call, image, fd);
	close(fd);
	return p;
}

struct program *staging_store(struct job *j, const char *image)
{
	return start_on_staging(j, VOLUME_STORE_MEMORY, image, O_RDONLY);
}

char *staging_fetch(struct job *j, const char *image)
{
	_cleanup_program_ struct program *size = NULL, *copy = NULL;
	_cleanup_free_ char *kept = staging_kept(image);

	if (access(kept, F_OK) == 0)
		return steal_ptr(kept);
	staging_end(image);
	size = volume_call_start(j, VOLUME_SIZE, image, -1);
	if (!volume_call_wait(j, image, size, 0) ||
	    !has_room(j, image, strtoull(program_output(size), NULL, 10)))
		return NULL;
	copy = start_on_staging(j, VOLUME_READ, image, O_WRONLY | O_CREAT | O_EXCL);
	return volume_call_wait(j, image, copy, 0) ? staging_file(image) : NULL;
}

char *staging_describe(struct job *j, virConnectPtr v, const char *image)
{
	static atomic_uint calls; /* two dry runs may ask at once */
	_cleanup_free_ char *head = hv_xasprintf("%s/" HEAD "%u", folder, calls++), *xml = NULL;
	_cleanup_program_ struct program *copy = NULL;
	int fd;

	mkdir(folder, 0700);
	fd = open(head, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0) {
		job_finish(j, HV_IO, "cannot open %s: %s", head, strerror(errno));
		return NULL;
	}
	copy = volume_call_start(j, VOLUME_READ_HEAD, image, fd);
	close(fd);
	if (volume_call_wait(j, image, copy, mono_us() + HEAD_US) &&
	    !(xml = live_xml_saved(v, head, 0)))
		job_finish(j, HV_HYPERVISOR, STAGING_UNREADABLE ": %s", conn_error());
	unlink(head);
	return steal_ptr(xml);
}

struct program *staging_delete(struct job *j, const char *image)
{
	_cleanup_free_ char *kept = staging_kept(image);

	unlink(kept);
	staging_end(image);
	return volume_call_start(j, VOLUME_REMOVE_MEMORY, image, -1);
}
