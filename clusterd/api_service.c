/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/api_service.h"

#include "base/channel.h"
#include "base/clock.h"
#include "base/condition.h"
#include "clusterd/helper.h"
#include "clusterd/views/view_api.h"
#include "proto/api.h"
#include "proto/apikeeper.pb-c.h"
#include "proto/message.h"
#include "resource/controller/access/api_holder.h"
#include "resource/controller/alerts/node_condition.h"

#include <sys/socket.h>
#include <unistd.h>

#define AGAIN_US (2 * HV_US_PER_S)    /* a program that has ended is not started again before */
#define LINGER_US (2 * HV_US_PER_S)   /* a remote `api disable` still gets its answer */
#define SILENT_US (15 * HV_US_PER_S)  /* api-keeper hangs, and is started again */
#define DOWN_US (10 * HV_US_PER_S)    /* without one of the programs the host does not serve */
#define HANDOVER_US (4 * HV_US_PER_S) /* the command that has moved the address gets its answer */

struct api_service {
	struct helper runner, keeper;
	struct channel channel; /* to api-keeper */
	Hv__Conditions *conditions;
	hv_node_id holder;   /* as this host acts on it */
	uint64_t holder_us;  /* when the state was last seen to agree */
	bool holds;	     /* as api-keeper was told last */
	bool untidy;	     /* a daemon may run, perhaps since before this clusterd */
	uint64_t enabled_us; /* when the API was last seen enabled; 0: never */
	uint64_t heard_us;   /* from api-keeper */
	uint64_t whole_us;   /* when both programs were last known to work, or were not needed */
};

/* All hosts wait equally long, so the address goes from one to the next at about the same time. */
static void follow_holder(struct api_service *s, const struct cluster *c, bool current)
{
	uint64_t now_us = mono_us();

	if (current && s->holder != cluster_api(c)->holder && cluster_api(c)->holder &&
	    now_us < s->holder_us + HANDOVER_US && api_holder_can_serve(c, s->holder))
		return;
	s->holder = cluster_api(c)->holder;
	s->holder_us = current ? now_us : 0;
}

static bool is_holder(const struct api_service *s, hv_node_id self, bool current)
{
	return current && self && s->holder == self;
}

static bool is_first_online(const struct cluster *c, hv_node_id self)
{
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->state == NODE_ONLINE)
			return cluster_node_at(c, i)->id == self;
	return false;
}

static void send_order(struct api_service *s, const struct cluster *c, hv_node_id self,
		       bool current)
{
	_cleanup_message_ Hv__ApiOrder *order = MESSAGE_NEW(api_order);
	const struct node *n = cluster_node(c, self);

	if (s->channel.fd < 0)
		return;
	order->settings = api_settings_of(cluster_api(c), true);
	order->host = hv_xstrdup(n ? n->name : "");
	order->address = hv_xstrdup(n ? api_host_address(n) : "");
	order->holds = is_holder(s, self, current);
	order->ready = current && s->runner.child && cluster_api(c)->enabled;
	order->renews_ca = current && is_first_online(c, self);
	if (!channel_backlog(&s->channel)) {
		channel_put(&s->channel, &order->base);
		s->holds = order->holds;
	}
	channel_write(&s->channel, SIZE_MAX);
}

static void listen_to_keeper(struct api_service *s, uint64_t now_us)
{
	ProtobufCBinaryData frame;

	if (s->channel.fd < 0)
		return;
	channel_read(&s->channel);
	while (channel_next(&s->channel, (const uint8_t **)&frame.data, &frame.len) == 1) {
		_cleanup_message_ Hv__Conditions *raised =
		    message_unpack(&hv__conditions__descriptor, frame);

		if (!raised || !node_conditions_valid(raised))
			continue;
		message_freep(&s->conditions);
		s->conditions = steal_ptr(raised);
		s->heard_us = now_us;
	}
}

