/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/join_service.h"

#include "clusterd/process/logging.h"
#include "proto/child.h"
#include "proto/clock.h"
#include "setup/corosync_conf.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOOK_US (2 * HV_US_PER_S)
#define AGAIN_US (20 * HV_US_PER_S) /* a program that has ended is not started again before */
#define ALONE_US (5 * HV_US_PER_S)  /* hosts that only start together are quorate by then */

struct program {
	char *path;
	const char *option; /* NULL: none */
	pid_t pid;	    /* 0: it does not run */
	uint64_t began_us;
	bool missed; /* it could not be started, which is said once */
};

struct join_service {
	qb_loop_t *loop;
	bool answer;  /* hosts that join */
	bool adopted; /* the other hosts need certificates before there is a quorum */
	struct join_service_ops ops;
	void *user;
	struct program server, fetch;
	uint64_t alone_us; /* since when there is no quorum; 0: there is one */
	qb_loop_timer_handle timer;
};

static void start(struct program *p)
{
	const char *const argv[] = {p->path, p->option, NULL};
	uint64_t now = mono_us();
	int r;

	if (p->pid || (p->began_us && now < p->began_us + AGAIN_US))
		return;
	p->began_us = now;
	r = child_start(argv, &(struct child_files){.in = CHILD_NOTHING}, &p->pid);
	if (r == 0)
		return;
	p->pid = 0;
	if (!p->missed)
		log_warning("%s cannot be started: %s", p->path, strerror(r));
	p->missed = true;
}

static void reap(struct program *p)
{
	if (p->pid && waitpid(p->pid, NULL, WNOHANG) != 0)
		p->pid = 0;
}

static void stop(struct program *p)
{
	if (p->pid && kill(p->pid, SIGKILL) == 0)
		while (waitpid(p->pid, NULL, 0) < 0 && errno == EINTR)
			;
	p->pid = 0;
}

void join_service_look(struct join_service *s)
{
	if (!s || !s->answer)
		return;
	if (s->server.option && (s->adopted || s->ops.keeps_list(s->user))) {
		stop(&s->server);
		s->server.option = NULL;
		s->server.began_us = 0;
	}
	if (!s->server.pid && (!s->server.option || s->ops.quorate(s->user)))
		start(&s->server);
}

static void look(void *user)
{
	struct join_service *s = user;
	uint64_t now = mono_us();

	reap(&s->server);
	reap(&s->fetch);
	join_service_look(s);
	if (s->ops.quorate(s->user))
		s->alone_us = 0;
	else if (!s->alone_us)
		s->alone_us = now;
	else if (now > s->alone_us + ALONE_US)
		start(&s->fetch);
	qb_loop_timer_add(s->loop, QB_LOOP_LOW, LOOK_US * 1000, s, look, &s->timer);
}

static char *beside(const char *hypervisord, const char *name)
{
	const char *slash = strrchr(hypervisord, '/');

	return hv_xasprintf("%.*s%s", slash ? (int)(slash + 1 - hypervisord) : 0, hypervisord,
			    name);
}

struct join_service *join_service_new(qb_loop_t *loop, const char *hypervisord, bool answer,
				      const struct join_service_ops *ops, void *user)
{
	struct join_service *s = hv_xcalloc(1, sizeof(*s));

	s->loop = loop;
	s->ops = *ops;
	s->user = user;
	s->answer = answer;
	s->adopted = access(ADOPTED_MARK, F_OK) == 0;
	s->server.path = beside(hypervisord, "join-server");
	s->server.option = "--queries-only";
	s->fetch.path = beside(hypervisord, "ring-fetch");
	look(s);
	return s;
}

void join_service_free(struct join_service *s)
{
	if (!s)
		return;
	qb_loop_timer_del(s->loop, s->timer);
	stop(&s->server);
	stop(&s->fetch);
	free(s->server.path);
	free(s->fetch.path);
	free(s);
}
