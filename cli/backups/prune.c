/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backups prune: chooses repositories, and shows what they would free or has the cluster free it. */
#include "base/clock.h"
#include "base/size.h"
#include "cli/await.h"
#include "cli/backups/location.h"
#include "cli/backups/usage.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "cli/query_pending.h"
#include "cli/vm/namesakes.h"
#include "proto/message.h"
#include "resource/state/backup.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

#define LOOK "hvcluster backups target list"
#define BATCH (BACKUP_WAITING_MAX / 2) /* repositories in one command */
#define PREVIEWS 4		       /* at a time; each has a whole index in memory */

struct pruning {
	struct lookup cluster;
	const Hv__BackupTargetInfo *target;
	struct host_replies usage;
	Hv__BackupRepository named; /* a VM of the cluster needs no listing of the target */
	struct held *chosen;
	size_t count;
	uint64_t before_s; /* of --removed; 0: nothing expires */
	bool by_name;
};

static void pruning_done(struct pruning *p)
{
	lookup_done(&p->cluster);
	host_replies_done(&p->usage);
	free(p->chosen);
}
#define _cleanup_pruning_ _cleanup_(pruning_done)

/* ---- the choice */

static bool is_long_gone(const struct pruning *p, const struct held *h)
{
	return p->before_s && h->holder == HOLDER_REMOVED &&
	       h->found->own_points > h->found->own_pinned_points &&
	       h->found->own_newest_s <= p->before_s &&
	       (!h->removed || h->removed->removed_wall_ms / 1000 <= p->before_s);
}

/* A cluster that is rebuilt lacks the VMs that are not restored yet, and has never removed them. */
static uint64_t expiry_of(const struct pruning *p, const struct held *h)
{
	return is_long_gone(p, h) && (h->removed || p->by_name) ? p->before_s : 0;
}

static void tell_spared(struct cli *cli, const struct pruning *p)
{
	const struct held *first = NULL;
	size_t count = 0;

	for (size_t i = 0; i < p->count; i++)
		if (is_long_gone(p, &p->chosen[i]) && !expiry_of(p, &p->chosen[i]) && !count++)
			first = &p->chosen[i];
	if (first)
		cli_notice(cli, NOTICE_RETENTION,
			   "the restore points of %zu VM%s stay: the cluster does not remember "
			   "removing %s. Name each that is not to be restored, as in " QUOTED_CMD(
			       "hvcluster backups prune %s --removed %u --target %s"),
			   count, count == 1 ? "" : "s", count == 1 ? "it" : "them", first->name,
			   cli->options.removed_days, p->target->name);
}

/* Another cluster's repository is its own business, and an exclusive lock would fail its backup. */
static bool is_chosen(const struct held *h, const char *word)
{
	if (h->holder == HOLDER_CONFIGURATION || !hv_uuid_valid(h->found->uuid))
		return false;
	if (!word)
		return h->holder != HOLDER_FOREIGN;
	return strcmp(h->name, word) == 0 || strcasecmp(h->found->uuid, word) == 0;
}

/* Each has a repository, so the name cannot mean one of them. */
static enum hv_rc refuse_namesakes(struct cli *cli, const struct pruning *p)
{
	_cleanup_namesakes_ struct namesakes all = {.name = cli->args[0], .noun = "latest backup"};
	const char *uuid;

	for (size_t i = 0; i < p->count; i++)
		namesakes_add(&all, p->chosen[i].found->uuid,
			      p->chosen[i].found->newest_s * 1000 + 1);
	return namesakes_choose(cli, &all, HV_BAD_INPUT, &uuid);
}

static enum hv_rc choose_on_target(struct cli *cli, struct pruning *p)
{
	enum hv_rc rc = usage_of_target(cli, p->target, false, &p->usage);
	const char *word = cli->args[0];
	const Hv__BackupUsage *u;

	if (rc != HV_OK)
		return rc;
	u = p->usage.at[0].body;
	p->chosen = hv_xcalloc(u->n_repositories + 1, sizeof(*p->chosen));
	for (size_t i = 0; i < u->n_repositories; i++) {
		p->chosen[p->count] = usage_held(&p->cluster, p->target, u->repositories[i]);
		p->count += is_chosen(&p->chosen[p->count], word);
	}
	if (word && !p->count)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster backups usage",
				"target %s has nothing of a VM " SUBJECT, p->target->name, word);
	return word && p->count > 1 ? refuse_namesakes(cli, p) : HV_OK;
}

static enum hv_rc choose(struct cli *cli, struct pruning *p)
{
	enum hv_rc rc = cli->args[0] ? cli_check_name(cli, "VM", cli->args[0]) : HV_OK;
	const Hv__VmInfo *vm;

