/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/stuck.h"

#include "base/clock.h"
#include "base/file.h"
#include "hypervisor/job/pool.h"
#include "hypervisor/migration/reach.h"
#include "hypervisor/migration/sever.h"
#include "hypervisor/running/qemu_proc.h"
#include "pki/conf.h"
#include "proto/ids.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { FIRST_PORT = 49152, LAST_PORT = 49215 }; /* libvirt's defaults */
enum { LOOKS = 4 }; /* at least so many, because this process may have stood still, too */

/* Shared by the thread and by whoever began it; the last user frees it. */
struct stuck_watch {
	atomic_uint users;
	pthread_mutex_t lock;
	const atomic_bool *cancel; /* guarded by the lock; NULL: the thread ends */
	atomic_int result;	   /* enum stuck_result */
	atomic_uint silence_ms;
	atomic_bool abort, spared, stalls, flows;
	struct data_links links;
	atomic_int err;
	char uuid[HV_UUID_LEN + 1];
	char *host, port[REACH_PORT_LEN];
};

/* The thread's state between looks. */
struct memory {
	pid_t pid; /* QEMU's process; not positive: there is none */
	struct stuck_look look;
	unsigned same; /* how often the same was seen in a row, and since when */
	uint64_t since_us;
	unsigned cancelled, aborted, silent, unconnected; /* looks in a row */
	bool reached;
};

/* ---- one look */

static bool read_text(pid_t pid, pid_t thread, const char *what, char *buf, size_t size)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/task/%d/%s", (int)pid, (int)thread, what);
	return file_peek(path, buf, size) > 0;
}

/* "47 0x10 0x7ffc..." is a system call with its arguments; "running" and "-1 ..." are not. */
static bool parse_call(const char *text, int *ret_fd)
{
	unsigned long fd;
	long number;

	if (sscanf(text, "%ld %lx", &number, &fd) != 2)
		return false;
	*ret_fd = (int)fd;
	return number == SYS_recvmsg || number == SYS_sendmsg;
}

/* Returns the number of the system call in which the thread waits, or -1. */
static long look_at_thread(pid_t pid, pid_t thread, struct stuck_look *ret)
{
	static const char key[] = "\nvoluntary_ctxt_switches:";
	char status[8192];
	const char *at;
	long number;

	memset(ret, 0, sizeof(*ret));
	if (!read_text(pid, thread, "syscall", ret->call, sizeof(ret->call)) ||
	    sscanf(ret->call, "%ld", &number) != 1 ||
	    !read_text(pid, thread, "status", status, sizeof(status)))
		return -1;
	at = strstr(status, key);
	return at && sscanf(at + sizeof(key) - 1, "%llu", &ret->switches) == 1 ? number : -1;
}

static bool find_sender(pid_t pid, struct stuck_look *ret)
{
	_cleanup_free_ char *path = hv_xasprintf("/proc/%d/task", (int)pid);
	DIR *threads = opendir(path);
	bool found = false;

	if (!threads)
		return false;
	for (const struct dirent *e; !found && (e = readdir(threads));)
		found = look_at_thread(pid, (pid_t)strtol(e->d_name, NULL, 10), ret) == SYS_sendmsg;
	closedir(threads);
	return found;
}

bool stuck_look(pid_t pid, struct stuck_look *ret)
{
	long number = look_at_thread(pid, pid, ret);
	unsigned long long switches = ret->switches;

	if (number != SYS_futex)
		return number == SYS_recvmsg || number == SYS_sendmsg;
	if (!find_sender(pid, ret))
		return false;
	ret->switches += switches;
	return true;
}

/* ---- freeing it */

static bool is_tcp(int fd)
{
	int domain = 0, type = 0;
	socklen_t len = sizeof(int);

	return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &len) == 0 &&
	       getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &len) == 0 &&
	       (domain == AF_INET || domain == AF_INET6) && type == SOCK_STREAM;
}

static bool shut_down(int fd)
{
	if (is_tcp(fd))
		return shutdown(fd, SHUT_RDWR) == 0;
	errno = ENOTSOCK;
	return false;
}

/*
 * The pidfd is taken before the last look, so that neither process nor descriptor can be another
 * one then.
 */
