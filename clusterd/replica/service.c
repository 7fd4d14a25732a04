/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/replica/service.h"

#include "base/deadline.h"
#include "clusterd/helper.h"
#include "clusterd/replica/duties.h"
#include "clusterd/replica/link.h"
#include "proto/message.h"
#include "resource/controller/replica/query.h"

#include <string.h>

#define SERVER_LOOK_US (5 * HV_US_PER_S)

struct replica_service {
	struct replica_world world;
	struct helper server;
	uint64_t server_due_us;
	struct link *links[SITES_MAX];
	struct duties duties;
};

struct replica_service *replica_service_new(qb_loop_t *loop, const char *hypervisord,
					    const struct replica_ops *ops, void *user)
{
	struct replica_service *s = hv_xcalloc(1, sizeof(*s));

	s->world = (struct replica_world){loop, hypervisord, *ops, user};
	s->server.path = helper_beside(hypervisord, "site-server");
	return s;
}

void replica_service_free(struct replica_service *s)
{
	if (!s)
		return;
	for (size_t i = 0; i < SITES_MAX; i++)
		link_free(s->links[i]);
	helper_stop(&s->server);
	free(s->server.path);
	duties_forget(&s->duties);
	free(s);
}

static uint64_t look_at_server(struct replica_service *s, const struct replica_moment *m)
{
	if (!sites_listen(m->c)) {
		helper_stop(&s->server);
		s->server_due_us = 0;
	} else if (m->now_us >= s->server_due_us) {
		helper_reap(&s->server);
		helper_start(&s->server, CHILD_NOTHING, 0);
		s->server_due_us = m->now_us + SERVER_LOOK_US;
	}
	return s->server_due_us;
}

static struct link *take_link(struct replica_service *s, const Hv__ReplicaPeer *peer)
{
	for (size_t i = 0; i < SITES_MAX; i++)
		if (s->links[i] && link_leads_to(s->links[i], peer))
			return steal_ptr(s->links[i]);
	return link_new(&s->world, peer);
}

static uint64_t look_at_links(struct replica_service *s, const struct replica_moment *m)
{
	size_t count = m->current && m->coordinator ? site_peer_count(m->c) : 0;
	struct link *wanted[SITES_MAX] = {0};
	uint64_t at_us = 0;

	for (size_t i = 0; i < count && i < SITES_MAX; i++) {
		_cleanup_message_ Hv__ReplicaPeer *peer = site_peer_at(m->c, i);

		wanted[i] = take_link(s, peer);
		at_us = deadline_sooner(at_us, link_look(wanted[i], m, peer));
	}
	for (size_t i = 0; i < SITES_MAX; i++)
		link_free(s->links[i]);
	memcpy(s->links, wanted, sizeof(wanted));
	return at_us;
}

uint64_t replica_service_look(struct replica_service *s, const struct replica_moment *m)
{
	uint64_t at_us = deadline_sooner(look_at_server(s, m), look_at_links(s, m));

	duties_look(&s->duties, &s->world, m);
	return deadline_sooner(at_us, reports_look(&s->duties, &s->world, m));
}

void replica_service_take(struct replica_service *s, const Hv__ReplicaSeen *seen, uint64_t now_us)
{
	reports_take(&s->duties, seen, now_us);
}

void replica_service_forget(struct replica_service *s)
{
	duties_forget(&s->duties);
}

void replica_service_dropped(struct replica_service *s, uint64_t mark)
{
	reports_dropped(&s->duties, mark);
}
