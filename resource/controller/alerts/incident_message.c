/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/alerts/incident_message.h"

#include "base/text.h"
#include "resource/state/state_fields.h"

#define HOSTS_NAMED 3	 /* in a headline */
#define LIST_BYTES 16384 /* of each list of VMs */

enum fate { DOWN, UP, STOPPED, FATES };

static enum fate fate_of(const struct vm *vm)
{
	const struct outage *o = vm->downtime.ongoing;

	if (o ? o->planned : vm->intent != INTENT_STARTED)
		return vm->state == VM_MIGRATING || vm->state == VM_RESUMING ? UP : STOPPED;
	/* A VM that has never run has no outages. */
	return o || !vm->downtime.number ? DOWN : UP;
}

static bool has_fate(const struct vm *vm, enum fate fate)
{
	return vm->downtime.in_incident && fate_of(vm) == fate;
}

static unsigned count_vms(const struct cluster *c, enum fate fate)
{
	unsigned count = 0;

	for (size_t i = 0; i < c->vms.count; i++)
		count += has_fate(c->vms.items[i], fate);
	return count;
}

static bool hosts_are_back(const struct cluster *c)
{
	const struct incident *in = &c->alerts.incident;

	for (size_t i = 0; i < in->n_hosts; i++)
		if (!node_is_member(cluster_node(c, in->hosts[i])))
			return false;
	return true;
}

/* ---- texts */

/* "host2 and host3 failed" */
static void put_failure(struct buffer *b, const struct cluster *c)
{
	const struct incident *in = &c->alerts.incident;

	if (in->n_hosts > HOSTS_NAMED)
		buffer_printf(b, "%zu hosts", in->n_hosts);
	for (size_t i = 0; in->n_hosts <= HOSTS_NAMED && i < in->n_hosts; i++)
		buffer_join(b, i + 1 < in->n_hosts ? ", " : " and ", "%s",
			    node_name(c, in->hosts[i]));
	buffer_printf(b, " failed");
}

static const char *vms_are(unsigned count)
{
	return count == 1 ? "VM is" : "VMs are";
}

static void put_names(struct buffer *b, const struct cluster *c, enum fate fate, const char *title)
{
	_cleanup_buffer_ struct buffer names = {0};
	unsigned more = 0;

	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (has_fate(vm, fate) && names.len < LIST_BYTES)
			buffer_join(&names, ", ", "%s", vm->name);
		else
			more += has_fate(vm, fate);
	}
	if (more)
		buffer_printf(&names, " and %u more", more);
	if (names.len)
		buffer_printf(b, "%s: %s\n", title, names.data);
}

/* VMs that follow each other with the same cause share one line. */
static void put_causes(struct buffer *b, const struct cluster *c)
{
	_cleanup_free_ char *former = NULL;
	size_t end = b->len + LIST_BYTES;

	for (size_t i = 0; i < c->vms.count && b->len < end; i++) {
		const struct vm *vm = c->vms.items[i];
		char *cause = has_fate(vm, DOWN) ? why_sentence(why_same(&vm->reason)) : NULL;

		if (!cause)
			continue;
		if (former && strcmp(former, cause) != 0)
			buffer_printf(b, ": %s\n", former);
		buffer_printf(b, "%s%s", former && strcmp(former, cause) == 0 ? ", " : "",
			      vm->name);
		free(former);
		former = cause;
	}
	if (former)
		buffer_printf(b, ": %s\n", former);
}

static void put_hosts(struct buffer *b, const struct cluster *c)
{
	const struct incident *in = &c->alerts.incident;

	for (size_t i = 0; i < in->n_hosts; i++) {
		const struct node *n = cluster_node(c, in->hosts[i]);

		if (n)
			buffer_printf(b, "Host %s: %s\n", n->name, node_state_name(n->state));
	}
}

/* ---- messages */

struct message {
	enum severity severity;
	const char *to;
	uint64_t first_id;
	struct buffer headline, details;
};

/* Takes the message's texts. */
static void post(struct cluster *c, struct message *m)
{
	const struct incident *in = &c->alerts.incident;
	_cleanup_free_ char *object = hv_xasprintf("incident %llu", (unsigned long long)in->number);
	const struct journal_line line = {.severity = m->severity,
					  .object = object,
					  .from = (char *)"",
					  .to = (char *)m->to,
					  .cause = m->headline.data};

	if (in->steps)
		buffer_join(&m->details, "\n", "Steps (UTC):\n%s", in->steps);
	if (c->alerts.n_programs) {
		struct alert *a = alert_raise(c, &line, in->hosts[0]);

		a->part = ALERT_INCIDENT;
		a->incident = in->number;
		a->first_id = m->first_id;
		a->details = m->details.len ? buffer_take(&m->details) : NULL;
	}
	buffer_done(&m->headline);
	buffer_done(&m->details);
}