bool stuck_free(pid_t pid, const struct stuck_look *look)
{
	int process = (int)syscall(SYS_pidfd_open, pid, 0), number, fd, err = 0;
	struct stuck_look now;

	if (process < 0)
		return false;
	fd = parse_call(look->call, &number) ? (int)syscall(SYS_pidfd_getfd, process, number, 0)
					     : -1;
	if (fd < 0)
		err = errno;
	else if (!stuck_look(pid, &now) || memcmp(&now, look, sizeof(now)) != 0)
		err = EAGAIN; /* the thread has moved on by itself */
	else if (!shut_down(fd))
		err = errno;
	if (fd >= 0)
		close(fd);
	close(process);
	errno = err;
	return err == 0;
}

/* ---- the watch */

static void put(struct stuck_watch *w)
{
	if (!w || atomic_fetch_sub(&w->users, 1) > 1)
		return;
	pthread_mutex_destroy(&w->lock);
	free(w->host);
	free(w->links.addresses[0]);
	free(w->links.addresses[1]);
	free(w);
}

/* False: the watch is over. */
static bool ask(struct stuck_watch *w, bool *ret_cancel)
{
	bool on;

	pthread_mutex_lock(&w->lock);
	on = w->cancel;
	*ret_cancel = on && atomic_load(w->cancel);
	pthread_mutex_unlock(&w->lock);
	return on;
}

static void free_it(struct stuck_watch *w, pid_t pid, const struct stuck_look *look)
{
	if (stuck_free(pid, look)) {
		atomic_store(&w->result, STUCK_FREED);
	} else if (errno != EAGAIN) {
		atomic_store(&w->err, errno);
		atomic_store(&w->result, STUCK_NOT_FREED);
	}
}

static void look_at_qemu(struct stuck_watch *w, struct memory *m, bool cancel)
{
	uint64_t patience_us = (cancel ? STUCK_ABORT_MS : STUCK_MS) * HV_US_PER_MS;
	struct stuck_look now;

	if (m->pid <= 0)
		return;
	if (!stuck_look(m->pid, &now)) {
		m->same = 0;
		return;
	}
	if (m->same++ == 0 || memcmp(&now, &m->look, sizeof(now)) != 0) {
		m->same = 1;
		m->since_us = mono_us();
	}
	m->look = now;
	if (m->same < LOOKS || mono_us() - m->since_us < patience_us)
		return;
	free_it(w, m->pid, &now);
	m->same = 0;
}

/* Connections to a target that answers are left to libvirt. */
static void look_at_target(struct stuck_watch *w, struct memory *m)
{
	static const char *const programs[] = {"libvirtd", "virtqemud"};

	if (m->reached || m->cancelled++ < STUCK_ABORT_MS / STUCK_LOOK_MS)
		return;
	switch (reach(w->host, w->port)) {
	case ETIMEDOUT:
	case EHOSTUNREACH:
	case EHOSTDOWN:
	case ENETUNREACH:
		for (size_t i = 0; i < ARRAY_SIZE(programs); i++)
			sever(programs[i], w->host, w->port);
		break;
	default:
		m->reached = true;
	}
}

static bool is_silent(const struct data_links *l, uint32_t limit_ms, unsigned *looks)
{
	*looks = limit_ms && data_links_are_overdue(l) ? *looks + 1 : 0;
	return *looks > limit_ms / STUCK_LOOK_MS;
}

static void look_at_links(struct stuck_watch *w, struct memory *m, bool cancel)
{
	uint32_t limit_ms = atomic_load(&w->silence_ms);
	struct data_links l = w->links;

	if (atomic_load(&w->spared))
		return;
	l.qemu = m->pid;
	if (atomic_load(&w->flows))
		data_links_shorten_queues(&l);
	m->aborted = cancel || atomic_load(&w->abort) ? m->aborted + 1 : 0;
	if (is_silent(&l, limit_ms, &m->silent)) {
		atomic_compare_exchange_strong(&w->result, &(int){STUCK_FINE}, STUCK_SILENT);
		data_links_sever(&l);
	} else if (atomic_load(&w->stalls) && data_links_exist(&l)) {
		int result = m->silent ? STUCK_SILENT : STUCK_STALLED;

		atomic_compare_exchange_strong(&w->result, &(int){STUCK_FINE}, result);
		data_links_sever(&l);
	} else if (m->aborted > STUCK_MS / STUCK_LOOK_MS) {
		data_links_sever(&l);
	}
	/*
	 * An attempt sets no result: it may be another VM's, or QEMU's to renew a former connection.
	 * If it is this call's, libvirt's error names the address.
	 */
	l.attempts = true;
	if (is_silent(&l, m->aborted ? STUCK_ABORT_MS : limit_ms, &m->unconnected))
		data_links_sever(&l);
}

