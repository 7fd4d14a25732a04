/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * storage-probe PATH - does this folder or device answer, here and now? Exit status 0: yes; 1: no,
 * and why on stdout. It may hang as long as the storage does: its caller waits for it, not it for
 * anything.
 *
 * A folder: a small file of our own is written past the page cache, and read again. A folder that
 * may only be read is listed. A device: its first block is read. A full disk is not a lost one.
 * Neither is one that refuses writes: STORAGE_PROBE_READ_ONLY.
 *
 * storage-probe --show KIND PLACE SOURCE - the same of a storage, which is attached first. Prints
 * "MARKER REMOTE EMPTY SIZE FREE PERCENT" as numbers. storage-probe --detach KIND PLACE undoes the
 * attaching. --show-nfs is --show, and asks an NFS server whether it knows this host (proto/nfs.h).
 *
 * storage-probe --locked DISK... - prints the first of them that anybody has locked.
 *
 * storage-probe --disk PATH - the same of a disk's file or device: its first block is read, and its
 * folder probed. storage-probe --room PATH - is there room again for what this file wants to grow
 * by? A device that has run out of space behind our back (a thin LUN) cannot be asked:
 * STORAGE_PROBE_BLIND.
 *
 * storage-probe --space PATH - prints "ERRNO SIZE FREE" of its file system.
 *
 * storage-probe --exists PATH - is it there? Nothing is read or written.
 *
 * storage-probe --faults USE PATH... - can a VM use them so (file_use.h)? A line for each: the codes
 * of proto/code_list.h, a space, and the obstacle if there is one. Headers of images are read,
 * without a lock. --have omits number and space, for a hypervisord of 0.19.0 that outlives its package.
 *
 * storage-probe --resolve PATH - prints it with its links resolved.
 *
 * storage-probe --call WORD PATH - one call on a file (file_call.h).
 *
 * storage-probe --overlays DISK... --in PLACE... - which overlays lie on these disks? A line for
 * each (overlay_scan.h).
 */
#include "hypervisor/programs/storage_probe.h"

#include "hypervisor/programs/overlay_scan.h"
#include "hypervisor/storage/file_use.h"
#include "hypervisor/storage/storage.h"
#include "proto/storage_kind.h"
#include "storage/guest_path.h"
#include "storage/lvm/attach.h"
#include "storage/lvm/call.h"
#include "storage/room.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define BLOCK 4096
#define ROOM_BYTES (64ULL << 20) /* enough for a guest to go on for a moment ... */
#define ROOM_PART 20		 /* ... or a 20th of a small file system */

static bool refuses_writes; /* the probed place does */

static int status_of_success(void)
{
	return refuses_writes && getenv(STORAGE_PROBE_READ_ONLY_ENV) ? STORAGE_PROBE_READ_ONLY : 0;
}

/*
 * Where O_DIRECT is not supported (tmpfs, some FUSE) the kernel's cache answers, which proves less.
 */
static int open_direct(const char *path, int flags)
{
	int fd = open(path, flags | O_DIRECT | O_CLOEXEC | O_NOFOLLOW, 0600);

	return fd < 0 && errno == EINVAL ? open(path, flags | O_CLOEXEC | O_NOFOLLOW, 0600) : fd;
}

static int probe_device(const char *path, void *block)
{
	int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC), read_only = 0;

	if (fd < 0)
		return failed("it cannot be opened");
	if (pread(fd, block, BLOCK, 0) < 0)
		return failed("it cannot be read");
	refuses_writes = ioctl(fd, BLKROGET, &read_only) == 0 && read_only;
	return 0;
}

static int probe_list(const char *path)
{
	DIR *d = opendir(path);
	int status;

	if (!d)
		return failed("it cannot be opened");
	errno = 0;
	status = !readdir(d) && errno ? failed("it cannot be listed") : 0;
	closedir(d);
	return status;
}

