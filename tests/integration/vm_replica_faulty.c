/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_replica_faulty - the program vm-replica, with faults that need no root. Each is a variable of the
 * environment. A *step* renames or deletes a file, or starts a program.
 *
 *   FAULT_KILL=FILE   the program is killed before its Nth step since it found the number N in FILE
 *   FAULT_FULL=TEXT   the storage of each path with that text says that it is full
 *   FAULT_CLOCK=S     the wall clock is so many seconds behind
 *   FAULT_HASTE=1     the keeper's reports during a tool's work come a hundred times as often
 *   FAULT_SYNCS=FILE  no fault: the path of each fsync() is appended to FILE
 */
#include "hypervisor/vm_replica/keep.h"
#include "storage/program.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

extern typeof(rename) __wrap_rename, __real_rename;
extern typeof(unlink) __wrap_unlink, __real_unlink;
extern typeof(program_start) __wrap_program_start, __real_program_start;
extern typeof(program_wait) __wrap_program_wait, __real_program_wait;
extern typeof(fsync) __wrap_fsync, __real_fsync;
extern typeof(statvfs) __wrap_statvfs, __real_statvfs;
extern typeof(clock_gettime) __wrap_clock_gettime, __real_clock_gettime;

static void count_step(void)
{
	static unsigned long steps;
	const char *path = getenv("FAULT_KILL");
	FILE *file = path ? fopen(path, "re") : NULL;
	char text[16] = "";

	if (!file)
		return;
	if (fgets(text, sizeof(text), file) && ++steps >= strtoul(text, NULL, 10))
		raise(SIGKILL);
	fclose(file);
}

int __wrap_rename(const char *from, const char *to)
{
	count_step();
	return __real_rename(from, to);
}

int __wrap_unlink(const char *path)
{
	if (access(path, F_OK) == 0)
		count_step();
	return __real_unlink(path);
}

struct program *__wrap_program_start(const char *const argv[], const void *input, size_t input_len)
{
	count_step();
	return __real_program_start(argv, input, input_len);
}

bool __wrap_program_wait(struct program *p, uint32_t ms)
{
	return __real_program_wait(p, ms == KEEP_BEAT_MS && getenv("FAULT_HASTE") ? ms / 100 : ms);
}

int __wrap_fsync(int fd)
{
	const char *list = getenv("FAULT_SYNCS");
	FILE *file = list ? fopen(list, "ae") : NULL;
	char link[32], path[PATH_MAX];

	if (file) {
		snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
		if (realpath(link, path))
			fprintf(file, "%s\n", path);
		fclose(file);
	}
	return __real_fsync(fd);
}

int __wrap_statvfs(const char *path, struct statvfs *ret)
{
	const char *full = getenv("FAULT_FULL");
	int result = __real_statvfs(path, ret);

	if (full && strstr(path, full))
		ret->f_bavail = 0;
	return result;
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
	const char *behind = clock == CLOCK_REALTIME ? getenv("FAULT_CLOCK") : NULL;
	int result = __real_clock_gettime(clock, ret);

	if (behind)
		ret->tv_sec -= strtol(behind, NULL, 10);
	return result;
}