static void start_keeper(struct api_service *s)
{
	int pair[2];

	channel_close(&s->channel);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, pair) != 0)
		return;
	helper_start(&s->keeper, pair[1], AGAIN_US);
	close(pair[1]);
	s->channel = (struct channel){.fd = pair[0]};
	if (!s->keeper.child)
		channel_close(&s->channel);
}

static void keep_keeper(struct api_service *s, uint64_t now_us)
{
	if (s->keeper.child && now_us > s->heard_us + SILENT_US &&
	    now_us > s->keeper.began_us + SILENT_US)
		helper_stop(&s->keeper);
	if (!s->keeper.child)
		start_keeper(s);
}

static void judge_programs(struct api_service *s, uint64_t now_us)
{
	bool runner_works = s->runner.child && now_us > s->runner.began_us + AGAIN_US;

	if (runner_works && now_us < s->heard_us + DOWN_US / 2)
		s->whole_us = now_us;
	if (now_us < s->whole_us + DOWN_US)
		condition_clear(CONDITION_API_DOWN, NULL);
	else
		condition_raise(CONDITION_API_DOWN, "", "%s does not work; see clusterd's log",
				runner_works ? "api-keeper" : "api-runner");
}

/* api-keeper removes the port's file last. */
static void wind_up(struct api_service *s, uint64_t now_us)
{
	helper_stop(&s->runner);
	s->untidy = access(API_FOLDER "/" API_PORT_FILE, F_OK) == 0;
	if (s->untidy) {
		keep_keeper(s, now_us);
		return;
	}
	helper_stop(&s->keeper);
	channel_close(&s->channel);
	message_freep(&s->conditions);
	s->conditions = NULL;
	condition_clear(CONDITION_API_DOWN, NULL);
	condition_clear(CONDITION_HELPER_MISSING, s->runner.path);
	condition_clear(CONDITION_HELPER_MISSING, s->keeper.path);
}

void api_service_look(struct api_service *s, const struct cluster *c, hv_node_id self, bool current)
{
	uint64_t now_us = mono_us();

	if (!s)
		return;
	follow_holder(s, c, current);
	listen_to_keeper(s, now_us);
	helper_reap(&s->runner);
	helper_reap(&s->keeper);
	if (cluster_api(c)->enabled) {
		if (now_us > s->enabled_us + LINGER_US)
			s->whole_us = now_us;
		s->enabled_us = now_us;
		s->untidy = true;
		helper_start(&s->runner, CHILD_NOTHING, AGAIN_US);
		keep_keeper(s, now_us);
		judge_programs(s, now_us);
	} else if (s->untidy && (s->enabled_us ? now_us > s->enabled_us + LINGER_US : current)) {
		/* A clusterd that has just started may not have applied `api enable` yet. */
		wind_up(s, now_us);
	} else {
		return;
	}
	send_order(s, c, self, current);
}

void api_service_settled(struct api_service *s, const struct cluster *c, hv_node_id self,
			 bool current)
{
	if (!s || !cluster_api(c)->enabled)
		return;
	follow_holder(s, c, current);
	if (s->holds != is_holder(s, self, current))
		send_order(s, c, self, current);
}

const Hv__Conditions *api_service_conditions(const struct api_service *s)
{
	return s ? s->conditions : NULL;
}

struct api_service *api_service_new(const char *hypervisord)
{
	struct api_service *s = hv_xcalloc(1, sizeof(*s));

	s->runner = (struct helper){helper_beside(hypervisord, "api-runner"), .ordinary = true};
	s->keeper = (struct helper){helper_beside(hypervisord, "api-keeper"), .ordinary = true};
	s->channel.fd = -1;
	s->untidy = true;
	return s;
}

/* At the end of its input api-keeper drops the address. The daemon stays, and answers 503. */
void api_service_free(struct api_service *s)
{
	if (!s)
		return;
	channel_close(&s->channel);
	helper_stop(&s->runner);
	if (s->keeper.child)
		child_wait(s->keeper.child, 200);
	helper_stop(&s->keeper);
	message_freep(&s->conditions);
	free(s->runner.path);
	free(s->keeper.path);
	free(s);
}