static void *watch(void *data)
{
	struct stuck_watch *w = data;
	struct memory m = {.pid = qemu_proc_find(w->uuid)};
	bool cancel;

	while (ask(w, &cancel)) {
		look_at_qemu(w, &m, cancel);
		look_at_links(w, &m, cancel);
		if (cancel && m.same == 0) /* looked at last, because it blocks */
			look_at_target(w, &m);
		poll(NULL, 0, STUCK_LOOK_MS);
	}
	put(w);
	return NULL;
}

/* The target chooses the port. Its qemu.conf is taken to be like this host's. */
static unsigned configured_port(const char *key, unsigned otherwise)
{
	char word[16];

	if (!conf_word("", CONF_QEMU, key, word, sizeof(word)))
		return otherwise;
	return (unsigned)strtoul(word, NULL, 10);
}

struct stuck_watch *stuck_begin(const char *uuid, const char *target_uri, const char *address,
				const char *fallback_address, const atomic_bool *cancel)
{
	struct stuck_watch *w = hv_xcalloc(1, sizeof(*w));

	atomic_store(&w->users, 2);
	pthread_mutex_init(&w->lock, NULL);
	w->cancel = cancel;
	snprintf(w->uuid, sizeof(w->uuid), "%s", uuid);
	reach_address(target_uri, &w->host, w->port);
	w->links.addresses[0] = hv_xstrdup(address);
	w->links.addresses[1] = hv_xstrdup(fallback_address);
	w->links.first_port = configured_port("migration_port_min", FIRST_PORT);
	w->links.last_port = configured_port("migration_port_max", LAST_PORT);
	if (thread_start(watch, w))
		return w;
	atomic_store(&w->users, 1);
	put(w);
	return NULL;
}

void stuck_end(struct stuck_watch *w)
{
	if (!w)
		return;
	pthread_mutex_lock(&w->lock);
	w->cancel = NULL;
	pthread_mutex_unlock(&w->lock);
	put(w);
}

void stuck_arm(struct stuck_watch *w, uint32_t silence_ms)
{
	if (!w)
		return;
	atomic_store(&w->abort, false);
	atomic_store(&w->stalls, false);
	atomic_store(&w->result, STUCK_FINE);
	atomic_store(&w->silence_ms, silence_ms);
}

void stuck_memory_flows(struct stuck_watch *w, bool flows)
{
	if (w)
		atomic_store(&w->flows, flows);
}

void stuck_spare_links(struct stuck_watch *w)
{
	if (w)
		atomic_store(&w->spared, true);
}

void stuck_abort(struct stuck_watch *w)
{
	if (w)
		atomic_store(&w->abort, true);
}

void stuck_guest_stalls(struct stuck_watch *w)
{
	if (w)
		atomic_store(&w->stalls, true);
}

enum stuck_result stuck_result(const struct stuck_watch *w)
{
	return w ? (enum stuck_result)atomic_load(&w->result) : STUCK_FINE;
}

void stuck_say(const struct stuck_watch *w, char *text, size_t size)
{
	enum stuck_result result = stuck_result(w);

	if (result == STUCK_FREED)
		snprintf(text, size,
			 "QEMU stood still because the target did not answer, and its connection "
			 "was shut down: ");
	else if (result == STUCK_SILENT)
		snprintf(text, size,
			 "the target did not answer, so QEMU's connections to it were shut down: ");
	else if (result == STUCK_STALLED)
		snprintf(text, size,
			 "the target took no more data, which stalls the guest, so the migration "
			 "was given up; check that host's QEMU and storage: ");
	else if (result == STUCK_NOT_FREED)
		snprintf(text, size,
			 "QEMU stands still because the target does not answer, and its connection "
			 "could not be shut down (%s): ",
			 strerror(atomic_load(&w->err)));
	else
		text[0] = '\0';
}
