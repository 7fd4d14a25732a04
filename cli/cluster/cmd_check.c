/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster check: asks clusterd and all hosts, has the facts judged, and shows the findings. */
#include "cli/cluster/check.h"

#include "base/clock.h"
#include "base/plural.h"
#include "base/text.h"
#include "cli/backups/safety.h"
#include "cli/lun/lun.h"
#include "cli/output/notice.h"
#include "cli/output/output_file.h"
#include "cli/parse/path_word.h"
#include "cli/vm/secure_boot.h"
#include "pki/nodes.h"
#include "setup/check/gather.h"
#include "setup/check/survey.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define PREVIEW_MS (GATHER_MS + 15000)
#define LISTEN_MS 5000

struct check {
	Hv__ControlResponse *response; /* owns the plan */
	struct survey survey;
	Hv__CheckReport *report;
	bool without_storage;
};

static void check_done(struct check *c)
{
	survey_done(&c->survey);
	message_freep(&c->report);
	response_freep(&c->response);
}

/* ---- output */

static void show_findings(const struct out *o, const Hv__CheckReport *r)
{
	for (size_t i = 0; i < r->n_findings; i++) {
		const Hv__CheckFinding *f = r->findings[i];

		out_text(o, strcmp(f->severity, "error") == 0 ? RED : YELLOW, f->severity);
		fputc(' ', o->file);
		out_text(o, BOLD, f->code);
		fputs(": ", o->file);
		out_text(o, PLAIN, *f->node ? f->node : "cluster");
		for (size_t k = 0; k < f->n_seen_from; k++) {
			fputs(k ? ", " : ", seen from ", o->file);
			out_text(o, PLAIN, f->seen_from[k]);
		}
		fputs("\n  found: ", o->file);
		out_text(o, PLAIN, f->text);
		fputs("\n  means: ", o->file);
		out_text(o, PLAIN, f->meaning);
		fputs("\n  fix:   ", o->file);
		out_text(o, PLAIN, f->fix);
		fputs("\n\n", o->file);
	}
}

char *check_step_text(const Hv__CheckStep *step)
{
	struct buffer text = {0};

	buffer_printf(&text, "%u. %s", step->number, step->text);
	for (size_t i = 0; i < step->n_nodes; i++)
		buffer_printf(&text, "%s%s%s", i ? ", " : " (", step->nodes[i],
			      i + 1 < step->n_nodes ? "" : ")");
	buffer_printf(&text, ": %s", step->fix);
	return buffer_take(&text);
}

/* On the error stream, because scripts read the one line of a report without findings. */
static void show_steps(const struct cli *cli, const Hv__CheckReport *r)
{
	fflush(cli->out.file);
	for (size_t i = 0; i < r->n_open_steps; i++) {
		_cleanup_free_ char *text = check_step_text(r->open_steps[i]);

		out_printf(&cli->err, PLAIN, "%s  %s\n", i ? "" : "Open steps of the checklist:\n",
			   text);
	}
}

static void show_report(const struct out *o, const Hv__CheckReport *r)
{
	show_findings(o, r);
	for (size_t i = 0; i < r->n_backup_targets; i++)
		safety_show(o, r->backup_targets[i]);
	for (size_t i = 0; i < r->n_nfs_lock_release; i++)
		out_printf(o, PLAIN, "%s%s%s",
			   i ? ", " : "A fenced host's NFS locks are released at once on: ",
			   r->nfs_lock_release[i], i + 1 < r->n_nfs_lock_release ? "" : "\n");
	out_printf(o, PLAIN, "Checked %zu host%s and %zu storage path%s: ", r->n_nodes,
		   plural(r->n_nodes), r->n_storage, plural(r->n_storage));
	if (r->n_findings)
		out_printf(o, r->errors ? RED : YELLOW, "%u error%s, %u warning%s.\n", r->errors,
			   plural(r->errors), r->warnings, plural(r->warnings));
	else
		out_printf(o, GREEN, "no findings.\n");
}

/* No finding, because a cluster may be watched from outside. */
static void warn_of_silence(struct cli *cli, const Hv__CheckResponse *known)
{
	if (known->no_receivers)
		cli_notice(cli, NOTICE_NOBODY_ALERTED,
			   "nobody would be told of a failure: add a receiver with " QUOTED_CMD(
			       "hvcluster alert add"));
	else if (known->receivers_fail)
		cli_notice(cli, NOTICE_NOBODY_ALERTED,
			   "nobody would be told of a failure, because no receiver works; " SEE_CMD(
			       "hvcluster alert list"));
}

static enum hv_rc save_html(struct cli *cli, const struct check *c)
{
	FILE *file = fopen(cli->options.html, "we");
	bool written = false;

