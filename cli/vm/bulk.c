/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/bulk.h"

#include "base/clock.h"
#include "base/plural.h"
#include "base/text.h"
#include "cli/backups/lookup.h"
#include "cli/output/capture.h"
#include "cli/output/effects.h"
#include "cli/parse/commands.h"
#include "cli/confirm.h"
#include "cli/dry_run.h"
#include "cli/output/notice.h"
#include "cli/parse/types.h"
#include "cli/vm/labels.h"
#include "cli/vm/order.h"
#include "proto/tags.h"

#include <jansson.h>
#include <string.h>

#define TASKS_THAT_START "clone,create,import,replace,restore" /* their VM, when they end */

/* After the VMs come no words, perhaps a host, or words that hold for each VM. */
enum words { ONLY_VMS, THEN_NODE, THEN_MORE };

struct item {
	const Hv__VmInfo *vm;
	int64_t rank;
	json_t *result; /* of the command's --json, with "name" */
	enum hv_rc rc;
};

struct bulk {
	struct cli *cli;
	const struct bulk_verb *many;
	enum words words;
	const char *more[CLI_EXEC_ARGS_MAX];
	size_t n_more;
	const char *node; /* to start on or to migrate to; NULL: the cluster chooses */
	Hv__ControlResponse *list;
	struct item *items;
	size_t count;
	json_t *skipped;
	enum hv_rc (*run)(struct cli *cli); /* for one VM */
	struct effects_batch batch;
};

static void bulk_done(struct bulk *b)
{
	for (size_t i = 0; i < b->count; i++)
		json_decref(b->items[i].result);
	free(b->items);
	json_decref(b->skipped);
	response_freep(&b->list);
}

static enum words words_of(const struct command *c)
{
	const struct type *second = form_type(strchr(c->words, ' '));

	return !second ? ONLY_VMS : second == form_type("HOST") ? THEN_NODE : THEN_MORE;
}

static bool sends(const struct cli *cli, Hv__Command__BodyCase command)
{
	return cli->command->sends.command == command;
}

static bool is_about_replica(const struct cli *cli)
{
	return sends(cli, HV__COMMAND__BODY_REPLICA_SET);
}

static bool selects(const struct cli *cli)
{
	return cli->options.given[OPT_EVERY_VM] || cli->options.tags.count;
}

static bool is_node(struct cli *cli, const char *name)
{
	Hv__StatusRequest query = HV__STATUS_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_STATUS, &query.base, &r) != HV_OK)
		return false;
	for (size_t i = 0; i < r->status->n_nodes; i++)
		if (strcmp(r->status->nodes[i]->name, name) == 0)
			return true;
	return false;
}

static bool is_vm(struct cli *cli, const char *name)
{
	Hv__VmShowRequest query = HV__VM_SHOW_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;

	query.name = (char *)name;
	return cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_VM_SHOW, &query.base, &r) ==
	       HV_OK;
}

bool bulk_is_wanted(struct cli *cli)
{
	enum words words = words_of(cli->command);

	if (!cli->command->many.done || cli->n_args > CLI_EXEC_ARGS_MAX)
		return false;
	if (selects(cli) || (cli->n_args && strchr(cli->args[0], ',')))
		return true;
	if (words == THEN_NODE && cli->n_args == 2)
		return sends(cli, HV__COMMAND__BODY_VM_START) && !is_node(cli, cli->args[1]) &&
		       is_vm(cli, cli->args[1]);
	return words != THEN_MORE && cli->n_args > 1 && cli->command->max_args > 1;
}

/* ---- choosing the VMs */

static struct item *find(const struct bulk *b, const char *name)
{
	for (size_t i = 0; i < b->count; i++)
		if (strcmp(b->items[i].vm->name, name) == 0)
			return &b->items[i];
	return NULL;
}

static bool is_listed(const void *b, const char *name)
{
	return find(b, name);
}

