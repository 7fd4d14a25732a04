/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/lun/change.h"

#include "base/clock.h"
#include "base/size.h"
#include "base/text.h"
#include "cli/await.h"
#include "cli/config_backup/backup.h"
#include "cli/dry_run.h"
#include "cli/lun/lun.h"
#include "cli/output/notice.h"
#include "cli/pause.h"
#include "proto/message.h"

#define SERVER_MS 60000 /* for a host to start its lun-server */
#define RETRY_MS 250
#define HOSTS_MS 90000

void lun_change_done(struct lun_change *c)
{
	snapshot_done(&c->now);
	message_freep(&c->stored);
	host_replies_done(&c->reply);
}

enum hv_rc lun_change_begin(struct lun_change *c, bool must_exist)
{
	_cleanup_message_ Hv__Command *command = NULL;
	struct cli *cli = c->cli;
	enum hv_rc rc = cli_check_name(cli, "storage", cli->args[0]);
	const struct storage *s;

	if (rc == HV_OK && cli->options.lun && strchr(cli->options.lun, ',') &&
	    !cli->options.no_format)
		return cli_fail(
		    cli, HV_USAGE,
		    CMD("hvcluster storage grow STORAGE --lun WWID") ", for each further one",
		    OPT("--lun") " takes one LUN");
	if (rc == HV_OK)
		rc = snapshot_fetch(cli, &c->now);
	if (rc != HV_OK)
		return rc;
	if (c->now.stale)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	s = cluster_storage_by_name(c->now.c, cli->args[0]);
	if (!s)
		return must_exist ? cli_fail_unlisted(cli) : HV_OK;
	if (!lun_is_kind(storage_kind_name(s->kind)))
		return cli_fail(cli, HV_REFUSED, "hvcluster storage list",
				"storage " SUBJECT " is at %s, and not on a shared LUN", s->name,
				s->place);
	command = backup_storage(s);
	c->stored = message_copy(&command->storage_add->base);
	return HV_OK;
}

void lun_change_step(const struct lun_change *c, const char *fmt, ...)
{
	_cleanup_free_ char *text = NULL;
	va_list ap;

	if (c->cli->options.json)
		return;
	va_start(ap, fmt);
	text = hv_xvasprintf(fmt, ap);
	va_end(ap);
	out_printf(&c->cli->out, PLAIN, "storage %s: %s\n", c->cli->args[0], text);
	fflush(c->cli->out.file);
}

static enum hv_rc send_command(struct cli *cli, Hv__Command *command, const char *done)
{
	_cleanup_free_ char *subject = hv_xasprintf("storage %s", cli->args[0]);
	const struct request_words words = {subject, done, "hvcluster storage list", NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *response = NULL;

	return done ? cli_command(cli, command, &words) : cli_send(cli, command, &words, &response);
}

enum hv_rc lun_change_commit(const struct lun_change *c, Hv__StorageAdd *add, const char *done)
{
	Hv__Command command = HV__COMMAND__INIT;

	command.body_case = HV__COMMAND__BODY_STORAGE_ADD;
	command.storage_add = add;
	return send_command(c->cli, &command, done);
}

enum hv_rc lun_change_try(const struct lun_change *c, Hv__StorageAdd *add,
			  const Hv__ControlResponse *surveyed)
{
	enum hv_rc rc = lun_change_commit(c, add, NULL);

	if (rc != HV_TRIED)
		return rc;
	rc = dry_run_try(c->cli, NULL, (struct plan_trial){.tells_obstacles = true});
	return dry_run_close(c->cli, surveyed, rc);
}

enum hv_rc lun_change_call(struct lun_change *c, const char *host, Hv__LunCall__Verb verb,
			   const char *wwid)
{
	Hv__LunChange request = HV__LUN_CHANGE__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_LUN_CHANGE, .request = &request.base, .node = host, .quiet = true};
	uint64_t deadline_ms = mono_ms() + SERVER_MS;
	const Hv__LunStorage *done;
	enum hv_rc rc;

	request.storage = (char *)c->cli->args[0];
	request.verb = verb;
	request.wwid = (char *)wwid;
	request.force = c->cli->options.force;
	request.from_copy = c->cli->options.from_copy;
	do {
		host_replies_done(&c->reply);
		rc = cli_query_one(c->cli, &query, &c->reply);
	} while ((rc == HV_NO_DAEMON || rc == HV_TRY_AGAIN) && pause_within(RETRY_MS, deadline_ms));
	done = c->reply.at[0].body;
	if (done && *done->warning)
		cli_notice(c->cli, NOTICE_OPERATION_WARNING, "%s", done->warning);
	return rc;
}

