/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/running/qemu_proc.h"

#include "base/file.h"
#include "base/text.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define CMDLINE_MAX 131072 /* a domain with hundreds of devices; the UUID comes early */
#define STATUS_MAX (4 << 20)

/* "guest=NAME,debug-threads=on" or plain "NAME". */
static void take_name(const char *arg, char name[HV_NAME_MAX + 1])
{
	const char *from = strncmp(arg, "guest=", 6) == 0 ? arg + 6 : arg;
	size_t len = strcspn(from, ",");

	if (len > HV_NAME_MAX)
		return;
	memcpy(name, from, len);
	name[len] = '\0';
	if (!hv_name_valid(name))
		name[0] = '\0';
}

/* The words of a command line are separated by zeros; the last word may be cut. */
static bool parse_cmdline(char *buf, size_t len, struct qemu_proc *ret)
{
	const char *before = "";

	buf[len] = '\0';
	memset(ret, 0, sizeof(*ret));
	for (char *arg = buf; arg < buf + len; arg += strlen(arg) + 1) {
		if (strcmp(before, "-name") == 0)
			take_name(arg, ret->name);
		else if (strcmp(before, "-uuid") == 0 && hv_uuid_valid(arg))
			memcpy(ret->uuid, arg, sizeof(ret->uuid));
		before = arg;
	}
	return ret->uuid[0];
}

static bool comm_is_qemu(pid_t pid)
{
	char path[64], comm[32];
	ssize_t n;

	snprintf(path, sizeof(path), "/proc/%d/comm", (int)pid);
	n = file_peek(path, comm, sizeof(comm));
	return n >= 4 && (memcmp(comm, "qemu", 4) == 0 || (n >= 3 && memcmp(comm, "kvm", 3) == 0));
}

static pid_t to_pid(const char *s)
{
	long v = 0;

	for (; isdigit((unsigned char)*s) && v < 100000000; s++)
		v = v * 10 + (*s - '0');
	return *s && *s != '\n' ? 0 : (pid_t)v;
}

/* A thread that has ended has no command line. After a kill, another may still hang in a write. */
static bool read_proc(pid_t pid, struct qemu_proc *ret)
{
	_cleanup_closedir_ DIR *threads = NULL;
	_cleanup_free_ char *buf = NULL;
	char path[64];
	ssize_t n;

	if (!comm_is_qemu(pid))
		return false;
	buf = hv_xcalloc(1, CMDLINE_MAX + 1);
	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	n = file_peek(path, buf, CMDLINE_MAX);
	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	threads = n > 0 ? NULL : opendir(path);
	for (const struct dirent *d; n <= 0 && threads && (d = readdir(threads));) {
		snprintf(path, sizeof(path), "/proc/%d/task/%d/cmdline", (int)pid,
			 (int)to_pid(d->d_name));
		n = file_peek(path, buf, CMDLINE_MAX);
	}
	if (n <= 0 || !parse_cmdline(buf, (size_t)n, ret))
		return false;
	ret->pid = pid;
	return true;
}

/* Nothing is left of such a process but its exit status. */
static bool has_ended(pid_t pid)
{
	char path[64], text[4096];
	ssize_t n;

	snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
	n = file_peek(path, text, sizeof(text));
	text[n > 0 ? n : 0] = '\0';
	return n <= 0 || ((strstr(text, "\nState:\tZ") || strstr(text, "\nState:\tX")) &&
			  strstr(text, "\nThreads:\t1\n"));
}

/*
 * The latest list. A process closes its files after it has lost its command line, and NFS writes
 * cached data then, so only this list tells whose QEMU hangs there.
 */
static struct {
	struct qemu_proc *list;
	size_t count;
	pthread_mutex_t lock;
} known = {.lock = PTHREAD_MUTEX_INITIALIZER};

static bool recall(pid_t pid, struct qemu_proc *ret)
{
	bool found = false;

	pthread_mutex_lock(&known.lock);
	for (size_t i = 0; i < known.count && !found; i++) {
		found = known.list[i].pid == pid;
		if (found)
			*ret = known.list[i];
	}
	pthread_mutex_unlock(&known.lock);
	ret->closing = true;
	return found && comm_is_qemu(pid) && !has_ended(pid);
}

