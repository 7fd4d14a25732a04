/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica add and move. The operation ends with the other site's answer, before the first copy. */
#include "base/clock.h"
#include "base/text.h"
#include "cli/backups/secrets.h"
#include "cli/format.h"
#include "cli/notice.h"
#include "cli/progress.h"
#include "cli/replica/replicas.h"
#include "cli/replica/settings.h"
#include "cli/steady.h"
#include "cli/usage.h"
#include "proto/message.h"

#include <jansson.h>
#include <unistd.h>

#define POLL_US 500000

struct first_copy {
	struct cli *cli;
	const struct request_words *words;
	struct progress progress;
	struct steady steady;
};

static void on_away(struct cli *cli, void *data)
{
	progress_clear(data);
	cli_notice(cli, NOTICE_WAITING, "clusterd does not answer; waiting for it to come back");
}

static enum hv_rc fail_copy(struct first_copy *f, enum hv_rc rc, const char *how, const char *why)
{
	progress_clear(&f->progress);
	return cli_fail(f->cli, rc, f->words->look, "%s: the first copy %s%s%s", f->words->subject,
			how, *why ? ": " : "", why);
}

static enum hv_rc ask_again(struct first_copy *f, Hv__ControlResponse **ret)
{
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	Hv__ReplicaListRequest query = HV__REPLICA_LIST_REQUEST__INIT;
	enum steady_result result;

	query.vm = (char *)f->cli->args[0];
	request.body_case = HV__CONTROL_REQUEST__BODY_REPLICA_LIST;
	request.replica_list = &query;
	result = steady_ask(&f->steady, f->cli, &request, 0, ret);
	if (result == STEADY_LATE)
		return fail_copy(f, HV_TIMEOUT, "is not whole yet, and goes on", "");
	if (result == STEADY_AWAY)
		return fail_copy(f, f->steady.rc, "cannot be followed any more", f->steady.why);
	if ((*ret)->body_case != HV__CONTROL_RESPONSE__BODY_REPLICA_LIST ||
	    (*ret)->replica_list->n_vms != 1)
		return fail_copy(f, HV_NOT_FOUND, "has ended", "the VM is no longer replicated");
	return HV_OK;
}

static void show_progress(struct first_copy *f, const Hv__ReplicaInfo *r)
{
	Hv__OpInfo op = HV__OP_INFO__INIT;

	op.permille = r->permille;
	progress_show(&f->progress, f->words->subject, &op, mono_ms());
}

/* A change of the cause is said once. Most causes end by themselves. */
static void tell_cause(struct first_copy *f, const Hv__ReplicaInfo *r, char **told)
{
	if (!*r->text || (*told && strcmp(*told, r->text) == 0))
		return;
	progress_clear(&f->progress);
	cli_notice(f->cli, NOTICE_WAITING, "%s", r->text);
	free(*told);
	*told = hv_xstrdup(r->text);
}

static enum hv_rc poll_until_whole(struct first_copy *f, Hv__ControlResponse **ret)
{
	_cleanup_free_ char *told = NULL;

	for (;; usleep(POLL_US)) {
		_cleanup_response_ Hv__ControlResponse *response = NULL;
		enum hv_rc rc = ask_again(f, &response);
		const Hv__ReplicaInfo *r;

		if (rc != HV_OK)
			return rc;
		r = response->replica_list->vms[0];
		if (*r->copy_host && f->cli->n_args > 1 &&
		    strcmp(r->copy_host, f->cli->args[1]) != 0)
			return fail_copy(f, HV_FAILED, "was given up on that host",
					 "'hvcluster events' says why");
		if (r->whole) {
			*ret = steal_ptr(response);
			return HV_OK;
		}
		if (replica_has_state(r, "refused") || replica_has_state(r, "ended") ||
		    replica_has_state(r, "paused"))
			return fail_copy(f, HV_FAILED, "has stopped",
					 *r->text ? r->text : r->state);
		if (f->steady.deadline_ms && mono_ms() >= f->steady.deadline_ms)
			return fail_copy(f, HV_TIMEOUT, "is not whole yet, and goes on", r->text);
		tell_cause(f, r, &told);
		show_progress(f, r);
	}
}

static enum hv_rc follow_first_copy(struct cli *cli, const struct request_words *words,
				    uint64_t began_ms, Hv__ControlResponse **ret)
{
	struct first_copy f = {.cli = cli, .words = words};
	char took[FORMAT_LEN];
	enum hv_rc rc;

	steady_begin(&f.steady, on_away, &f.progress);
	if (cli->options.timeout_s)
		f.steady.deadline_ms = began_ms + (uint64_t)cli->options.timeout_s * 1000;
	progress_begin(&f.progress, cli->options.json ? &cli->err : &cli->out, cli->options.json,
		       began_ms);
	rc = poll_until_whole(&f, ret);
	progress_end(&f.progress);
	steady_end(&f.steady);
	if (rc == HV_OK && !cli->options.json)
		out_printf(&cli->out, PLAIN, "%s: the first copy is whole, after %s\n",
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
	enum hv_rc rc = cli_send(cli, command, &words, &sent);
	json_t *object;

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
			out_printf(&cli->out, DIM, "  follow the first copy: %s\n", look);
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
				"the same command without it, then hvcluster replica list",
				"--wait is for one VM");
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
				"'replica add' needs VM SITE, or else --tag TAG SITE");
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
