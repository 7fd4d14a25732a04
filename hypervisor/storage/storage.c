/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/storage/storage.h"

#include "hypervisor/storage/pool_place.h"
#include "proto/child.h"
#include "proto/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <qb/qblog.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

struct place {
	struct storage *owner;
	struct place *next;
	char *path;
	bool wanted;
	pid_t pid; /* the probe, 0: none runs */
	int out;   /* the probe's output */
	uint64_t began_us;
	char said[HV_TEXT_MAX];
	size_t said_len;
	unsigned errors; /* failures in a row */
	bool bad, hangs, lasts;
	uint64_t bad_us; /* since when the storage fails */
	char why[HV_TEXT_MAX];
};

struct storage {
	qb_loop_t *loop;
	char *program;
	struct storage_hooks hooks;
	/* Ascending path; an entry that is no longer wanted stays until its probe has ended. */
	struct place *first;
	unsigned turn;
};

static void judge(struct place *p, bool bad, bool hangs, const char *why)
{
	uint64_t now = mono_us();
	bool lasts, same;

	if (bad && !p->bad)
		p->bad_us = now;
	lasts = bad && now - p->bad_us >= STORAGE_LASTS_MS * HV_US_PER_MS;
	same = p->bad == bad && p->hangs == hangs && p->lasts == lasts;
	p->bad = bad;
	p->hangs = hangs;
	p->lasts = lasts;
	snprintf(p->why, sizeof(p->why), "%s", why);
	if (same || !p->wanted)
		return;
	if (bad)
		qb_log(LOG_WARNING, "storage %s: %s", p->path, why);
	p->owner->hooks.changed(p->owner->hooks.user);
}

/* ---- a probe */

static void failed(struct place *p, bool hangs, const char *why)
{
	if (++p->errors >= STORAGE_ERRORS || p->bad)
		judge(p, true, hangs, why);
}

static void succeeded(struct place *p)
{
	p->errors = 0;
	judge(p, false, false, "");
}

static void ended(struct place *p)
{
	int status = 0;

	qb_loop_poll_del(p->owner->loop, p->out);
	close(p->out);
	p->out = -1;
	/* The probe has closed its output, so it no longer hangs. */
	while (waitpid(p->pid, &status, 0) < 0 && errno == EINTR)
		;
	p->pid = 0;
	p->said[p->said_len] = '\0';
	hv_text_flatten(p->said);
	if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
		succeeded(p);
	else /* a probe that hung and was killed at last tells nothing new */
		failed(p, p->hangs && WIFSIGNALED(status),
		       p->said[0] ? p->said
		       : p->hangs ? "it does not answer"
				  : "its probe ended without an answer");
}

static int32_t on_output(int32_t fd, int32_t revents, void *user)
{
	struct place *p = user;
	ssize_t n = read(fd, p->said + p->said_len, sizeof(p->said) - 1 - p->said_len);

	if (n > 0)
		p->said_len += (size_t)n;
	else if (n == 0 || (errno != EAGAIN && errno != EINTR))
		ended(p);
	return 0;
}

static void spawn(struct place *p, const char *path)
{
	const char *const argv[] = {p->owner->program, path, NULL};

	/* A probe that cannot be started says nothing of the storage. */
	if (child_start_piped(argv, &(struct child_files){0}, &p->pid, &p->out) != 0)
		return;
	p->said_len = 0;
	p->began_us = mono_us();
	qb_loop_poll_add(p->owner->loop, QB_LOOP_LOW, p->out, POLLIN, p, on_output);
}

static void begin(struct place *p)
{
	_cleanup_free_ char *folder = NULL;

	if (strncmp(p->path, HV_POOL, strlen(HV_POOL)) != 0)
		spawn(p, p->path);
	else if (!pool_place(POOL_PLACE_DIR, p->path + strlen(HV_POOL), &folder))
		failed(p, false, folder);
	else if (folder)
		spawn(p, folder);
	else
		succeeded(p);
}

static void look_after(struct place *p)
{
	if (mono_us() - p->began_us < STORAGE_HANG_MS * HV_US_PER_MS)
		return;
	judge(p, true, true, "it does not answer");
	kill(p->pid, SIGKILL); /* once it is dead the next one begins */
}

/* ---- places */

static void drop_unwanted(struct storage *s)
{
	for (struct place **at = &s->first; *at;) {
		struct place *p = *at;

		if (p->wanted || p->pid) {
			at = &p->next;
			continue;
		}
		*at = p->next;
		free(p->path);
		free(p);
	}
}

static unsigned count_turns(const struct storage *s)
{
	unsigned n = 0;

	for (const struct place *p = s->first; p; p = p->next)
		n += p->wanted;
	return n ? (n + STORAGE_AT_ONCE - 1) / STORAGE_AT_ONCE : 1;
}

static void on_timer(void *data)
{
	struct storage *s = data;
	qb_loop_timer_handle t;
	unsigned turns, i = 0;

	drop_unwanted(s);
	turns = count_turns(s);
	s->turn++;
	for (struct place *p = s->first; p; p = p->next) {
		if (!p->wanted)
			continue;
		if (p->pid)
			look_after(p);
		else if (i % turns == s->turn % turns)
			begin(p);
		i++;
	}
	qb_loop_timer_add(s->loop, QB_LOOP_LOW, STORAGE_EVERY_MS * 1000000ULL, s, on_timer, &t);
}

/* Returns the place's position, after which the next path is looked for. */
static struct place **want(struct storage *s, struct place **at, const char *path, bool now)
{
	struct place *p;

	while (*at && strcmp((*at)->path, path) < 0)
		at = &(*at)->next;
	if (!*at || strcmp((*at)->path, path) != 0) {
		p = hv_xcalloc(1, sizeof(*p));
		p->owner = s;
		p->path = hv_xstrdup(path);
		p->out = -1;
		p->next = *at;
		*at = p;
		if (now)
			begin(p);
	}
	(*at)->wanted = true;
	return at;
}

struct storage *storage_new(qb_loop_t *loop, const char *program, const struct storage_hooks *hooks)
{
	struct storage *s = hv_xcalloc(1, sizeof(*s));

	s->loop = loop;
	s->program = hv_xstrdup(program);
	s->hooks = *hooks;
	on_timer(s);
	return s;
}

void storage_watch(struct storage *s, char *const *paths, size_t n)
{
	struct place **at = &s->first;

	for (struct place *p = s->first; p; p = p->next)
		p->wanted = false;
	for (size_t i = 0; i < n && i < HV_MAX_STORAGE; i++) {
		if (i && strcmp(paths[i - 1], paths[i]) >= 0)
			break; /* not sorted: no list of clusterd's */
		if (strlen(paths[i]) <= HV_PATH_MAX)
			at = want(s, at, paths[i], i < STORAGE_AT_ONCE);
	}
	drop_unwanted(s);
	s->hooks.changed(s->hooks.user);
}

bool storage_bad_at(const struct storage *s, size_t i, struct storage_trouble *ret)
{
	for (const struct place *p = s->first; p; p = p->next) {
		if (!p->wanted || !p->bad || i-- > 0)
			continue;
		*ret = (struct storage_trouble){p->path, p->why, p->hangs, p->lasts};
		return true;
	}
	return false;
}
