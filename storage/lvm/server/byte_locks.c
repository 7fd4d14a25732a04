/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel keeps the locks of the folder's programs, on an empty file in /run for each open file. */
#include "storage/lvm/server/files.h"

/* A close reaches the server after it has returned, and another host's hold goes later still. */
#define LOCAL_MS 100
#define REMOTE_MS 1500

static char *path_of(const struct file *f)
{
	return hv_xasprintf("%s/locks-%" PRIu64, server.run_dir, f->number);
}

int byte_locks_open(const struct file *f)
{
	_cleanup_free_ char *path = path_of(f);

	return open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
}

void byte_locks_forget(const struct file *f)
{
	_cleanup_free_ char *path = path_of(f);

	unlink(path);
}

static bool meets_lock(int fd, struct flock lock)
{
	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

bool byte_is_locked(int fd, off_t start, off_t len)
{
	_cleanup_close_ int taken = fd;

	return meets_lock(taken, (struct flock){.l_type = F_WRLCK, .l_start = start, .l_len = len});
}

static bool covers(const struct flock *lock, off_t byte)
{
	return lock->l_start <= byte && (!lock->l_len || byte - lock->l_start < lock->l_len);
}

/* In doubt the volume is in use. */
static bool meets_hold(const struct file *f, const struct flock *lock)
{
	const bool any = covers(lock, QEMU_READS) || covers(lock, QEMU_BARS_WRITERS);
	_cleanup_message_ Hv__LunAnswer *a = NULL;

	if (!f->capacity || !(any || covers(lock, QEMU_WRITES)))
		return false;
	a = log_try(LOG_REQUEST(LOOK, .volume = f->number));
	return !a || a->others >= (any ? MODE(READ) : MODE(WRITE));
}

void byte_locks_test(const struct file *f, int own, struct flock *lock)
{
	const bool is_exclusive = lock->l_type == F_WRLCK;
	const uint64_t since_ms = mono_ms();
	bool local, remote;

	lock->l_pid = 0;
	do {
		local =
		    meets_lock(own, *lock) ||
		    (is_exclusive && byte_is_locked(device_open(f), lock->l_start, lock->l_len));
		remote = !local && is_exclusive && meets_hold(f, lock);
	} while ((local || remote) && mono_ms() < since_ms + (local ? LOCAL_MS : REMOTE_MS) &&
		 request_pause());
	lock->l_type = local || remote ? F_RDLCK : F_UNLCK;
}