/* All names are looked up first, so that a misspelt one changes nothing. */
static enum hv_rc choose_named(struct bulk *b, const char *word)
{
	const Hv__VmListResponse *list = b->list->vm_list;
	_cleanup_free_ char *names = hv_xstrdup(word);

	for (char *rest = names, *name; (name = strsep(&rest, ","));) {
		size_t i = 0;

		while (i < list->n_vms && strcmp(list->vms[i]->name, name) != 0)
			i++;
		if (i == list->n_vms)
			return cli_fail(b->cli, HV_NOT_FOUND, "hvcluster vm list",
					"there is no VM " SUBJECT_CUT(80) "; nothing was changed",
					name);
		if (!find(b, name))
			b->items[b->count++].vm = list->vms[i];
	}
	return HV_OK;
}

static bool applies(const struct bulk *b, const Hv__VmInfo *vm)
{
	_cleanup_free_ char *word = hv_xasprintf(" %s ", vm->state);
	bool stopped = strcmp(vm->state, "stopped") == 0;

	if (is_about_replica(b->cli) && !*vm->replica_role)
		return false;
	/* A VM that is about to start, or about to stop, must get the opposite command. */
	if (sends(b->cli, HV__COMMAND__BODY_VM_STOP) && stopped)
		return strcmp(vm->intent, "started") == 0 ||
		       tags_have(TASKS_THAT_START, vm->task_kind);
	if (sends(b->cli, HV__COMMAND__BODY_VM_START) && strcmp(vm->state, "running") == 0)
		return strcmp(vm->intent, "stopped") == 0;
	if (sends(b->cli, HV__COMMAND__BODY_VM_MIGRATE) && b->node &&
	    strcmp(b->node, vm->node) == 0)
		return false;
	return (strstr(b->many->states, word) != NULL) != (*b->many->states == '!');
}

/* `tag remove --all TAG` is about the VMs that have TAG. A malformed tag is refused later. */
static bool lacks_the_tags(const struct bulk *b, const Hv__VmInfo *vm)
{
	_cleanup_free_ char *typed = labels_tags_of((char *const *)b->cli->args, b->cli->n_args);
	_cleanup_free_ char *own = labels_tags_of(vm->tags, vm->n_tags), *tags = tags_parse(typed);

	return b->cli->command->run == cmd_vm_untag && tags && *tags && !tags_have_any(own, tags);
}

/* An old list may lack VMs, and "nothing to do" must be true. */
static enum hv_rc list_current(struct cli *cli, Hv__ControlResponse **ret)
{
	enum hv_rc rc = vm_list_selected(cli, NULL, ret);

	if (rc == HV_OK && (*ret)->stale)
		return cli_fail(
		    cli, HV_NO_QUORUM, "hvcluster status",
		    "this host is not part of an active cluster now; nothing was changed");
	return rc;
}

static enum hv_rc fail_no_vm(struct cli *cli, const char *what)
{
	_cleanup_free_ char *tags =
	    names_joined((char *const *)cli->options.tags.items, cli->options.tags.count);

	return cli_fail(cli, HV_NOT_FOUND, "hvcluster tag list", "no %s has the tag%s %s", what,
			strchr(tags, ',') ? "s" : "", tags);
}

static enum hv_rc choose(struct bulk *b)
{
	struct cli *cli = b->cli;
	size_t named = selects(cli) ? 0 : b->words == THEN_MORE ? 1 : cli->n_args;
	enum hv_rc rc = list_current(cli, &b->list);
	const Hv__VmListResponse *list = rc == HV_OK ? b->list->vm_list : NULL;

