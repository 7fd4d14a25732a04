/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hvcluster apply: reads the file, plans, asks, and runs the steps until one fails. */
#include "base/clock.h"
#include "base/text.h"
#include "cli/apply/compare.h"
#include "cli/apply/firewall.h"
#include "cli/apply/former_data.h"
#include "cli/apply/identity.h"
#include "cli/apply/left_out.h"
#include "cli/apply/references.h"
#include "cli/apply/trial.h"
#include "cli/apply/vm.h"
#include "cli/apply/wish.h"
#include "cli/confirm.h"
#include "cli/file.h"
#include "cli/output/effects.h"
#include "cli/output/notice.h"
#include "cli/pause.h"
#include "cli/parse/values.h"
#include "cli/output/parts.h"

#include <sys/prctl.h>
#include <unistd.h>

#define LOSSES_SHOWN 20
#define BUSY_MS 600000	   /* for another clone of the same VM */
#define TRY_AGAIN_MS 60000 /* for a refusal that says so itself */
#define PAUSE_MS 500

/* ---- the file */

static enum hv_rc read_wish(struct cli *cli, json_t **ret)
{
	const char *file = value_is(cli->args[0], "-") ? "the input" : cli->args[0];
	_cleanup_yaml_ struct yaml_tree tree = {0};
	_cleanup_free_ char *text = NULL, *why = NULL;
	size_t len = 0;
	enum hv_rc rc = file_read(cli->args[0], cli->in, YAML_BYTES_MAX, &text, &len, &why);

	if (rc != HV_OK)
		return cli_fail(cli, rc, "hvcluster help apply", "%s", why);
	why = yaml_read(text, len, &tree);
	if (why)
		return cli_fail(cli, HV_BAD_INPUT, "correct that line",
				TYPED("%s") ", %s; nothing was changed", file, why);
	if (!json_object_size(tree.root))
		return cli_fail(cli, HV_BAD_INPUT, CMD("hvcluster export") ", to see such a file",
				TYPED("%s") " is empty; nothing was changed", file);
	return wish_read(cli, file, &tree, ret);
}

/* Drops all but the SECTION and NAME of the command line. */
static enum hv_rc narrow_wish(struct cli *cli, json_t *wish)
{
	const struct kind *kind = kind_find(cli->args[1]);
	const char *name = cli->args[2];
	json_t *section = kind ? json_object_get(wish, kind->name) : NULL;

	if (!section || (name && !json_object_get(section, name)))
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster help apply",
				"the file has no %s " SUBJECT_CUT(80),
				section ? kind->noun : "section", section ? name : cli->args[1]);
	if (name)
		json_object_set_new(wish, kind->name,
				    json_pack("{sO}", name, json_object_get(section, name)));
	for (size_t i = 0; kind_at(i); i++)
		if (kind_at(i) != kind)
			json_object_del(wish, kind_at(i)->name);
	return HV_OK;
}

/* A file that was cut off, or is for another cluster, would remove everything. */
static enum hv_rc check_pruning(struct present *p, const json_t *wish)
{
	json_auto_t *name = NULL;
	enum hv_rc rc = present_cluster_name(p, &name);
	_cleanup_free_ char *hint = NULL;
	size_t objects = 0;

	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; kind_at(i); i++)
		objects += json_object_size(json_object_get(wish, kind_at(i)->name));
	hint = hv_xasprintf("'cluster: %s' in the file, if it is for this cluster",
			    json_string_value(name));
	if (!json_object_get(wish, "cluster"))
		return cli_fail(p->cli, HV_REFUSED, hint,
				OPT("--prune") " needs a file that names its cluster");
	if (!json_equal(json_object_get(wish, "cluster"), name))
		return cli_fail(p->cli, HV_REFUSED, hint,
				"the file is for cluster %.64s, and this is %s, so " OPT(
				    "--prune") " is refused",
				text_at(wish, "cluster"), json_string_value(name));
	if (!objects)
		return cli_fail(p->cli, HV_REFUSED, "the remove commands, to empty the cluster",
				"the file is empty of objects, so " OPT("--prune") " is refused");
	return HV_OK;
}

/* ---- the plan */

