/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The storage's LUNs on this host. All I/O is direct, since other hosts write, too. */
#include "storage/lvm/server/server.h"

#include "storage/lvm/luns.h"

#include <linux/fs.h>
#include <sys/ioctl.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct member {
	atomic_int fd; /* 0: not open. Keeps its number, because other threads may be using it */
	char *device;
} members[MAX_LUNS];

void *blocks_raw(uint64_t bytes)
{
	void *data = aligned_alloc(LUN_BLOCK, roundup(MAX(bytes, 1), LUN_BLOCK));

	hv_assert(data);
	return data;
}

void *blocks_new(uint64_t bytes)
{
	return memset(blocks_raw(bytes), 0, roundup(MAX(bytes, 1), LUN_BLOCK));
}

static const char *wwid_of(const Hv__LunCatalog *t, size_t lun)
{
	if (server.is_copy)
		return copy_wwid(lun);
	return lun ? t->luns[lun]->wwid : server.wwid;
}

static int open_as(const char *wwid, int access, char **ret_device)
{
	_cleanup_free_ char *why = NULL, *device = lun_device(wwid, &why);
	int fd = device ? open(device, access | O_DIRECT | O_CLOEXEC) : -1;

	if (!device)
		request_note(ENODEV, "%s", why);
	else if (fd < 0)
		request_note(EIO, "LUN %s cannot be opened: %m", wwid);
	else if (ret_device)
		*ret_device = steal_ptr(device);
	return fd;
}

int member_open(const char *wwid, char **ret_device)
{
	return open_as(wwid, O_RDWR, ret_device);
}

static bool is_expected(int fd, const Hv__LunCatalog *t, size_t lun)
{
	const char *wwid = wwid_of(t, lun);
	_cleanup_message_ Hv__LunLabel *label = lun_label_read(fd);

	if (!label && errno != ENODATA)
		return refuse(EIO, "LUN %s cannot be read: %m", wwid);
	if (!label)
		return refuse(EUCLEAN,
			      "LUN %s has no label: it is not formatted yet, is another LUN than "
			      "the other hosts see, or was overwritten",
			      wwid);
	if (strcmp(label->storage, server.name) != 0 || label->index != lun ||
	    (t && strcmp(label->group, t->group) != 0))
		return refuse(EMEDIUMTYPE,
			      "LUN %s is LUN number %u of another storage, named %.64s", wwid,
			      label->index + 1, label->storage);
	if (t && (uint64_t)lseek(fd, 0, SEEK_END) <
		     LUN_DATA_AT + t->luns[lun]->extents * LUN_EXTENT_BYTES)
		return refuse(EIO, "this host sees LUN %s smaller than it is: rescan its paths",
			      wwid);
	return true;
}

static bool keep(struct member *m, int fd, const char *device)
{
	struct stat now, kept;
	GUARD(&mutex);
	_cleanup_close_ int writable = -1;
	int copy;

	if (m->fd && fstat(fd, &now) == 0 && fstat(m->fd, &kept) == 0 &&
	    now.st_rdev == kept.st_rdev && now.st_ino == kept.st_ino)
		return true;
	writable = open(device, (server.is_copy ? O_RDONLY : O_RDWR) | O_DIRECT | O_CLOEXEC);
	if (writable < 0)
		return refuse(EIO, "%s cannot be opened for writing: %m", device);
	copy = m->fd ? dup3(writable, m->fd, O_CLOEXEC) : fcntl(writable, F_DUPFD_CLOEXEC, 1);
	if (copy < 0)
		return refuse_plainly(errno);
	text_set(&m->device, device);
	m->fd = copy;
	return true;
}

/* Looks read-only, because udev examines a device whenever a writer closes it. */
static bool find(const Hv__LunCatalog *t, size_t lun)
{
	_cleanup_free_ char *device = NULL;
	_cleanup_close_ int fd = open_as(wwid_of(t, lun), O_RDONLY, &device);

	return fd >= 0 && is_expected(fd, t, lun) && keep(&members[lun], fd, device);
}

bool members_check(const Hv__LunCatalog *t)
{
	for (size_t lun = 0; lun < (t ? t->n_luns : 1); lun++)
		if (!find(t, lun))
			return false;
	return true;
}

void members_note_protection(void)
{
	_cleanup_free_ char *note = lun_protection_note(server.name);
	int read_only = 0;

	for (size_t lun = 0; lun < MAX_LUNS && !read_only; lun++)
		if (members[lun].fd && ioctl(members[lun].fd, BLKROGET, &read_only) != 0)
			read_only = 0;
	if (read_only)
		mknod(note, S_IFREG | 0644, 0);
	else
		unlink(note);
}

static char *kept_device(size_t lun)
{
	GUARD(&mutex);

	return hv_xstrdup(members[lun].device);
}

char *member_device(const Hv__LunCatalog *t, size_t lun)
{
	return members[lun].fd || find(t, lun) ? kept_device(lun) : NULL;
}

unsigned members_sector_bytes(void)
{
	int bytes;

	return ioctl(members[0].fd, BLKSSZGET, &bytes) == 0 ? (unsigned)bytes : LUN_BLOCK;
}

bool member_transfer(const Hv__LunCatalog *t, size_t lun, enum transfer how, void *data,
		     uint64_t len, uint64_t at)
{
	const off_t from = (off_t)(LUN_DATA_AT + at);
	bool done;
	int fd;

	if (!members[lun].fd && !find(t, lun))
		return false;
	fd = members[lun].fd;
	errno = EIO;
	if (how == READS)
		done = pread(fd, data, len, from) == (ssize_t)len;
	else if (how == WRITES)
		done = pwrite(fd, data, len, from) == (ssize_t)len;
	else if (how == UNMAPS)
		done = ioctl(fd, BLKDISCARD, (uint64_t[]){(uint64_t)from, len}) == 0 ||
		       errno == EOPNOTSUPP;
	else /* A block device punches a hole only if that reads as zeros. */
		done = fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, from,
				 (off_t)len) == 0 ||
		       ioctl(fd, BLKZEROOUT, (uint64_t[]){(uint64_t)from, len}) == 0;
	return done || refuse(errno == ENOSPC ? ENOSPC : EIO, "LUN %s cannot be %s: %m",
			      wwid_of(t, lun), how == READS ? "read" : "written");
}

bool members_flush(void)
{
	for (size_t lun = 0; lun < MAX_LUNS; lun++)
		if (members[lun].fd && fdatasync(members[lun].fd) != 0)
			return refuse(EIO, "the array has not kept the data: %m");
	return true;
}

void members_await(void)
{
	_Alignas(LUN_BLOCK) uint8_t block[LUN_BLOCK];

	for (size_t lun = 0; lun < MAX_LUNS; lun++)
		if (members[lun].fd &&
		    pread(members[lun].fd, block, sizeof(block), LUN_DATA_AT) < 0)
			return;
}
