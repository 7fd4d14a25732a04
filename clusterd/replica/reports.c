/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Proposes hypervisord's reports on this host's duties, as one entry of the log for many VMs. */
#include "clusterd/replica/duties.h"

#include "clusterd/requests/command.h"
#include "proto/message.h"
#include "proto/phrases.h"
#include "resource/controller/replica/query.h"
#include "resource/state/level.h"
#include "storage/room.h"

#include <string.h>

#define EVERY_US (5 * HV_US_PER_S)
#define DAMAGE_MAX 200	/* is taken from the room for the problem */
#define SAME_AGE_MS 500 /* a repeated age has this jitter; rounds are further apart */

static Hv__ReplicaSeen *copy_of(const Hv__ReplicaSeen *seen)
{
	ProtobufCBinaryData packed = message_pack(&seen->base);
	Hv__ReplicaSeen *copy = message_unpack(&hv__replica_seen__descriptor, packed);

	free(packed.data);
	return copy;
}

/* The ages as they are `us` later, rounded up. */
static void grow_older(Hv__ReplicaSeen *seen, uint64_t us)
{
	uint64_t ms = (us + HV_US_PER_MS - 1) / HV_US_PER_MS;

	seen->age_ms += seen->whole || seen->in_doubt ? ms : 0;
	seen->held_age_ms += seen->held ? ms : 0;
}

static bool is_near(uint64_t a_ms, uint64_t b_ms)
{
	return a_ms < b_ms + SAME_AGE_MS && b_ms < a_ms + SAME_AGE_MS;
}

/* A program repeats its report while nothing happens, with ages that have grown. */
static bool is_repeated(const struct duty *duty, const Hv__ReplicaSeen *seen, uint64_t now_us)
{
	Hv__ReplicaSeen former = *duty->seen;
	ProtobufCBinaryData a, b;
	bool same;

	grow_older(&former, now_us - duty->seen_us);
	if (!is_near(former.age_ms, seen->age_ms) ||
	    !is_near(former.held_age_ms, seen->held_age_ms))
		return false;
	former.age_ms = seen->age_ms;
	former.held_age_ms = seen->held_age_ms;
	a = message_pack(&former.base);
	b = message_pack(&seen->base);
	same = a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
	free(a.data);
	free(b.data);
	return same;
}

void reports_take(struct duties *d, const Hv__ReplicaSeen *seen, uint64_t now_us)
{
	struct duty *duty = duties_find(d, seen->uuid);

	if (!duty || !seen->serial || (seen->released && !duty->withdrawn) ||
	    (duty->seen && is_repeated(duty, seen, now_us)))
		return;
	message_freep(&duty->seen);
	duty->seen = copy_of(seen);
	duty->seen_us = now_us;
	duty->news = duty->seen != NULL;
	d->news = true;
}

void reports_dropped(struct duties *d, uint64_t mark)
{
	for (size_t i = 0; mark == d->mark && i < d->count; i++)
		if (d->at[i].mark == mark && d->at[i].seen)
			d->at[i].news = d->news = true;
}

/* ---- proposing */

static void set_problem(Hv__ReplicaSeen *seen, const char *text)
{
	size_t taken =
	    strlen(seen->damage) + strlen(seen->copied_disks) + strlen(seen->lacking_disks);
	_cleanup_free_ char *cut =
	    hv_xstrndup(text, taken < HV_TEXT_MAX ? HV_TEXT_MAX - 1 - taken : 0);

	hv_text_flatten(cut);
	message_set(&seen->problem, cut);
}

