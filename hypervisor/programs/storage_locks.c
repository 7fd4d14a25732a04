/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage-probe's part in the release of NFS locks (hypervisor/nfs/nfs_locks.c). */
#include "base/child.h"
#include "hypervisor/nfs/nfs_sight.h"
#include "hypervisor/programs/storage_probe.h"
#include "proto/ids.h"
#include "proto/rc.h"

#include <libgen.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/vfs.h>
#include <unistd.h>

#define ASK_MS 2500 /* well within STORAGE_HANG_MS: a silent server is no failed storage */
#define LOOK_US 25000
#define OTHER_ANSWERS 40

static enum nfs_state ask_server(const struct nfs_sight *s)
{
	_cleanup_free_ char *program = child_program(NFS_PROGRAM);
	char said[HV_TEXT_MAX];

	switch (child_ask((const char *const[]){program, "ask", s->server, s->client, NULL}, ASK_MS,
			  said, sizeof(said))) {
	case HV_OK:
		return NFS_READY;
	case HV_NOT_FOUND:
		return NFS_UNKNOWN;
	case HV_REFUSED:
		return NFS_REFUSES;
	default:
		return NFS_SILENT;
	}
}

void nfs_print_sight(const char *place)
{
	_cleanup_free_ char *real = NULL;
	struct nfs_sight s;
	struct statfs fs;

	if (statfs(place, &fs) != 0 || fs.f_type != NFS_SUPER_MAGIC)
		return;
	real = realpath(place, NULL);
	s = nfs_sight_find("", real ? real : place);
	if (s.state == NFS_READY)
		s.state = ask_server(&s);
	if (s.state != NFS_NONE)
		printf(NFS_SIGHT_WORD "%d %u %s %s ", (int)s.state, s.lease_s, s.server, s.client);
}

struct look {
	const char *path;
	int locked;
	atomic_bool done;
};

static void *look_for_lock(void *user)
{
	struct look *l = user;

	l->locked = path_locked(l->path, 0);
	l->done = true;
	return NULL;
}

/*
 * A client with a write delegation keeps its locks to itself, and the server holds other opens back
 * until that client answers. Unlike a slow server, it serves other requests meanwhile.
 */
static bool is_held_back(const struct look *l)
{
	_cleanup_free_ char *path = hv_xstrdup(l->path);
	const char *folder = dirname(path);
	struct statfs fs;

	for (unsigned answers = 0; !l->done; usleep(LOOK_US))
		if (statfs(folder, &fs) == 0 && ++answers == OTHER_ANSWERS)
			return true;
	return false;
}

int print_locked(int count, char *const *disks)
{
	static struct look l; /* its thread may outlast this function */
	int error = 0;

	for (int i = 0; i < count; i++) {
		pthread_t thread;

		l = (struct look){.path = disks[i]};
		errno = pthread_create(&thread, NULL, look_for_lock, &l);
		if (errno)
			return failed("a thread cannot be started");
		pthread_detach(thread);
		if (is_held_back(&l) || l.locked > 0)
			return puts(disks[i]) < 0;
		error = l.locked < 0 ? -l.locked : error;
	}
	errno = error;
	return error ? failed("a disk cannot be asked") : 0;
}
