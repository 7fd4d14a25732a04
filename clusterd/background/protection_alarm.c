/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/background/protection_alarm.h"

#include "clusterd/views/view_protection.h"
#include "resource/controller/alerts/protection_note.h"
#include "resource/state/level.h"

#include <stdio.h>

static bool failover_runs(const struct cluster *c)
{
	for (size_t i = 0; i < cluster_node_count(c); i++)
		if (cluster_node_at(c, i)->state == NODE_FENCING)
			return true;
	return cluster_barrier(c);
}

static struct protection_note note_of(const struct protection_summary *s)
{
	/* More VMs under the same cluster-wide lack are no news. */
	if (s->unprotected && s->cluster.why)
		return (struct protection_note){PROTECTION_NOTE_ALL, 0};
	return (struct protection_note){s->unprotected, s->mark};
}

static void tell(const struct protection_summary *s,
		 uint64_t (*propose)(void *user, const Hv__Event *ev), void *user)
{
	struct protection_note note = note_of(s);
	Hv__ProtectionSeen seen = HV__PROTECTION_SEEN__INIT;
	Hv__Event ev = HV__EVENT__INIT;
	char text[HV_TEXT_MAX];

	snprintf(text, sizeof(text), "%s",
		 s->unprotected ? s->text
		 : s->protected ? "every running VM would start on another host"
				: "no VM runs");
	seen.unprotected = note.unprotected;
	seen.mark = note.mark;
	seen.text = text;
	ev.body_case = HV__EVENT__BODY_PROTECTION_SEEN;
	ev.protection_seen = &seen;
	propose(user, &ev);
}

bool protection_alarm_look(struct protection_alarm *a, const struct view *v, uint64_t runs,
			   uint64_t now_us, uint64_t (*propose)(void *user, const Hv__Event *ev),
			   void *user)
{
	const struct protection_note *told = cluster_protection_note(v->c);
	_cleanup_free_ char *text = NULL;
	struct protection_summary s;
	struct protection_note note;
	bool worse;

	/* While the site is down no VM runs, which is no all-clear. */
	if (v->status->coordinator != v->self || !gate_open(v->c, GATE_PROTECTION_ALERT) ||
	    failover_runs(v->c) || site_text(v->c)) {
		a->since_us = 0;
		return false;
	}
	view_protection_summary(v, &s);
	text = s.text;
	note = note_of(&s);
	if (note.unprotected == told->unprotected && note.mark == told->mark) {
		a->since_us = 0;
		return false;
	}
	worse = note.unprotected >= told->unprotected;
	if (!a->since_us || a->worse != worse)
		*a = (struct protection_alarm){now_us, runs, worse, a->next_us};
	if (now_us < a->since_us + PROTECTION_ALARM_HOLD_US)
		return true;
	/* A busy cluster may never have a fresh forecast. The second run began after the first look. */
	if (worse ? s.unknown && runs < a->since_runs + 2 : s.unknown > 0)
		return true;
	tell(&s, propose, user);
	a->since_us = 0;
	return true;
}
