/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica add and move. The operation ends with the other site's answer, before the first copy. */
#include "base/clock.h"
#include "base/text.h"
#include "cli/await.h"
#include "cli/backups/secrets.h"
#include "cli/inventory/newer.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/replica/replicas.h"
#include "cli/replica/settings.h"
#include "cli/storage/usage.h"
#include "proto/host_copy.h"
#include "proto/message.h"
#include "proto/phrases.h"

#include <jansson.h>

#define SETTLING_MS 10000

static enum hv_rc fail_copy(struct await *a, enum hv_rc rc, const char *how, const char *why)
{
	progress_clear(&a->progress);
	return cli_fail(a->cli, rc, a->hint, "%s %s: %s", a->what, how, why);
}

/* The obstacle to the first sync, or "". The note that no failover is possible yet is left out. */
static const char *hindrance(const Hv__ReplicaInfo *r)
{
	return codes_among(r->codes, CODE_NO_FAILOVER, r->text) ? "" : r->text;
}

/* A change of the cause is said once. Most causes end by themselves, above all at first. */
static void tell_cause(struct await *a, const Hv__ReplicaInfo *r, char **told)
{
	if (mono_ms() - a->began_ms < SETTLING_MS || !*hindrance(r) ||
	    (*told && strcmp(*told, r->text) == 0))
		return;
	progress_clear(&a->progress);
	cli_notice(a->cli, NOTICE_WAITING, "%s", r->text);
	free(*told);
	*told = hv_xstrdup(r->text);
}

static enum hv_rc await_whole(struct await *a, const char *subject)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__ReplicaListRequest query = HV__REPLICA_LIST_REQUEST__INIT;
	Hv__OpInfo op = HV__OP_INFO__INIT;
	_cleanup_free_ char *told = NULL;
	const char *why;

	query.vm = (char *)a->cli->args[0];
	request.body_case = HV__CONTROL_REQUEST__BODY_REPLICA_LIST;
	request.replica_list = &query;
	while (cli_await(a, &request)) {
		const Hv__ReplicaInfo *r;

		if (a->answer->body_case != HV__CONTROL_RESPONSE__BODY_REPLICA_LIST ||
		    a->answer->replica_list->n_vms != 1)
			return fail_copy(a, HV_NOT_FOUND, "has ended",
					 "the VM is no longer replicated");
		r = a->answer->replica_list->vms[0];
		if (*r->copy_host && a->cli->n_args > 1 &&
		    strcmp(r->copy_host, a->cli->args[1]) != 0)
			return fail_copy(a, HV_FAILED, "was given up on that host",
					 "'hvcluster events' says why");
		if (r->whole)
			return HV_OK;
		if (replica_has_state(r, "refused") || replica_has_state(r, "ended") ||
		    replica_has_state(r, "paused"))
			return fail_copy(a, HV_FAILED, "has stopped",
					 *r->text ? r->text : r->state);
		tell_cause(a, r, &told);
		op.permille = r->permille;
		await_progress(a, subject, &op);
	}
	why = a->answer ? hindrance(a->answer->replica_list->vms[0]) : "";
	return await_fail(a, "%s is not complete yet, and goes on%s%s", a->what, *why ? ": " : "",
			  why);
}

static enum hv_rc follow_first_copy(struct cli *cli, const struct request_words *words,
				    uint64_t began_ms, Hv__ControlResponse **ret)
{
	_cleanup_free_ char *what = hv_xasprintf("%s: the first sync", words->subject);
	_cleanup_await_ struct await a = {.cli = cli,
					  .what = what,
					  .hint = words->look,
					  .began_ms = began_ms,
					  .pause_ms = AWAIT_SLOW_MS,
					  .takes_refusals = true};
	enum hv_rc rc = await_whole(&a, words->subject);
	char took[FORMAT_LEN];

	progress_clear(&a.progress);
	if (rc == HV_OK)
		*ret = steal_ptr(a.answer);
	if (rc == HV_OK && !cli->options.json)
		out_printf(&cli->out, PLAIN, "%s: the first sync is complete, after %s\n",
			   words->subject, format_duration(took, mono_ms() - began_ms));
	return rc;
}

