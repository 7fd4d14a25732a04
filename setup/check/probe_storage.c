/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Probes a folder, device or pool on this host.
 *
 * Mount sources do not tell whether two hosts share a folder, so each host writes a marker file and
 * looks for those of the others. Marker names are new in each run, which defeats NFS's lookup cache.
 * Devices are only read.
 */
#include "setup/check/probe.h"

#include "base/clock.h"
#include "proto/file_system.h"
#include "proto/storage_kind.h"
#include "setup/command.h"
#include "storage/nfs/mount.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#define MARKER ".hvcluster-check-"
#define MONITOR_FILE ".hvcluster-probe-" /* of hypervisord's storage-probe */
#define STALE_S 3600 /* a marker of this age is left from an interrupted check */
#define BLOCK 4096
#define TRIES 5
#define TRIES_US (2 * HV_US_PER_S)

/* The fastest try counts, so that a busy moment is no finding. False: errno. */
static bool measure(int fd, bool writes, Hv__StorageFacts *f)
{
	static _Alignas(BLOCK) char block[BLOCK];
	uint64_t end_us = mono_us() + TRIES_US;

	for (unsigned i = 0; i < TRIES && (i < 2 || mono_us() < end_us); i++) {
		uint64_t began_us = mono_us(), took_us;

		if (writes ? pwrite(fd, block, BLOCK, 0) < 0 || fdatasync(fd) != 0
			   : pread(fd, block, BLOCK, 0) < 0)
			return false;
		took_us = mono_us() - began_us;
		if (i == 0 || took_us < f->latency_us)
			f->latency_us = took_us;
	}
	return true;
}

/* ---- devices */

static void read_wwid(dev_t device, char *ret, int size)
{
	static const char *const places[] = {"dm/uuid", "wwid", "device/wwid", "../wwid",
					     "../device/wwid"};

	*ret = '\0';
	for (size_t i = 0; i < ARRAY_SIZE(places) && !*ret; i++) {
		_cleanup_free_ char *path = hv_xasprintf("/sys/dev/block/%u:%u/%s", major(device),
							 minor(device), places[i]);
		FILE *file = fopen(path, "re");

		if (!file)
			continue;
		if (!fgets(ret, size, file))
			*ret = '\0';
		ret[strcspn(ret, "\n")] = '\0';
		fclose(file);
	}
}

static void probe_device(Hv__StorageFacts *f, const char *path, dev_t device)
{
	int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	char wwid[160];

	read_wwid(device, wwid, sizeof(wwid));
	if (fd < 0 || !measure(fd, false, f))
		message_set(&f->error, strerror(errno));
	else
		f->device = hv_xasprintf("%lld bytes%s%s", (long long)lseek(fd, 0, SEEK_END),
					 *wwid ? ", " : "", wwid);
	if (fd >= 0)
		close(fd);
}

/* ---- folders */

static char *marker_name(const Hv__CheckPlan *plan, size_t node)
{
	return hv_xasprintf(MARKER "%016" PRIx64 "-%zu", plan->run, node);
}

