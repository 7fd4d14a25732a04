/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/status.h"

#include "base/plural.h"
#include "base/size.h"
#include "base/text.h"
#include "cli/backups/usage.h"
#include "cli/backups/salvage.h"
#include "cli/output/format.h"
#include "cli/output/show.h"

#include <inttypes.h>
#include <string.h>

static bool is(const char *word, const char *expected)
{
	return strcmp(word, expected) == 0;
}

static enum colour colour_of(const char *state)
{
	if (is(state, "ok"))
		return GREEN;
	return is(state, "never") || is(state, "none") || is(state, "warning") ? YELLOW : RED;
}

static const char *ago_or_never(char buf[FORMAT_LEN], uint64_t wall_ms)
{
	return wall_ms ? format_ago(buf, wall_ms, format_now_ms()) : "never";
}

void backups_cell(struct table *t, const Hv__VmInfo *vm)
{
	char buf[FORMAT_LEN];
	const char *ago = ago_or_never(buf, vm->backup_wall_ms);

	if (is(vm->backup, "ok"))
		table_cell(t, GREEN, "%s", ago);
	else if (vm->backup_wall_ms)
		table_cell(t, colour_of(vm->backup), "%s, %s", ago, vm->backup);
	else
		table_cell(t, colour_of(vm->backup), "%s", vm->backup);
}

static bool show_states(const struct out *o, const Hv__BackupSummary *s)
{
	const struct shown_count results[] = {
	    {s->ok, GREEN, "ok"},
	    {s->overdue, RED, "overdue"},
	    {s->failed, RED, "failed"},
	    {s->damaged, RED, "damaged"},
	    {s->warning, YELLOW, "with a warning"},
	    {s->test_failed, RED, "with a failed test boot"},
	    {s->never, YELLOW, "not made yet"},
	    {s->copies_overdue, RED, "with an overdue copy"},
	    {s->copies_failed, RED, "with a failed copy"},
	};
	const struct shown_count others[] = {
	    {s->uncovered, YELLOW, "in no job"},
	    {s->running, PLAIN, "running"},
	    {s->queued, PLAIN, "waiting"},
	};
	bool any = show_counts(o, " ", results, ARRAY_SIZE(results));

	return show_counts(o, any ? "; " : " ", others, ARRAY_SIZE(others)) || any;
}

void backups_show_summary(const struct out *o, const Hv__BackupSummary *s)
{
	if (!s)
		return;
	out_text(o, PLAIN, "backups of VMs:");
	out_text(o, PLAIN, show_states(o, s) ? "\n" : " none\n");
}

/* "read on host2, 45 % (operation 7)"; "" if nothing goes on. The caller frees. */
static char *activity(const Hv__VmBackupStatus *vm)
{
	const Hv__BackupRunInfo *run = vm->run;
	char progress[FORMAT_LEN] = "";

	if (!run && *vm->unreadable)
		return hv_xasprintf("waits: %s", vm->unreadable);
	if (!run)
		return hv_xstrdup(vm->n_queued ? "waits for its turn" : "");
	if (run->permille)
		snprintf(progress, sizeof(progress), ", %u %%", run->permille / 10);
	return hv_xasprintf("%s %s%s%s%s%s (operation %" PRIu64 ")", run->step,
			    *run->node ? "on " : "waits", run->node, progress,
			    *run->text ? ": " : "", run->text, run->op);
}

static void record_row(struct table *t, const Hv__VmBackupRecord *r)
{
	char buf[FORMAT_LEN];

	table_cell(t, PLAIN, "%s", r->target);
	table_cell(t, PLAIN, "%s", ago_or_never(buf, r->good_wall_ms));
	table_cell(t, PLAIN, "%s", r->point);
	if (r->vanished_points)
		table_cell(t, RED, "%u, %u vanished", r->points, r->vanished_points);
	else if (r->damaged_points)
		table_cell(t, RED, "%u, %u damaged", r->points, r->damaged_points);
	else
		table_cell(t, PLAIN, "%u", r->points);
	table_cell(t, PLAIN, "%s", r->bytes ? HV_SIZE_TEXT(r->bytes) : "");
	table_cell(t, PLAIN, "%s", ago_or_never(buf, r->verified_wall_ms));
	if (r->copy_wall_ms > r->last_wall_ms)
		table_cell(t, colour_of(r->copy_result), "%s %s: %s", r->copy_result,
			   format_ago(buf, r->copy_wall_ms, format_now_ms()), r->copy_text);
	else if (*r->last_result)
		table_cell(t, colour_of(r->last_result), "%s %s%s%s", r->last_result,
			   format_ago(buf, r->last_wall_ms, format_now_ms()),
			   *r->last_text ? ": " : "", r->last_text);
	else
		table_cell(t, PLAIN, "-");
}

static enum colour colour_of_test(const Hv__BootTestInfo *test)
{
	return test->failed ? RED : is(test->result, "passed") ? GREEN : YELLOW;
}

static void test_cell(struct table *t, const Hv__BootTestInfo *test)
{
	char buf[FORMAT_LEN];

	if (test)
		table_cell(t, colour_of_test(test), "%s %s", test->result,
			   ago_or_never(buf, test->wall_ms));
	else
		table_cell(t, PLAIN, "%s", "");
}

static void show_test(const struct out *o, const char *name, const Hv__BootTestInfo *test)
{
	char buf[FORMAT_LEN];

	out_text(o, PLAIN, "  test boot: ");
	out_printf(o, colour_of_test(test), "%s", test->result);
	out_printf(o, PLAIN, " %s, from %s\n", ago_or_never(buf, test->wall_ms), test->target);
	out_wrapped(o, 4, test->text);
	if (test->screenshot)
		out_printf(o, DIM, "    its screen: hvcluster backups screenshot %s\n", name);
}

