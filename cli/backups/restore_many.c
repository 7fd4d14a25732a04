/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups restore: its command line, its one question, and its tables. */
#include "cli/backups/restore_many.h"

#include "base/plural.h"
#include "base/text.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/trash/trash.h"
#include "proto/message.h"

#include <jansson.h>
#include <stdarg.h>
#include <string.h>

#define HELP "hvcluster help backups restore"

void many_done(struct many *m)
{
	many_vms_free(m);
	restore_shared_done(&m->shared);
	lookup_done(&m->lookup);
	response_freep(&m->rules);
	message_freep(&m->runs);
	message_freep(&m->listed);
	free(m->run);
}

void many_end(struct many_vm *vm, enum hv_rc rc, const char *fmt, ...)
{
	va_list ap;

	free(vm->remark);
	va_start(ap, fmt);
	vm->remark = hv_xvasprintf(fmt, ap);
	va_end(ap);
	vm->rc = rc;
	vm->stage = MANY_OVER;
}

void many_turn_begin(struct many *m, struct many_vm *vm, struct many_turn *t)
{
	struct cli *cli = m->cli;

	memset(cli->args, 0, sizeof(cli->args));
	cli->args[0] = vm->uuid;
	cli->args[1] = vm->point;
	cli->n_args = vm->point ? 2 : 1;
	cli->options.target = vm->target;
	cli->options.replace = vm->replaces;
	cli->options.stop_first &= vm->replaces;
	cli->options.delete_snapshots &= vm->replaces;
	cli->options.start = false;
	cli->options.tags.count = 0; /* they would be the new VM's */
	*t = (struct many_turn){.err = cli->err};
	capture_begin(cli, &t->capture);
	cli->err = (struct out){.file = open_memstream(&t->said, &t->len)};
	hv_assert(cli->err.file);
}

/* The warnings of hosts' checks and of clusterd. The plan has told about the jobs. */
static void keep_warnings(struct many_vm *vm)
{
	const json_t *notices = json_object_get(vm->json, "notices");

	for (size_t i = 0; i < json_array_size(notices); i++) {
		const char *level = "", *code = "", *text = "";

		json_unpack(json_array_get(notices, i), "{ss ss ss}", "level", &level, "code",
			    &code, "text", &text);
		if (strcmp(level, "warning") == 0 &&
		    strcmp(code, notice_code(NOTICE_NO_BACKUP_JOB)) != 0)
			many_warn(vm, text);
	}
}

void many_warn(struct many_vm *vm, const char *text)
{
	if (!texts_have(vm->warnings, vm->n_warnings, text))
		MESSAGE_APPEND(vm, warnings, hv_xstrdup(text));
}

void many_turn_end(struct many *m, struct many_vm *vm, struct many_turn *t, enum hv_rc rc)
{
	struct cli *cli = m->cli;
	const char *text = hv_rc_text(rc);

	fclose(cli->err.file);
	cli->err = t->err;
	capture_end(cli, &t->capture, vm->json);
	cli->options = m->typed;
	keep_warnings(vm);
	free(t->said);
	json_unpack(vm->json, "{s:{s:s}}", "error", "text", &text);
	if (rc != HV_OK)
		many_end(vm, rc, "%s", text);
}

/* ---- showing */

static const char *result_of(const struct many_vm *vm)
{
	if (vm->stage == MANY_PLANNED)
		return "planned";
	if (vm->stage == MANY_RESTORING)
		return "restoring";
	if (vm->restored)
		return vm->earlier ? "restored-before" : "restored";
	return vm->skipped ? "skipped" : "failed";
}

static char *places_of(const struct many_vm *vm)
{
	const Hv__BackupPlan *answer = vm->restore.answer;
	struct buffer all = {0};

	buffer_printf(&all, "%s", "");
	for (size_t i = 0; answer && i < answer->n_disks; i++) {
		const Hv__PlannedDisk *d = answer->disks[i];

		if (d->restored)
			buffer_join(&all, " ", "%s=%s", d->name,
				    *d->storage ? d->storage : d->source);
	}
	return buffer_take(&all);
}