static int probe_folder(const char *path, void *block)
{
	char host[65] = "host";
	_cleanup_free_ char *file = NULL;
	int fd;

	/* A write to a shared LUN would wait for its lock, and a listing there is never cached. */
	if (guest_folder_has_lock(path)) {
		refuses_writes = lun_is_write_protected(path);
		return probe_list(path);
	}
	gethostname(host, sizeof(host) - 1);
	file = hv_xasprintf("%s/.hvcluster-probe-%s", path, host);
	fd = open_direct(file, O_RDWR | O_CREAT);
	if (fd < 0 && (errno == EROFS || errno == EACCES || errno == EPERM)) {
		/* With root_squash QEMU may write where this program never could. */
		refuses_writes = errno == EROFS || access(file, F_OK) == 0;
		return probe_list(path);
	}
	if (fd < 0 && (errno == ENOSPC || errno == EDQUOT))
		return probe_list(path);
	if (fd < 0)
		return failed("a file in it cannot be opened");
	if (pwrite(fd, block, BLOCK, 0) != BLOCK || fdatasync(fd) != 0)
		return errno == ENOSPC || errno == EDQUOT ? 0 : failed("it cannot be written");
	if (pread(fd, block, BLOCK, 0) != BLOCK)
		return failed("what was just written cannot be read");
	return 0;
}

static int probe_folder_of(const char *path, void *block)
{
	const char *slash = strrchr(path, '/');
	_cleanup_free_ char *folder = NULL;

	if (!slash)
		return 0;
	folder = hv_xasprintf("%.*s", slash > path ? (int)(slash - path) : 1, path);
	return probe_folder(folder, block);
}

static int probe_room(const char *path, const struct stat *st)
{
	struct space space;
	unsigned long long room, wanted;

	if (!S_ISREG(st->st_mode)) {
		printf("a device's room cannot be seen\n");
		return STORAGE_PROBE_BLIND;
	}
	if (!path_space(path, &space))
		return failed("its file system does not say");
	room = space.free_bytes;
	wanted = space.bytes / ROOM_PART;
	if (wanted > ROOM_BYTES)
		wanted = ROOM_BYTES;
	printf("%llu MiB are free\n", room >> 20);
	return room >= wanted && room > 0 ? 0 : 1;
}

static int probe(const char *what, const char *path, void *block)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return failed("it cannot be found");
	if (strcmp(what, "--room") == 0)
		return probe_room(path, &st);
	if (S_ISDIR(st.st_mode))
		return probe_folder(path, block);
	if (strcmp(what, "--disk") == 0 && S_ISREG(st.st_mode) && probe_folder_of(path, block) != 0)
		return 1;
	return probe_device(path, block);
}

static int probe_exists(const char *path)
{
	_cleanup_free_ char *obstacle = path_missing(path);

	fputs(obstacle ? obstacle : "", stdout);
	return obstacle != NULL;
}

static int probe_many(int argc, char **argv, bool with_faults)
{
	_cleanup_(path_user_done) struct path_user known = {.root = ""};

	for (int i = 0; i + 1 < argc; i += 2) {
		char *letters = argv[i];
		uint64_t seen = *letters == *USE_SEEN ? strtoull(letters + 1, &letters, 10) : 0;
		uint32_t codes;
		_cleanup_free_ char *obstacle =
		    path_lack(&known, letters, argv[i + 1], &seen, &codes);

		if (letters != argv[i])
			printf("%u" USE_SEEN "%" PRIu64 " ", codes, seen);
		else if (with_faults)
			printf("%u ", codes);
		if (obstacle)
			hv_text_flatten(obstacle);
		printf("%.*s\n", HV_TEXT_MAX - 1, obstacle ? obstacle : "");
		fflush(stdout); /* the next one may hang */
	}
	return 0;
}

static int print_space(const char *path)
{
	struct space space;
	int error = path_space(path, &space) ? 0 : errno;

	printf("%d %" PRIu64 " %" PRIu64 " %" PRIu64 "\n", error, space.bytes, space.free_bytes,
	       space.trash_bytes);
	return 0;
}

static int resolve(const char *path)
{
	_cleanup_free_ char *real = realpath(path, NULL);

	return real && fputs(real, stdout) >= 0 ? 0 : 1;
}

/* ---- kinds of storage */

/* A host may have a device where the others have a folder, or a link to one. */
static int show_path(const char *path, struct shown *ret)
{
	struct stat st;
	off_t size;
	int fd;

	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
		return folder_show(path, ret);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return failed("it cannot be opened");
	size = lseek(fd, 0, SEEK_END);
	close(fd);
	*ret = (struct shown){.marker = STORAGE_NO_MARKER,
			      .remote = true,
			      .size_bytes = size > 0 ? (uint64_t)size : 0};
	return 0;
}