	if (rc == HV_OK && !cli->options.dry_run)
		rc = lookup_gate(cli, GATE_BACKUP_ROOM);
	if (rc == HV_OK)
		rc = lookup_target(cli, &p->cluster, &p->target);
	if (rc == HV_OK)
		rc = lookup_vms(cli, &p->cluster);
	if (rc != HV_OK)
		return rc;
	if (p->target->as_of_wall_ms)
		return cli_fail(cli, HV_REFUSED, LOOK ", then another target",
				"target %s is read-only, so nothing is pruned there",
				p->target->name);
	if (cli->options.given[OPT_REMOVED])
		p->before_s = format_now_ms() / 1000 - cli->options.removed_days * UINT64_C(86400);
	p->by_name = cli->args[0];
	vm = p->by_name ? lookup_vm(&p->cluster, cli->args[0]) : NULL;
	if (!vm)
		return choose_on_target(cli, p);
	if (p->before_s)
		return cli_fail(
		    cli, HV_BAD_INPUT,
		    CMD("hvcluster backups usage") ", which has the UUIDs of removed VMs",
		    "the cluster has a VM %s, so " OPT(
			"--removed") " deletes none of its restore points",
		    vm->name);
	p->named.uuid = vm->uuid;
	p->chosen = hv_xcalloc(1, sizeof(*p->chosen));
	p->chosen[p->count++] = (struct held){&p->named, HOLDER_PRESENT, vm->name, NULL};
	return HV_OK;
}

enum hv_rc loss_of_prune(struct cli *cli, struct loss *loss)
{
	_cleanup_pruning_ struct pruning p = {0};
	enum hv_rc rc = cli->options.given[OPT_REMOVED] ? choose(cli, &p) : HV_OK;
	char day[FORMAT_LEN];

	for (const struct held *h = p.chosen; rc == HV_OK && h && h < p.chosen + p.count; h++) {
		uint32_t points = h->found->own_points - h->found->own_pinned_points;

		if (!expiry_of(&p, h))
			continue;
		if (!loss->text)
			loss_add(
			    loss,
			    "These restore points of removed VMs are deleted from %s for good:",
			    p.target->name);
		loss_add(loss, "  %s: %u restore point%s, the newest of %s%s", h->name, points,
			 points == 1 ? "" : "s", usage_day(day, h->found->own_newest_s * 1000),
			 h->found->own_pinned_points ? "; the pinned ones stay" : "");
	}
	return rc;
}

/* ---- the preview */

struct preview {
	struct pending_query pending;
	struct host_replies replies;
};

struct totals {
	json_t *list;
	struct table table;
	uint64_t bytes;
	size_t problems;
};

static enum hv_rc ask_waste(struct cli *cli, const struct pruning *p, const struct held *h,
			    struct preview *ret)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	Hv__BackupPruning how = HV__BACKUP_PRUNING__INIT;

	how.vm_gone = h->holder != HOLDER_PRESENT;
	how.expire_before_s = expiry_of(p, h);
	request.target = p->target->name;
	request.vm = h->found->uuid;
	request.pruning = &how;
	return cli_query_begin(
	    cli, &(struct host_query){.kind = HV_QUERY_BACKUP_WASTE, .request = &request.base},
	    &ret->replies, &ret->pending);
}

static void add_waste(const struct held *h, const struct host_reply *reply, struct totals *sum)
{
	static const Hv__BackupWaste none = HV__BACKUP_WASTE__INIT;
	const Hv__BackupWaste *w = reply->body ? reply->body : &none;
	const char *problem = reply->body ? w->problem : reply->text;
	json_t *one = json_of(&w->base);

	json_object_set_new(one, "vm", json_text(h->name));
	json_object_set_new(one, "uuid", json_text(h->found->uuid));
	json_object_set_new(one, "problem", json_text(problem));
	json_array_append_new(sum->list, one);
	sum->bytes += w->bytes;
	sum->problems += *problem != '\0';
	if (!w->bytes && !w->expiring_points && !*problem)
		return;
	table_cell(&sum->table, BOLD, "%s", h->name);
	table_cell(&sum->table, PLAIN, "%s", HV_SIZE_TEXT(w->bytes));
	if (w->expiring_points)
		table_cell(&sum->table, RED, "%u", w->expiring_points);
	else
		table_cell(&sum->table, PLAIN, "%s", "");
	table_cell(&sum->table, RED, "%s", problem);
}

static enum hv_rc read_waste(struct cli *cli, const struct pruning *p, struct totals *sum)
{
	struct preview window[PREVIEWS] = {0};
	enum hv_rc rc = HV_OK;
	size_t asked = 0;

