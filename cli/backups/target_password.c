/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backups target password: a command opens the change, this host rewrites the key files, and a second
 * command ends it (resource/controller/backup/admin_password.c). A new password is shown before all that.
 */
#include "cli/backups/lookup.h"
#include "cli/backups/secrets.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"

#include <jansson.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>

#define LOOK "hvcluster backups target list"

struct change {
	struct lookup cluster;
	const Hv__BackupTargetInfo *target;
	struct target_secrets secrets;
	char *subject;
	struct host_replies rekeyed;
};

static void change_done(struct change *c)
{
	lookup_done(&c->cluster);
	target_secrets_done(&c->secrets);
	free(c->subject);
	host_replies_done(&c->rekeyed);
}

static enum hv_rc read_words(struct cli *cli, struct change *c)
{
	enum hv_rc rc;

	cli->options.target = cli->args[0];
	rc = lookup_target(cli, &c->cluster, &c->target);
	if (rc == HV_OK)
		rc = lookup_gate(cli, GATE_BACKUP_PASSWORD);
	if (rc != HV_OK)
		return rc;
	if (c->target->as_of_wall_ms)
		return cli_fail(cli, HV_REFUSED, LOOK ", then another target",
				"target %s is read-only, and has the password of its date",
				c->target->name);
	prctl(PR_SET_DUMPABLE, 0);
	rc = target_secrets_read(cli, &c->secrets);
	if (rc == HV_OK && c->secrets.unfit)
		return cli_fail(cli, HV_BAD_INPUT, "save the password as one line of UTF-8",
				UNFIT_FOR_RESTIC);
	if (rc == HV_OK && c->secrets.password && strlen(c->secrets.password) > HV_OPTION_MAX)
		return cli_fail(cli, HV_BAD_INPUT, "a shorter one",
				"a password has at most %u bytes", HV_OPTION_MAX);
	return rc;
}

static enum hv_rc ask_here(struct cli *cli, const struct change *c, enum query_number kind,
			   const char *hint, struct host_replies *ret)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	enum hv_rc rc;

	request.target = c->target->name;
	host_replies_done(ret);
	rc = cli_query_one(
	    cli, &(struct host_query){.kind = kind, .request = &request.base, .quiet = true}, ret);
	if (rc == HV_OK)
		return rc;
	return ret->count ? cli_fail(cli, rc, hint, "%s", ret->at[0].text)
			  : cli_query_report(cli, ret);
}

/* `tells`: the answer is printed. */
static enum hv_rc send_step(struct cli *cli, const struct change *c, Hv__BackupPassword *body,
			    bool tells)
{
	const struct request_words words = {c->subject, "changed", LOOK, NULL, NULL};
	_cleanup_response_ Hv__ControlResponse *response = NULL;
	Hv__Command command = HV__COMMAND__INIT;

	body->target = c->target->name;
	command.body_case = HV__COMMAND__BODY_BACKUP_PASSWORD;
	command.backup_password = body;
	return tells ? cli_command(cli, &command, &words)
		     : cli_send(cli, &command, &words, &response);
}

static enum hv_rc begin(struct cli *cli, struct change *c)
{
	Hv__BackupPassword body = HV__BACKUP_PASSWORD__INIT;
	bool is_new = !c->secrets.password;
	enum hv_rc rc = ask_here(
	    cli, c, HV_QUERY_BACKUP_TARGET,
	    "see that this host reaches the target; if another cluster has changed the password, "
	    "give it to 'hvcluster backups target add'",
	    &c->rekeyed);

	if (rc != HV_OK)
		return rc;
	if (is_new)
		c->secrets.password = target_password_new();
	if (is_new && !dry_run_is_on() &&
	    !target_password_show(cli, "The new password is shown only now:", c->secrets.password))
		return cli_fail(cli, HV_IO, SAME_COMMAND " again",
				"the new password could not be shown, so nothing was changed");
	hv_assert(getrandom(&body.change, sizeof(body.change), 0) == sizeof(body.change));
	body.change = body.change >> 12 | 1; /* fits into a number of JSON */
	body.password = c->secrets.password;
	rc = send_step(cli, c, &body, false);
	if (is_new && (rc == HV_BUSY || rc == HV_REFUSED || rc == HV_NOT_FOUND))
		cli_notice(cli, NOTICE_TARGET_NOTE, "the password that was shown is not in use");
	return rc;
}