/* libvirt removes the pid file when it gives up waiting for a QEMU's end. */
pid_t qemu_proc_last_seen(const char *name, const char *uuid)
{
	pid_t pid = qemu_proc_by_pidfile(name);

	pthread_mutex_lock(&known.lock);
	for (size_t i = 0; !pid && i < known.count; i++)
		if (strcmp(known.list[i].uuid, uuid) == 0)
			pid = known.list[i].pid;
	pthread_mutex_unlock(&known.lock);
	return pid;
}

static void remember(const struct qemu_proc *list, size_t count)
{
	pthread_mutex_lock(&known.lock);
	free(known.list);
	known.list = count ? hv_xmemdup(list, count * sizeof(*list)) : NULL;
	known.count = count;
	pthread_mutex_unlock(&known.lock);
}

bool qemu_proc_list(struct qemu_proc **ret_list, size_t *ret_count)
{
	_cleanup_closedir_ DIR *dir = opendir("/proc");
	struct qemu_proc *list = NULL, one;
	const struct dirent *d;
	size_t count = 0;

	if (!dir)
		return false;
	while ((d = readdir(dir))) {
		pid_t pid = to_pid(d->d_name);

		if (pid <= 0 || (!read_proc(pid, &one) && !recall(pid, &one)))
			continue;
		list = hv_xrealloc(list, count + 1, sizeof(*list));
		list[count++] = one;
	}
	remember(list, count);
	*ret_list = list;
	*ret_count = count;
	return true;
}

static pid_t find(const char *uuid, bool also_closing)
{
	_cleanup_free_ struct qemu_proc *list = NULL;
	size_t count;

	if (!qemu_proc_list(&list, &count))
		return -1;
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i].uuid, uuid) == 0 && (also_closing || !list[i].closing))
			return list[i].pid;
	return 0;
}

pid_t qemu_proc_find(const char *uuid)
{
	return find(uuid, true);
}

bool qemu_proc_cannot_run(const char *uuid)
{
	return find(uuid, false) == 0;
}

size_t qemu_proc_count(void)
{
	_cleanup_closedir_ DIR *dir = opendir("/proc");
	const struct dirent *d;
	size_t count = 0;

	while (dir && (d = readdir(dir))) {
		pid_t pid = to_pid(d->d_name);

		count += pid > 0 && comm_is_qemu(pid);
	}
	return count;
}

static pid_t read_pidfile(const char *name)
{
	char path[128 + HV_NAME_MAX], text[32];
	ssize_t n;

	if (!hv_name_valid(name))
		return 0;
	snprintf(path, sizeof(path), QEMU_PID_FOLDER "%s.pid", name);
	n = file_peek(path, text, sizeof(text));
	if (n <= 0)
		return 0;
	text[n] = '\0';
	return to_pid(text);
}

pid_t qemu_proc_by_pidfile(const char *name)
{
	pid_t pid = read_pidfile(name);

	return pid > 0 && comm_is_qemu(pid) ? pid : 0;
}

bool qemu_proc_is_paused(const char *name)
{
	char path[128 + HV_NAME_MAX], head[1024];

	if (!hv_name_valid(name))
		return false;
	snprintf(path, sizeof(path), QEMU_PID_FOLDER "%s.xml", name);
	return file_peek(path, head, sizeof(head)) > 0 && strstr(head, "<domstatus state='paused'");
}