	if (!list)
		return rc;
	if (cli->options.tags.count && !list->n_vms)
		return fail_no_vm(cli, "VM");
	if (b->node && !is_node(cli, b->node))
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster host list",
				"there is no host " SUBJECT_CUT(80) "; nothing was changed",
				b->node);
	b->items = hv_xcalloc(list->n_vms + 1, sizeof(*b->items));
	for (size_t i = 0; rc == HV_OK && i < named; i++)
		rc = choose_named(b, cli->args[i]);
	for (size_t i = 0; !named && i < list->n_vms; i++) {
		if (lacks_the_tags(b, list->vms[i]))
			continue;
		if (applies(b, list->vms[i]))
			b->items[b->count++].vm = list->vms[i];
		else
			json_array_append_new(
			    b->skipped, json_pack("{so so}", "name", json_text(list->vms[i]->name),
						  "state", json_text(list->vms[i]->state)));
	}
	return rc;
}

static int by_rank(const void *left, const void *right)
{
	const struct item *a = left, *b = right;

	return a->rank != b->rank ? (a->rank < b->rank ? -1 : 1) : strcmp(a->vm->name, b->vm->name);
}

/* A start fails at once while a VM that it needs is meant to be stopped. */
static void put_in_order(struct bulk *b)
{
	_cleanup_free_ struct ordered_vm *order = hv_xcalloc(b->count + 1, sizeof(*order));
	Hv__RuleListRequest query = HV__RULE_LIST_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	bool has_rules = cli_ask_list_quietly(b->cli, HV__CONTROL_REQUEST__BODY_RULE_LIST,
					      &query.base, &r) == HV_OK;

	for (size_t i = 0; i < b->count; i++)
		order[i] = (struct ordered_vm){b->items[i].vm->name, b->items[i].vm->priority, 0};
	order_rank(has_rules ? r->rule_list : NULL, order, b->count);
	for (size_t i = 0; i < b->count; i++)
		b->items[i].rank = b->many->order * order[i].rank;
	qsort(b->items, b->count, sizeof(*b->items), by_rank);
}

/* ---- running the command */

/* A command's function may have changed the words. */
static void give_words(const struct bulk *b, const struct item *item)
{
	struct cli *cli = b->cli;

	memset(cli->args, 0, sizeof(cli->args));
	cli->args[0] = item->vm->name;
	memcpy(cli->args + 1, b->more, b->n_more * sizeof(*b->more));
	cli->n_args = 1 + b->n_more;
}

/* The user is asked once for all VMs. A tag may select more than a script's author knew, so a script needs --yes. */
static enum hv_rc confirm_all(const struct bulk *b)
{
	struct cli *cli = b->cli;
	struct loss all = {0};
	enum hv_rc rc = HV_OK;

	if (!cli->command->loses || cli->options.yes)
		return HV_OK;
	for (size_t i = 0; rc == HV_OK && i < b->count; i++) {
		struct loss one = {0};

		give_words(b, &b->items[i]);
		rc = cli->command->loses(cli, &one);
		if (!one.text && b->many->asks)
			loss_add(&all, "VM %s is %s.", cli->args[0], b->many->done);
		for (char *rest = one.text; rest && *rest;)
			loss_add(&all, "%s", strsep(&rest, "\n"));
		if (one.word)
			all.word = "all of them";
		free(one.text);
	}
	if (rc == HV_OK)
		rc = confirm_or_refuse(cli, &all);
	cli->agreed |= dry_run_is_on(); /* a missing --yes is one obstacle for all */
	free(all.text);
	return rc;
}

/* The operation that is still to be waited for, or 0. */
static uint64_t op_of(const struct item *item)
{
	if (json_is_object(json_object_get(item->result, "operation")))
		return 0;
	return (uint64_t)json_integer_value(json_object_get(item->result, "op"));
}

/* The operation's text may say that a change waits for the VM's next start. */
static void show_done(const struct bulk *b, const struct item *item)
{
	const char *text =
	    json_string_value(json_object_get(json_object_get(item->result, "operation"), "text"));

	out_printf(&b->cli->out, PLAIN, "vm %s: %s%s%s%s\n", item->vm->name,
		   is_about_replica(b->cli) ? "replication " : "", b->many->done,
		   text && *text ? ": " : "", text ? text : "");
}

