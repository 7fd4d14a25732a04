/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/alerts/alert_sender.h"

#include "resource/state/level.h"

#include <stdio.h>
#include <string.h>

static void announce(struct alert_sender *s, const struct node *self)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__AlertPrograms programs = HV__ALERT_PROGRAMS__INIT;
	char *names[HV_MAX_ALERT_PROGRAMS];
	bool known = self->n_alert_programs == s->installed.count;

	for (size_t i = 0; i < s->installed.count; i++) {
		names[i] = s->installed.items[i];
		known = known && node_has_alert_program(self, names[i]);
	}
	if (known || s->ops->pending(s->user, s->announce_mark))
		return;
	programs.names = names;
	programs.n_names = s->installed.count;
	ev.body_case = HV__EVENT__BODY_ALERT_PROGRAMS;
	ev.alert_programs = &programs;
	s->announce_mark = s->ops->propose(s->user, &ev, false);
}

static bool result_is_awaited(const struct alert_sender *s, const struct cluster *c,
			      const struct alert_slot *slot)
{
	const struct alert_program *p = cluster_alert_program(c, slot->program);
	const struct alert *a = p ? cluster_alert(c, p->done_id + 1) : NULL;

	if (!a || a->id != slot->id || a->index != slot->index)
		return false;
	return !*slot->problem || (p->tries == slot->tries && p->sender == s->self);
}

/* Results pass a barrier: fencing that fails is what an administrator most needs to hear of. */
static void propose_result(struct alert_sender *s, struct alert_slot *slot)
{
	Hv__Event ev = HV__EVENT__INIT;
	Hv__AlertResult result = HV__ALERT_RESULT__INIT;

	if (s->ops->pending(s->user, slot->mark))
		return;
	result.program = slot->program;
	result.id = slot->id;
	result.index = slot->index;
	result.tries = slot->tries;
	result.problem = slot->problem;
	ev.body_case = HV__EVENT__BODY_ALERT_RESULT;
	ev.alert_result = &result;
	slot->mark = s->ops->propose(s->user, &ev, true);
}

static struct alert_slot *find_slot(struct alert_sender *s, const char *program)
{
	for (size_t i = 0; i < ARRAY_SIZE(s->slots); i++)
		if (strcmp(s->slots[i].program, program) == 0)
			return &s->slots[i];
	return NULL;
}

static void call(struct alert_sender *s, const struct alert_program *p, const struct alert *a)
{
	struct alert_slot *slot = find_slot(s, "");

	if (!slot || find_slot(s, p->name))
		return;
	*slot =
	    (struct alert_slot){.id = a->id, .index = a->index, .tries = p->tries, .running = true};
	snprintf(slot->program, sizeof(slot->program), "%s", p->name);
	s->ops->call(s->user, (size_t)(slot - s->slots), p->name, a);
}

uint64_t alert_sender_reconcile(struct alert_sender *s, const struct cluster *c, uint64_t now_us)
{
	const struct alerts *all = cluster_alerts(c);
	const struct node *self = cluster_node(c, s->self);
	uint64_t next_us = 0;

	if (!self || !gate_open(c, GATE_ALERTS))
		return 0;
	if (!cluster_barrier(c))
		announce(s, self);
	for (size_t i = 0; i < ARRAY_SIZE(s->slots); i++) {
		struct alert_slot *slot = &s->slots[i];

		if (!*slot->program || slot->running)
			continue;
		if (result_is_awaited(s, c, slot))
			propose_result(s, slot);
		else
			slot->program[0] = '\0';
	}
	for (size_t i = 0; i < all->n_programs; i++) {
		const struct alert_program *p = &all->programs[i];
		const struct alert *a = cluster_alert(c, p->done_id + 1);

		if (!a || p->sender != s->self)
			continue;
		if (p->retry_us <= now_us)
			call(s, p, a);
		else if (!next_us || p->retry_us < next_us)
			next_us = p->retry_us;
	}
	return next_us;
}

void alert_sender_finished(struct alert_sender *s, size_t slot, const char *problem)
{
	hv_assert(slot < ARRAY_SIZE(s->slots) && s->slots[slot].running);
	s->slots[slot].running = false;
	snprintf(s->slots[slot].problem, sizeof(s->slots[slot].problem), "%s", problem);
	hv_text_flatten(s->slots[slot].problem);
}
