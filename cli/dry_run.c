/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/dry_run.h"

#include "base/text.h"
#include "cli/host_findings.h"
#include "cli/output/document.h"
#include "cli/output/effects.h"
#include "cli/output/fault.h"
#include "cli/output/notice.h"
#include "cli/storage/room_left.h"
#include "proto/effect_list.h"
#include "proto/message.h"

#include <jansson.h>
#include <stdarg.h>

#define TRIAL_MS 60000

struct dry_run {
	struct dry_run *outer;
	Hv__TryRequest **held;
	size_t n_held;
	bool at_once, collects;
	enum hv_rc refusal;   /* of the first obstacle */
	size_t held_before;   /* that obstacle */
	Hv__Effects *effects; /* the command's own */
};

/* Commands run each other (access/caller.h), and all of them share the guard of base/client.h. */
static struct dry_run *current;

bool dry_run_is_on(void)
{
	return current;
}

static struct dry_run *holder(void)
{
	return current->outer && current->outer->collects ? current->outer : current;
}

void dry_run_collect(void)
{
	current->collects = true;
}

size_t dry_run_held(void)
{
	return current->n_held;
}

enum hv_rc dry_run_hold(const Hv__Command *command)
{
	Hv__TryRequest *request = MESSAGE_NEW(try_request);

	request->command = message_copy(&command->base);
	request->in_turn = !current->at_once;
	MESSAGE_APPEND(holder(), held, request);
	return HV_TRIED;
}

void dry_run_at_once(void)
{
	if (current)
		current->at_once = true;
}

enum hv_rc dry_run_before_write(void)
{
	return current ? HV_TRIED : HV_OK;
}

void dry_run_obstacle(struct cli *cli, enum hv_rc rc, const char *hint, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	va_start(ap, fmt);
	text = wording_vformat(fmt, ap);
	va_end(ap);
	cli_obstacle(cli, hint ? hint : "", AS_WORDED, text);
	if (current->refusal != HV_OK)
		return;
	current->refusal = rc;
	current->held_before = current->n_held;
}

void dry_run_effect(const Hv__Effect *effect)
{
	Hv__Effect *copy = current ? message_copy(&effect->base) : NULL;

	if (!copy)
		return;
	effect_word(copy);
	MESSAGE_APPEND(holder()->effects, effects, copy);
}

static void drop_held(struct dry_run *d)
{
	while (d->n_held)
		message_freep(&d->held[--d->n_held]);
	free(steal_ptr(d->held));
}

/* ---- the trial */

/* Sends the first `count` held commands, until one is not taken. */
static enum client_result send_first(struct cli *cli, size_t count, struct plan_trial how,
				     Hv__HostFindings *findings, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	enum client_result result = CLIENT_ANSWERED;

	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_TRY_COMMAND;
	for (size_t i = 0; i < count; i++) {
		Hv__TryRequest one = *current->held[i];

		one.earlier = (uint32_t)i;
		one.more = i + 1 < count;
		one.as_view = how.as_view;
		one.obstacles = one.more ? NULL : (Hv__MoveObstacles *)how.obstacles;
		one.findings = one.more ? NULL : findings;
		request.try_command = &one;
		message_freep(ret);
		*ret = NULL;
		result = client_ask(&cli->client, cli->service, &request, TRIAL_MS, ret);
		if (result != CLIENT_ANSWERED || (*ret)->rc != HV_OK)
			break;
	}
	return result;
}

/* Only a first trial can tell which VMs would boot, so that the hosts are asked about those. */
static enum client_result send_held(struct cli *cli, struct plan_trial how,
				    Hv__ControlResponse **ret)
{
	_cleanup_message_ Hv__HostFindings *found = MESSAGE_NEW(host_findings);
	const size_t count = current->n_held;
	enum client_result result;

	hv_assert(count);
	host_findings_add_guests(cli, current->held, count, found);
	result = send_first(cli, count, how, found->n_guests ? found : NULL, ret);
	if (result == CLIENT_ANSWERED &&
	    (*ret)->body_case == HV__CONTROL_RESPONSE__BODY_TRY_COMMAND &&
	    host_findings_add_starts(cli, current->held, count, (*ret)->try_command->effects,
				     found))
		result = send_first(cli, count, how, found, ret);
	drop_held(current);
	return result;
}

enum hv_rc dry_run_check_later(struct cli *cli, const Hv__Command *command)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__TryRequest trial = HV__TRY_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ char *text = NULL, *hint = NULL;
	const Hv__TryObstacle *o;

	trial.command = (Hv__Command *)command;
	request.version = HV_IPC_VERSION;
	request.body_case = HV__CONTROL_REQUEST__BODY_TRY_COMMAND;
	request.try_command = &trial;
	if (client_ask(&cli->client, cli->service, &request, TRIAL_MS, &r) != CLIENT_ANSWERED ||
	    r->body_case != HV__CONTROL_RESPONSE__BODY_TRY_COMMAND || !r->try_command->n_obstacles)
		return HV_OK;
	o = r->try_command->obstacles[0];
	if (o->rc != HV_REFUSED && o->rc != HV_BUSY)
		return HV_OK;
	text = wording_text(o->wording, o->text);
	hint = wording_hint(o->wording, o->hint);
	return cli_fail(cli, (enum hv_rc)o->rc, hint, AS_WORDED, text);
}

