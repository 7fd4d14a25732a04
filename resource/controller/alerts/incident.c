/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/alerts/incident.h"

#include "base/deadline.h"
#include "base/text.h"
#include "proto/event_object.h"
#include "resource/state/journal.h"

#define STEPS_BYTES 32768 /* a line for each of some 400 VMs */
#define STEPS_CUT "Further steps: hvcluster events\n"

enum step { NO_STEP, REPETITION, NEWS, BAD_NEWS };

static bool is(const char *text, const char *word)
{
	return strcmp(text, word) == 0;
}

bool incidents_are_wanted(const struct cluster *c)
{
	for (size_t i = 0; i < c->alerts.n_programs; i++)
		if (c->alerts.programs[i].receiver.incidents)
			return true;
	return false;
}

static bool has_host(const struct incident *in, hv_node_id node)
{
	for (size_t i = 0; i < in->n_hosts; i++)
		if (in->hosts[i] == node)
			return true;
	return false;
}

static void add_vm(struct cluster *c, struct vm *vm)
{
	vm->downtime.in_incident = true;
	vm_touch(c, vm);
}

/* A loss after the summary begins a new incident, which inherits the VMs that are still down. */
static enum step add_host(struct cluster *c, const struct alert *a, const struct node *n)
{
	struct incident *in = &c->alerts.incident;

	if (!incidents_are_wanted(c))
		return NO_STEP;
	if (!in->news) {
		in->number++;
		free(steal_ptr(in->hosts));
		in->n_hosts = 0;
	}
	if (!has_host(in, n->id) && in->n_hosts < HV_MAX_NODES)
		vm_nodes_add(&in->hosts, &in->n_hosts, n->id);
	if (!in->lost_id)
		in->lost_id = a->id;
	for (size_t i = 0; i < n->owned.count; i++) {
		struct vm *vm = n->owned.items[i];

		if (vm->intent == INTENT_STARTED)
			add_vm(c, vm);
	}
	return NEWS;
}

static enum step step_of_host(struct cluster *c, const struct alert *a, const struct node *n)
{
	/* A host that goes down as announced begins an incident only if its VMs have to recover. */
	if (is(a->to, "lost") && !is(a->from, "fencing") && n->leaving == NODE_STAYS)
		return add_host(c, a, n);
	return has_host(&c->alerts.incident, n->id) && (is(a->to, "offline") || is(a->to, "online"))
		   ? NEWS
		   : NO_STEP;
}

/* Was the VM stopped for the sake of one of the incident's VMs? */
static bool is_drawn_in(struct cluster *c, const struct vm *vm)
{
	const struct vm *needed = vm->reason.code == REASON_NEEDS && vm->reason.subject
				      ? vm_find_name(c, vm->reason.subject)
				      : NULL;

	return c->alerts.incident.news &&
	       (vm->reason.code == REASON_PREEMPTED || (needed && needed->downtime.in_incident));
}

/* A backup or a task can have "failed", too. */
static bool is_vm_state(const char *word)
{
	for (unsigned s = 0; s < STATE_COUNT_VM; s++)
		if (is(word, vm_state_name((enum vm_state)s)))
			return true;
	return false;
}

static enum step step_of_vm(struct cluster *c, const struct alert *a, struct vm *vm)
{
	const struct incident *in = &c->alerts.incident;
	const struct node *host = node_find_name(c, a->node);

	if (is(a->to, "down") && !vm->downtime.in_incident) {
		if (vm->state == VM_RECOVERING && host && !node_is_member(host))
			return add_host(c, a, host);
		/* A host that is proven off in the entry of its loss owns no VM any more. */
		if (is_drawn_in(c, vm) || (in->lost_id && host && has_host(in, host->id)))
			add_vm(c, vm);
	}
	if (!vm->downtime.in_incident)
		return NO_STEP;
	if (is(a->to, "down") || is(a->from, "down"))
		return NEWS;
	if (is(a->to, "failed over"))
		return BAD_NEWS;
	return (is(a->to, "blocked") || is(a->to, "failed")) && is_vm_state(a->from) ? REPETITION
										     : NO_STEP;
}

static enum step step_of(struct cluster *c, const struct alert *a)
{
	struct journal_subject subject = journal_subject(a->object);
	struct vm *vm = *subject.vm ? vm_find_name(c, subject.vm) : NULL;

	if (vm)
		return step_of_vm(c, a, vm);
	if (is(subject.kind, "node") && node_find_name(c, a->node))
		return step_of_host(c, a, node_find_name(c, a->node));
	if (!is(a->object, "cluster") || !c->alerts.incident.news)
		return NO_STEP;
	return is(a->to, "unprotected") ? BAD_NEWS : is(a->to, "protected") ? NEWS : NO_STEP;
}

static bool is_loss_of_host(const struct cluster *c, const char *cause)
{
	for (size_t i = 0; i < c->n_nodes; i++) {
		_cleanup_free_ char *loss =
		    why_sentence(WHY(NODE_LOST, .subject = c->nodes[i]->name));

		if (is(cause, loss))
			return true;
	}
	return false;
}

/* The messages name the VMs of a lost host, so those need no line each for going down. */
static void add_line(const struct cluster *c, struct incident *in, const struct alert *a)
{
	_cleanup_free_ char *object = event_object_shown(a->object), *before = steal_ptr(in->steps);
	bool obvious = is_loss_of_host(c, a->cause);
	unsigned s = (unsigned)(a->wall_ms / 1000 % 86400);
	struct buffer text = {0};

	buffer_printf(&text, "%s", before ? before : "");
	if (text.len > STEPS_BYTES && !text_mentions(text.data, STEPS_CUT))
		buffer_printf(&text, STEPS_CUT);
	else if (text.len <= STEPS_BYTES && !(obvious && is(a->to, "down")))
		buffer_printf(&text, "%02u:%02u:%02u %s %s%s%s\n", s / 3600, s / 60 % 60, s % 60,
			      object, a->to, obvious ? "" : ": ", obvious ? "" : a->cause);
	if (text.len)
		in->steps = buffer_take(&text);
	buffer_done(&text);
}

static void take(struct cluster *c, struct alert *a)
{
	struct incident *in = &c->alerts.incident;
	enum step step = step_of(c, a);

	if (step == NO_STEP)
		return;
	a->part = ALERT_STEP;
	if (!in->first_id)
		in->first_id = a->id;
	in->news |= step != REPETITION;
	in->warned |= step == BAD_NEWS;
	in->due_us = deadline_sooner(
	    in->due_us, c->now_us + (in->news ? INCIDENT_SUMMARY_US : INCIDENT_REMINDER_US));
	add_line(c, in, a);
}

void incident_take_steps(struct cluster *c)
{
	const struct set *queue = &c->alert_queue;
	size_t first = queue->count;

	while (first && ((const struct alert *)queue->items[first - 1])->index == c->index)
		first--;
	for (size_t i = first; i < queue->count; i++)
		take(c, queue->items[i]);
}

uint64_t incident_deadline_us(const struct cluster *c)
{
	const struct incident *in = &c->alerts.incident;

	if (c->alerts.still)
		return 0;
	return deadline_sooner(in->due_us, in->calm_us ? in->calm_us + INCIDENT_CALM_US : 0);
}
