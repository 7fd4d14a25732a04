/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/members/join_service.h"

#include "base/clock.h"
#include "base/text.h"
#include "clusterd/helper.h"
#include "setup/corosync_conf.h"

#include <unistd.h>

#define LOOK_US (2 * HV_US_PER_S)
#define AGAIN_US (20 * HV_US_PER_S) /* a program that has ended is not started again before */
#define ALONE_US (5 * HV_US_PER_S)  /* hosts that only start together are quorate by then */

struct join_service {
	qb_loop_t *loop;
	bool answer;  /* hosts that join */
	bool adopted; /* the other hosts need certificates before there is a quorum */
	struct join_service_ops ops;
	void *user;
	struct helper server, fetch;
	uint64_t alone_us; /* since when there is no quorum; 0: there is one */
	char *address;	   /* in MIGRATION_ADDRESS_FILE; NULL: not written yet */
	qb_loop_timer_handle timer;
};

void join_service_look(struct join_service *s)
{
	if (!s || !s->answer)
		return;
	if (s->server.option && (s->adopted || s->ops.keeps_list(s->user))) {
		helper_stop(&s->server);
		s->server.option = NULL;
		s->server.began_us = 0;
	}
	if (!s->server.child && (!s->server.option || s->ops.quorate(s->user)))
		helper_start(&s->server, CHILD_NOTHING, AGAIN_US);
}

/* By a file, because a restart of join-server would end consoles and copies. */
void join_service_listen(struct join_service *s, const char *address)
{
	if (!s || (s->address && strcmp(s->address, address) == 0))
		return;
	unlink(MIGRATION_ADDRESS_FILE);
	if (!*address || symlink(address, MIGRATION_ADDRESS_FILE) == 0)
		text_set(&s->address, address);
}

static void look(void *user)
{
	struct join_service *s = user;
	uint64_t now = mono_us();

	helper_reap(&s->server);
	helper_reap(&s->fetch);
	join_service_look(s);
	if (s->ops.quorate(s->user))
		s->alone_us = 0;
	else if (!s->alone_us)
		s->alone_us = now;
	else if (now > s->alone_us + ALONE_US)
		helper_start(&s->fetch, CHILD_NOTHING, AGAIN_US);
	qb_loop_timer_add(s->loop, QB_LOOP_LOW, LOOK_US * 1000, s, look, &s->timer);
}

struct join_service *join_service_new(qb_loop_t *loop, const char *hypervisord,
				      const char *corosync_control, bool answer,
				      const struct join_service_ops *ops, void *user)
{
	struct join_service *s = hv_xcalloc(1, sizeof(*s));

	s->loop = loop;
	s->ops = *ops;
	s->user = user;
	s->answer = answer;
	s->adopted = access(ADOPTED_MARK, F_OK) == 0;
	s->server.path = helper_beside(hypervisord, "join-server");
	s->server.option = "--queries-only";
	s->fetch.path = helper_beside(hypervisord, "ring-fetch");
	s->fetch.option = corosync_control;
	look(s);
	return s;
}

void join_service_free(struct join_service *s)
{
	if (!s)
		return;
	qb_loop_timer_del(s->loop, s->timer);
	helper_stop(&s->server);
	helper_stop(&s->fetch);
	free(s->server.path);
	free(s->fetch.path);
	free(s->address);
	free(s);
}
