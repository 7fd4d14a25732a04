/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/archive/feed.h"

#include "clusterd/archive/action_lines.h"
#include "proto/message.h"

#include <sys/param.h>

#define MINUTE_MS 60000
#define LINES_A_MESSAGE 64
#define OP_BYTES_A_MESSAGE 8192

static void send_lines(struct hv_client *hv, Hv__ActionLine **lines, size_t count)
{
	for (size_t at = 0; at < count; at += LINES_A_MESSAGE) {
		Hv__ActionLines part = HV__ACTION_LINES__INIT;
		Hv__HvRequest req = HV__HV_REQUEST__INIT;

		part.lines = lines + at;
		part.n_lines = MIN(count - at, LINES_A_MESSAGE);
		req.body_case = HV__HV_REQUEST__BODY_ACTIONS;
		req.actions = &part;
		hv_client_send(hv, &req);
	}
}

static void send_ops(struct hv_client *hv, Hv__EndedOp **ops, size_t count)
{
	for (size_t at = 0; at < count;) {
		Hv__ActionLines part = HV__ACTION_LINES__INIT;
		Hv__HvRequest req = HV__HV_REQUEST__INIT;

		part.ops = ops + at;
		for (size_t bytes = 0; at < count && bytes < OP_BYTES_A_MESSAGE; part.n_ops++)
			bytes += ops[at++]->info.len;
		req.body_case = HV__HV_REQUEST__BODY_ACTIONS;
		req.actions = &part;
		hv_client_send(hv, &req);
	}
}

void archive_feed_applied(struct archive_feed *f, struct hv_client *hv, const struct cluster *c,
			  const Hv__Event *ev, const struct action_list *actions)
{
	_cleanup_message_ Hv__ActionLines *made = action_lines_of(c, ev, actions);

	send_lines(hv, made->lines, made->n_lines);
	for (size_t i = 0; i < made->n_lines; i++) {
		Hv__ActionLine **place = &f->recent[f->count++ % FEED_RECENT];

		message_freep(place);
		*place = made->lines[i];
	}
	made->n_lines = 0;
	send_ops(hv, made->ops, made->n_ops);
	for (size_t i = 0; i < made->n_ops; i++) {
		Hv__EndedOp **place = &f->ops[f->n_ops++ % FEED_RECENT];

		message_freep(place);
		*place = made->ops[i];
	}
	made->n_ops = 0;
}

void archive_feed_hypervisor_up(const struct archive_feed *f, struct hv_client *hv)
{
	Hv__ActionLine *lines[FEED_RECENT];
	size_t count = MIN(f->count, FEED_RECENT);

	for (size_t i = 0; i < count; i++)
		lines[i] = f->recent[(f->count - count + i) % FEED_RECENT];
	send_lines(hv, lines, count);
	send_ops(hv, (Hv__EndedOp **)f->ops, MIN(f->n_ops, FEED_RECENT));
}

static void ask_for_load(struct hv_client *hv, const struct cluster *c, const struct node *self,
			 uint64_t minute)
{
	_cleanup_message_ Hv__LoadWanted *wanted = MESSAGE_NEW(load_wanted);
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	wanted->minute = minute;
	message_set(&wanted->node, self->name);
	for (size_t i = 0; i < cluster_storage_count(c); i++)
		if (!storage_kind_has(cluster_storage_at(c, i)->kind, CAN_SHARE))
			MESSAGE_APPEND(wanted, local_places,
				       hv_xstrdup(cluster_storage_at(c, i)->place));
	req.body_case = HV__HV_REQUEST__BODY_LOAD_WANTED;
	req.load_wanted = wanted;
	hv_client_send(hv, &req);
}

uint64_t archive_feed_look(struct archive_feed *f, struct hv_client *hv, const struct cluster *c,
			   hv_node_id self, uint64_t date_ms)
{
	uint64_t minute = date_ms / MINUTE_MS;

	/* The date is an estimate, and may step back a little around the end of a minute. */
	if (minute != f->minute && minute + 1 != f->minute) {
		if (f->minute && cluster_node(c, self))
			ask_for_load(hv, c, cluster_node(c, self), minute - 1);
		f->minute = minute;
	}
	return MINUTE_MS - date_ms % MINUTE_MS;
}

void archive_feed_heard(struct hv_client *hv, ProtobufCBinaryData packed)
{
	_cleanup_message_ Hv__LoadMinute *load =
	    message_unpack(&hv__load_minute__descriptor, packed);
	Hv__HvRequest req = HV__HV_REQUEST__INIT;

	req.body_case = HV__HV_REQUEST__BODY_OTHER_LOAD;
	req.other_load = load;
	if (load)
		hv_client_send(hv, &req);
}

void archive_feed_done(struct archive_feed *f)
{
	for (size_t i = 0; i < FEED_RECENT; i++) {
		message_freep(&f->recent[i]);
		message_freep(&f->ops[i]);
	}
	*f = (struct archive_feed){0};
}