static void tell_obstacles(struct cli *cli, const Hv__TryResponse *tried)
{
	for (size_t i = 0; i < tried->n_obstacles; i++) {
		const Hv__TryObstacle *o = tried->obstacles[i];
		_cleanup_free_ char *text = wording_text(o->wording, o->text);
		_cleanup_free_ char *hint = wording_hint(o->wording, o->hint);

		dry_run_obstacle(cli, (enum hv_rc)o->rc, hint, AS_WORDED, text);
	}
	if (tried->obstacles_total > tried->n_obstacles)
		cli_notice(cli, NOTICE_TRUNCATED, "%zu more obstacles are not shown",
			   tried->obstacles_total - tried->n_obstacles);
}

/* `tried` may be NULL. */
static void tell_effects(struct cli *cli, const Hv__TryResponse *tried)
{
	_cleanup_message_ Hv__Effects *all =
	    tried && tried->effects ? message_copy(&tried->effects->base) : MESSAGE_NEW(effects);
	Hv__Effects *own = current->effects;

	for (size_t i = 0; tried && i < tried->n_warnings; i++)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s", tried->warnings[i]);
	while (tried && tried->n_obstacles && !tried->changed && own->n_effects)
		message_freep(&own->effects[--own->n_effects]); /* nothing would be done */
	for (size_t i = 0; i < own->n_effects; i++)
		MESSAGE_APPEND(all, effects, own->effects[i]);
	all->effects_total += (uint32_t)own->n_effects;
	room_left_complete(cli, all, own->n_effects);
	own->n_effects = 0;
	while (own->n_not_computed) {
		_cleanup_free_ char *topic = own->not_computed[--own->n_not_computed];

		if (!texts_have(all->not_computed, all->n_not_computed, topic))
			MESSAGE_APPEND(all, not_computed, steal_ptr(topic));
	}
	effects_show(cli, all);
}

static void tell_untried(struct cli *cli)
{
	_cleanup_message_ Hv__Effects *all = MESSAGE_NEW(effects);

	effects_not_computed(all, UINT32_MAX);
	effects_keep(cli, all);
	cli_notice(cli, NOTICE_NOT_COMPUTED,
		   "not computed: the command's effects, because clusterd has not tried it");
	tell_effects(cli, NULL);
}

/*
 * A host without a quorum refuses everything for now, which is no news to its plan. Nor is it that the
 * viewer of a project may only look.
 */
static bool refusal_is_no_news(const Hv__ControlResponse *r, struct plan_trial how)
{
	const Hv__TryResponse *tried = r->try_command;

	return tried->n_obstacles && ((r->stale && tried->obstacles[0]->rc == HV_TRY_AGAIN) ||
				      (how.as_view && tried->obstacles[0]->rc == HV_NOT_PERMITTED));
}

enum hv_rc dry_run_try_first(struct cli *cli, size_t count, struct plan_trial how)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (!count || send_first(cli, count, how, NULL, &r) != CLIENT_ANSWERED ||
	    r->body_case != HV__CONTROL_RESPONSE__BODY_TRY_COMMAND ||
	    !r->try_command->n_obstacles || refusal_is_no_news(r, how))
		return HV_OK;
	if (how.tells_obstacles)
		tell_obstacles(cli, r->try_command);
	return (enum hv_rc)r->try_command->obstacles[0]->rc;
}

enum hv_rc dry_run_try(struct cli *cli, const Hv__Command *command, struct plan_trial how)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	const Hv__TryResponse *tried;

	if (command)
		dry_run_hold(command);
	if (!current->n_held) {
		tell_effects(cli, NULL);
		return HV_OK;
	}
	if (send_held(cli, how, &r) != CLIENT_ANSWERED ||
	    r->body_case != HV__CONTROL_RESPONSE__BODY_TRY_COMMAND) {
		tell_untried(cli);
		return HV_OK;
	}
	tried = r->try_command;
	if (r->stale)
		cli_notice(cli, NOTICE_NOT_COMPUTED,
			   "this host is not part of the active cluster: the plan is by its last "
			   "state, and the command would be refused now");
	if (refusal_is_no_news(r, how)) {
		tell_untried(cli);
		return HV_OK;
	}
	if (how.tells_obstacles && !how.incomplete)
		tell_obstacles(cli, tried);
	if (how.warns && cli->options.json)
		effects_give_notices(cli, tried->effects);
	tell_effects(cli, tried);
	return tried->n_obstacles ? (enum hv_rc)tried->obstacles[0]->rc : HV_OK;
}

void dry_run_unknown(uint32_t topics)
{
	effects_not_computed(current->effects, topics);
}

