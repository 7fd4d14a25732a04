/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * `vm console`. libvirt gives a console to one reader, so the thread of a VM's first viewer reads it
 * for all, until the last one has left. The threads of later viewers hand over their sockets and end.
 */
#include "base/clock.h"
#include "base/frame_io.h"
#include "hypervisor/guest/terminal_filter.h"
#include "hypervisor/query/query.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define VIEWERS_MAX 32 /* on a host */
#define CHUNK 16384
#define POLL_MS 20 /* libvirt's streams have no descriptor to wait on */
#define STREAM_EMPTY (-2)
/* QEMU looks for a reader of its pty once a second, and input is lost if the pty is closed before. */
#define LINGER_MS 3000

enum keyboard { KEYBOARD_NO, KEYBOARD_IF_FREE, KEYBOARD_TAKE };

struct console {
	const char *uuid; /* NULL: the slot is free */
	bool open;	  /* false: being opened or closed */
	struct viewer *writer;
	uint64_t linger_until_ms; /* stays open until then, also without viewers */
};

struct viewer {
	struct console *console; /* NULL: the slot is free */
	int fd;
	char *actor;
};

/* Guards both tables. Nothing blocks under it. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct console consoles[VIEWERS_MAX];
static struct viewer viewers[VIEWERS_MAX];

/* ---- with the lock held */

static Hv__ConsoleOutput output_for(const struct viewer *v)
{
	Hv__ConsoleOutput output = HV__CONSOLE_OUTPUT__INIT;

	output.writable = v->console->writer == v;
	if (v->console->writer)
		output.writer = v->console->writer->actor;
	return output;
}

/* A viewer that does not keep up is cut off, so that it delays neither the guest nor the others. */
static void broadcast(const struct console *c, ProtobufCBinaryData data)
{
	for (const struct viewer *v = viewers; v < viewers + VIEWERS_MAX; v++) {
		Hv__ConsoleOutput output;

		if (v->console != c)
			continue;
		output = output_for(v);
		output.data = data;
		if (!frame_send(v->fd, &output.base, 0))
			shutdown(v->fd, SHUT_RDWR);
	}
}

static enum hv_rc refuse_full(struct query *q)
{
	return query_fail(q, HV_LIMIT, "close another console",
			  "the VM's host serves %d console viewers already", VIEWERS_MAX);
}

static enum hv_rc add_viewer(struct console *c, struct query *q, enum keyboard keyboard)
{
	struct viewer *v = viewers;
	Hv__ConsoleOutput output;
	int fd;

	while (v < viewers + VIEWERS_MAX && v->console)
		v++;
	fd = v < viewers + VIEWERS_MAX ? fcntl(q->fd, F_DUPFD_CLOEXEC, 0) : -1;
	if (fd < 0)
		return refuse_full(q);
	*v = (struct viewer){c, fd, hv_xstrdup(q->head->actor)};
	if (keyboard == KEYBOARD_TAKE || (keyboard == KEYBOARD_IF_FREE && !c->writer))
		c->writer = v;
	output = output_for(v);
	query_reply(q, HV_OK, &output.base);
	broadcast(c, (ProtobufCBinaryData){0}); /* the former writer learns of the new one */
	return HV_OK;
}

static void remove_viewer(struct viewer *v)
{
	if (v->console->writer == v)
		v->console->writer = NULL;
	shutdown(v->fd, SHUT_RDWR); /* the first viewer's query still has a descriptor */
	close(v->fd);
	free(v->actor);
	*v = (struct viewer){0};
}

/* The VM's console, else a free slot, else NULL. */
static struct console *find_console(const char *uuid)
{
	struct console *unused = NULL;

	for (struct console *c = consoles; c < consoles + VIEWERS_MAX; c++) {
		if (!c->uuid)
			unused = c;
		else if (strcmp(c->uuid, uuid) == 0)
			return c;
	}
	return unused;
}

/* ---- the thread that reads a console; only it removes the console's viewers */

/* Returns the bytes read, STREAM_EMPTY, or else 0 or -1 at the end. */
static int copy_output(const struct console *c, virStreamPtr stream, struct terminal_filter *filter)
{
	uint8_t raw[CHUNK], safe[TERMINAL_FILTER_ROOM(CHUNK)];
	int n = virStreamRecv(stream, (char *)raw, sizeof(raw));

	if (n > 0) {
		size_t len = terminal_filter(filter, raw, (size_t)n, safe);

		pthread_mutex_lock(&lock);
		broadcast(c, (ProtobufCBinaryData){len, safe});
		pthread_mutex_unlock(&lock);
	}
	return n;
}