/* Each verb can be repeated, and may hang. hypervisord gives a pool's folder as its place. */
static const struct verbs {
	int (*attach)(const char *place, const char *source); /* NULL: the host has it anyway */
	int (*show)(const char *place, struct shown *ret);
	int (*detach)(const char *place);
} kinds[STORAGE_KIND_COUNT] = {
    [STORAGE_KIND_FOLDER] = {.show = show_path},
    [STORAGE_KIND_DEVICE] = {.show = show_path},
    [STORAGE_KIND_LOCAL] = {.show = folder_show},
    [STORAGE_KIND_POOL] = {.show = folder_show},
    [STORAGE_KIND_NFS] = {nfs_attach, folder_show, nfs_detach},
    [STORAGE_KIND_LVM] = {lun_attach, folder_show, lun_detach},
};

static int show(const struct verbs *kind, const char *place, const char *source, bool with_nfs,
		void *block)
{
	struct shown s = {0};

	setpgid(0, 0); /* what a verb starts is killed with this process */
	if ((kind->attach && kind->attach(place, source) != 0) || probe("", place, block) != 0 ||
	    kind->show(place, &s) != 0)
		return 1;
	if (with_nfs)
		nfs_print_sight(place);
	printf("%" PRIu64 " %d %d %" PRIu64 " %" PRIu64 " %u\n", s.marker, s.remote, s.empty,
	       s.size_bytes, s.free_bytes, s.used_percent);
	return status_of_success();
}

static int find_overlays(int argc, char **argv)
{
	int in = 0;

	while (in < argc && strcmp(argv[in], "--in") != 0)
		in++;
	return overlay_scan(argv, (size_t)in, argv + in + 1,
			    in < argc ? (size_t)(argc - in - 1) : 0, stdout)
		   ? 0
		   : 1;
}

int main(int argc, char **argv)
{
	const char *what = argc == 3 ? argv[1] : "";
	enum storage_kind kind =
	    argc > 3 && *argv[3] == '/' ? storage_kind_find(argv[2]) : STORAGE_KIND_COUNT;
	bool with_nfs = argc == 5 && strcmp(argv[1], "--show-nfs") == 0;
	static _Alignas(BLOCK) char block[BLOCK];
	int status;

	memset(block, 'h', BLOCK);
	if (argc == 5 && (with_nfs || strcmp(argv[1], "--show") == 0) &&
	    kind != STORAGE_KIND_COUNT && kinds[kind].show)
		return show(&kinds[kind], argv[3], argv[4], with_nfs, block);
	if (argc == 4 && strcmp(argv[1], "--detach") == 0 && kind != STORAGE_KIND_COUNT)
		return kinds[kind].detach ? kinds[kind].detach(argv[3]) : 0;
	if (argc == 4 && strcmp(argv[1], "--call") == 0)
		return call_on_file(argv[2], argv[3]);
	if (argc > 1 && strcmp(argv[1], "--overlays") == 0)
		return find_overlays(argc - 2, argv + 2);
	if (argc > 1 && strcmp(argv[1], "--locked") == 0)
		return print_locked(argc - 2, argv + 2);
	if (argc > 1 && strcmp(argv[1], "--faults") == 0)
		return probe_many(argc - 2, argv + 2, true);
	if (argc > 1 && strcmp(argv[1], "--have") == 0)
		return probe_many(argc - 2, argv + 2, false);
	if (strcmp(what, "--exists") == 0)
		return probe_exists(argv[2]);
	if (strcmp(what, "--space") == 0)
		return print_space(argv[2]);
	if (strcmp(what, "--resolve") == 0)
		return resolve(argv[2]);
	if (argc < 2 || argc > 3 ||
	    (argc == 3 && strcmp(what, "--disk") != 0 && strcmp(what, "--room") != 0)) {
		fprintf(stderr,
			"usage: storage-probe [--disk|--room|--exists] PATH   (hypervisord calls "
			"it)\n");
		return 2;
	}
	status = probe(what, argv[argc - 1], block);
	return status || *what ? status : status_of_success();
}
