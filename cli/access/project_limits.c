/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/access/project_limits.h"

#include "base/size.h"
#include "base/text.h"
#include "cli/output/notice.h"
#include "cli/parse/option_rows.h"
#include "cli/access/projects.h"
#include "cli/query.h"
#include "cli/parse/values.h"
#include "cli/vm/bulk.h"
#include "cli/vm/task.h"
#include "proto/change.pb-c.h"
#include "proto/message.h"
#include "proto/project_limits.h"
#include "proto/tags.h"

#include <inttypes.h>

#define HELP "hvcluster help project add"
#define NAMED_VMS_MAX 20

static const struct limit {
	const char *key;
	size_t in_message, in_options;
	int64_t least, most;
} limits[] = {
#define X(key, least, most)                                                                        \
	{#key, offsetof(Hv__ProjectLimits, key), offsetof(struct options, limits.key), least, most},
    PROJECT_LIMITS(X)
#undef X
};

static uint64_t *value_in(Hv__ProjectLimits *m, const struct limit *l)
{
	return (uint64_t *)((char *)m + l->in_message);
}

static bool is_rate(const struct limit *l)
{
	return tags_have("throughput,inbound,outbound", l->key);
}

static enum hv_rc read_one(struct cli *cli, const struct limit *l, Hv__ProjectSet *set)
{
	const char *text = *(const char *const *)((const char *)&cli->options + l->in_options);
	const char *none = value_is(l->key, "cpu_weight") ? "default" : "unlimited";
	const char *option = option_rows[OPT_LIMIT_IOPS + (l - limits)].name;
	_cleanup_free_ char *why = NULL;
	uint64_t bytes = 0;
	int64_t number = 0;

	if (!text)
		return HV_OK;
	if (!set->limits)
		set->limits = MESSAGE_NEW(project_limits);
	MESSAGE_APPEND(set, given, hv_xstrdup(l->key));
	if (value_is(text, none))
		return HV_OK;
	if (is_rate(l) && (!hv_parse_size(text, &bytes, &why) || bytes < (uint64_t)l->least ||
			   bytes > (uint64_t)l->most))
		return cli_fail(cli, HV_BAD_INPUT, HELP,
				OPT("--%s") " takes bytes a second from %s to %s, or " SUBJECT
					    ", not " SUBJECT_CUT(40),
				option, HV_SIZE_TEXT(l->least), HV_SIZE_TEXT(l->most), none, text);
	if (!is_rate(l) && !hv_parse_number(text, l->least, l->most, &number))
		return cli_fail(cli, HV_BAD_INPUT, HELP,
				OPT("--%s") " takes a number from %" PRId64 " to %" PRId64
					    ", or " SUBJECT ", not " SUBJECT_CUT(40),
				option, l->least, l->most, none, text);
	*value_in(set->limits, l) = is_rate(l) ? bytes : (uint64_t)number;
	return HV_OK;
}

/* QEMU itself limits disks. The other limits need the host's kernel. */
static enum hv_rc check_hosts(struct cli *cli, const Hv__ProjectLimits *l)
{
	_cleanup_message_ Hv__CanRunQuery *request = MESSAGE_NEW(can_run_query);
	const struct host_query query = {
	    .kind = HV_QUERY_CAN_RUN, .request = &request->base, .all = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	enum hv_rc rc;

	if (!l->cpu_weight && !l->cpu_limit && !l->inbound && !l->outbound)
		return HV_OK;
	request->xml = hv_xasprintf(
	    "<domain>%s<devices><interface><bandwidth>%s%s</bandwidth></interface></devices></"
	    "domain>",
	    l->cpu_weight || l->cpu_limit ? "<cputune><shares>100</shares></cputune>" : "",
	    l->inbound ? "<inbound/>" : "", l->outbound ? "<outbound/>" : "");
	request->running = request->dry_run = true; /* the XML is taken as it is */
	request->tries_shaping = true;
	rc = cli_query(cli, &query, &hosts);
	for (const struct host_reply *h = hosts.at; rc == HV_OK && h < hosts.at + hosts.count;
	     h++) {
		const Hv__CanRunAnswer *a = h->body;
		_cleanup_free_ char *fault =
		    a && a->n_obstacles
			? hv_xasprintf("%s could not start VMs with these limits: %s", h->node,
				       a->obstacles[0]->text)
			: NULL;

		if (!a)
			cli_notice(cli, NOTICE_NOT_CHECKED,
				   "%s has not said whether it can enforce the limits: %s", h->node,
				   h->text);
		else if (fault && cli->options.force)
			cli_notice(cli, NOTICE_VM_OBSTACLE, "%s", fault);
		else if (fault)
			rc = cli_fail(cli, HV_REFUSED,
				      "provide that, or " GIVE_OPT(
					  "--force") " if the project's VMs never run there",
				      "%s", fault);
	}
	return rc;
}

enum hv_rc project_limits_read(struct cli *cli, Hv__ProjectSet *set)
{
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < ARRAY_SIZE(limits); i++)
		rc = read_one(cli, &limits[i], set);
	return rc == HV_OK && set->limits ? check_hosts(cli, set->limits) : rc;
}

char *project_limits_text(const Hv__ProjectInfo *p)
{
	_cleanup_buffer_ struct buffer text = {0};

	for (const struct limit *l = limits; p->limits && l < limits + ARRAY_SIZE(limits); l++) {
		uint64_t value = *value_in(p->limits, l);

		if (value && is_rate(l))
			buffer_join(&text, ", ", "%s %s/s", l->key, HV_SIZE_TEXT(value));
		else if (value)
			buffer_join(&text, ", ", "%s %" PRIu64, l->key, value);
	}
	return text.len ? hv_xstrdup(text.data) : NULL;
}

void project_limits_warn(struct cli *cli, const Hv__ProjectInfo *p)
{
	_cleanup_buffer_ struct buffer names = {0};

	if (!p->n_unenforced_vms)
		return;
	for (size_t i = 0; i < p->n_unenforced_vms && i < NAMED_VMS_MAX; i++)
		buffer_join(&names, ", ", "%s", p->unenforced_vms[i]);
	if (p->n_unenforced_vms > NAMED_VMS_MAX)
		buffer_join(&names, " and ", "%zu more", p->n_unenforced_vms - NAMED_VMS_MAX);
	cli_notice(cli, NOTICE_NOT_LIMITED,
		   "these VMs do not have the project's present limits: %s. " QUOTED_CMD(
		       "hvcluster project enforce %s") " applies them",
		   names.data, p->name);
	cli_advise(cli, "hvcluster project enforce %s", p->name);
}

/* ---- project enforce */

static enum hv_rc enforce_on_vm(struct cli *cli)
{
	Hv__ProjectLimits of_project = HV__PROJECT_LIMITS__INIT;
	Hv__VmChange change = HV__VM_CHANGE__INIT;
	Hv__VmTask task = HV__VM_TASK__INIT;

	change.verb = (char *)"vm set";
	change.limits = &of_project;
	change.skip_hosts = cli->options.skip_host_check;
	task.name = (char *)cli->args[0];
	task.kind = (char *)"change";
	task.summary = (char *)"project enforce";
	return cli_task(cli, &task, &change.base, "changed");
}

enum hv_rc cmd_project_enforce(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = project_ask_with_limits(cli, cli->args[0], &r);
	const Hv__ProjectInfo *p = rc == HV_OK ? r->project_list->projects[0] : NULL;

	if (p && p->n_unenforced_vms == UNENFORCED_VMS_MAX)
		cli_notice(cli, NOTICE_PARTLY_DONE,
			   "one command changes only the first %d VMs: repeat it",
			   UNENFORCED_VMS_MAX);
	return p ? bulk_run_each(cli, p->unenforced_vms, p->n_unenforced_vms, "changed",
				 enforce_on_vm)
		 : rc;
}