static void show_step(struct cli *cli, const struct step *step)
{
	static const struct {
		char sign;
		enum colour colour;
	} looks[] = {[ACTION_ADD] = {'+', GREEN},
		     [ACTION_CHANGE] = {'~', YELLOW},
		     [ACTION_REMOVE] = {'-', RED}};
	_cleanup_free_ char *command = step_command(step);

	out_printf(&cli->out, looks[step->action].colour, "%c ", looks[step->action].sign);
	out_printf(&cli->out, PLAIN, "%s", command);
	if (step->needs_restart)
		out_printf(&cli->out, YELLOW, "   # needs a restart of the VM");
	fputc('\n', cli->out.file);
	fflush(cli->out.file);
}

static enum hv_rc confirm(struct plan *plan)
{
	struct loss loss = {0};
	size_t losses = 0;

	for (size_t i = 0; i < plan->count; i++)
		if (plan->steps[i]->loss && losses++ < LOSSES_SHOWN)
			loss_add(&loss, "%s", plan->steps[i]->loss);
	if (losses > LOSSES_SHOWN)
		loss_add(&loss, "--dry-run shows %zu more such steps.", losses - LOSSES_SHOWN);
	if (losses)
		return confirm_or_refuse(plan->cli, &loss);
	loss.text = hv_xstrdup("");
	return confirm_ask(plan->cli, &loss);
}

static json_t *plan_json(const struct plan *plan, bool changed)
{
	static const char *const actions[] = {
	    [ACTION_ADD] = "add", [ACTION_CHANGE] = "change", [ACTION_REMOVE] = "remove"};
	json_t *steps = json_array();

	for (size_t i = 0; i < plan->count; i++) {
		const struct step *s = plan->steps[i];
		_cleanup_free_ char *command = step_command(s);

		json_array_append_new(
		    steps, json_pack("{so ss ss ss sb ss}", "command", json_text(command), "kind",
				     s->kind->name, "name", s->name, "action", actions[s->action],
				     "needs_restart", s->needs_restart, "result", s->result));
	}
	return json_pack("{sb so}", "changed", changed, "steps", steps);
}

/* ---- running */

static uint64_t patience_ms(const struct step *step, enum hv_rc rc)
{
	if (rc == HV_TRY_AGAIN)
		return TRY_AGAIN_MS;
	return rc == HV_BUSY && value_is(step->title, "vm clone") ? BUSY_MS : 0;
}

static enum hv_rc run_patiently(struct cli *cli, const struct step *step, json_t **ret)
{
	const uint64_t began_ms = mono_ms();
	enum hv_rc rc = step_run(cli, step, ret);

	if (patience_ms(step, rc))
		cli_notice(cli, NOTICE_WAITING, "%s",
			   text_at(json_object_get(*ret, "error"), "text"));
	while (pause_within(PAUSE_MS, began_ms + patience_ms(step, rc))) {
		json_decref(steal_ptr(*ret));
		rc = step_run(cli, step, ret);
	}
	return rc;
}

/* From here on an error's document has the steps, with all after `last` as skipped. */
static void note_progress(struct plan *plan, size_t last, bool changed)
{
	for (size_t i = last + 1; i < plan->count; i++)
		plan->steps[i]->result = "skipped";
	json_decref(plan->cli->json_extra);
	plan->cli->json_extra = plan_json(plan, changed);
}

static enum hv_rc fail_step(struct plan *plan, size_t i, enum hv_rc rc, const json_t *document)
{
	const json_t *error = json_object_get(document, "error");
	const struct step *step = plan->steps[i];
	_cleanup_free_ char *hint = parts_hint_of(error);

	plan->steps[i]->result = "failed";
	note_progress(plan, i, i > 0);
	if (i > 0)
		cli_notice(plan->cli, NOTICE_PARTLY_DONE,
			   "%zu of %zu steps are done; once the cause is removed, apply again", i,
			   plan->count);
	return cli_fail(plan->cli, rc, hint, "%s %s: '%s' has failed: %s", step->kind->noun,
			step->name, step->title, error ? text_at(error, "text") : hv_rc_text(rc));
}

/* A refusal is reported before its steps are known, so they are added to its waiting document. */
static enum hv_rc plan_new_vm_again(struct plan *plan, size_t i)
{
	enum hv_rc rc = vm_plan_again(plan, i);

