/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/sever.h"

#include "base/file.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { STATE_ESTABLISHED = 1, STATE_SYN_SENT = 2 }; /* states in the kernel's table */
enum { PROBE_S = 1, PROBES_MAX = 127 };
/* The limit of a socket's queue of unsent bytes. A shorter queue wakes QEMU so often that a fast line idles. */
enum { UNSENT_US = 12000, UNSENT_BYTES_MIN = 128 << 10, UNSENT_BYTES_MAX = 1 << 30 };

/* The connections to look for, and how many were found. */
struct wanted {
	struct addrinfo *to[2]; /* without the first: any address */
	unsigned first_port, last_port;
	bool any_attempt, only_attempts;
	bool count_overdue, count_all; /* in place of shutting down */
	bool shortens_queues;
	unsigned long *inodes;
	size_t count;
};

/* Each 32 bits of an address are written as a number in this machine's byte order. */
bool tcp_row_parse(const char *line, struct tcp_row *ret)
{
	char text[40] = "";
	size_t words;

	memset(ret, 0, sizeof(*ret));
	if (sscanf(line,
		   " %*u: %*[0-9A-Fa-f]:%*x %32[0-9A-Fa-f]:%x %x %*x:%*x %*x:%*x %*x %*u %*u %lu",
		   text, &ret->port, &ret->state, &ret->inode) != 4)
		return false;
	words = strlen(text) / 8;
	if (words != 1 && words != 4)
		return false;
	ret->family = words == 1 ? AF_INET : AF_INET6;
	for (size_t i = words; i-- > 0;) {
		uint32_t word = (uint32_t)strtoul(text + 8 * i, NULL, 16);

		memcpy(ret->to + 4 * i, &word, sizeof(word));
		text[8 * i] = '\0';
	}
	return true;
}

static bool is_address(const struct tcp_row *row, const struct addrinfo *a)
{
	if ((int)row->family != a->ai_family)
		return false;
	if (a->ai_family == AF_INET)
		return memcmp(row->to, &((const struct sockaddr_in *)(void *)a->ai_addr)->sin_addr,
			      4) == 0;
	return memcmp(row->to, &((const struct sockaddr_in6 *)(void *)a->ai_addr)->sin6_addr, 16) ==
	       0;
}

static bool is_wanted(const struct tcp_row *row, const struct wanted *w)
{
	if (row->state == STATE_SYN_SENT && w->any_attempt)
		return true;
	if (row->state != (w->only_attempts ? STATE_SYN_SENT : STATE_ESTABLISHED))
		return false;
	if (row->port < w->first_port || row->port > w->last_port)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(w->to); i++)
		for (const struct addrinfo *a = w->to[i]; a; a = a->ai_next)
			if (is_address(row, a))
				return true;
	return !w->to[0];
}

static void collect(const char *path, struct wanted *w)
{
	_cleanup_fclose_ FILE *f = fopen(path, "re");
	struct tcp_row row;
	char line[512];

	while (f && fgets(line, sizeof(line), f)) {
		if (!tcp_row_parse(line, &row) || !is_wanted(&row, w) || row.inode == 0)
			continue;
		w->inodes = hv_xrealloc(w->inodes, w->count + 1, sizeof(*w->inodes));
		w->inodes[w->count++] = row.inode;
	}
}

/* ---- the processes that own them */

static bool is_program(const char *pid, const char *program)
{
	char path[64], comm[32];
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "/proc/%.16s/comm", pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	n = read(fd, comm, sizeof(comm) - 1);
	close(fd);
	if (n <= 0)
		return false;
	comm[n] = '\0';
	comm[strcspn(comm, "\n")] = '\0';
	return strcmp(comm, program) == 0;
}

static bool leads_there(const char *path, const struct wanted *w)
{
	char text[64] = "";
	unsigned long inode;

	if (readlink(path, text, sizeof(text) - 1) <= 0 ||
	    sscanf(text, "socket:[%lu]", &inode) != 1)
		return false;
	for (size_t i = 0; i < w->count; i++)
		if (w->inodes[i] == inode)
			return true;
	return false;
}

static void keep_alive(int fd)
{
	socklen_t len = sizeof(int);
	int idle_s = 0;

	if (getsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, &len) != 0 || idle_s == PROBE_S)
		return;
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &(int){PROBES_MAX}, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){PROBE_S}, sizeof(int));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){PROBE_S}, sizeof(int));
	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
}

/*
 * A busy target that reads nothing still answers probes. The time of its last packet is no measure,
 * because a path may fail in one direction only.
 */
static bool is_overdue(int fd)
{
	struct tcp_info info;
	socklen_t len = sizeof(info);

	keep_alive(fd);
	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	       (info.tcpi_retransmits || info.tcpi_probes > 1);
}

