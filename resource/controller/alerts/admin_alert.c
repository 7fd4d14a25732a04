/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands about alerts: receivers, and the test. */
#include "resource/controller/admin.h"
#include "resource/state/journal.h"
#include "resource/state/level.h"
#include "resource/state/state_fields.h"

#define LIST_HINT "hvcluster alert list"
#define ADD_HINT "hvcluster help alert add"

static struct answer no_receiver(const char *name)
{
	return answer_no(HV_NOT_FOUND, LIST_HINT, "there is no receiver " SUBJECT,
			 hv_name_valid(name) ? name : "?");
}

struct answer admin_alert_add(struct cluster *c, const char *actor, const Hv__AlertAdd *cmd)
{
	struct alert_program *p = (struct alert_program *)cluster_alert_program(c, cmd->name);
	const char *fault = alert_add_fault(cmd);
	struct alerts *all = &c->alerts;

	if (!fault && gate_open(c, GATE_INCIDENTS))
		fault = alert_style_fault(cmd);
	if (fault)
		return answer_no(HV_BAD_INPUT, ADD_HINT, "%s", fault);
	if (p && !p->receiver.kind)
		return answer_no(HV_EXISTS, SAME_WITH("--name NAME"),
				 "a program in " HV_ALERT_DIR " is called " SUBJECT " already",
				 p->name);
	if (!p && all->n_programs == HV_MAX_ALERT_PROGRAMS)
		return answer_no(HV_LIMIT, LIST_HINT,
				 "a cluster can have %d receivers and alert programs",
				 HV_MAX_ALERT_PROGRAMS);
	journal_why(c, SEV_NOTICE, "alert receiver", cmd->name, p ? p->receiver.kind : "new",
		    cmd->kind, WHY(ADMIN, .subject = actor));
	if (!p) {
		p = &all->programs[all->n_programs++];
		*p = (struct alert_program){.name = hv_xstrdup(cmd->name), .done_id = all->last_id};
	}
	alert_receiver_set(&p->receiver, cmd);
	if (gate_open(c, GATE_INCIDENTS))
		alert_receiver_set_style(&p->receiver, cmd);
	p->retry_us = 0; /* the change may be a repair */
	return answer_ok(0);
}

struct answer admin_alert_remove(struct cluster *c, const char *actor, const Hv__AlertRemove *cmd)
{
	struct alert_program *p = (struct alert_program *)cluster_alert_program(c, cmd->name);

	if (!p)
		return no_receiver(cmd->name);
	if (!p->receiver.kind)
		return answer_no(
		    HV_REFUSED, LIST_HINT,
		    SUBJECT " is a program: delete it from " HV_ALERT_DIR " on each host", p->name);
	journal_why(c, SEV_NOTICE, "alert receiver", p->name, p->receiver.kind, "removed",
		    WHY(ADMIN, .subject = actor));
	record_list_remove(c->alerts.programs, &c->alerts.n_programs, &record_alert_program, p);
	return answer_ok(0);
}

struct answer admin_alert_test(struct cluster *c, const char *actor, const Hv__AlertTest *cmd)
{
	_cleanup_free_ char *cause = hv_xasprintf("requested by %s", actor);
	const struct journal_line line = {.severity = SEV_NOTICE,
					  .object = (char *)"test",
					  .from = (char *)"",
					  .to = (char *)"sent",
					  .cause = cause};
	bool one = *cmd->name && gate_open(c, GATE_ALERT_RECEIVERS);

	if (one && !cluster_alert_program(c, cmd->name))
		return no_receiver(cmd->name);
	if (!c->alerts.n_programs)
		return answer_no(HV_NOT_FOUND, ADD_HINT,
				 "the cluster has no receiver, and no host has an alert program "
				 "in " HV_ALERT_DIR);
	/* The administrator has probably just repaired a program. */
	for (size_t i = 0; i < c->alerts.n_programs; i++)
		if (!one || strcmp(c->alerts.programs[i].name, cmd->name) == 0)
			c->alerts.programs[i].retry_us = 0;
	alert_raise(c, &line, 0)->only = one ? hv_xstrdup(cmd->name) : NULL;
	return answer_ok(0);
}