uint64_t qemu_proc_status_stamp(const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf(QEMU_PID_FOLDER "%s.xml", name);
	struct stat st;

	if (stat(path, &st) != 0)
		return 0;
	return (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec + st.st_ino;
}

char *qemu_proc_status_xml(const char *name)
{
	_cleanup_free_ char *path = hv_xasprintf(QEMU_PID_FOLDER "%s.xml", name);
	_cleanup_free_ char *status = malloc(STATUS_MAX);
	const char *begin, *end;

	if (!status || file_peek(path, status, STATUS_MAX) <= 0)
		return NULL;
	begin = strstr(status, "<domain ");
	end = begin ? strstr(begin, "</domstatus>") : NULL;
	return end ? hv_xstrndup(begin, (size_t)(end - begin)) : NULL;
}

static bool identify(int folder, const char *link, struct file_identity *ret)
{
	struct statx st;

	if (statx(folder, link, AT_STATX_DONT_SYNC, STATX_INO, &st) != 0)
		return false;
	*ret = (struct file_identity){makedev(st.stx_dev_major, st.stx_dev_minor), st.stx_ino};
	return true;
}

int qemu_proc_descriptor(pid_t pid, struct file_identity file, bool *ret_shares_device)
{
	_cleanup_free_ char *folder = hv_xasprintf("/proc/%d/fd", (int)pid);
	DIR *dir = opendir(folder);
	int64_t found = -1;
	int error = 0;

	if (!dir)
		return -1;
	for (const struct dirent *e; found < 0 && (e = readdir(dir));) {
		struct file_identity held;

		if (!identify(dirfd(dir), e->d_name, &held))
			error = errno == ENOENT ? error : errno;
		else if (held.device == file.device && held.inode == file.inode)
			hv_parse_number(e->d_name, 0, INT32_MAX, &found);
		else if (held.device == file.device && ret_shares_device)
			*ret_shares_device = true;
	}
	closedir(dir);
	errno = error;
	return (int)found;
}

bool qemu_proc_has_as(pid_t pid, int descriptor, struct file_identity file)
{
	struct file_identity held;
	char link[64];

	snprintf(link, sizeof(link), "/proc/%d/fd/%d", (int)pid, descriptor);
	return identify(AT_FDCWD, link, &held) && held.device == file.device &&
	       held.inode == file.inode;
}

void qemu_proc_each_dead(void (*fn)(const char *name))
{
	_cleanup_(globfree) glob_t states = {0};

	glob(QEMU_PID_FOLDER "*.xml", 0, NULL, &states);
	for (size_t i = 0; i < states.gl_pathc; i++) {
		const char *file = path_base(states.gl_pathv[i]);
		_cleanup_free_ char *name = hv_xstrndup(file, strlen(file) - strlen(".xml"));
		pid_t pid = read_pidfile(name);

		if (pid > 0 && has_ended(pid))
			fn(name);
	}
}

/*
 * The pidfd is taken before the identity is checked, so that the pid cannot be another process's by
 * then.
 */
static int open_pidfd(pid_t pid, const char *uuid)
{
	struct qemu_proc one;
	int fd = (int)syscall(SYS_pidfd_open, pid, 0);

	if (fd < 0 || (read_proc(pid, &one) && strcmp(one.uuid, uuid) == 0))
		return fd;
	close(fd);
	errno = ESRCH;
	return -1;
}

bool qemu_proc_kill(pid_t pid, const char *uuid)
{
	_cleanup_close_ int fd = open_pidfd(pid, uuid);

	return fd >= 0 && syscall(SYS_pidfd_send_signal, fd, SIGKILL, NULL, 0) == 0;
}

bool qemu_proc_hold(const char *uuid, struct qemu_held *ret)
{
	_cleanup_free_ struct qemu_proc *list = NULL;
	size_t count = 0, found = 0;

	qemu_proc_list(&list, &count);
	for (size_t i = 0; i < count; i++) {
		if (list[i].closing || strcmp(list[i].uuid, uuid) != 0)
			continue;
		ret->pid = list[i].pid;
		found++;
	}
	ret->fd = found == 1 ? open_pidfd(ret->pid, uuid) : -1;
	return ret->fd >= 0;
}

/* While threads end, one look may miss a thread that the next look finds. */
bool qemu_held_has_stopped(const struct qemu_held *q, int us)
{
	const struct timespec wait = {us / 1000000, us % 1000000 * 1000L};
	struct qemu_proc one;

	if (ppoll(&(struct pollfd){.fd = q->fd, .events = POLLIN}, 1, &wait, NULL) > 0)
		return true;
	for (int look = 0; look < 2; look++)
		if (read_proc(q->pid, &one))
			return false;
	return true;
}

void qemu_held_kill(const struct qemu_held *q)
{
	syscall(SYS_pidfd_send_signal, q->fd, SIGKILL, NULL, 0);
}