static void show_details(const struct out *o, const Hv__VmBackupStatus *vm)
{
	_cleanup_free_ char *jobs = names_joined(vm->jobs, vm->n_jobs), *now = activity(vm);
	_cleanup_(table_done) struct table t = {0};

	out_printf(o, colour_of(vm->state), "  %s", vm->state);
	out_printf(o, *jobs ? PLAIN : YELLOW, "; %s%s\n",
		   !*jobs	    ? "no job covers this VM"
		   : vm->n_jobs > 1 ? "jobs "
				    : "job ",
		   jobs);
	if (*vm->text)
		out_wrapped(o, 2, vm->text);
	if (*vm->copy_state)
		out_printf(o, colour_of(vm->copy_state), "  second copy: %s\n", vm->copy_state);
	if (*vm->copy_text)
		out_wrapped(o, 2, vm->copy_text);
	if (*now)
		out_wrapped(o, 2, now);
	table_init(&t, 2, "TARGET|LAST GOOD|POINT|>POINTS|>USED|VERIFIED|LAST RESULT");
	for (size_t i = 0; i < vm->n_targets; i++)
		record_row(&t, vm->targets[i]);
	if (table_rows(&t))
		table_print(&t, o);
	if (vm->test)
		show_test(o, vm->name, vm->test);
	if (vm->salvage)
		salvage_show(o, vm->salvage);
}

void backups_show_vm(const struct out *o, const Hv__VmBackupStatus *vm)
{
	if (!vm)
		return;
	out_printf(o, BOLD, "\nBackups\n");
	show_details(o, vm);
}

/* ---- backups status */

static void vm_row(struct table *t, const Hv__VmBackupStatus *vm)
{
	_cleanup_free_ char *jobs = names_joined(vm->jobs, vm->n_jobs), *now = activity(vm);
	const Hv__VmBackupRecord *last = NULL;
	char buf[FORMAT_LEN];
	uint32_t points = 0;

	for (size_t i = 0; i < vm->n_targets; i++) {
		points += vm->targets[i]->points;
		if (vm->targets[i]->last_wall_ms > (last ? last->last_wall_ms : 0))
			last = vm->targets[i];
	}
	table_cell(t, PLAIN, "%s", vm->name);
	table_cell(t, colour_of(vm->state), "%s", vm->state);
	table_cell(t, PLAIN, "%s", ago_or_never(buf, vm->good_wall_ms));
	table_cell(t, PLAIN, "%s", last ? last->last_result : "-");
	table_cell(t, PLAIN, "%u", points);
	table_cell(t, colour_of(vm->copy_state), "%s",
		   is(vm->copy_state, "ok") ? ago_or_never(buf, vm->copy_good_wall_ms)
					    : vm->copy_state);
	test_cell(t, vm->test);
	table_cell(t, *jobs ? PLAIN : YELLOW, "%s", *jobs ? jobs : "no job");
	table_cell(t, PLAIN, "%s", now);
	table_cell(t, PLAIN, "%s", *vm->text ? vm->text : vm->copy_text);
}

static void show_all(const struct out *o, const Hv__BackupStatusResponse *list)
{
	_cleanup_(table_done) struct table t = {0};
	size_t uncovered = 0;

	table_init(&t, 0, "VM|BACKUP|LAST GOOD|LAST RESULT|>POINTS|COPY|TEST BOOT|JOBS|NOW|WHY");
	for (size_t i = 0; i < list->n_vms; i++) {
		vm_row(&t, list->vms[i]);
		uncovered += !list->vms[i]->n_jobs;
	}
	if (list->n_vms)
		table_print(&t, o);
	else
		out_printf(o, PLAIN, "No VMs.\n");
	if (uncovered)
		out_printf(o, YELLOW,
			   "No job covers %zu of %zu VM%s: hvcluster help backups job add\n",
			   uncovered, list->n_vms, plural(list->n_vms));
}

void backups_show_configuration_problems(const struct out *o, const Hv__BackupTargetsResponse *list)
{
	for (size_t i = 0; i < list->n_targets; i++)
		if (*list->targets[i]->configuration_problem)
			out_printf(o, RED, "The configuration could not be stored on %s: %s\n",
				   list->targets[i]->name, list->targets[i]->configuration_problem);
}

enum hv_rc cmd_backups_status(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = cli->args[0] ? cli_check_name(cli, "VM", cli->args[0]) : HV_OK;

	if (rc == HV_OK)
		rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_BACKUP_STATUS, &r);
	if (rc == HV_OK && !cli->options.json)
		rc = lookup_targets(cli, &l);
	if (rc != HV_OK || !show_begin(cli, r) || !l.targets)
		return rc;
	if (!l.targets->backup_targets->n_targets) {
		out_printf(
		    &cli->out, PLAIN,
		    "No VM is backed up, because the cluster has no target. Add one: hvcluster "
		    "help backups target add\n");
	} else if (cli->args[0] && r->backup_status->n_vms) {
		out_printf(&cli->out, BOLD, "Backups of %s\n", cli->args[0]);
		show_details(&cli->out, r->backup_status->vms[0]);
	} else {
		show_all(&cli->out, r->backup_status);
		backups_show_configuration_problems(&cli->out, l.targets->backup_targets);
	}
	usage_show_problems(&cli->out, l.targets->backup_targets);
	return HV_OK;
}