static void shorten_queue(int fd)
{
	struct tcp_info info = {0};
	socklen_t len = sizeof(info);
	uint64_t bytes;

	if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 || !info.tcpi_busy_time)
		return;
	bytes = info.tcpi_bytes_acked * UNSENT_US / info.tcpi_busy_time;
	bytes = MIN(MAX(bytes, (uint64_t)UNSENT_BYTES_MIN), (uint64_t)UNSENT_BYTES_MAX);
	setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){(int)bytes}, sizeof(int));
}

/*
 * The socket is copied into this process and checked again, because the descriptor's number may be
 * reused by then.
 */
static bool visit_socket(int process, int number, const struct wanted *w)
{
	char path[64];
	int fd = (int)syscall(SYS_pidfd_getfd, process, number, 0);
	bool ok;

	if (fd < 0)
		return false;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	ok = leads_there(path, w);
	if (w->count_overdue || w->only_attempts) /* a fresh attempt may be another VM's */
		ok = ok && is_overdue(fd);
	if (ok && w->shortens_queues)
		shorten_queue(fd);
	ok = ok && (w->count_overdue || w->count_all || shutdown(fd, SHUT_RDWR) == 0);
	close(fd);
	return ok;
}

static unsigned visit_process(const char *pid, const struct wanted *w)
{
	_cleanup_closedir_ DIR *dir = NULL;
	int process = (int)syscall(SYS_pidfd_open, (pid_t)strtol(pid, NULL, 10), 0);
	const struct dirent *d;
	unsigned count = 0;
	char path[64];

	if (process < 0)
		return 0;
	snprintf(path, sizeof(path), "/proc/%.16s/fd", pid);
	dir = opendir(path);
	while (dir && (d = readdir(dir))) {
		snprintf(path, sizeof(path), "/proc/%.16s/fd/%.16s", pid, d->d_name);
		if (leads_there(path, w))
			count += visit_socket(process, (int)strtol(d->d_name, NULL, 10), w);
	}
	close(process);
	return count;
}

static unsigned visit_program(const char *program, const struct wanted *w)
{
	_cleanup_closedir_ DIR *dir = opendir("/proc");
	const struct dirent *d;
	unsigned count = 0;

	while (w->count > 0 && dir && (d = readdir(dir)))
		if (d->d_name[0] >= '1' && d->d_name[0] <= '9' && is_program(d->d_name, program))
			count += visit_process(d->d_name, w);
	return count;
}

static void wanted_find(struct wanted *w)
{
	collect("/proc/self/net/tcp", w);
	collect("/proc/self/net/tcp6", w);
}

static void wanted_done(struct wanted *w)
{
	free(w->inodes);
	for (size_t i = 0; i < ARRAY_SIZE(w->to); i++)
		if (w->to[i])
			freeaddrinfo(w->to[i]);
}

unsigned sever(const char *program, const char *host, const char *port)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct wanted w = {.any_attempt = true};
	unsigned count;

	if (getaddrinfo(host, port, &hints, &w.to[0]) != 0)
		return 0;
	w.first_port = w.last_port = (unsigned)strtoul(port, NULL, 10);
	wanted_find(&w);
	count = visit_program(program, &w);
	wanted_done(&w);
	return count;
}

/* No name is resolved, because that may block while the network is down. */
static unsigned visit_links(const struct data_links *l, struct wanted w)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
	char pid[16];
	unsigned count;

	w.first_port = l->first_port;
	w.last_port = l->last_port;
	w.only_attempts = l->attempts;
	for (size_t i = 0; i < ARRAY_SIZE(w.to); i++)
		if (getaddrinfo(l->addresses[i], NULL, &hints, &w.to[i]) != 0)
			w.to[i] = NULL;
	if (w.to[0] && !w.to[1] && *l->addresses[1]) /* the fallback is a name: any address */
		freeaddrinfo(steal_ptr(w.to[0]));
	wanted_find(&w);
	snprintf(pid, sizeof(pid), "%d", (int)l->qemu);
	count = w.count ? visit_process(pid, &w) : 0;
	if (l->attempts)
		count += visit_program("libvirtd", &w) + visit_program("virtqemud", &w);
	wanted_done(&w);
	return count;
}

bool data_links_exist(const struct data_links *l)
{
	return visit_links(l, (struct wanted){.count_all = true}) > 0;
}

void data_links_shorten_queues(const struct data_links *l)
{
	visit_links(l, (struct wanted){.count_all = true, .shortens_queues = true});
}

bool data_links_are_overdue(const struct data_links *l)
{
	return visit_links(l, (struct wanted){.count_overdue = true}) > 0;
}

unsigned data_links_sever(const struct data_links *l)
{
	return visit_links(l, (struct wanted){0});
}
