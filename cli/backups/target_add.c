/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backups target add: all hosts look at the location, this host makes or opens the target, all hosts
 * open it, and then the cluster takes it. A password that is made here is shown as soon as a target
 * may have it.
 */
#include "cli/backups/target_add.h"

#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "cli/backups/location.h"
#include "cli/backups/lookup.h"
#include "cli/backups/safety.h"
#include "cli/backups/secrets.h"
#include "cli/backups/usage.h"
#include "cli/dry_run.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/storage/storages.h"
#include "cli/stored.h"
#include "proto/message.h"
#include "proto/storage_kind.h"
#include "resource/state/level.h"
#include "cli/output/document.h"
#include "cli/parse/values.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>

#define LOOK "hvcluster backups target list"
#define CHECK_FOLDER "check that the folder above it exists, is mounted and is writable"
#define NOT_FOR_RESTIC                                                                             \
	"restic reads another password from such a file: give it the password in "                 \
	"RESTIC_PASSWORD, with any no-break spaces around it"

struct adding {
	struct lookup cluster;
	Hv__ControlResponse *status;
	const Hv__BackupTargetInfo *former; /* of that name, which is changed; or NULL */
	char *location, *writer;
	struct target_secrets secrets;
	bool password_is_new;
	Hv__BackupTarget target; /* borrows its texts */
	Hv__BackupTargetAdd body;
};

static void adding_done(struct adding *a)
{
	lookup_done(&a->cluster);
	response_freep(&a->status);
	free(a->location);
	free(a->writer);
	target_secrets_done(&a->secrets);
}

/* ---- the settings */

/* Nothing is made in the location if the cluster would refuse the target afterwards. */
static enum hv_rc ask_cluster(struct cli *cli, struct adding *a)
{
	enum hv_rc rc = cli_ask_typed(cli, HV__CONTROL_REQUEST__BODY_STATUS, &a->status);

	if (rc != HV_OK)
		return rc;
	if (!a->status->status->active)
		return cli_fail(cli, HV_NO_QUORUM, "hvcluster status", "%s",
				hv_rc_text(HV_NO_QUORUM));
	if (a->status->status->feature < gate_level(GATE_BACKUP))
		return cli_fail(cli, HV_REFUSED, "hvcluster upgrade",
				"backups need level %u, and the cluster has level %u: finish its "
				"upgrade first",
				gate_level(GATE_BACKUP), a->status->status->feature);
	return lookup_targets(cli, &a->cluster);
}

static bool stays(const struct adding *a)
{
	return a->former && strcmp(a->former->location, a->location) == 0;
}

/* A view keeps its date unless another is given. */
static enum hv_rc read_date(struct cli *cli, struct adding *a)
{
	const char *text = cli->options.as_of;
	uint64_t date_ms = a->former ? a->former->as_of_wall_ms : 0;
	char date[FORMAT_LEN];

	if (text && (!format_parse_past(text, &date_ms) || date_ms < 1000))
		return cli_fail(cli, HV_BAD_INPUT,
				OPT("--as-of") " 2026-11-05T14:30" COMMA_OR OPT("--as-of") " 2h",
				OPT("--as-of") ": " SUBJECT_CUT(
				    80) " is neither a date nor a time such as 30m, 2h or 7d",
				text);
	a->target.as_of_s = date_ms / 1000;
	if (!text)
		return HV_OK;
	if (a->target.as_of_s > format_now_ms() / 1000)
		return cli_fail(cli, HV_BAD_INPUT,
				"a date in this host's time zone, before the damage",
				OPT("--as-of") ": %s is in the future", format_date(date, date_ms));
	if (!location_is_s3(a->location))
		return cli_fail(cli, HV_BAD_INPUT,
				"a snapshot of the file server, added as a folder of its own",
				OPT("--as-of") " needs a bucket with versioning, and %s is a "
					       "folder, which keeps no former versions",
				a->location);
	if (a->former && !a->former->as_of_wall_ms)
		return cli_fail(cli, HV_EXISTS, "another name, with the same location",
				"target %s is written to, and cannot become read-only",
				a->former->name);
	if (!a->former && !cli->options.password_file)
		return cli_fail(
		    cli, HV_USAGE, OPT("--password-file FILE") " ('-' asks for it)",
		    OPT("--as-of") " needs the password that the backups had at that date");
	return lookup_gate(cli, GATE_BACKUP_VERSIONS);
}