static enum hv_rc send_and_follow(struct cli *cli, Hv__Command *command, const char *begun)
{
	_cleanup_free_ char *subject = hv_xasprintf("replica %s", cli->args[0]);
	_cleanup_free_ char *done = hv_xasprintf("accepted by site %s", cli->args[1]);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster replica list %s", cli->args[0]);
	const struct request_words words = {subject, done, look, NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *sent = NULL, *ended = NULL, *whole = NULL;
	uint64_t began_ms = mono_ms();
	enum hv_rc rc = newer_guard_replica(cli, cli->args[0], cli->args[1]);
	json_t *object;

	if (rc == HV_OK)
		rc = cli_send(cli, command, &words, &sent);
	if (rc != HV_OK || !sent)
		return rc;
	if (*sent->command->warning)
		cli_notice(cli, NOTICE_COMMAND_WARNING, "%s: %s", subject, sent->command->warning);
	if (sent->command->op)
		rc = cli_wait_op(cli, sent->command->op, &words, &ended);
	if (rc == HV_OK && cli->options.wait)
		rc = follow_first_copy(cli, &words, began_ms, &whole);
	if (rc != HV_OK)
		return rc;
	if (!cli->options.json) {
		if (!whole && !ended)
			out_printf(&cli->out, PLAIN, "%s: %s\n", subject, begun);
		if (!whole)
			out_printf(&cli->out, DIM, "  follow the first sync: %s\n", look);
		return HV_OK;
	}
	object = json_of(&sent->command->base);
	json_object_set_new(object, "operation", ended ? json_of(&ended->op->base) : json_null());
	json_object_set_new(object, "replica",
			    whole ? json_of(&whole->replica_list->vms[0]->base) : json_null());
	json_show(cli, sent, object, false);
	return HV_OK;
}

/* For the other site's quota. A size that is not known counts as 0, and is checked by the first round. */
static uint64_t measure_disks(struct cli *cli, const Hv__ReplicaSettings *s)
{
	_cleanup_usage_ struct usage u = {0};
	uint64_t bytes = 0;

	usage_ask(cli, cli->args[0], NULL, &u);
	for (size_t i = 0; u.figures && i < u.figures->n_disks; i++) {
		const Hv__DiskUsage *d = u.figures->disks[i];

		if (!d->medium && d->size_bytes != FORMAT_NEVER &&
		    !texts_have(s->skipped_disks, s->n_skipped_disks, d->target))
			bytes += d->size_bytes;
	}
	return bytes;
}

static enum hv_rc add_vm(struct cli *cli)
{
	_cleanup_message_ Hv__ReplicaSettings *settings = MESSAGE_NEW(replica_settings);
	_cleanup_free_ char *link = target_writer_new();
	Hv__Command command = HV__COMMAND__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK)
		rc = cli_check_name(cli, "site", cli->args[1]);
	if (rc == HV_OK)
		rc = replica_read_settings(cli, settings);
	if (rc == HV_OK)
		add.disk_bytes = measure_disks(cli, settings);
	add.vm = (char *)cli->args[0];
	add.site = (char *)cli->args[1];
	add.link = link;
	add.settings = settings;
	command.body_case = HV__COMMAND__BODY_REPLICA_ADD;
	command.replica_add = &add;
	return rc == HV_OK ? send_and_follow(cli, &command, "added") : rc;
}

static enum hv_rc add_tag(struct cli *cli)
{
	_cleanup_message_ Hv__ReplicaSettings *settings = MESSAGE_NEW(replica_settings);
	_cleanup_free_ char *done = hv_xasprintf(
	    "its VMs are replicated to site %s; see 'hvcluster replica list'", cli->args[0]);
	Hv__Command command = HV__COMMAND__INIT;
	Hv__ReplicaAdd add = HV__REPLICA_ADD__INIT;
	enum hv_rc rc = cli_check_name(cli, "site", cli->args[0]);

	if (rc == HV_OK && cli->options.wait)
		return cli_fail(cli, HV_USAGE,
				SAME_COMMAND " without it, then " CMD("hvcluster replica list"),
				OPT("--wait") " is for one VM");
	if (rc == HV_OK)
		rc = replica_read_settings(cli, settings);
	add.site = (char *)cli->args[0];
	add.settings = settings;
	command.body_case = HV__COMMAND__BODY_REPLICA_ADD;
	command.replica_add = &add;
	return rc == HV_OK ? replica_send_tag(cli, &command, &add.tag, done) : rc;
}

enum hv_rc cmd_replica_add(struct cli *cli)
{
	if (cli->n_args != (cli->options.tags.count ? 1 : 2))
		return cli_fail(cli, HV_USAGE, "hvcluster help replica add",
				"'replica add' needs VM SITE, or else " OPT("--tag") " TAG SITE");
	return cli->options.tags.count ? add_tag(cli) : add_vm(cli);
}

enum hv_rc cmd_replica_move(struct cli *cli)
{
	Hv__Command command = HV__COMMAND__INIT;
	Hv__ReplicaSet set = HV__REPLICA_SET__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK)
		rc = cli_check_name(cli, "host", cli->args[1]);
	set.vm = (char *)cli->args[0];
	set.to_host = (char *)cli->args[1];
	command.body_case = HV__COMMAND__BODY_REPLICA_SET;
	command.replica_set = &set;
	return rc == HV_OK ? send_and_follow(cli, &command, "moving") : rc;
}