enum hv_rc dry_run_ends(struct cli *cli, enum hv_rc refusal)
{
	if (!cli->exit_status)
		cli->exit_status = hv_rc_exit_status(refusal);
	return HV_OK;
}

enum hv_rc dry_run_close(struct cli *cli, const Hv__ControlResponse *response, enum hv_rc refusal)
{
	if (cli->options.json)
		json_show(cli, response, json_pack("{sb}", "dry_run", true), false);
	else
		out_printf(&cli->out, PLAIN, "Dry run: %snothing was changed.\n",
			   refusal != HV_OK ? "the command would be refused; " : "");
	cli->exit_status = hv_rc_exit_status(refusal);
	return HV_OK;
}

/* ---- a row without a plan */

/* The real command fails with its first obstacle, which may be that of a command before the CLI's own. */
static void find_first_refusal(struct cli *cli)
{
	enum hv_rc rc = dry_run_try_first(cli, current->held_before, (struct plan_trial){0});

	if (rc != HV_OK)
		current->refusal = rc;
}

/* A write that is no command is still recorded in the log first. */
static enum hv_rc check_quorum(struct cli *cli)
{
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = cli_ask_list(cli, HV__CONTROL_REQUEST__BODY_STATUS, &query.base, &r);

	if (rc == HV_OK && r->stale)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status",
				"it is not known what the command would do: this host is not part "
				"of the active cluster");
	return rc;
}

static enum hv_rc ask_for_trial(struct cli *cli, Hv__ControlResponse **ret)
{
	enum client_result result;

	find_first_refusal(cli);
	result = send_held(cli, (struct plan_trial){0}, ret);

	if (result == CLIENT_SILENT)
		return cli_fail(cli, HV_UNCERTAIN, SAME_COMMAND " again",
				"it is not known what the command would do: clusterd has not "
				"answered in time");
	if (result == CLIENT_ANSWERED && (*ret)->rc == HV_PROTOCOL)
		return cli_fail(cli, HV_UNCERTAIN, "hvcluster upgrade",
				"it is not known what the command would do: this host's clusterd "
				"is of an earlier release");
	return cli_check_answer(cli, result, *ret, HV__CONTROL_RESPONSE__BODY_TRY_COMMAND);
}

static enum hv_rc conclude(struct cli *cli, enum hv_rc ended)
{
	const Hv__ControlResponse nobody = HV__CONTROL_RESPONSE__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc = current->n_held ? ask_for_trial(cli, &r) : HV_OK;
	const Hv__TryResponse *tried = rc == HV_OK && r ? r->try_command : NULL;
	bool changes = (tried ? tried->changed : ended == HV_TRIED) || current->effects->n_effects;

	if (rc == HV_OK && changes && !tried && holder() == current)
		rc = check_quorum(cli);
	if (rc != HV_OK)
		return rc;
	json_decref(steal_ptr(cli->document)); /* of a step that had nothing to send */
	if (tried)
		tell_obstacles(cli, tried);
	tell_effects(cli, tried);
	rc = current->refusal;
	if (cli->options.json)
		json_show(cli, r ? r : &nobody,
			  json_pack("{sb sb ss}", "dry_run", true, "would_change",
				    changes && rc == HV_OK, "refusal", rc ? hv_rc_name(rc) : ""),
			  false);
	else
		out_printf(&cli->out, PLAIN,
			   "Dry run: the command would %s; nothing was changed.\n",
			   rc != HV_OK ? "be refused"
			   : changes   ? "be accepted"
				       : "have nothing to do");
	cli->exit_status = hv_rc_exit_status(rc);
	return HV_OK;
}

/* An obstacle is matched with the words and options, which the command may have pointed at its own texts. */
static enum hv_rc conclude_as_typed(struct cli *cli, const struct cli *typed, enum hv_rc ended)
{
	const struct options changed = cli->options;
	enum hv_rc rc;

	memcpy(cli->args, typed->args, sizeof(cli->args));
	cli->n_args = typed->n_args;
	cli->options = typed->options;
	rc = conclude(cli, ended);
	cli->options = changed;
	return rc;
}

enum hv_rc dry_run_around(struct cli *cli, enum hv_rc (*run)(struct cli *cli))
{
	struct dry_run d = {.outer = current};
	const struct cli typed = *cli;
	enum hv_rc rc;

	if (!cli->options.dry_run)
		return run(cli);
	d.effects = MESSAGE_NEW(effects);
	current = &d;
	client_only_reads(true);
	rc = run(cli);
	if (rc == HV_TRIED || (rc == HV_OK && cli->options.given[OPT_TRIAL]))
		rc = conclude_as_typed(cli, &typed, rc);
	else if (rc != HV_OK && d.refusal != HV_OK) /* the real command would have ended earlier */
		cli->exit_status = hv_rc_exit_status(d.refusal);
	current = d.outer;
	client_only_reads(d.outer);
	drop_held(&d);
	message_freep(&d.effects);
	return rc;
}
