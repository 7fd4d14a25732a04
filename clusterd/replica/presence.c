/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/replica/presence.h"

#include "base/frame_io.h"
#include "proto/message.h"

#include <sys/socket.h>
#include <unistd.h>

#define HUNG_US (300 * HV_US_PER_S) /* site-link has shorter limits for each step */

void presence_done(struct presence *p)
{
	inbox_done(&p->answers);
	helper_stop(&p->program);
	free(p->program.path);
	*p = (struct presence){0};
}

/* The socket is empty and the question is small, so sending never waits. */
static void send_question(struct presence *p, const struct replica_world *world,
			  Hv__ReplicaPeer *peer, const char *uuid)
{
	Hv__SiteQuestion question = HV__SITE_QUESTION__INIT;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return;
	p->program.path = helper_beside(world->hypervisord, "site-link");
	helper_start(&p->program, ends[1], 0);
	close(ends[1]);
	inbox_open(&p->answers, world, ends[0], &hv__site_response__descriptor);
	question.peer = peer;
	question.presence = (char *)uuid;
	if (p->answers.world && !frame_send(p->answers.channel.fd, &question.base, 0))
		inbox_done(&p->answers);
}

Hv__SiteResponse *presence_ask(struct presence *p, const struct replica_world *world,
			       Hv__ReplicaPeer *peer, const char *uuid, uint64_t now_us)
{
	Hv__SiteResponse *answer = steal_ptr(p->answers.message);

	if (!p->asked_us) {
		p->asked_us = now_us;
		send_question(p, world, peer, uuid);
	}
	if (!answer && p->answers.world && now_us < p->asked_us + HUNG_US)
		return NULL;
	presence_done(p);
	if (!answer) {
		answer = MESSAGE_NEW(site_response);
		answer->rc = HV_INTERNAL;
		message_set(&answer->text, "site-link has ended on this site");
	}
	return answer;
}