	if (file) {
		check_write_html(file, c->report, &c->survey);
		written = !ferror(file);
		written = fclose(file) == 0 && written;
	}
	return written ? HV_OK
		       : cli_fail(cli, HV_IO, SAME_COMMAND " with another file",
				  TYPED("%s") " cannot be written: %s", cli->options.html,
				  strerror(errno));
}

/* ---- the check */

static enum hv_rc ask_plan(struct cli *cli, bool without_storage, struct check *c)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__CheckRequest body = HV__CHECK_REQUEST__INIT;
	const Hv__CheckPlan *plan;
	enum hv_rc rc;

	body.without_storage = c->without_storage = without_storage;
	request.body_case = HV__CONTROL_REQUEST__BODY_CHECK;
	request.check = &body;
	rc = cli_ask(cli, &request, HV__CONTROL_RESPONSE__BODY_CHECK, &c->response);
	if (rc != HV_OK)
		return rc;
	plan = c->response->check->plan;
	if (plan && gather_plan_valid(plan) && plan->self < plan->n_nodes)
		return HV_OK;
	return cli_fail(cli, HV_NOT_CONFIGURED, "hvcluster status",
			"this host is not yet a member of a cluster");
}

static void run(struct cli *cli, struct check *c)
{
	const Hv__CheckResponse *known = c->response->check;
	Hv__CheckReport *r = c->report = MESSAGE_NEW(check_report);

	r->cluster = hv_xstrdup(known->cluster);
	r->wall_ms = wall_ms();
	for (size_t i = 0; i < known->plan->n_nodes; i++)
		MESSAGE_APPEND(r, nodes, hv_xstrdup(known->plan->nodes[i]->name));
	for (size_t i = 0; i < known->plan->n_storage; i++)
		MESSAGE_APPEND(r, storage, hv_xstrdup(known->plan->storage[i]->path));
	for (size_t i = 0; i < known->n_nfs_lock_release; i++)
		MESSAGE_APPEND(r, nfs_lock_release, hv_xstrdup(known->nfs_lock_release[i]));
	for (size_t i = 0; i < known->n_findings; i++)
		report_import(r, known->findings[i]);
	if (known->snapshot_files)
		check_snapshots(cli, known->plan->nodes[known->plan->self]->name, r);
	secure_boot_check(cli, r);
	if (!c->without_storage)
		lun_check(cli, r);
	survey_run(known->plan, known->join_servers, &c->survey);
	judge_cluster(&c->survey, r);
}

static void add_open_steps(const Hv__CheckResponse *known, Hv__CheckReport *r)
{
	bool safe = false;

	for (size_t i = 0; i < r->n_backup_targets; i++)
		safe = safe || strcmp(r->backup_targets[i]->safety, "safe") == 0;
	for (size_t i = 0; i < known->n_open_steps; i++)
		if (!safe || strcmp(known->open_steps[i]->code, STEP_SAFE_COPY) != 0)
			MESSAGE_APPEND(r, open_steps, message_copy(&known->open_steps[i]->base));
}

enum hv_rc cmd_check(struct cli *cli)
{
	static const struct output_kind report = {
	    "a report", {"<!DOCTYPE html>"}, {".html", ".htm"}};
	_cleanup_(check_done) struct check c = {0};
	enum hv_rc rc =
	    cli->options.html ? output_file_check(cli, cli->options.html, &report) : HV_OK;

	if (rc != HV_OK)
		return rc;
	path_words_resolve(cli, 0);
	for (size_t i = 0; i < cli->n_args; i++)
		if (!gather_path_valid(cli->args[i]))
			return cli_fail(cli, HV_BAD_INPUT, "hvcluster check /srv/vms",
					SUBJECT_CUT(80) " is neither an absolute path of at most "
							"%d bytes nor pool:NAME",
					cli->args[i], HV_PATH_MAX);
	rc = ask_plan(cli, cli->n_args > 0, &c);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; i < cli->n_args; i++)
		gather_plan_add(c.response->check->plan, cli->args[i]);
	run(cli, &c);
	if (!c.without_storage)
		check_records(cli, c.report);
	if (c.response->check->backup_targets)
		safety_check_targets(cli, c.report);
	add_open_steps(c.response->check, c.report);
	rc = cli->options.html ? save_html(cli, &c) : HV_OK;
	if (rc != HV_OK)
		return rc;
	if (cli->options.json) {
		json_show(cli, c.response, json_of(&c.report->base), false);
	} else {
		show_report(&cli->out, c.report);
		show_steps(cli, c.report);
	}
	warn_of_silence(cli, c.response->check);
	return c.report->errors ? HV_FAILED : HV_OK;
}

/* ---- for init and join */