/* The target that is written at this location, unless it is the one that is changed. */
static const Hv__BackupTargetInfo *other_there(const struct adding *a)
{
	const Hv__BackupTargetsResponse *list = a->cluster.targets->backup_targets;

	for (size_t i = 0; i < list->n_targets; i++)
		if (list->targets[i] != a->former && !list->targets[i]->as_of_wall_ms &&
		    strcmp(list->targets[i]->location, a->location) == 0)
			return list->targets[i];
	return NULL;
}

static enum hv_rc check_others(struct cli *cli, struct adding *a)
{
	enum hv_rc rc;

	a->former = lookup_target_named(&a->cluster, cli->args[0]);
	rc = read_date(cli, a);
	if (rc != HV_OK)
		return rc;
	if (other_there(a) && !a->target.as_of_s)
		return cli_fail(cli, HV_EXISTS, LOOK, "%s is target %s already", a->location,
				other_there(a)->name);
	if (a->former && a->former->password_changing && cli->options.password_file)
		return cli_fail(cli, HV_BUSY,
				CMD("hvcluster backups target password TARGET") ", to finish it",
				"the password of target %s is being changed", a->former->name);
	if (a->former && !stays(a) && !(cli->options.password_file && cli->options.force))
		return cli_fail(
		    cli, HV_EXISTS,
		    "another name" OR_COMMA
		    "if the backups were moved there, " OPT("--password-file FILE") " " OPT(
			"--force") ", which forgets the former location and password",
		    "there is a target %s already, at %s", a->former->name, a->former->location);
	return HV_OK;
}

/* The caller frees. */
static char *warning_of(struct cli *cli, const struct adding *a)
{
	const Hv__BackupTargetsResponse *list = a->cluster.targets->backup_targets;
	_cleanup_free_ char *storage = location_warning(cli, a->location);

	for (size_t i = 0; i < list->n_targets; i++) {
		const Hv__BackupTargetInfo *other = list->targets[i];
		bool inside = storage_lies_in(a->location, other->location);

		if (other != a->former && !other->as_of_wall_ms && !a->target.as_of_s &&
		    (inside || storage_lies_in(other->location, a->location)))
			return hv_xasprintf(
			    "target %s lies in target %s, so a copy between them is lost with its "
			    "original%s%s",
			    inside ? cli->args[0] : other->name,
			    inside ? other->name : cli->args[0], *storage ? "; " : "", storage);
	}
	return steal_ptr(storage);
}

static char *given_or(const char *given, const char *former)
{
	return (char *)(given ? given : former);
}

/* A target that is changed keeps what is not given. */
static enum hv_rc read_settings(struct cli *cli, struct adding *a)
{
	static const Hv__BackupTargetInfo none = HV__BACKUP_TARGET_INFO__INIT;
	const Hv__BackupTargetInfo *former = a->former ? a->former : &none;
	const struct options *o = &cli->options;
	bool s3 = location_is_s3(a->location);
	Hv__BackupTarget *t = &a->target;

	t->name = (char *)cli->args[0];
	t->location = a->location;
	t->cluster = a->status->status->cluster;
	/* In a view of the cluster's own target, the points stay its own. */
	t->writer = a->writer = a->former	 ? hv_xstrdup(former->writer)
				: other_there(a) ? hv_xstrdup(other_there(a)->writer)
						 : target_writer_new();
	t->region = given_or(o->region, s3 ? former->region : "");
	t->key_id = given_or(o->key_id, s3 ? former->key_id : "");
	t->bytes_per_s = o->bandwidth ? value_bytes(o->bandwidth) : former->bytes_per_s;
	if (!s3 && (o->region || o->key_id || o->secret_key_file))
		return cli_fail(cli, HV_USAGE, "s3:https://HOST/BUCKET as the location",
				OPT("--region") ", " OPT("--key-id") " and " OPT(
				    "--secret-key-file") " are for S3, and %s is a folder",
				a->location);
	if (s3 && (!*t->key_id ||
		   (!o->secret_key_file && (!stays(a) || strcmp(t->key_id, former->key_id) != 0))))
		return cli_fail(cli, HV_USAGE, OPT("--key-id ID") " " OPT("--secret-key-file FILE"),
				"S3 needs an access key: its id and its secret");
	return HV_OK;
}

static enum hv_rc read_secrets(struct cli *cli, struct adding *a)
{
	enum hv_rc rc;

