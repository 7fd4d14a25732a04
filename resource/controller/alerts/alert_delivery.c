/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/alerts/alert_delivery.h"

#include "resource/controller/admin.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define FIRST_RETRY_US (2 * HV_US_PER_S)

void alert_programs_announced(struct cluster *c, hv_node_id node, const Hv__AlertPrograms *ev)
{
	struct node *n = node_get(c, node);

	if (!n || !gate_open(c, GATE_ALERTS))
		return;
	for (size_t i = 0; i < n->n_alert_programs; i++)
		free(n->alert_programs[i]);
	free(n->alert_programs);
	n->alert_programs = hv_xcalloc(ev->n_names, sizeof(char *));
	n->n_alert_programs = ev->n_names;
	for (size_t i = 0; i < ev->n_names; i++)
		n->alert_programs[i] = hv_xstrdup(ev->names[i]);
	node_touch(c, n);
}

static bool can_send(const struct node *n, const struct alert_program *p)
{
	return node_is_member(n) && node_can_call(n, p);
}

/* Round robin; 0: no member has the program. */
static hv_node_id next_sender(const struct cluster *c, const struct alert_program *p)
{
	hv_node_id first = 0;

	for (size_t i = 0; i < c->n_nodes; i++) {
		if (!can_send(c->nodes[i], p))
			continue;
		if (c->nodes[i]->id > p->sender)
			return c->nodes[i]->id;
		if (!first)
			first = c->nodes[i]->id;
	}
	return first;
}

static void call_failed(struct cluster *c, struct alert_program *p)
{
	p->errors++;
	p->sender = next_sender(c, p); /* another host may reach the receiver */
	if (p->tries < ALERT_TRIES - 1) {
		p->retry_us = c->now_us + (FIRST_RETRY_US << (2 * p->tries));
		p->tries++;
		return;
	}
	p->dropped++;
	alert_advance(p);
}

void alert_result(struct cluster *c, hv_node_id node, const Hv__AlertResult *ev)
{
	struct alert_program *p = (struct alert_program *)cluster_alert_program(c, ev->program);
	const struct alert *a = p ? cluster_alert(c, p->done_id + 1) : NULL;

	if (!a || a->id != ev->id || a->index != ev->index)
		return;
	if (*ev->problem && (ev->tries != p->tries || node != p->sender))
		return;
	free(steal_ptr(p->problem));
	if (*ev->problem) {
		p->problem = hv_xasprintf("on %s: %s", node_name(c, node), ev->problem);
		call_failed(c, p);
		return;
	}
	p->delivered++;
	alert_advance(p);
}

static bool is_installed(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->n_nodes; i++)
		if (node_has_alert_program(c->nodes[i], name))
			return true;
	return false;
}

static void remove_uninstalled(struct cluster *c)
{
	struct alerts *all = &c->alerts;
	size_t kept = 0;

	for (size_t i = 0; i < all->n_programs; i++) {
		if (all->programs[i].receiver.kind || is_installed(c, all->programs[i].name))
			all->programs[kept++] = all->programs[i];
		else
			record_clear(&record_alert_program, &all->programs[i]);
	}
	all->n_programs = kept;
}

/* A new program gets the alerts from now on. */
static void add_programs_of(struct cluster *c, const struct node *n)
{
	struct alerts *all = &c->alerts;

	for (size_t i = 0; i < n->n_alert_programs && all->n_programs < HV_MAX_ALERT_PROGRAMS; i++)
		if (!cluster_alert_program(c, n->alert_programs[i]))
			all->programs[all->n_programs++] = (struct alert_program){
			    .name = hv_xstrdup(n->alert_programs[i]), .done_id = all->last_id};
}

static bool is_unwanted(const struct alert_program *p, const struct alert *a)
{
	if (a->only)
		return strcmp(a->only, p->name) != 0;
	/* Whoever has skipped a step is owed the message, whatever the receiver's options are now. */
	if (a->part == ALERT_INCIDENT)
		return p->skipped_id < a->first_id;
	return a->severity < p->receiver.min_severity && strcmp(a->object, "test") != 0;
}

/* Moves on to the next alert that the program is to get. */
static void pass_over(const struct cluster *c, struct alert_program *p)
{
	for (const struct alert *a; (a = cluster_alert(c, p->done_id + 1)); alert_advance(p)) {
		if (is_unwanted(p, a))
			continue;
		if (a->part != ALERT_STEP || !p->receiver.incidents)
			return;
		p->skipped_id = a->id;
	}
}

void alert_settle(struct cluster *c)
{
	remove_uninstalled(c);
	for (size_t i = 0; i < c->n_nodes; i++)
		add_programs_of(c, c->nodes[i]);
	for (size_t i = 0; i < c->alerts.n_programs; i++) {
		struct alert_program *p = &c->alerts.programs[i];

		pass_over(c, p);
		if (!can_send(node_get(c, p->sender), p))
			p->sender = next_sender(c, p);
	}
	alert_trim(c);
}