/* With --json the document is that of the command that has set the host up. */
static void warn_of_findings(struct cli *cli, const Hv__CheckReport *r)
{
	for (size_t i = 0; i < r->n_findings; i++) {
		const Hv__CheckFinding *f = r->findings[i];

		cli_notice(cli, NOTICE_FINDING, "%s: %s (%s %s); fix: %s",
			   *f->node ? f->node : "cluster", f->text, f->severity, f->code, f->fix);
	}
}

/* A host that has just joined starts its join server a moment later. */
static void await_join_server(void)
{
	_cleanup_free_ struct pki_nodes *nodes = hv_xcalloc(1, sizeof(*nodes));
	const struct pki_node *self;

	pki_nodes_read("", nodes);
	self = pki_node_self(nodes);
	if (self && *self->addresses[0])
		join_listens(self->addresses[0], LISTEN_MS);
}

/* Two hosts that cannot fence each other are the usual step to three, and no fault of the join. */
static bool drop_fence_missing(Hv__CheckReport *r)
{
	size_t kept = 0, before = r->n_findings;

	for (size_t i = 0; i < before; i++) {
		if (strcmp(r->findings[i]->code, check_code_name(CHECK_FENCE_MISSING)) != 0) {
			r->findings[kept++] = r->findings[i];
			continue;
		}
		message_freep(&r->findings[i]);
		r->errors--;
	}
	r->n_findings = kept;
	return kept < before;
}

void check_after_setup(struct cli *cli)
{
	_cleanup_(check_done) struct check c = {0};
	bool json = cli->options.json;
	enum hv_rc rc;

	cli->options.json = false; /* a failure must not add a second document to the output */
	rc = ask_plan(cli, false, &c);
	cli->options.json = json;
	if (rc != HV_OK)
		return;
	if (c.response->check->join_servers)
		await_join_server();
	run(cli, &c);
	if (c.report->n_nodes == 2 && drop_fence_missing(c.report)) {
		if (json) /* people have read it in the verdict on protection */
			cli_notice(
			    cli, NOTICE_NO_FENCING,
			    "neither of the two hosts can prove yet that the other is off. Join a "
			    "third host, or add a witness (" QUOTED_CMD(
				"hvcluster quorum disk add") " or 'quorum device add') or fence "
							     "devices (" QUOTED_CMD(
								 "hvcluster "
								 "fence add") ")");
		if (!c.report->n_findings)
			return;
	}
	if (json) {
		warn_of_findings(cli, c.report);
		return;
	}
	fputc('\n', cli->out.file);
	show_report(&cli->out, c.report);
	if (c.response->check->no_receivers)
		out_printf(&cli->out, PLAIN,
			   "Nobody gets alerts yet; see 'hvcluster help alert add'.\n");
}

/* This host's facts about the storage that the member has described. NULL: the description is malformed. */
static Hv__HostFacts *gather_like(const Hv__HostFacts *member)
{
	_cleanup_message_ Hv__CheckPlan *plan = MESSAGE_NEW(check_plan);

	for (size_t i = 0; i < member->n_storage; i++) {
		Hv__CheckStorage *storage = MESSAGE_NEW(check_storage);

		storage->path = hv_xstrdup(member->storage[i]->path);
		storage->sample = hv_xstrdup(member->storage[i]->sample);
		MESSAGE_APPEND(plan, storage, storage);
	}
	return gather_plan_valid(plan) ? gather_facts(plan) : NULL;
}

void check_before_join(struct cli *cli, const char *name, const struct join_members *members,
		       const struct token *token)
{
	_cleanup_message_ Hv__CheckReport *report = MESSAGE_NEW(check_report);
	_cleanup_message_ Hv__JoinResponse *r = NULL;
	_cleanup_message_ Hv__HostFacts *own = NULL;
	_cleanup_free_ char *why = NULL;
	Hv__JoinRequest request = HV__JOIN_REQUEST__INIT;
	Hv__JoinPreview preview = HV__JOIN_PREVIEW__INIT;
	struct join_answered who;

	preview.secret = (ProtobufCBinaryData){sizeof(token->secret), (uint8_t *)token->secret};
	request.version = JOIN_VERSION;
	request.body_case = HV__JOIN_REQUEST__BODY_PREVIEW;
	request.preview = &preview;
	if (join_ask(members, &request, PREVIEW_MS, &r, &who, &why) != HV_OK) {
		cli_notice(cli, NOTICE_NOT_CHECKED,
			   "CPU and storage were not compared with the cluster's: %s", why);
		return;
	}
	own = r->facts ? gather_like(r->facts) : NULL;
	if (!own) /* the join itself says what is wrong with the token */
		return;
	judge_newcomer(name, own, who.address, r->facts, report);
	if (cli->options.json) {
		warn_of_findings(cli, report);
		return;
	}
	if (report->n_findings)
		out_printf(
		    &cli->out, YELLOW,
		    "\nThis host differs from the cluster; nothing has been changed yet:\n\n");
	show_findings(&cli->out, report);
}