static void add_seen(Hv__ReplicaReport *report, const struct duty *duty,
		     const struct replica_moment *m)
{
	Hv__ReplicaSeen *seen = copy_of(duty->seen);
	_cleanup_free_ char *why = NULL, *text = NULL;

	grow_older(seen, m->now_us - duty->seen_us);
	if (!gate_open(m->c, GATE_STALL))
		seen->advances = 0;
	/* No failover can be forced yet, so a date alone does not count, as in the former release. */
	if (seen->in_doubt && !gate_open(m->c, GATE_COPY_DAMAGE)) {
		seen->whole = true;
		seen->in_doubt = false;
		seen->held = false; /* the next round goes into the disks despite a hold */
	}
	if (*seen->xml)
		report->definition = command_describe_copy(m->c, seen->uuid, seen->xml, &why);
	if (why)
		text = hv_xasprintf("its changed definition is refused: %s", why);
	if (strlen(seen->damage) > DAMAGE_MAX)
		seen->damage[DAMAGE_MAX] = 0;
	if (strlen(seen->copied_disks) > REPLICA_DISKS_TEXT_MAX) /* a part would deny the rest */
		*seen->copied_disks = 0;
	if (strlen(seen->lacking_disks) > REPLICA_DISKS_TEXT_MAX)
		seen->lacking_disks[REPLICA_DISKS_TEXT_MAX] = 0;
	seen->source_damaged &= gate_open(m->c, GATE_LAST_COPY);
	seen->no_room = gate_open(m->c, GATE_NEW_COPY) &&
			codes_among(codes_at_level(m->c, seen->codes), CODE_NO_ROOM, seen->problem);
	set_problem(seen, text ? text : seen->problem);
	message_set(&seen->xml, ""); /* an event has no room for it twice */
	MESSAGE_APPEND(report, vms, seen);
}

/* A step that waits for a report must get the definition with it, so a second one is put off whole. */
static bool fits(const Hv__ReplicaReport *report, const struct duty *duty)
{
	return report->n_vms < REPLICA_SEEN_MAX && !(report->definition && *duty->seen->xml);
}

static void propose(struct duties *d, const struct replica_world *world,
		    const struct replica_moment *m)
{
	_cleanup_message_ Hv__ReplicaReport *report = MESSAGE_NEW(replica_report);
	Hv__Event ev = HV__EVENT__INIT;

	d->backlog = false;
	for (struct duty *duty = d->at; duty && duty < d->at + d->count; duty++)
		if (duty->news && fits(report, duty))
			add_seen(report, duty, m);
		else if (duty->news)
			d->backlog = true;
	d->news = report->n_vms > 0;
	if (!d->news)
		return;
	ev.body_case = HV__EVENT__BODY_REPLICA_REPORT;
	ev.replica_report = report;
	d->mark = world->ops.propose(world->user, &ev);
	d->reported_us = m->now_us;
	for (size_t i = 0; d->mark && i < report->n_vms; i++) {
		struct duty *duty = duties_find(d, report->vms[i]->uuid);

		duty->news = false;
		duty->mark = d->mark;
	}
	d->news = d->backlog || !d->mark;
}

static bool is_awaited(const struct duties *d, const struct replica_moment *m)
{
	for (size_t i = 0; i < d->count; i++)
		if (d->at[i].news && replica_seen_is_awaited(m->c, m->self, d->at[i].seen))
			return true;
	return false;
}

/* The brain has ignored the damage that was reported behind a closed gate. */
static void repeat_damage(struct duties *d, const struct replica_moment *m)
{
	if (d->damage_counts || !m->current || !gate_open(m->c, GATE_COPY_DAMAGE))
		return;
	d->damage_counts = true;
	for (size_t i = 0; i < d->count; i++)
		if (d->at[i].seen && *d->at[i].seen->damage)
			d->at[i].news = d->news = true;
}

uint64_t reports_look(struct duties *d, const struct replica_world *world,
		      const struct replica_moment *m)
{
	repeat_damage(d, m);
	if (!d->news || !m->current || cluster_barrier(m->c) ||
	    world->ops.pending(world->user, d->mark))
		return 0;
	if (d->backlog || m->now_us >= d->reported_us + EVERY_US || is_awaited(d, m))
		propose(d, world, m);
	return d->news ? d->reported_us + EVERY_US : 0;
}
