/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "storage/room.h"

#include "base/size.h"
#include "base/text.h"
#include "proto/lun_place.h"
#include "proto/phrases.h"
#include "proto/trash_kind.h"

#include <dirent.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/*
 * A folder is looked at twice a second or more, so 1 GiB outlasts a writer of 1 GB/s. Ceph's figures lag
 * by about 10 s, which takes 16 GiB. A small storage gives only a part of itself.
 */
#define SMALL_PART 16
#define SMALL_MAX HV_GIB
#define LARGE_PART 50
#define LARGE_MAX (16 * HV_GIB)
#define LAST_BYTES (256 * HV_MIB)
#define URGENT_PART 8 /* of the write, for what guests write meanwhile */
/* Time for the trash to be deleted while guests write: 20 s at 200 MB/s. */
#define TRASH_PART 4
#define TRASH_MAX (4 * HV_GIB)
#define TRASH_RESERVES 3
/* ext4 counts these blocks as free, but gives them to nobody. */
#define EXT4_OWN_PART 50
#define EXT4_OWN_BLOCKS_MAX 4096

uint64_t room_reserve(struct space s, uint64_t bytes, enum room_use use)
{
	uint64_t small = MIN(s.bytes / SMALL_PART, SMALL_MAX);
	uint64_t large = MIN(s.bytes / LARGE_PART, LARGE_MAX);
	uint64_t last = MIN(small, LAST_BYTES);

	if (use == ROOM_URGENT)
		return MIN(bytes / URGENT_PART, last);
	return use == ROOM_SCRATCH ? last : MAX(small, large);
}

uint64_t room_for_trash(struct space s)
{
	uint64_t reserves = TRASH_RESERVES * room_reserve(s, 0, ROOM_ORDINARY);

	return MAX(MIN(s.bytes / TRASH_PART, TRASH_MAX), reserves);
}

uint64_t room_left(struct space s)
{
	uint64_t reserve = room_reserve(s, 0, ROOM_ORDINARY);

	if (!s.bytes)
		return UINT64_MAX;
	return s.free_bytes < reserve ? 0 : s.free_bytes - reserve + s.trash_bytes;
}

bool room_fits(struct space s, uint64_t bytes, enum room_use use)
{
	uint64_t reserve = room_reserve(s, bytes, use);

	return !s.bytes ||
	       (s.free_bytes >= reserve && bytes <= s.free_bytes - reserve + s.trash_bytes);
}

char *room_lack(const char *place, struct space s, uint64_t bytes, enum room_use use)
{
	if (room_fits(s, bytes, use))
		return NULL;
	return hv_xasprintf(
	    "there is no room for %s more in %s, which has %s free, and whose last %s "
	    "are left to running VMs: " PHRASE_NO_ROOM " there",
	    bytes ? HV_SIZE_TEXT(bytes) : "any", place, HV_SIZE_TEXT(s.free_bytes),
	    HV_SIZE_TEXT(room_reserve(s, bytes, use)));
}

/* The marks of storage/folder/trash.c. On a LUN the files shrink later, and the folder's blocks are their sum. */
static uint64_t trash_in(const char *place)
{
	_cleanup_free_ char *folder = path_join(place, TRASH_FOLDER);
	DIR *dir = opendir(folder);
	uint64_t sum = 0;
	struct stat st;

	if (!dir)
		return 0;
	for (const struct dirent *e; (e = readdir(dir));) {
		const char *bytes = text_after(e->d_name + strcspn(e->d_name, "."), ".kept.");

		sum += bytes ? strtoull(bytes, NULL, 10) : 0;
	}
	if (text_starts(place, LUN_PLACES) && fstat(dirfd(dir), &st) == 0)
		sum = MIN(sum, (uint64_t)st.st_blocks * S_BLKSIZE);
	closedir(dir);
	return sum;
}

static uint64_t trash_above(const char *path)
{
	_cleanup_free_ char *place = hv_xstrdup(path);
	struct stat own, st;
	uint64_t sum = 0;

	if (stat(path, &own) != 0)
		return 0;
	for (char *end;
	     (end = strrchr(place, '/')) && stat(place, &st) == 0 && st.st_dev == own.st_dev;
	     *end = '\0')
		sum += end[1] ? trash_in(place) : 0;
	return sum;
}

bool path_space(const char *path, struct space *ret)
{
	struct statvfs fs;

	*ret = (struct space){0};
	if (statvfs(path, &fs) != 0)
		return false;
	ret->bytes = (uint64_t)fs.f_blocks * fs.f_frsize;
	ret->free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
	ret->read_only = fs.f_flag & ST_RDONLY;
	ret->trash_bytes = trash_above(path);
	return true;
}

bool path_is_read_only(const char *path)
{
	struct statvfs fs;

	return statvfs(path, &fs) == 0 && (fs.f_flag & ST_RDONLY);
}

uint64_t path_usable_bytes(const char *path)
{
	struct statvfs fs;
	uint64_t own;

	if (statvfs(path, &fs) != 0)
		return 0;
	own = MIN(fs.f_blocks / EXT4_OWN_PART, EXT4_OWN_BLOCKS_MAX);
	if (geteuid() == 0 && fs.f_bfree > fs.f_bavail + own)
		return (fs.f_bfree - own) * fs.f_frsize;
	return (uint64_t)fs.f_bavail * fs.f_frsize;
}

char *path_lacks_room(const char *path, uint64_t bytes, enum room_use use)
{
	struct space s;

	return path_space(path, &s) ? room_lack(path, s, bytes, use) : NULL;
}