static void show_table(const struct many *m, const struct out *out, bool is_plan)
{
	struct table t;

	table_init(&t, 0,
		   is_plan ? "VM|POINT|MADE|TARGET|DISKS|RESTORE|START|REMARK"
			   : "VM|POINT|MADE|TARGET|DISKS|RESULT|RUNS|REMARK");
	for (size_t i = 0; i < m->n_vms; i++) {
		const struct many_vm *vm = m->vms[i];
		_cleanup_free_ char *places = places_of(vm);
		char made[FORMAT_LEN] = "";

		if (vm->point)
			format_moment(made, vm->point_wall_ms, format_now_ms());
		table_cell(&t, BOLD, "%s", vm->name);
		table_cell(&t, PLAIN, "%s", vm->point ? vm->point : "");
		table_cell(&t, PLAIN, "%s", made);
		table_cell(&t, PLAIN, "%s", vm->target ? vm->target : "");
		table_cell(&t, PLAIN, "%s", places);
		table_cell(&t, vm->rc ? RED : PLAIN, "%s",
			   vm->stage != MANY_PLANNED ? result_of(vm)
			   : vm->replaces	     ? "replace"
						     : "add");
		table_cell(&t, PLAIN, "%s",
			   !vm->restored && !is_plan		    ? ""
			   : (is_plan ? vm->wants_start : vm->runs) ? "yes"
								    : "no");
		table_cell(&t, vm->rc ? RED : PLAIN, "%s", vm->remark ? vm->remark : "");
	}
	table_print(&t, out);
	table_done(&t);
	fflush(out->file);
}

/* Each is told once. */
static void tell_warnings(const struct many *m)
{
	for (size_t i = 0; i < m->n_vms; i++)
		for (struct many_vm *vm = m->vms[i]; vm->n_told < vm->n_warnings; vm->n_told++)
			cli_notice(m->cli, NOTICE_RESTORE_WARNING, "vm %s: %s", vm->name,
				   vm->warnings[vm->n_told]);
}

static json_t *json_of_vm(const struct many_vm *vm)
{
	json_t *object = json_pack("{so so ss sb sb sb so so}", "name", json_text(vm->name), "uuid",
				   json_text(vm->uuid), "result", result_of(vm), "replaces",
				   vm->replaces, "starts", vm->wants_start, "runs", vm->runs,
				   "remark", json_text(vm->remark ? vm->remark : ""), "target",
				   json_text(vm->target ? vm->target : ""));
	json_t *warnings = json_array();
	static const char *const taken[] = {"point", "disks", "skipped_disks", "jobs"};

	for (size_t i = 0; i < ARRAY_SIZE(taken); i++) {
		json_t *value = json_object_get(vm->json, taken[i]);

		json_object_set(object, taken[i], value ? value : json_null());
	}
	for (size_t i = 0; i < vm->n_warnings; i++)
		json_array_append_new(warnings, json_text(vm->warnings[i]));
	json_object_set_new(object, "warnings", warnings);
	json_object_set_new(object, "code", json_string(hv_rc_name(vm->rc)));
	return object;
}

/* A script must not take a command that has done nothing for a restore. */
static enum hv_rc check_effect(const struct many *m)
{
	bool earlier = false;

	for (size_t i = 0; i < m->n_vms; i++) {
		const struct many_vm *vm = m->vms[i];

		if (vm->wants_start || !(vm->skipped || vm->earlier))
			return HV_OK;
		earlier |= vm->earlier;
	}
	/* The cluster has what was asked for. */
	if (!m->typed.replace && (earlier || (m->typed.all && !m->n_vms)))
		return HV_OK;
	out_printf(&m->cli->err, RED, "hvcluster: no VM %s restored\n",
		   m->typed.dry_run ? "would be" : "was");
	return earlier ? HV_REFUSED : HV_NOT_FOUND;
}

/* The cluster's list waits for a VM that is busy. */
static enum hv_rc try_list(struct cli *cli)
{
	enum hv_rc rc = dry_run_try(cli, NULL, (struct plan_trial){.tells_obstacles = true});

	return rc == HV_BUSY || rc == HV_TRY_AGAIN ? HV_OK : rc;
}

/* Returns the first failure. */
static enum hv_rc report(const struct many *m)
{
	_cleanup_buffer_ struct buffer failed = {0};
	json_auto_t *vms = json_array();
	size_t n_failed = 0, n_earlier = 0;
	struct cli *cli = m->cli;
	enum hv_rc rc = HV_OK, refusal = HV_OK;
	char began[FORMAT_LEN];

