/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/alert.h"

#include "base/text.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define REPEAT_ALERTS 64 /* the latest alerts, among which a repetition is recognized */
#define REPEAT_MS 3600000
#define WATCHED_US (10 * HV_US_PER_S) /* so long a user is taken to wait for an answer */

const struct alerts *cluster_alerts(const struct cluster *c)
{
	return &c->alerts;
}

const struct alert *cluster_alert(const struct cluster *c, uint64_t id)
{
	return set_find(&c->alert_queue, &(struct alert){.id = id});
}

const struct alert_program *cluster_alert_program(const struct cluster *c, const char *name)
{
	for (size_t i = 0; i < c->alerts.n_programs; i++)
		if (strcmp(c->alerts.programs[i].name, name) == 0)
			return &c->alerts.programs[i];
	return NULL;
}

bool node_has_alert_program(const struct node *n, const char *name)
{
	for (size_t i = 0; i < n->n_alert_programs; i++)
		if (strcmp(n->alert_programs[i], name) == 0)
			return true;
	return false;
}

const struct alert_receiver *cluster_alert_receiver(const struct cluster *c, const char *name)
{
	const struct alert_program *p = cluster_alert_program(c, name);

	return p && p->receiver.kind ? &p->receiver : NULL;
}

bool node_can_call(const struct node *n, const struct alert_program *p)
{
	return p->receiver.kind || node_has_alert_program(n, p->name);
}

int alert_cmp(const void *a, const void *b)
{
	const struct alert *x = a, *y = b;

	return x->id < y->id ? -1 : x->id > y->id;
}

void alert_free(struct alert *a)
{
	record_clear(&record_alert, a);
	free(a);
}

/* ---- the queue */

void alert_advance(struct alert_program *p)
{
	p->done_id++;
	p->tries = 0;
	p->retry_us = 0;
}

static void drop_oldest(struct cluster *c)
{
	struct alert *a = c->alert_queue.items[0];

	for (size_t i = 0; i < c->alerts.n_programs; i++) {
		struct alert_program *p = &c->alerts.programs[i];

		if (p->done_id < a->id) {
			alert_advance(p);
			p->dropped++;
		}
	}
	set_remove(&c->alert_queue, a);
	alert_free(a);
}

void alert_trim(struct cluster *c)
{
	uint64_t keep = c->alerts.n_programs ? REPEAT_ALERTS : 0;

	for (size_t i = 0; i < c->alerts.n_programs; i++)
		if (c->alerts.last_id - c->alerts.programs[i].done_id > keep)
			keep = c->alerts.last_id - c->alerts.programs[i].done_id;
	while (c->alert_queue.count > keep)
		drop_oldest(c);
}

struct alert *alert_raise(struct cluster *c, const struct journal_line *line, hv_node_id node)
{
	struct alert *a = hv_xcalloc(1, sizeof(*a));

	hv_assert(c->alerts.n_programs);
	if (c->alert_queue.count == HV_MAX_ALERTS)
		drop_oldest(c);
	*a = (struct alert){.id = ++c->alerts.last_id,
			    .index = c->index,
			    .wall_ms = c->downtime.wall_ms,
			    .severity = line->severity,
			    .node = hv_xstrdup(node ? node_name(c, node) : ""),
			    .object = hv_xstrndup(line->object, HV_TEXT_MAX),
			    .from = hv_xstrndup(line->from, HV_TEXT_MAX),
			    .to = hv_xstrndup(line->to, HV_TEXT_MAX),
			    .cause = hv_xstrndup(line->cause, HV_TEXT_MAX)};
	set_add(&c->alert_queue, a);
	return a;
}

void alert_vm(struct cluster *c, const struct vm *vm, enum severity severity, const char *from,
	      const char *to, const char *cause)
{
	_cleanup_free_ char *object = hv_xasprintf("vm %s", vm->name);
	const struct journal_line line = {.severity = severity,
					  .object = object,
					  .from = (char *)from,
					  .to = (char *)to,
					  .cause = (char *)cause};

	alert_raise(c, &line, journal_vm_node(vm));
}

/* ---- which lines of the journal raise an alert */

enum policy { NEVER, ALWAYS, HOURLY };