	prctl(PR_SET_DUMPABLE, 0);
	rc = target_secrets_read(cli, &a->secrets);
	a->password_is_new = !cli->options.password_file && !a->former;
	if (a->password_is_new)
		a->secrets.password = target_password_new();
	a->target.password = given_or(a->secrets.password, "");
	a->target.secret_key = given_or(a->secrets.secret_key, "");
	return rc;
}

/* ---- this host */

/* An interrupt must not come between the use of a new password and its output. */
static void hold_signals(int how)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGQUIT);
	sigaddset(&set, SIGTERM);
	sigprocmask(how, &set, NULL);
}

static enum hv_rc show_password(struct cli *cli, const struct adding *a, bool certain)
{
	const char *heading =
	    certain
		? "The password of the backups is shown only now:"
		: "The target may have been made before the failure. Then this is its password:";

	if (!target_password_show(cli, heading, a->target.password))
		return cli_fail(cli, HV_IO, "delete the new, empty target, and add it again",
				"the password could not be shown, so %s was not added",
				a->location);
	if (!cli->options.json)
		hold_signals(SIG_UNBLOCK);
	return HV_OK;
}

static enum hv_rc ask_here(struct cli *cli, struct adding *a, bool create, struct host_replies *ret)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;

	request.new_target = &a->target;
	request.create = create;
	return cli_query_one(cli,
			     &(struct host_query){.kind = HV_QUERY_BACKUP_TARGET,
						  .request = &request.base,
						  .quiet = true},
			     ret);
}

static enum hv_rc ask_with_either_password(struct cli *cli, struct adding *a, bool create,
					   struct host_replies *ret)
{
	enum hv_rc rc = ask_here(cli, a, create, ret);

	if (rc != HV_NOT_PERMITTED || !a->secrets.untrimmed)
		return rc;
	host_replies_done(ret);
	a->target.password = a->secrets.untrimmed;
	return ask_here(cli, a, false, ret);
}

/* `r` is the answer to the request to create. A host that was late may still be at work. */
static bool may_have_password(struct cli *cli, struct adding *a, const struct host_replies *r)
{
	_cleanup_replies_ struct host_replies again = {0};
	enum hv_rc rc = r->at[0].rc;

	if (!r->count)
		return r->result == CLIENT_LOST || r->result == CLIENT_SILENT ||
		       r->result == CLIENT_GARBLED;
	if (rc == HV_OK || rc == HV_TIMEOUT || rc == HV_UNCERTAIN)
		return true;
	if (rc == HV_NOT_PERMITTED || rc == HV_NOT_FOUND || rc == HV_BAD_INPUT)
		return false;
	return ask_here(cli, a, false, &again) != HV_NOT_FOUND;
}

static enum hv_rc fail_here(struct cli *cli, const struct adding *a, const struct host_replies *r)
{
	const struct host_reply *here = &r->at[0];

	if (r->count && here->rc == HV_NOT_PERMITTED && a->password_is_new)
		return cli_fail(cli, here->rc,
				SAME_WITH("--password-file FILE") " ('-' asks for it)" OR_ELSE
								  "another location",
				"%s is a backup target already, and needs its password",
				a->location);
	if (r->count && here->rc == HV_NOT_FOUND && a->secrets.unfit && !a->former &&
	    !a->target.as_of_s)
		return cli_fail(cli, HV_BAD_INPUT, "save the password as one line of UTF-8",
				UNFIT_FOR_RESTIC);
	if (!r->count || *here->envelope->hint)
		return cli_query_report(cli, r);
	if (a->target.as_of_s && (here->rc == HV_NOT_FOUND || here->rc == HV_BAD_INPUT))
		return cli_fail(cli, here->rc, "another date, or another target that has a copy",
				"%s", here->text);
	return cli_fail(cli, here->rc,
			here->rc == HV_NOT_PERMITTED
			    ? (a->target.as_of_s ? "the password that the target had at that date"
						 : "the target's present password")
			: location_is_s3(a->location)
			    ? "check the server, the bucket, the region and the key"
			    : CHECK_FOLDER,
			"%s", here->text);
}

static enum hv_rc open_here(struct cli *cli, struct adding *a)
{
	_cleanup_replies_ struct host_replies here = {0};
	enum hv_rc rc, shown = HV_OK;

