/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/migration/carry_room.h"

#include "base/clock.h"
#include "base/frame_io.h"
#include "base/relay_spawn.h"
#include "base/text.h"
#include "hypervisor/compat/target.h"
#include "hypervisor/definition/places.h"
#include "hypervisor/storage/storage.h"
#include "proto/message.h"
#include "proto/query_kind.h"
#include "proto/storage_kind.h"
#include "storage/innermost.h"
#include "storage/room.h"

#include <poll.h>
#include <unistd.h>

/* Earlier figures may still count the files of a former attempt. */
#define FIRST_MS (STORAGE_EVERY_MS + 1000)
#define EVERY_MS 1000
#define FRAME_MS 200

void carry_room_begin(struct carry_room *r, const struct job *j, const char *xml)
{
	_cleanup_kept_ struct kept_list kept = {0};

	carry_room_done(r);
	if (xml)
		kept_read(xml, strlen(xml), &kept);
	for (size_t i = 0; i < kept.count; i++) {
		_cleanup_free_ char *place = kept_place(&kept.at[i]);

		if (place && kept.at[i].kind == KEPT_DISK && kept.at[i].use == KEPT_OWN &&
		    texts_have(j->places, j->n_places, place))
			MESSAGE_APPEND(r, places, steal_ptr(place));
	}
	r->next_ms = mono_ms() + FIRST_MS;
}

static void ask(struct carry_room *r, const char *node)
{
	_cleanup_message_ Hv__QueryPlan *plan = MESSAGE_NEW(query_plan);
	_cleanup_free_ char *program = target_relay_program();

	plan->query = MESSAGE_NEW(query);
	plan->query->kind = HV_QUERY_STORAGE_SPACE;
	MESSAGE_APPEND(plan, targets, MESSAGE_NEW(query_target));
	message_set(&plan->targets[0]->node, node);
	relay_spawn(program, plan, &r->relay, &r->fd);
	r->next_ms = mono_ms() + EVERY_MS;
}

static void hang_up(struct carry_room *r)
{
	if (r->relay)
		close(r->fd);
	child_free(steal_ptr(r->relay));
}

static char *lack_at(const Hv__HostSpace *host, const char *place)
{
	const Hv__StorageSpace *s = INNERMOST_ITEM(place, host->storages, host->n_storages, place);
	struct space space = {0};

	if (s)
		space = (struct space){.bytes = s->size_bytes, .free_bytes = s->free_bytes};
	return room_lack(place, space, 0, ROOM_ORDINARY);
}

static void hear(struct carry_room *r)
{
	_cleanup_message_ Hv__QueryReply *reply = NULL;
	_cleanup_message_ Hv__HostSpace *host = NULL;

	if (frame_receive(r->fd, &hv__query_reply__descriptor, FRAME_MS, &reply) == HV_OK &&
	    reply->rc == HV_OK)
		host = message_unpack(&hv__host_space__descriptor, reply->body);
	for (size_t i = 0; host && !r->lack && i < r->n_places; i++)
		r->lack = lack_at(host, r->places[i]);
	hang_up(r);
}

bool carry_room_poll(struct carry_room *r, const struct job *j)
{
	if (r->relay && poll(&(struct pollfd){.fd = r->fd, .events = POLLIN}, 1, 0) > 0)
		hear(r);
	if (r->n_places && !r->lack && !r->relay && mono_ms() >= r->next_ms)
		ask(r, j->target_name);
	return r->lack != NULL;
}

void carry_room_done(struct carry_room *r)
{
	hang_up(r);
	while (r->n_places)
		free(r->places[--r->n_places]);
	free(r->places);
	free(r->lack);
	*r = (struct carry_room){0};
}