/* The failure was printed already. */
static void keep_as_obstacle(struct cli *cli, const struct item *item)
{
	const json_t *error = json_object_get(item->result, "error");
	const char *text = json_string_value(json_object_get(error, "text"));
	FILE *nowhere = fopen("/dev/null", "we");
	struct out err = cli->err;

	cli->err.file = nowhere ? nowhere : err.file;
	dry_run_obstacle(cli, item->rc, json_string_value(json_object_get(error, "hint")),
			 "vm %s: %s", item->vm->name, text ? text : hv_rc_text(item->rc));
	cli->err = err;
	if (nowhere)
		fclose(nowhere);
}

static void send_one(struct bulk *b, struct item *item, bool waits)
{
	struct cli *cli = b->cli;
	struct capture capture;

	give_words(b, item);
	cli->options.wait = cli->command->waits;
	item->result = json_pack("{so}", "name", json_text(item->vm->name));
	capture_begin(cli, &capture);
	item->rc = b->run(cli);
	capture_end(cli, &capture, item->result);
	if (dry_run_is_on() && dry_run_go_on(item->rc) != HV_OK)
		keep_as_obstacle(cli, item);
	if (item->rc != HV_OK || cli->options.json || dry_run_is_on())
		return;
	if (!op_of(item))
		show_done(b, item);
	else if (!waits)
		out_printf(&cli->out, PLAIN, "vm %s: will be %s (operation %llu)\n", item->vm->name,
			   b->many->done, (unsigned long long)op_of(item));
}

/* Spares a query of the archive for each of thousands of VMs that are as they should be. */
static bool is_over_and_forgotten(struct bulk *b, const struct item *item)
{
	Hv__OpRequest op = HV__OP_REQUEST__INIT;
	_cleanup_response_ Hv__ControlResponse *kept = NULL, *shown = NULL;

	op.id = op_of(item);
	b->cli->args[0] = item->vm->name;
	return b->count > HV_MAX_ENDED_OPS / 8 &&
	       (sends(b->cli, HV__COMMAND__BODY_VM_START) ||
		sends(b->cli, HV__COMMAND__BODY_VM_STOP)) &&
	       cli_ask_list_quietly(b->cli, HV__CONTROL_REQUEST__BODY_OP, &op.base, &kept) !=
		   HV_OK &&
	       cli_ask_vm(b->cli, false, false, &shown) == HV_OK &&
	       strcmp(shown->vm_show->vm->state, b->many->order > 0 ? "running" : "stopped") == 0;
}

static bool has_result(const struct bulk *b, enum hv_rc rc)
{
	for (size_t i = 0; i < b->count; i++)
		if (b->items[i].rc == rc)
			return true;
	return false;
}