static bool copy_input(struct viewer *v, virStreamPtr stream)
{
	char typed[CHUNK];
	ssize_t n = recv(v->fd, typed, sizeof(typed), MSG_DONTWAIT);
	bool writes;

	pthread_mutex_lock(&lock);
	writes = n > 0 && v->console->writer == v;
	if (writes)
		v->console->linger_until_ms = mono_ms() + LINGER_MS;
	if (n <= 0)
		remove_viewer(v);
	pthread_mutex_unlock(&lock);
	return !writes || virStreamSend(stream, typed, (size_t)n) == n;
}

/* False: no viewer is left, or the stream is broken. */
static bool serve_viewers(struct console *c, virStreamPtr stream, int wait_ms)
{
	struct pollfd fds[VIEWERS_MAX];
	bool alive = mono_ms() < c->linger_until_ms;

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < VIEWERS_MAX; i++) {
		fds[i] = (struct pollfd){.fd = viewers[i].console == c ? viewers[i].fd : -1,
					 .events = POLLIN};
		alive = alive || fds[i].fd >= 0;
	}
	c->open = alive;
	pthread_mutex_unlock(&lock);
	poll(fds, VIEWERS_MAX, wait_ms);
	for (size_t i = 0; alive && i < VIEWERS_MAX; i++)
		if (fds[i].revents)
			alive = copy_input(&viewers[i], stream);
	return alive;
}

static enum hv_rc refuse_open(struct query *q)
{
	const char *why = conn_error();

	if (strstr(why, "Active console session"))
		return query_fail(q, HV_BUSY, SAME_WITH("--force"),
				  "vm %s: another program, such as virsh, has its console",
				  q->head->vm);
	if (strstr(why, "character device"))
		return query_fail(q, HV_REFUSED, "add <serial type='pty'/> to its XML",
				  "vm %s has no usable console: %s", q->head->vm, why);
	return query_fail(q, HV_HYPERVISOR, NULL, "vm %s: %s", q->head->vm, why);
}

static enum hv_rc read_console(struct console *c, struct query *q, virStreamPtr stream,
			       enum keyboard keyboard)
{
	struct terminal_filter filter = {0};
	int n = STREAM_EMPTY;
	enum hv_rc rc;

	if (virDomainOpenConsole(q->domain, NULL, stream,
				 keyboard == KEYBOARD_TAKE ? VIR_DOMAIN_CONSOLE_FORCE : 0) != 0)
		return refuse_open(q);
	pthread_mutex_lock(&lock);
	rc = add_viewer(c, q, keyboard);
	pthread_mutex_unlock(&lock);
	while ((n > 0 || n == STREAM_EMPTY) && virConnectIsAlive(query_libvirt(q)) == 1 &&
	       serve_viewers(c, stream, n == CHUNK ? 0 : POLL_MS))
		n = copy_output(c, stream, &filter);
	virStreamAbort(stream);
	return rc;
}

static enum hv_rc run_console(struct console *c, struct query *q, enum keyboard keyboard)
{
	virStreamPtr stream = virStreamNew(query_libvirt(q), VIR_STREAM_NONBLOCK);
	enum hv_rc rc = HV_HYPERVISOR;

	if (stream) {
		rc = read_console(c, q, stream, keyboard);
		virStreamFree(stream);
	}
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < VIEWERS_MAX; i++)
		if (viewers[i].console == c)
			remove_viewer(&viewers[i]);
	*c = (struct console){0};
	pthread_mutex_unlock(&lock);
	return rc;
}

/* ---- the queries */

static enum hv_rc attach(struct query *q, enum keyboard keyboard)
{
	for (; !query_abandoned(q); usleep(POLL_MS * 1000)) {
		enum hv_rc rc = HV_TRY_AGAIN;
		struct console *c;
		bool first;

		pthread_mutex_lock(&lock);
		c = find_console(q->head->uuid);
		first = c && !c->uuid;
		if (first)
			c->uuid = q->head->uuid;
		else if (!c)
			rc = refuse_full(q);
		else if (c->open)
			rc = add_viewer(c, q, keyboard);
		pthread_mutex_unlock(&lock);
		if (first)
			return run_console(c, q, keyboard);
		if (rc != HV_TRY_AGAIN)
			return rc;
	}
	return HV_CANCELLED;
}

enum hv_rc query_console_watch(struct query *q, const Hv__NoArguments *request _unused_,
			       Hv__ConsoleOutput *reply _unused_)
{
	return attach(q, KEYBOARD_NO);
}

enum hv_rc query_console_write(struct query *q, const Hv__ConsoleOpen *request,
			       Hv__ConsoleOutput *reply _unused_)
{
	return attach(q, request->force ? KEYBOARD_TAKE : KEYBOARD_IF_FREE);
}