	if (a->password_is_new)
		hold_signals(SIG_BLOCK);
	/* A known target that seems empty is probably not mounted, so it is not made again. */
	rc = ask_with_either_password(cli, a, !a->former && !a->secrets.unfit, &here);
	if (rc == HV_OK && (a->secrets.unfit || a->target.password == a->secrets.untrimmed)) {
		json_object_set_new(cli->json_extra, "password_warning",
				    json_string(NOT_FOR_RESTIC));
		cli_notice(cli, NOTICE_TARGET_WARNING, NOT_FOR_RESTIC);
	}
	if (a->password_is_new && may_have_password(cli, a, &here))
		shown = show_password(cli, a, rc == HV_OK);
	if (rc != HV_OK)
		return fail_here(cli, a, &here);
	if (cli->options.json)
		json_object_set_new(
		    cli->json_extra, "created",
		    json_boolean(((Hv__BackupTargetState *)here.at[0].body)->created));
	if (!a->former && !a->target.as_of_s &&
	    !((Hv__BackupTargetState *)here.at[0].body)->created)
		cli_notice(
		    cli, NOTICE_TARGET_NOTE,
		    "%s is a target already; " QUOTED_CMD(
			"hvcluster backups list") " shows what it has. To recover a lost cluster, "
						  "begin with " QUOTED_CMD("hvcluster recover %s"),
		    a->location, a->target.name);
	return shown;
}

/* In place of open_here(). *ret_is_new: the real command would make the target. */
static enum hv_rc look_here(struct cli *cli, struct adding *a, bool *ret_is_new)
{
	_cleanup_replies_ struct host_replies here = {0};
	_cleanup_free_ char *parent = path_parent(a->location);
	enum hv_rc rc = ask_with_either_password(cli, a, false, &here);

	*ret_is_new = here.count && rc == HV_NOT_FOUND && !a->former && !a->secrets.unfit &&
		      !a->target.as_of_s;
	if (!*ret_is_new)
		return rc == HV_OK ? rc : fail_here(cli, a, &here);
	if (!location_is_s3(a->location) && access(parent, F_OK) != 0 && errno == ENOENT)
		return cli_fail(cli, HV_IO, CHECK_FOLDER, "cannot create %s: %s", a->location,
				strerror(ENOENT));
	cli_notice(cli, NOTICE_NOT_CHECKED,
		   "%s would become a new target; only then can it be checked that every host can "
		   "write there",
		   a->location);
	return HV_OK;
}

/* ---- all hosts */

static bool is_online(const struct adding *a, const char *node)
{
	const Hv__StatusResponse *s = a->status->status;

	for (size_t i = 0; i < s->n_nodes; i++)
		if (strcmp(s->nodes[i]->name, node) == 0)
			return strcmp(s->nodes[i]->state, "online") == 0;
	return false;
}

/* *ret_failures is "", or names each host that cannot use the target. The caller frees. */
static enum hv_rc ask_hosts(struct cli *cli, struct adding *a, char **ret_failures)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_TARGET, .request = &request.base, .all = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	enum hv_rc rc;

	request.new_target = &a->target; /* clusterd fills in the secrets that were not given */
	rc = cli_query(cli, &query, &hosts);
	*ret_failures = hv_xstrdup("");
	for (size_t i = 0; rc == HV_OK && i < hosts.count; i++) {
		const struct host_reply *r = &hosts.at[i];
		_cleanup_free_ char *text = format_clean(r->text, false), *before = NULL;

		if (r->rc == HV_OK)
			continue;
		if (!is_online(a, r->node)) {
			cli_notice(cli, NOTICE_NOT_CHECKED, "%s was not checked: %s", r->node,
				   text);
			continue;
		}
		before = *ret_failures;
		*ret_failures = hv_xasprintf("%s\n  %s: %s", before, r->node, text);
	}
	return rc;
}

static enum hv_rc refuse_hosts(struct cli *cli, const struct adding *a, const char *failures,
			       bool has_new_password)
{
	_cleanup_free_ char *hint = hv_xasprintf(
	    "give each host the same %s" COMMA_OR ADD_OPT(
		"--force") " to go on without those hosts%s",
	    location_is_s3(a->location) ? "bucket and a valid key" : "folder",
	    has_new_password ? "; the next try needs the new password, by " OPT("--password-file")
			     : "");

	return cli_fail(cli, HV_REFUSED, hint,
			"target %s was not %s, because not every host can use it:%s",
			a->target.name, a->former ? "changed" : "added", failures);
}