static void wait_for_one(struct bulk *b, struct item *item)
{
	struct cli *cli = b->cli;
	_cleanup_free_ char *subject = hv_xasprintf("vm %s", item->vm->name);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster vm explain %s", item->vm->name);
	const struct request_words words = {subject, b->many->done, look, NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *ended = NULL;
	bool json = cli->options.json;
	struct capture capture;

	if (json)
		capture_begin(cli, &capture);
	if (!is_over_and_forgotten(b, item))
		item->rc = cli_wait_op(cli, op_of(item), &words, &ended);
	else if (!json)
		out_printf(&cli->out, PLAIN, "%s: %s\n", subject, b->many->done);
	if (json)
		capture_end(cli, &capture, item->result);
	if (ended)
		json_object_set_new(item->result, "operation", json_of(&ended->op->base));
}

/* After such a failure the requests for the other VMs would fail alike. */
static bool ends_all(const struct bulk *b, enum hv_rc rc)
{
	return rc == HV_USAGE || rc == HV_NOT_PERMITTED || rc == HV_NO_DAEMON ||
	       rc == HV_NO_QUORUM || b->batch.declined ||
	       (rc == HV_BAD_INPUT && form_has(b->cli->command->words, form_type("TAG")));
}

static void run_all(struct bulk *b)
{
	bool waits = b->cli->options.wait;

	b->cli->sent_ms = mono_ms();
	b->batch = (struct effects_batch){is_listed, b, .json = b->cli->options.json};
	effects_batch_set(&b->batch);
	dry_run_at_once();
	for (size_t i = 0; i < b->count; i++) {
		if (i && ends_all(b, b->items[i - 1].rc)) {
			b->items[i].rc = b->items[i - 1].rc;
			b->items[i].result =
			    json_pack("{so sO*}", "name", json_text(b->items[i].vm->name), "error",
				      json_object_get(b->items[i - 1].result, "error"));
		} else {
			send_one(b, &b->items[i], waits);
		}
	}
	effects_batch_set(NULL);
	for (size_t i = 0; waits && i < b->count; i++)
		if (b->items[i].rc == HV_OK && op_of(&b->items[i]))
			wait_for_one(b, &b->items[i]);
}

static void show_skipped(const struct bulk *b)
{
	size_t count = json_array_size(b->skipped);

	if (b->cli->options.json)
		return;
	if (!count && !b->count)
		out_printf(&b->cli->out, DIM, "Nothing to do: the command applies to no VM\n");
	else if (count)
		out_printf(&b->cli->out, DIM,
			   "%s%zu VM%s skipped: the command does not apply in %s state\n",
			   b->count ? "" : "Nothing to do; ", count, plural(count),
			   count == 1 ? "its" : "their");
}

static enum hv_rc report(struct bulk *b)
{
	_cleanup_free_ char **failed = hv_xcalloc(b->count + 1, sizeof(char *));
	size_t n_failed = 0;
	_cleanup_free_ char *names = NULL;
	json_auto_t *vms = json_array();
	struct cli *cli = b->cli;
	enum hv_rc rc = HV_OK;

	show_skipped(b);
	if (dry_run_is_on())
		return HV_OK;
	for (size_t i = 0; i < b->count; i++) {
		json_array_append(vms, b->items[i].result);
		if (b->items[i].rc != HV_OK)
			failed[n_failed++] = b->items[i].vm->name;
		rc = rc == HV_OK ? b->items[i].rc : rc;
	}
	names = names_joined(failed, n_failed);
	if (cli->options.json)
		json_show(cli, b->list,
			  json_pack("{sO sO sI}", "vms", vms, "skipped", b->skipped, "failed",
				    (json_int_t)n_failed),
			  false);
	fflush(cli->out.file);
	/* A backup also fails if its point is good and older ones are damaged. */
	if (n_failed && sends(cli, HV__COMMAND__BODY_VM_BACKUP) && has_result(b, HV_CORRUPT))
		out_printf(&cli->err, RED,
			   "hvcluster: the backups of %zu of %zu VM%s need attention: %s\n",
			   n_failed, b->count, plural(b->count), names);
	else if (n_failed)
		out_printf(&cli->err, RED, "hvcluster: %zu of %zu VM%s not %s: %s\n", n_failed,
			   b->count, plural(b->count), b->many->done, names);
	return rc;
}

static const char *usage_fault(const struct cli *cli, enum words words)
{
	if (cli->options.given[OPT_EVERY_VM] && cli->options.tags.count)
		return OPT("--all") " means every VM, so it does not go with " OPT("--tag");
	if (words == THEN_MORE && cli->n_args + selects(cli) < cli->command->min_args)
		return form_has(cli->command->words, form_type("TAG")) ? "the tags are missing"
								       : "a word is missing";
	if (words == THEN_MORE && selects(cli) && cli->command->keys && !strchr(cli->args[0], '='))
		return "VMs are either named, or selected with " OPT("--all") " or " OPT("--tag");
	if (words == THEN_MORE)
		return cli->n_args + selects(cli) > cli->command->max_args
			   ? "there are too many words"
			   : NULL;
	return selects(cli) && cli->n_args
		   ? "VMs are either named, or selected with " OPT("--all") " or " OPT("--tag")
		   : NULL;
}

/* The node is given with --on or --to, or is the last word, as for one VM. */
static enum hv_rc take_node(struct bulk *b)
{
	struct cli *cli = b->cli;
	const char **option =
	    options_have(cli->command->options, OPT_ON) ? &cli->options.on : &cli->options.to;
	size_t at = cli->n_args;
	enum hv_rc rc;

	if (b->words != THEN_NODE)
		return HV_OK;
	if (cli->n_args > (selects(cli) ? 0 : 1) && is_node(cli, cli->args[at - 1]))
		at--;
	rc = cli_node(cli, at, *option, &b->node);
	*option = b->node;
	cli->n_args = at;
	return rc;
}

enum hv_rc bulk_run(struct cli *cli)
{
	_cleanup_(bulk_done) struct bulk b = {cli, &cli->command->many, words_of(cli->command),
					      .skipped = json_array(), .run = cli->command->run};
	_cleanup_free_ char *title = command_title(cli->command),
			    *hint = hv_xasprintf("hvcluster help %s", title);
	enum hv_rc rc = take_node(&b);
	const char *fault = usage_fault(cli, b.words);

	if (rc == HV_OK)
		rc = fault ? cli_fail(cli, HV_USAGE, hint, AS_WORDED, fault) : choose(&b);
	if (rc != HV_OK || !b.items)
		return rc;
	/* A plan is for one VM. Several get the trial. */
	cli->options.given[OPT_TRIAL] = cli->options.dry_run;
	cli->options.dry_run = false;
	if (b.many->order)
		put_in_order(&b);
	for (size_t i = selects(cli) ? 0 : 1; b.words == THEN_MORE && i < cli->n_args; i++)
		b.more[b.n_more++] = cli->args[i];
	rc = confirm_all(&b);
	if (rc != HV_OK)
		return rc;
	run_all(&b);
	return report(&b);
}

enum hv_rc bulk_run_each(struct cli *cli, char *const *vms, size_t count, const char *done,
			 enum hv_rc (*run)(struct cli *cli))
{
	const struct bulk_verb verb = {.done = done};
	_cleanup_(bulk_done) struct bulk b = {cli, &verb, .skipped = json_array(), .run = run};
	enum hv_rc rc = list_current(cli, &b.list);

	b.items = hv_xcalloc(count + 1, sizeof(*b.items));
	for (size_t i = 0; rc == HV_OK && i < count; i++)
		rc = choose_named(&b, vms[i]);
	if (rc != HV_OK)
		return rc;
	run_all(&b);
	return report(&b);
}

enum hv_rc bulk_run_switch(struct cli *cli)
{
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	enum hv_rc rc;

	if (cli->n_args || cli->options.site)
		return cli_fail(
		    cli, HV_USAGE, "one of them",
		    "VMs are named, or selected with " OPT("--site") " or with " OPT("--tag"));
	rc = list_current(cli, &r);
	for (size_t i = 0; rc == HV_OK && i < r->vm_list->n_vms; i++) {
		const Hv__VmInfo *vm = r->vm_list->vms[i];

		if (!*vm->replica_role)
			cli_notice(cli, NOTICE_VM_LEFT_OUT,
				   "VM %s is left out: it is not replicated", vm->name);
		else if (cli->n_args == CLI_EXEC_ARGS_MAX)
			rc = cli_fail(cli, HV_LIMIT,
				      OPT("--site SITE") ", or one more " OPT("--tag"),
				      OPT("--tag") " selects more than %u VMs", CLI_EXEC_ARGS_MAX);
		else
			cli->args[cli->n_args++] = vm->name;
	}
	if (rc == HV_OK)
		rc = cli->n_args ? confirm_loss(cli) : fail_no_vm(cli, "replicated VM");
	return rc == HV_OK ? cli->command->run(cli) : rc;
}
