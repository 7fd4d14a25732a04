/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/room_watch.h"

#include "base/child.h"
#include "base/clock.h"
#include "base/text.h"

#include <errno.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define MEASURE_MS 20000
#define EVERY_MS 400
#define POLL_MS 100

static struct program *start_probe(const char *path)
{
	_cleanup_free_ char *probe = child_program("storage-probe");

	return program_start((const char *const[]){probe, "--space", path, NULL}, NULL, 0);
}

/* Returns 0 or an errno. */
static int read_answer(const struct program *p, struct space *ret)
{
	char *at;
	int error = (int)strtol(program_output(p), &at, 10);

	*ret = (struct space){.bytes = strtoull(at, &at, 10)};
	ret->free_bytes = strtoull(at, &at, 10);
	ret->trash_bytes = strtoull(at, NULL, 10);
	return program_error(p) ? ECHILD : error;
}

bool room_measure(const char *path, struct space *ret)
{
	struct program *p = start_probe(path);
	int error = program_wait(p, MEASURE_MS) ? read_answer(p, ret) : ETIMEDOUT;

	program_free(p);
	errno = error;
	return !error;
}

bool room_watch_poll(struct room_watch *w, const char *folder, enum room_use use)
{
	_cleanup_free_ char *lack = NULL;
	struct space space;

	if (w->probe && program_wait(w->probe, 0)) {
		if (read_answer(w->probe, &space) == 0)
			lack = room_lack(folder, space, 0, use);
		room_watch_done(w);
	}
	if (lack)
		snprintf(w->lack, sizeof(w->lack), "%s", lack);
	if (!*w->lack && !w->probe && mono_ms() >= w->next_ms) {
		w->probe = start_probe(folder);
		w->next_ms = mono_ms() + EVERY_MS;
	}
	return *w->lack;
}

void room_watch_done(struct room_watch *w)
{
	program_free(steal_ptr(w->probe));
}

static void *guard(void *data)
{
	struct room_guard *g = data;

	while (poll(&(struct pollfd){.fd = g->ended, .events = POLLIN}, 1, POLL_MS) <= 0)
		if (room_watch_poll(&g->watch, g->folder, g->use))
			virDomainAbortJob(g->domain);
	room_watch_done(&g->watch);
	return NULL;
}

void room_guard_begin(struct room_guard *g, virDomainPtr d, const char *file, enum room_use use)
{
	*g = (struct room_guard){.domain = d,
				 .folder = path_parent(file),
				 .use = use,
				 .ended = *file ? eventfd(0, EFD_CLOEXEC) : -1};
	if (g->ended >= 0 && pthread_create(&g->thread, NULL, guard, g) != 0) {
		close(g->ended);
		g->ended = -1;
	}
}

void room_guard_end(struct room_guard *g)
{
	if (g->ended >= 0) {
		eventfd_write(g->ended, 1);
		pthread_join(g->thread, NULL);
		close(g->ended);
	}
	free(g->folder);
}