static bool is_untouched(const struct lun_change *c, const Hv__StorageAdd *add, const char *wwid)
{
	_cleanup_survey_ struct lun_survey s = {c->now.c, add, wwid, .quiet = true};
	enum hv_rc rc = c->reply.count ? c->reply.at[0].rc : HV_UNCERTAIN;

	if (rc == HV_TIMEOUT || rc == HV_UNCERTAIN || rc == HV_NODE_LOST || rc == HV_NO_QUORUM)
		return false;
	return lun_survey(c->cli, &s) == HV_OK && s.list->n_luns &&
	       (lun_is(s.list->luns[0], "free") || lun_is(s.list->luns[0], "used"));
}

enum hv_rc lun_change_undo(const struct lun_change *c, const Hv__StorageAdd *add, const char *wwid)
{
	Hv__StorageRemove body = HV__STORAGE_REMOVE__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	enum hv_rc rc = HV_OK;

	body.name = add->name;
	command.body_case = HV__COMMAND__BODY_STORAGE_REMOVE;
	command.storage_remove = &body;
	if (is_untouched(c, add, wwid)) {
		lun_change_step(c, "undoing the change");
		rc = c->stored ? lun_change_commit(c, c->stored, NULL)
			       : send_command(c->cli, &command, NULL);
	} else {
		cli_notice(c->cli, NOTICE_PARTLY_DONE,
			   "storage %s keeps LUN %s; repeat the command when the cause is removed",
			   add->name, wwid);
	}
	return rc == HV_OK ? cli_query_report(c->cli, &c->reply) : rc;
}

/* NULL: each host that is up and should have the storage has it. */
static const Hv__StorageHost *host_without(const Hv__StorageListResponse *list)
{
	for (size_t i = 0; list->n_storages && i < list->storages[0]->n_hosts; i++) {
		const Hv__StorageHost *h = list->storages[0]->hosts[i];

		if (!h->usable && strcmp(h->state, "offline") != 0 &&
		    strcmp(h->state, "excluded") != 0)
			return h;
	}
	return NULL;
}

enum hv_rc lun_change_await(const struct lun_change *c, const Hv__StorageAdd *add)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster storage show %s", add->name);
	_cleanup_await_ struct await a = {c->cli, "the storage", hint, .limit_ms = HOSTS_MS};
	_cleanup_survey_ struct lun_survey s = {c->now.c, add, add->source, .quiet = true};
	Hv__StorageListRequest query = HV__STORAGE_LIST_REQUEST__INIT;
	Hv__ControlRequest request = HV__CONTROL_REQUEST__INIT;
	char why[HV_TEXT_MAX] = "";

	/* Blank LUNs of one size look alike until one has a label. */
	lun_survey(c->cli, &s);
	for (size_t i = 0; i < s.list->n_luns; i++)
		if (lun_is(s.list->luns[i], "differs"))
			return cli_fail(c->cli, HV_FAILED, "correct the LUN's mapping on the array",
					"storage %s has LUN %s now, but %s", add->name,
					s.list->luns[i]->wwid, s.list->luns[i]->text);
	query.name = add->name;
	request.body_case = HV__CONTROL_REQUEST__BODY_STORAGE_LIST;
	request.storage_list = &query;
	while (cli_await(&a, &request)) {
		const Hv__StorageHost *h = host_without(a.answer->storage_list);

		if (!h)
			return HV_OK;
		snprintf(why, sizeof(why), "%s: %s", h->node, h->text);
		await_step(&a, "storage %s: waiting for the hosts", add->name);
	}
	return await_fail(&a, "storage %s is not usable on %s", add->name, why);
}

void lun_change_tell(const struct lun_change *c)
{
	const Hv__LunStorage *s = c->reply.at[0].body;

	lun_change_step(c, "ready, with %s free of %s", HV_SIZE_TEXT(s->free_bytes),
			HV_SIZE_TEXT(s->size_bytes));
}

enum hv_rc lun_change_finish(const struct lun_change *c, const Hv__StorageAdd *add)
{
	enum hv_rc rc = lun_change_await(c, add);

	if (rc == HV_OK && c->cli->options.json)
		json_show(c->cli, c->reply.response, json_of(c->reply.at[0].body), false);
	else if (rc == HV_OK)
		lun_change_tell(c);
	return rc;
}