static json_t *not_undone(const Hv__BackupRekeyed *done)
{
	json_t *list =
	    json_pack("[ssss]",
		      "The data keeps its master keys. Whoever has the former password "
		      "and a copy of a former key file can read all "
		      "backups there, also future ones. Only a new target ends that.",
		      "Stored configurations have the passwords of the other targets "
		      "and of the fence devices, and the keys of buckets. "
		      "If the former password was stolen, change those too.",
		      "Files of 'hvcluster config save', and older stored configurations, "
		      "have the former password. "
		      "After their restore, give the new one to 'backups target add'.",
		      "Other clusters that use this target need the new password, by "
		      "'backups target add --password-file'.");

	if (done->versioned)
		json_array_append_new(
		    list, json_string("The bucket keeps the former key files until their versions "
				      "expire. Keep the former password as long: "
				      "--as-of with a date before now needs it."));
	return list;
}

static void show_rest(struct cli *cli, const Hv__BackupRekeyed *done)
{
	const json_t *list = json_object_get(cli->json_extra, "not_undone");

	out_printf(&cli->out, PLAIN, "%u repositor%s the new password. What this does not undo:\n",
		   done->repositories, done->repositories == 1 ? "y has" : "ies have");
	for (size_t i = 0; i < json_array_size(list); i++) {
		out_printf(&cli->out, PLAIN, "\n");
		out_wrapped(&cli->out, 2, json_string_value(json_array_get(list, i)));
	}
}

static enum hv_rc finish(struct cli *cli, struct change *c, bool tells)
{
	_cleanup_free_ char *hint = hv_xasprintf(
	    "keep both passwords; " QUOTED_CMD(
		"hvcluster backups target password %s") " finishes the change, on any host",
	    c->target->name);
	Hv__BackupPassword body = HV__BACKUP_PASSWORD__INIT;
	enum hv_rc rc = dry_run_before_write();
	const Hv__BackupRekeyed *done;
	json_t *warnings;

	if (rc == HV_OK)
		rc = ask_here(cli, c, HV_QUERY_BACKUP_REKEY, hint, &c->rekeyed);
	if (rc != HV_OK)
		return rc;
	done = c->rekeyed.at[0].body;
	warnings = json_array();
	for (size_t i = 0; tells && i < done->n_warnings; i++) {
		_cleanup_free_ char *clean = format_clean(done->warnings[i], false);

		json_array_append_new(warnings, json_text(clean));
		cli_notice(cli, NOTICE_TARGET_WARNING, "%s", clean);
	}
	json_object_set_new(cli->json_extra, "warnings", warnings);
	json_object_set_new(cli->json_extra, "repositories", json_integer(done->repositories));
	json_object_set_new(cli->json_extra, "not_undone", not_undone(done));
	body.change = done->password_change;
	body.ends = true;
	rc = send_step(cli, c, &body, tells);
	if (rc == HV_OK && tells && !cli->options.json)
		show_rest(cli, done);
	return rc;
}

/* A given password gets a change of its own: that of an open change is not known here. */
static enum hv_rc change_password(struct cli *cli, struct change *c)
{
	enum hv_rc rc = HV_OK;

	if (c->target->password_changing && !c->secrets.password) {
		cli_notice(
		    cli, NOTICE_UNDERSTOOD,
		    "finishing the open change: the new password is the one with which it began");
		return finish(cli, c, true);
	}
	if (c->target->password_changing)
		rc = finish(cli, c, false);
	if (rc == HV_OK)
		rc = begin(cli, c);
	return rc == HV_OK ? finish(cli, c, true) : rc;
}

enum hv_rc cmd_backups_target_password(struct cli *cli)
{
	_cleanup_(change_done) struct change c = {
	    .subject = hv_xasprintf("password of backup target %s", cli->args[0])};
	json_auto_t *extra = json_pack("{ss}", "password", "");
	enum hv_rc rc = read_words(cli, &c);

	if (rc != HV_OK)
		return rc;
	cli->json_extra = extra;
	rc = change_password(cli, &c);
	cli->json_extra = NULL;
	return rc;
}