	if (rc != HV_OK) {
		note_progress(plan, i, true);
		json_object_update(plan->cli->document, plan->cli->json_extra);
	}
	return rc;
}

static enum hv_rc run_steps(struct plan *plan, bool shown)
{
	struct cli *cli = plan->cli;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; rc == HV_OK && i < plan->count; i++) {
		struct step *step = plan->steps[i];
		json_auto_t *document = NULL;
		const char *text;

		if (!cli->options.json && shown)
			out_printf(&cli->out, DIM, "%zu/%zu %s %s\n", i + 1, plan->count,
				   step->title, step->name);
		else if (!cli->options.json)
			show_step(cli, step);
		rc = run_patiently(cli, step, &document);
		cli_take_notices(cli, document);
		effects_take(cli, document);
		if (rc != HV_OK)
			return fail_step(plan, i, rc, document);
		step->result = "done";
		text = text_at(json_object_get(document, "operation"), "text");
		if (*text && !cli->options.json && step->action != ACTION_ADD)
			out_wrapped(&cli->out, 4, text);
		if (step->kind->await && step->action == ACTION_ADD && i + 1 < plan->count)
			step->kind->await(cli, step->name);
		if (step->makes_vm)
			rc = plan_new_vm_again(plan, i);
	}
	return rc;
}

static enum hv_rc carry_out(struct plan *plan)
{
	struct cli *cli = plan->cli;
	bool shown = !cli->options.json && (cli->options.dry_run || confirm_is_possible(cli));
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; shown && i < plan->count; i++)
		show_step(cli, plan->steps[i]);
	if (cli->options.dry_run && plan->count)
		cli->exit_status = hv_rc_exit_status(plan_try(plan));
	if (!cli->options.dry_run && plan->count) {
		cli->json_extra = plan_json(plan, false);
		rc = confirm(plan);
		if (rc == HV_OK)
			rc = run_steps(plan, shown);
		json_decref(steal_ptr(cli->json_extra));
	}
	if (rc == HV_OK && cli->options.json)
		present_show(plan->present, plan_json(plan, plan->count > 0));
	else if (rc == HV_OK && !plan->count)
		out_printf(&cli->out, PLAIN, "Nothing to change.\n");
	else if (rc == HV_OK)
		out_printf(&cli->out, PLAIN, "%zu step%s %s.\n", plan->count,
			   plan->count == 1 ? "" : "s",
			   cli->options.dry_run ? "planned; nothing was changed" : "done");
	return rc;
}

enum hv_rc cmd_apply(struct cli *cli)
{
	json_auto_t *file = NULL, *wish = NULL;
	_cleanup_present_ struct present present;
	_cleanup_plan_ struct plan plan = {
	    .present = &present, .cli = cli, .held = json_object(), .renamed = json_object()};
	enum hv_rc rc;

	present_init(&present, cli, true);
	if (cli->options.delete_disks && !cli->options.prune)
		return cli_fail(cli, HV_USAGE, "hvcluster help apply",
				OPT("--delete-disks") " needs " OPT("--prune"));
	prctl(PR_SET_DUMPABLE, 0); /* no core file may have the secrets */
	rc = read_wish(cli, &file);
	plan.file = file;
	plan.wish = wish = json_copy(file);
	plan.prunes_objects = cli->options.prune && !cli->args[2];
	if (rc == HV_OK && cli->options.prune &&
	    (plan.prunes_objects || json_object_get(wish, "cluster")))
		rc = check_pruning(&present, wish);
	if (rc == HV_OK && cli->args[1])
		rc = narrow_wish(cli, wish);
	if (rc == HV_OK)
		rc = identity_of_file(&plan);
	if (rc == HV_OK)
		rc = compare_all(&plan);
	if (rc == HV_OK && cli->caller && !present.admin)
		rc = plan_pass_gate(&plan);
	if (rc == HV_OK)
		rc = references_check(&plan);
	if (rc == HV_OK)
		rc = references_check_pruned(&plan);
	if (rc == HV_OK)
		rc = identity_check_vms(&plan);
	if (rc == HV_OK)
		rc = firewall_check_plan(&plan);
	if (rc == HV_OK)
		left_out_tell(&plan);
	if (rc == HV_OK)
		former_data_tell(&plan);
	return rc == HV_OK ? carry_out(&plan) : rc;
}