static void announce(struct cluster *c)
{
	struct incident *in = &c->alerts.incident;
	struct message m = {.severity = SEV_ERROR, .to = "began", .first_id = in->lost_id};
	unsigned down = count_vms(c, DOWN);

	put_failure(&m.headline, c);
	if (down)
		buffer_printf(&m.headline, "; %u %s down", down, vms_are(down));
	else
		buffer_printf(&m.headline, "; no VM is down");
	put_names(&m.details, c, DOWN, "Down");
	buffer_printf(&m.details, "A summary follows within %u minutes.\n",
		      (unsigned)(INCIDENT_SUMMARY_US / HV_US_PER_S / 60));
	post(c, &m);
	in->lost_id = 0;
}

static void sum_up(struct cluster *c)
{
	const struct incident *in = &c->alerts.incident;
	unsigned down = count_vms(c, DOWN), up = count_vms(c, UP), stopped = count_vms(c, STOPPED);
	struct message m = {.to = down ? "unresolved" : "resolved", .first_id = in->first_id};
	bool back = hosts_are_back(c);

	m.severity = down ? SEV_ERROR : in->warned || !back ? SEV_WARNING : SEV_NOTICE;
	put_failure(&m.headline, c);
	if (back)
		buffer_printf(&m.headline, " and %s back", in->n_hosts == 1 ? "is" : "are");
	if (down && up + stopped)
		buffer_printf(&m.headline, "; %u of %u VMs %s still down", down,
			      down + up + stopped, down == 1 ? "is" : "are");
	else if (down)
		buffer_printf(&m.headline, "; %u %s still down", down, vms_are(down));
	else if (up)
		buffer_printf(&m.headline, "; %u %s running again", up, vms_are(up));
	else
		buffer_printf(&m.headline, "; no VM has to be restarted");
	put_names(&m.details, c, DOWN, "Still down");
	put_hosts(&m.details, c);
	put_names(&m.details, c, UP, "Running again");
	put_names(&m.details, c, STOPPED, "Stopped or paused as requested");
	if (down)
		buffer_printf(&m.details, "\nWhy they are down:\n");
	put_causes(&m.details, c);
	post(c, &m);
}

/* Forgets what has been told. With `keep_down`, the incident goes on for the VMs that are down. */
static void turn_page(struct cluster *c, bool keep_down)
{
	struct incident *in = &c->alerts.incident;
	struct incident next = {.number = in->number};
	bool goes_on = false;

	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];

		if (keep_down && has_fate(vm, DOWN)) {
			goes_on = true;
		} else if (vm->downtime.in_incident) {
			vm->downtime.in_incident = false;
			vm_touch(c, vm);
		}
	}
	if (goes_on) {
		next.n_hosts = in->n_hosts;
		next.hosts = steal_ptr(in->hosts);
	}
	record_clear(&record_incident, in);
	*in = next;
}

/* A VM that is blocked or has failed may stay so for days, and is not waited for. */
static bool is_calm(const struct cluster *c)
{
	const struct incident *in = &c->alerts.incident;

	for (size_t i = 0; i < in->n_hosts; i++) {
		const struct node *n = cluster_node(c, in->hosts[i]);

		if (n && (n->state == NODE_FENCING || n->state == NODE_JOINING))
			return false;
	}
	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (has_fate(vm, DOWN) && vm->state != VM_BLOCKED && vm->state != VM_FAILED)
			return false;
	}
	return true;
}

void incident_settle(struct cluster *c)
{
	struct incident *in = &c->alerts.incident;

	if (c->alerts.still)
		return;
	incident_take_steps(c);
	if (!in->n_hosts)
		return;
	if (in->lost_id)
		announce(c);
	if (!in->news || !is_calm(c))
		in->calm_us = 0;
	else if (!in->calm_us)
		in->calm_us = c->now_us;
	if (in->due_us && incident_deadline_us(c) <= c->now_us) {
		sum_up(c);
		turn_page(c, true);
	}
	if (!in->due_us && !incidents_are_wanted(c))
		turn_page(c, false);
}