/* Exceptions to the rule that warnings and errors do. */
static const struct {
	const char *kind, *to;
	enum policy policy;
} exceptions[] = {
    /* steps of a recovery; "down" and "lost" have announced it */
    {"vm", "recovering", NEVER},
    {"vm", "checking", NEVER},
    {"node", "fencing", NEVER},
    /* a malformed log entry must not change the state */
    {"cluster", "skipped", NEVER},
    /* asked for by the job */
    {"backup", "all backed up", ALWAYS},
    /* retried without end */
    {"vm", "failed", HOURLY},
    {"vm", "blocked", HOURLY},
    {"node", "lost", HOURLY},
    {"node", "not unfenced", HOURLY},
    /* the end of a problem */
    {"vm", "heartbeat ok", ALWAYS},
    {"vm", "caught up", ALWAYS},
    {"vm", "whole again", ALWAYS},
    {"vm", "source sound", ALWAYS},
    {"vm", "taken over", ALWAYS},
    {"peer-site", "connected", ALWAYS},
    {"node", "offline", ALWAYS},
    {"node", "online", ALWAYS},
    {"node", "in service", ALWAYS},
    {"node", "hypervisor up", ALWAYS},
    {"node", "storage good", ALWAYS},
    {"node", "condition cleared", ALWAYS},
    {"node", "clock right", ALWAYS},
    {"node", "enough memory", ALWAYS},
    {"storage", "has room", ALWAYS},
    {"backup", "has room", ALWAYS},
    {"cluster", "protected", ALWAYS},
    {"cluster", "within quota", ALWAYS},
};

/* The roll stops with a warning if the host does not return. A loss is never expected. */
static bool roll_expects(const struct roll *r, const struct journal_line *line, hv_node_id node)
{
	static char *const steps[] = {"manager-down", "offline", "online", "hypervisor down",
				      "hypervisor up"};
	const struct roll_host *host = r->state == ROLL_RUNNING ? roll_current(r) : NULL;

	return host && host->node == node && r->phase >= ROLL_UPDATING &&
	       r->phase <= ROLL_VERIFYING && texts_have(steps, ARRAY_SIZE(steps), line->to) &&
	       strcmp(line->from, "lost") != 0 && strcmp(line->from, "fencing") != 0;
}

/* The commands that change a VM's hardware wait for their task, and print its failure. */
static bool user_has_read(const struct cluster *c, const struct journal_line *line)
{
	const struct vm *vm = cluster_vm_by_name(c, journal_subject(line->object).vm);
	const struct operation *op = vm && vm->task ? cluster_op(c, vm->task->op) : NULL;

	return op && c->now_us < op->began_us + WATCHED_US &&
	       (strcmp(line->from, "change") == 0 || strcmp(line->from, "resize") == 0);
}

static enum policy policy_of(const struct cluster *c, const struct journal_line *line,
			     hv_node_id node)
{
	const char *kind = journal_subject(line->object).kind;

	if (gate_open(c, GATE_FEWER_ALERTS)) {
		if ((strcmp(kind, "node") == 0 && roll_expects(&c->roll, line, node)) ||
		    (strcmp(line->to, "not done") == 0 && user_has_read(c, line)))
			return NEVER;
		if (strcmp(kind, "roll") == 0 && !c->roll.dry_run && !c->roll.drill.order &&
		    (strcmp(line->to, "done") == 0 || strcmp(line->to, "cancelled") == 0))
			return ALWAYS;
	}
	for (size_t i = 0; i < ARRAY_SIZE(exceptions); i++)
		if (strcmp(exceptions[i].to, line->to) == 0 &&
		    strcmp(exceptions[i].kind, kind) == 0)
			return exceptions[i].policy;
	return line->severity >= SEV_WARNING ? ALWAYS : NEVER;
}

/* An alert that is dated far ahead must not silence the next ones after the date was set back. */
static bool is_recent(const struct cluster *c, const struct alert *a)
{
	return c->downtime.wall_ms < a->wall_ms + REPEAT_MS &&
	       (!c->origin_ms || a->wall_ms < c->downtime.wall_ms + REPEAT_MS);
}

/* Does the object's latest alert say the same? */
static bool is_repetition(const struct cluster *c, const struct journal_line *line)
{
	for (size_t i = 1; i <= c->alert_queue.count && i <= REPEAT_ALERTS; i++) {
		const struct alert *a = c->alert_queue.items[c->alert_queue.count - i];

		if (strcmp(a->object, line->object) == 0)
			return strcmp(a->from, line->from) == 0 && strcmp(a->to, line->to) == 0 &&
			       is_recent(c, a);
	}
	return false;
}

void alert_from_journal(struct cluster *c, const struct journal_line *line, hv_node_id node)
{
	enum policy policy = c->alerts.n_programs && !backup_summary_takes(c, line)
				 ? policy_of(c, line, node)
				 : NEVER;

	if (policy == ALWAYS || (policy == HOURLY && !is_repetition(c, line)))
		alert_raise(c, line, node);
}