/* Each host may have a folder of this name, so only a new file shows whether it is shared. */
static void find_hosts_without_folder(struct cli *cli, const struct adding *a, struct buffer *found)
{
	_cleanup_free_ char *folder =
	    access(a->location, F_OK) == 0 ? hv_xstrdup(a->location) : path_parent(a->location);
	_cleanup_free_ char *probe =
	    hv_xasprintf("%s/.hvcluster-probe-%" PRIu64, folder, mono_us());
	_cleanup_replies_ struct host_replies hosts = {0};

	if (dry_run_before_write() != HV_OK ||
	    !file_replace(probe, "", 0, &(struct file_options){.flags = FILE_NEW}))
		return;
	cli_file_ask(cli, probe, &hosts);
	unlink(probe);
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++)
		if (cli_file_is_missing(h->body) && is_online(a, h->node))
			buffer_printf(found, "\n  %s: it does not see this host's files in %s",
				      h->node, folder);
}

/* A host that reaches an empty bucket answers HV_NOT_FOUND. If none does, open_here() says why. */
static void find_hosts_without_bucket(struct cli *cli, struct adding *a, struct buffer *found)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_TARGET, .request = &request.base, .all = true, .quiet = true};
	_cleanup_replies_ struct host_replies hosts = {0};
	bool reached = false;

	request.new_target = &a->target;
	cli_query(cli, &query, &hosts);
	for (const struct host_reply *h = hosts.at; h < hosts.at + hosts.count; h++)
		reached |= h->rc == HV_NOT_FOUND;
	for (const struct host_reply *h = hosts.at; reached && h < hosts.at + hosts.count; h++) {
		_cleanup_free_ char *text = format_clean(h->text, false);

		if (h->rc != HV_NOT_FOUND && is_online(a, h->node))
			buffer_printf(found, "\n  %s: %s", h->node, text);
	}
}

/* Comes before a new target is made, so that a refusal leaves no password to keep. */
static enum hv_rc check_location(struct cli *cli, struct adding *a)
{
	_cleanup_buffer_ struct buffer failures = {0};

	if (!a->password_is_new || cli->options.force)
		return HV_OK;
	if (location_is_s3(a->location))
		find_hosts_without_bucket(cli, a, &failures);
	else
		find_hosts_without_folder(cli, a, &failures);
	return failures.len ? refuse_hosts(cli, a, failures.data, false) : HV_OK;
}

static enum hv_rc check_hosts(struct cli *cli, struct adding *a)
{
	_cleanup_free_ char *failures = NULL;
	enum hv_rc rc = ask_hosts(cli, a, &failures);

	if (rc != HV_OK || !*failures)
		return rc;
	if (!cli->options.force)
		return refuse_hosts(cli, a, failures, a->password_is_new);
	cli_notice(cli, NOTICE_NOT_BACKED_UP, "backups of VMs on these hosts will fail:%s",
		   failures);
	return HV_OK;
}

/* ---- the cluster */

static enum hv_rc send_target(struct cli *cli, struct adding *a)
{
	_cleanup_free_ char *subject = hv_xasprintf("backup target %s", a->target.name);
	Hv__BackupTargetAdd body = a->body;
	Hv__Command command = HV__COMMAND__INIT;

	body.target = &a->target;
	body.parallel =
	    a->former && !cli->options.parallel ? a->former->parallel : cli->options.parallel;
	command.body_case = HV__COMMAND__BODY_BACKUP_TARGET_ADD;
	command.backup_target_add = &body;
	return cli_command(cli, &command,
			   &(struct request_words){
			       subject, strstr(cli->command->name, "set") ? "changed" : "added",
			       LOOK, NULL, NULL});
}

static enum hv_rc add_target(struct cli *cli, struct adding *a)
{
	_cleanup_message_ Hv__CheckBackupTarget *safety = NULL;
	enum hv_rc rc = check_location(cli, a);
	bool is_missing = false;

