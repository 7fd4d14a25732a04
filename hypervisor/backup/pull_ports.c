/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/backup/pull.h"

#include "base/clock.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A long job yields after half of the 30 s that libvirt waits. A short one has ended by then. */
#define WAIT_S 15
/* An agent that keeps restarting must not prevent every backup. Four yields cover two reboots. */
#define YIELDS_MAX 4

/* The count's file has no data, so it needs no room on the disk: its size is the count. */
static int open_count(const char *folder, enum pull_user user, int flags)
{
	_cleanup_free_ char *path = hv_xasprintf("%s/hvcluster-yields.%d", folder, (int)user);

	return open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC | flags, 0600);
}

char *pull_port_mark(virDomainPtr d, const char *alias)
{
	_cleanup_free_ char *name = hv_xasprintf(PULL_PORT "%s", alias);

	return strchr(alias, '/') ? NULL : pull_path(d, name);
}

void pull_port_changed(virDomainPtr d, const char *alias)
{
	_cleanup_free_ char *mark = pull_has_files(d) ? pull_port_mark(d, alias) : NULL;
	int fd = mark ? open(mark, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;

	if (fd >= 0)
		close(fd);
}

bool pull_yields_to_port(const char *folder, const char *mark, enum pull_user user)
{
	struct stat st;
	bool yields;
	int fd;

	if (!mark || lstat(mark, &st) != 0 ||
	    llabs((long long)(wall_ms() / 1000) - st.st_mtime) < WAIT_S)
		return false;
	fd = open_count(folder, user, O_CREAT);
	if (fd < 0)
		return false;
	yields =
	    fstat(fd, &st) == 0 && st.st_size < YIELDS_MAX && ftruncate(fd, st.st_size + 1) == 0;
	close(fd);
	return yields;
}

void pull_forget_yields(const char *folder, enum pull_user user)
{
	int fd = open_count(folder, user, O_TRUNC);

	if (fd >= 0)
		close(fd);
}