	for (size_t done = 0; done < asked || (rc == HV_OK && done < p->count); done++) {
		struct preview *next = &window[done % PREVIEWS];

		while (rc == HV_OK && asked < MIN(p->count, done + PREVIEWS)) {
			rc = ask_waste(cli, p, &p->chosen[asked], &window[asked % PREVIEWS]);
			asked++;
		}
		if (rc == HV_OK && cli->err.terminal && p->count > 1)
			out_printf(&cli->err, DIM, "reading repository %zu of %zu\r", done + 1,
				   p->count);
		if (rc == HV_OK) {
			cli_query_await(&next->pending, &next->replies);
			add_waste(&p->chosen[done], &next->replies.at[0], sum);
		}
		cli_query_end(&next->pending);
		host_replies_done(&next->replies);
	}
	if (cli->err.terminal && p->count > 1)
		out_printf(&cli->err, PLAIN, "%40s\r", "");
	return rc;
}

/* The commands are held. */
static enum hv_rc preview(struct cli *cli, const struct pruning *p)
{
	json_auto_t *list = json_array();
	struct totals sum = {.list = list};
	enum hv_rc rc, refusal = HV_OK;

	table_init(&sum.table, 0, "VM|>WOULD FREE|>POINTS THAT EXPIRE|PROBLEM");
	rc = read_waste(cli, p, &sum);
	if (rc == HV_OK && !cli->options.json && table_rows(&sum.table))
		table_print(&sum.table, &cli->out);
	if (rc == HV_OK)
		refusal = dry_run_try(cli, NULL, (struct plan_trial){.tells_obstacles = true});
	if (rc == HV_OK && cli->options.json) {
		json_show(cli, p->cluster.targets,
			  json_pack("{ss sI sO}", "target", p->target->name, "bytes",
				    (json_int_t)sum.bytes, "repositories", list),
			  false);
	} else if (rc == HV_OK) {
		out_printf(&cli->out, PLAIN, "A prune would free %s on %s. Nothing was changed.\n",
			   sum.bytes ? HV_SIZE_TEXT(sum.bytes) : "nothing", p->target->name);
	}
	table_done(&sum.table);
	if (rc != HV_OK)
		return rc;
	return sum.problems ? HV_FAILED : dry_run_ends(cli, refusal);
}

/* ---- pruning. The target's figures tell the result, also below level 19, where no operation has the list. */

struct outcome {
	uint64_t began_ms, bytes;
	uint32_t failures;
	char problem[HV_TEXT_MAX + 1];
};

static void add_batch(struct outcome *o, const Hv__BackupTargetInfo *t)
{
	o->bytes += t->pruned_bytes;
	o->failures += t->prune_failures;
	if (!*o->problem)
		snprintf(o->problem, sizeof(o->problem), "%s", t->prune_problem);
}

static enum hv_rc await_batch(struct cli *cli, const struct pruning *p, size_t unsent,
			      struct outcome *o)
{
	_cleanup_await_ struct await a = {.cli = cli,
					  .what = "the prune",
					  .hint = LOOK,
					  .began_ms = o->began_ms,
					  .pause_ms = AWAIT_SLOW_MS};
	Hv__BackupTargetsRequest targets = HV__BACKUP_TARGETS_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	const char *name = p->target->name;

	request.body_case = HV__CONTROL_REQUEST__BODY_BACKUP_TARGETS;
	request.backup_targets = &targets;
	while (cli_await(&a, &request)) {
		const struct lookup now = {.targets = a.answer};
		const Hv__BackupTargetInfo *t = lookup_target_named(&now, name);

		if (!t)
			return cli_fail(cli, HV_CANCELLED, LOOK, "target %s was removed", name);
		if (!t->pruning) {
			add_batch(o, t);
			return HV_OK;
		}
		await_step(&a, "backup target %s: %zu to prune", name, t->pruning + unsent);
	}
	return await_fail(&a, "the prune has not ended after %u s, and goes on%s",
			  cli->options.timeout_s, unsent ? " with a part of the repositories" : "");
}