	if (rc == HV_OK && a->secrets.password)
		rc = dry_run_is_on() ? look_here(cli, a, &is_missing) : open_here(cli, a);
	if (rc == HV_OK && !is_missing)
		rc = check_hosts(cli, a);
	if (rc != HV_OK)
		return rc;
	if (dry_run_is_on())
		return send_target(cli, a);
	safety = safety_of_new_target(cli, &a->target);
	rc = send_target(cli, a);
	if (rc == HV_OK && !cli->options.json)
		safety_show_new_target(cli, &a->target, safety);
	if (rc == HV_OK)
		usage_tell_expiry(cli, a->target.name);
	if (rc == HV_OK && !a->former && !a->target.as_of_s && !cli->options.json)
		out_printf(&cli->out, DIM,
			   "  back up every night: hvcluster backups job add nightly --target %s "
			   "--all --schedule 02:00 --keep-daily 7\n",
			   a->target.name);
	return rc;
}

static enum hv_rc put_target(struct cli *cli, const char *location)
{
	_cleanup_(adding_done) struct adding a = {.target = HV__BACKUP_TARGET__INIT,
						  .body = HV__BACKUP_TARGET_ADD__INIT};
	json_auto_t *extra =
	    json_pack("{ss ss sb}", "password", "", "password_warning", "", "created", false);
	enum hv_rc rc = cli_check_name(cli, "backup target", cli->args[0]);
	_cleanup_free_ char *warning = NULL;

	if (rc == HV_OK)
		rc = location_read(cli, location, &a.location);
	if (rc == HV_OK)
		rc = ask_cluster(cli, &a);
	if (rc == HV_OK)
		rc = check_others(cli, &a);
	if (rc == HV_OK)
		rc = read_settings(cli, &a);
	if (rc == HV_OK)
		rc = usage_read_settings(cli, a.former, &a.body);
	if (rc == HV_OK)
		rc = location_check_storage(cli, a.location);
	if (rc == HV_OK)
		rc = read_secrets(cli, &a);
	if (rc != HV_OK)
		return rc;
	warning = warning_of(cli, &a);
	json_object_set_new(extra, "storage_warning", json_text(warning));
	cli->json_extra = extra;
	rc = add_target(cli, &a);
	cli->json_extra = NULL;
	if (dry_run_go_on(rc) == HV_OK && *warning)
		cli_notice(cli, NOTICE_TARGET_WARNING, "%s", warning);
	document_flush(cli); /* it has the new password, and a held signal ends the program */
	hold_signals(SIG_UNBLOCK);
	return rc;
}

static enum hv_rc open_existing(struct cli *cli, struct adding *a)
{
	_cleanup_replies_ struct host_replies here = {0};
	_cleanup_free_ char *failures = NULL;
	enum hv_rc rc = ask_with_either_password(cli, a, false, &here);

	if (rc != HV_OK)
		return fail_here(cli, a, &here);
	rc = ask_hosts(cli, a, &failures);
	if (rc == HV_OK && *failures)
		return cli_fail(cli, HV_REFUSED, "give each host the same folder or bucket",
				"not every host can read %s:%s", a->location, failures);
	return rc;
}

enum hv_rc target_describe(struct cli *cli, const char *location, Hv__BackupTarget **ret)
{
	_cleanup_(adding_done) struct adding a = {.target = HV__BACKUP_TARGET__INIT,
						  .location = hv_xstrdup(location)};
	enum hv_rc rc = ask_cluster(cli, &a);

	if (rc == HV_OK && !cli->options.password_file)
		return cli_fail(cli, HV_USAGE, OPT("--password-file FILE") " ('-' asks for it)",
				"%s needs the password of its backups", location);
	if (rc == HV_OK)
		rc = read_date(cli, &a);
	if (rc == HV_OK)
		rc = read_settings(cli, &a);
	a.target.name = (char *)"recovery";
	a.target.bytes_per_s = 0;
	if (rc == HV_OK)
		rc = read_secrets(cli, &a);
	if (rc == HV_OK)
		rc = open_existing(cli, &a);
	if (rc == HV_OK)
		*ret = message_copy(&a.target.base);
	return rc;
}

enum hv_rc cmd_backups_target_add(struct cli *cli)
{
	return put_target(cli, cli->args[1]);
}

enum hv_rc cmd_backups_target_set(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {0};
	enum hv_rc rc = stored_check_options(cli);
	const Hv__BackupTargetInfo *target;

	if (rc == HV_OK)
		rc = lookup_targets(cli, &l);
	if (rc != HV_OK)
		return rc;
	target = lookup_target_named(&l, cli->args[0]);
	return target ? put_target(cli, target->location) : cli_fail_unlisted(cli);
}