	for (size_t i = 0; i < m->n_vms; i++) {
		json_array_append_new(vms, json_of_vm(m->vms[i]));
		n_earlier += m->vms[i]->earlier;
		n_failed += m->vms[i]->rc != HV_OK;
		if (m->vms[i]->rc != HV_OK)
			buffer_join(&failed, ", ", "%s", m->vms[i]->name);
		rc = rc == HV_OK ? m->vms[i]->rc : rc;
	}
	tell_warnings(m);
	if (!cli->options.json && m->n_vms)
		show_table(m, &cli->out, cli->options.dry_run);
	if (cli->options.dry_run)
		refusal = try_list(cli);
	if (cli->options.json)
		json_show(cli, m->lookup.vms,
			  json_pack("{sO sI}", "vms", vms, "failed", (json_int_t)n_failed), false);
	else if (!m->n_vms)
		out_printf(&cli->out, DIM, "Nothing to do: %s\n",
			   m->typed.replace
			       ? "the command applies to no VM"
			       : "the cluster lacks no such VM; --replace puts its own "
				 "VMs back");
	if (n_earlier && m->typed.replace)
		cli_notice(cli, NOTICE_RESTORE_PLAN,
			   "%zu VM%s not restored now, because that was done since the same "
			   "command was begun %s; "
			   "--again restores all once more",
			   n_earlier, n_earlier == 1 ? " is" : "s are",
			   format_moment(began, m->run_wall_ms, format_now_ms()));
	if (n_failed)
		out_printf(&cli->err, RED, "hvcluster: %zu of %zu VM%s not restored%s: %s\n",
			   n_failed, m->n_vms, plural(m->n_vms),
			   m->typed.start ? " or not started" : "", failed.data);
	rc = rc == HV_OK ? check_effect(m) : rc;
	return rc == HV_OK ? dry_run_ends(cli, refusal) : rc;
}

/* ---- the command */

static enum hv_rc confirm(const struct many *m)
{
	struct cli *cli = m->cli;
	size_t added = 0, replaced = 0;
	struct loss loss = {0};

	for (size_t i = 0; i < m->n_vms; i++)
		if (m->vms[i]->stage == MANY_PLANNED)
			m->vms[i]->replaces ? replaced++ : added++;
	if (replaced && !cli->options.yes && !confirm_is_possible(cli))
		return cli_fail(cli, HV_USAGE, SAME_WITH("--dry-run") ", then with " OPT("--yes"),
				"there is no terminal to ask on, and the present disks of %zu VM%s "
				"would be deleted; nothing was changed",
				replaced, plural(replaced));
	if ((added || replaced) && confirm_is_possible(cli))
		show_table(m, &cli->err, true);
	tell_warnings(m);
	if (added)
		loss_add(&loss, "%zu VM%s added.", added, added == 1 ? " is" : "s are");
	if (replaced)
		loss_add(&loss,
			 "The present disks%s of %zu VM%s are %s, with all changes since the "
			 "restore point.",
			 m->typed.delete_snapshots ? " and snapshots" : "", replaced,
			 plural(replaced), trash_fate(cli));
	return confirm_ask(cli, &loss);
}

static const char *usage_fault(const struct cli *cli)
{
	const struct options *o = &cli->options;

	if ((cli->n_args > 0) + o->all + (o->tags.count > 0) != 1)
		return "VMs are either named, or selected with " OPT("--all") " or with " OPT(
		    "--tag");
	if (!o->replace && (o->stop_first || o->delete_snapshots || o->restore_again))
		return OPT("--stop") ", " OPT("--delete-snapshots") " and " OPT(
		    "--again") " need " OPT("--replace");
	return NULL;
}

static enum hv_rc read_command(struct many *m)
{
	struct cli *cli = m->cli;
	const char *at = cli->options.restore_at;
	enum hv_rc rc;

	if (usage_fault(cli))
		return cli_fail(cli, HV_USAGE, HELP, AS_WORDED, usage_fault(cli));
	if (at && (!format_parse_date(at, &m->at_wall_ms) || !m->at_wall_ms))
		return cli_fail(cli, HV_BAD_INPUT, HELP,
				OPT("--at") ": " SUBJECT_CUT(
				    80) " is not a date such as 2026-11-05 or 2026-11-05T14:30",
				at);
	rc = lookup_gate(cli, GATE_RESTORE_PLACES);
	return rc == HV_OK ? restore_read_options(cli, &m->shared) : rc;
}

enum hv_rc cmd_backups_restore(struct cli *cli)
{
	_cleanup_(many_done) struct many m = {.cli = cli, .typed = cli->options};
	enum hv_rc rc = read_command(&m);

	if (rc == HV_OK)
		rc = many_plan(&m);
	if (rc == HV_OK && cli->options.dry_run)
		many_hold(&m);
	if (rc == HV_OK && !cli->options.dry_run)
		rc = confirm(&m);
	if (rc == HV_OK && !cli->options.dry_run)
		rc = many_run(&m);
	return rc == HV_OK ? report(&m) : rc;
}