static bool exists(DIR *dir, const char *name)
{
	struct stat st;

	return fstatat(dirfd(dir), name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

static int64_t ahead_ms(const struct stat *st, uint64_t began_ms, uint64_t ended_ms)
{
	const int64_t dated_ms = (int64_t)st->st_mtim.tv_sec * 1000 + st->st_mtim.tv_nsec / 1000000;

	if (dated_ms < (int64_t)began_ms)
		return dated_ms - (int64_t)began_ms;
	return dated_ms > (int64_t)ended_ms ? dated_ms - (int64_t)ended_ms : 0;
}

static void write_marker(Hv__StorageFacts *f, DIR *dir, const Hv__CheckPlan *plan)
{
	_cleanup_free_ char *name = marker_name(plan, plan->self);
	const uint64_t began_ms = wall_ms();
	int fd = openat(dirfd(dir), name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	struct stat st;

	if (fd < 0) {
		f->squashed = errno == EACCES && *f->mount_options;
	} else if (fstat(fd, &st) == 0) {
		f->squashed = st.st_uid != geteuid();
		f->ahead_ms = ahead_ms(&st, began_ms, wall_ms());
	}
	f->marked = fd >= 0 || errno == EEXIST; /* the plan may have the folder under two names */
	if (!f->marked || (fd >= 0 && !measure(fd, true, f)))
		message_set(&f->write_error, strerror(errno));
	if (fd >= 0)
		close(fd);
}

static void find_markers(Hv__StorageFacts *f, DIR *dir, const Hv__CheckPlan *plan)
{
	for (size_t i = 0; i < plan->n_nodes; i++) {
		_cleanup_free_ char *name = marker_name(plan, i);

		if (exists(dir, name))
			f->markers_seen |= 1U << i;
	}
}

static void remove_markers(DIR *dir, const Hv__CheckPlan *plan)
{
	_cleanup_free_ char *own = marker_name(plan, plan->self);
	struct stat now, st;
	/* Ages are taken from this run's marker, because the host's clock may be wrong. */
	bool dated = fstatat(dirfd(dir), own, &now, AT_SYMLINK_NOFOLLOW) == 0;

	unlinkat(dirfd(dir), own, 0);
	for (const struct dirent *e; dated && (e = readdir(dir));)
		if (strncmp(e->d_name, MARKER, strlen(MARKER)) == 0 &&
		    fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 &&
		    st.st_mtime < now.st_mtime - STALE_S)
			unlinkat(dirfd(dir), e->d_name, 0);
}

/* hypervisord's file is the best sample: a folder with copies of the disks does not have it. */
static void pick_sample(Hv__StorageFacts *f, DIR *dir)
{
	for (const struct dirent *e; (e = readdir(dir));) {
		bool best = strncmp(e->d_name, MONITOR_FILE, strlen(MONITOR_FILE)) == 0;

		if (best || (*e->d_name != '.' && strcmp(e->d_name, "lost+found") != 0))
			message_set(&f->sample, e->d_name);
		if (best)
			return;
	}
}

static void read_file_system(Hv__StorageFacts *f, DIR *dir)
{
	const struct file_system *type = NULL;
	char wwid[160] = "";
	struct statfs fs;
	struct stat st;

	if (fstatfs(dirfd(dir), &fs) == 0)
		type = file_system_find((uint32_t)fs.f_type);
	message_set(&f->file_system, type ? type->name : "folder");
	f->local = type && type->local;
	if (f->local && fstat(dirfd(dir), &st) == 0)
		read_wwid(st.st_dev, wwid, sizeof(wwid));
	if (*wwid)
		f->identity = hv_xasprintf("%s, inode %ju", wwid, (uintmax_t)st.st_ino);
}

static void read_nfs_options(Hv__StorageFacts *f, const char *path)
{
	_cleanup_free_ char *real = realpath(path, NULL);
	_cleanup_(nfs_mount_done) struct nfs_mount m =
	    nfs_mount_find("/proc/self/mounts", real ? real : path);

	if (m.options)
		message_set(&f->mount_options, m.options);
}

static void probe_folder(Hv__StorageFacts *f, const char *path, const Hv__CheckPlan *plan)
{
	DIR *dir = opendir(path);

	if (!dir) {
		message_set(&f->error, strerror(errno));
		return;
	}
	read_file_system(f, dir);
	if (strcmp(f->file_system, "nfs") == 0)
		read_nfs_options(f, path);
	if (*f->sample)
		f->sample_seen = exists(dir, f->sample);
	else if (!plan->run)
		pick_sample(f, dir);
	else if (plan->round == HV__CHECK_ROUND__CHECK_ROUND_OWN)
		write_marker(f, dir, plan);
	else if (plan->round == HV__CHECK_ROUND__CHECK_ROUND_PEERS)
		find_markers(f, dir, plan);
	else
		remove_markers(dir, plan);
	closedir(dir);
}

/* ---- pools */

/* False: the pool is not active (f->error), or its volumes are no files (LVM, iSCSI, Ceph). */
static bool pool_folder(Hv__StorageFacts *f, char *ret, size_t size)
{
	const char *pool = f->path + strlen(HV_POOL);
	_cleanup_free_ char *state = hv_xasprintf("/run/libvirt/storage/%s.xml", pool);

	if (!command_ask(ARGV("virsh", "-c", "qemu:///system", "pool-dumpxml", "--pool", pool,
			      "--xpath", "/pool/target/path/text()"),
			 ret, size) ||
	    access(state, F_OK) != 0) {
		message_set(&f->error, "libvirt's pool is not active");
		return false;
	}
	return *ret == '/' && strcmp(ret, "/dev") != 0 && storage_at_has(ret, CAN_FOLDERS);
}

void probe_storage(void *storage_facts, const void *plan)
{
	Hv__StorageFacts *f = storage_facts;
	char path[HV_PATH_MAX + 1];
	struct stat st;

	f->hangs = false;
	snprintf(path, sizeof(path), "%s", f->path);
	if (strncmp(path, HV_POOL, strlen(HV_POOL)) == 0 && !pool_folder(f, path, sizeof(path)))
		return;
	if (stat(path, &st) == 0 && S_ISBLK(st.st_mode))
		probe_device(f, path, st.st_rdev);
	else
		probe_folder(f, path, plan);
}
