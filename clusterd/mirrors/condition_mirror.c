/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/mirrors/condition_mirror.h"

#include "base/condition.h"
#include "clusterd/process/logging.h"
#include "proto/message.h"
#include "resource/controller/alerts/node_condition.h"
#include "resource/state/level.h"

#include <string.h>

static struct condition_slot *find(struct condition_mirror *m, const char *code)
{
	for (size_t i = 0; i < m->n_slots; i++)
		if (strcmp(m->slots[i].condition->code, code) == 0)
			return &m->slots[i];
	return NULL;
}

static void take(struct condition_slot *s, const Hv__Condition *it, uint64_t now_us)
{
	message_freep(&s->condition);
	s->condition = message_copy(&it->base);
	s->seen_us = s->changed_us = now_us;
	s->ended = false;
}

/* The table has more rows than a host may report, so an ended condition gives up its slot. */
static void add(struct condition_mirror *m, const Hv__Condition *it, uint64_t now_us)
{
	size_t at = m->n_slots;

	for (size_t i = 0; at == HV_MAX_CONDITIONS && i < m->n_slots; i++)
		if (m->slots[i].ended)
			at = i;
	if (at == HV_MAX_CONDITIONS)
		return;
	m->n_slots += at == m->n_slots;
	m->slots[at].hold_us = CONDITION_HOLD_US;
	take(&m->slots[at], it, now_us);
}

static void begin_again(struct condition_slot *s, const Hv__Condition *it, uint64_t now_us)
{
	if (now_us - s->seen_us >= CONDITION_CALM_US)
		s->hold_us = CONDITION_HOLD_US;
	else if (s->hold_us < CONDITION_HOLD_MAX_US)
		s->hold_us *= 2;
	take(s, it, now_us);
}

static void renew(struct condition_slot *s, const Hv__Condition *it, uint64_t now_us)
{
	Hv__Condition unworded = *it;
	uint64_t wait_us;

	unworded.text = s->condition->text;
	wait_us = condition_same(&unworded, s->condition) ? CONDITION_REWORD_US : CONDITION_HOLD_US;
	s->seen_us = now_us;
	if (!condition_same(it, s->condition) && now_us - s->changed_us >= wait_us)
		take(s, it, now_us);
}

static void see(struct condition_mirror *m, const Hv__Condition *it, uint64_t now_us)
{
	struct condition_slot *s = find(m, it->code);

	if (s && !s->ended) {
		renew(s, it, now_us);
		return;
	}
	/* Without a quorum there is no event. */
	log_warning("%s: %s", it->code, it->text);
	if (s)
		begin_again(s, it, now_us);
	else
		add(m, it, now_us);
}

void condition_mirror_see(struct condition_mirror *m, const Hv__Conditions *raised, uint64_t now_us)
{
	for (size_t i = 0; i < raised->n_items; i++)
		see(m, raised->items[i], now_us);
}

void condition_mirror_see_setup(struct condition_mirror *m, const struct cluster *c,
				hv_node_id self, uint64_t now_us)
{
	const struct node *n = cluster_node(c, self);
	uint64_t since_us[SETUP_ROWS] = {0};
	Hv__Condition it;

	for (struct setup_walk w = {0}; n && setup_condition_next(c, n, &w, &it);) {
		/* The brain raises the alert "firmware not copied" itself, for each further VM. */
		if (since_us[w.row] || w.row == SETUP_ROW_FIRMWARE_COPY)
			continue;
		since_us[w.row] = m->setup_since_us[w.row] ? m->setup_since_us[w.row] : now_us;
		if (now_us - since_us[w.row] >= CONDITION_SETUP_US ||
		    node_has_condition(n, it.code))
			see(m, &it, now_us);
	}
	memcpy(m->setup_since_us, since_us, sizeof(since_us));
}

Hv__Conditions *condition_mirror_present(struct condition_mirror *m, uint64_t now_us)
{
	hv__conditions__init(&m->present);
	m->present.items = m->items;
	for (struct condition_slot *s = m->slots; s < m->slots + m->n_slots; s++) {
		s->ended = now_us - s->seen_us >= s->hold_us;
		if (!s->ended)
			m->items[m->present.n_items++] = s->condition;
	}
	return &m->present;
}

/* A daemon that has just started needs a moment to find its conditions again. */
static void adopt(struct condition_mirror *m, const struct node *n, uint64_t now_us)
{
	for (size_t i = 0; i < n->n_conditions; i++) {
		Hv__Condition it = node_condition_at(n, i);

		if (!find(m, it.code))
			add(m, &it, now_us);
	}
	m->adopted = true;
}

Hv__Conditions *condition_mirror_news(struct condition_mirror *m, const struct cluster *c,
				      hv_node_id self, uint64_t now_us)
{
	const struct node *n = cluster_node(c, self);
	Hv__Conditions *present;
	bool same;

	if (!n || n->state != NODE_ONLINE || !gate_open(c, GATE_CONDITIONS))
		return NULL;
	if (!m->adopted)
		adopt(m, n, now_us);
	present = condition_mirror_present(m, now_us);
	same = present->n_items == n->n_conditions;
	for (size_t i = 0; same && i < n->n_conditions; i++) {
		Hv__Condition known = node_condition_at(n, i);

		same = condition_same(&known, present->items[i]);
	}
	return same ? NULL : present;
}

void condition_mirror_done(struct condition_mirror *m)
{
	for (size_t i = 0; i < m->n_slots; i++)
		message_freep(&m->slots[i].condition);
	*m = (struct condition_mirror){0};
}