static enum hv_rc send_batch(struct cli *cli, const struct pruning *p, size_t first, size_t count,
			     Hv__ControlResponse **ret)
{
	_cleanup_free_ char *subject = hv_xasprintf("backup target %s", p->target->name);
	_cleanup_message_ Hv__BackupUpkeep *body = MESSAGE_NEW(backup_upkeep);
	Hv__Command command = HV__COMMAND__INIT;

	body->verb = HV__BACKUP_WORK__VERB__PRUNE;
	message_set(&body->target, p->target->name);
	for (const struct held *h = p->chosen + first; h < p->chosen + first + count; h++) {
		Hv__BackupPruned *one = MESSAGE_NEW(backup_pruned);

		message_set(&one->name, h->name);
		message_set(&one->uuid, h->found->uuid);
		one->expire_before_s = expiry_of(p, h);
		MESSAGE_APPEND(body, each, one);
	}
	command.body_case = HV__COMMAND__BODY_BACKUP_UPKEEP;
	command.backup_upkeep = body;
	response_freep(ret);
	*ret = NULL;
	return cli_send(cli, &command, &(struct request_words){subject, "pruned", LOOK, NULL, NULL},
			ret);
}

static enum hv_rc prune_all(struct cli *cli, const struct pruning *p)
{
	_cleanup_response_ Hv__ControlResponse *accepted = NULL;
	const char *name = p->target->name;
	struct outcome o = {.began_ms = mono_ms()};
	enum hv_rc rc = HV_OK;

	for (size_t sent = 0; rc == HV_OK && sent < p->count;) {
		size_t count = MIN(p->count - sent, BATCH);

		rc = send_batch(cli, p, sent, count, &accepted);
		sent += count;
		if (rc == HV_OK && (sent < p->count ? !accepted->command->op : cli->options.wait))
			rc = await_batch(cli, p, p->count - sent, &o);
	}
	if (rc != HV_OK)
		return rc;
	if (o.failures)
		return cli_fail(
		    cli, HV_FAILED, "hvcluster events",
		    "%s were freed on %s, but %u of %zu repositories were not pruned. %s",
		    HV_SIZE_TEXT(o.bytes), name, o.failures, p->count, o.problem);
	if (cli->options.json)
		json_show(cli, accepted ? accepted : p->cluster.targets,
			  json_pack("{ss sI sI}", "target", name, "pruned", (json_int_t)p->count,
				    "freed_bytes", (json_int_t)o.bytes),
			  false);
	else if (!p->count)
		out_printf(&cli->out, PLAIN, "backup target %s: nothing to prune\n", name);
	else if (cli->options.wait)
		out_printf(&cli->out, PLAIN, "backup target %s: pruned, %s freed\n", name,
			   HV_SIZE_TEXT(o.bytes));
	else
		out_printf(&cli->out, PLAIN, "backup target %s: %zu will be pruned ('" LOOK "')\n",
			   name, p->count);
	return HV_OK;
}

static enum hv_rc prune_one(struct cli *cli, const struct pruning *p)
{
	_cleanup_free_ char *subject = hv_xasprintf("backups of vm %s", p->chosen->name);
	Hv__BackupUpkeep body = HV__BACKUP_UPKEEP__INIT;
	Hv__Command command = HV__COMMAND__INIT;

	body.verb = HV__BACKUP_WORK__VERB__PRUNE;
	body.target = p->target->name;
	body.name = (char *)p->chosen->name;
	body.uuid = p->chosen->found->uuid;
	body.expire_before_s = expiry_of(p, p->chosen);
	command.body_case = HV__COMMAND__BODY_BACKUP_UPKEEP;
	command.backup_upkeep = &body;
	return cli_command(
	    cli, &command,
	    &(struct request_words){subject, "pruned", "hvcluster backups usage", NULL, NULL});
}

static enum hv_rc hold_all(struct cli *cli, const struct pruning *p)
{
	_cleanup_response_ Hv__ControlResponse *none = NULL;
	enum hv_rc rc = HV_OK;

	dry_run_at_once();
	for (size_t held = 0; rc == HV_OK && held < p->count; held += BATCH)
		rc = dry_run_go_on(send_batch(cli, p, held, MIN(p->count - held, BATCH), &none));
	return rc;
}

enum hv_rc cmd_backups_prune(struct cli *cli)
{
	_cleanup_pruning_ struct pruning p = {0};
	enum hv_rc rc = cli->options.dry_run ? HV_OK : confirm_script(cli);

	if (rc == HV_OK)
		rc = choose(cli, &p);
	if (rc != HV_OK)
		return rc;
	tell_spared(cli, &p);
	/* Not every key may ask the bucket about that. */
	if (p.count && location_is_s3(p.target->location))
		cli_notice(cli, NOTICE_RETENTION,
			   "if the bucket has versioning, a prune frees room there only when "
			   "versions expire");
	if (!cli->options.dry_run)
		return cli->args[0] ? prune_one(cli, &p) : prune_all(cli, &p);
	rc = cli->args[0] ? dry_run_go_on(prune_one(cli, &p)) : hold_all(cli, &p);
	return rc == HV_OK ? preview(cli, &p) : rc;
}
