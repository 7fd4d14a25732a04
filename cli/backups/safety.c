/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/safety.h"

#include "cli/backups/location.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/query_pending.h"
#include "proto/message.h"

#include <jansson.h>
#include <string.h>

#define CHECK_MS 20000 /* a bucket that is away must not hold up the check for long */
#define ROOM "; prune frees room there only when versions expire"

/* `reply` is NULL for a folder, and where the cluster could not be asked. */
static Hv__CheckBackupTarget *describe(const char *name, const char *location,
				       const struct host_reply *reply)
{
	const Hv__BackupTargetState *state = reply ? reply->body : NULL;
	const Hv__BackupSafety *s = state ? state->safety : NULL;
	Hv__CheckBackupTarget *t = MESSAGE_NEW(check_backup_target);
	_cleanup_free_ char *text = NULL;

	t->name = hv_xstrdup(name);
	if (!location_is_s3(location)) {
		t->safety = hv_xstrdup("unsafe");
		t->text = hv_xstrdup("a folder is not protected against root on a host");
		t->fix = hv_xstrdup("keep a second copy in a bucket with versioning");
		return t;
	}
	text =
	    s ? hv_xasprintf("%s%s", s->text, s->versioned ? ROOM : "")
	      : hv_xstrdup(reply && reply->rc != HV_OK ? reply->text : "this host does not tell");
	t->safety = hv_xstrdup(s && s->verdict == HV__BACKUP_SAFETY__VERDICT__SAFE     ? "safe"
			       : s && s->verdict == HV__BACKUP_SAFETY__VERDICT__UNSAFE ? "unsafe"
										       : "unknown");
	t->text = format_clean(text, false);
	t->fix = format_clean(s ? s->hint : "", false);
	return t;
}

char *safety_sentence(const Hv__CheckBackupTarget *t)
{
	bool known = strcmp(t->safety, "unknown") != 0;

	return hv_xasprintf("%s target %s is %ssafe from a host that was broken into: %s.%s%s%s",
			    known ? "Backup" : "Cannot tell whether backup", t->name,
			    strcmp(t->safety, "unsafe") == 0 ? "not " : "", t->text,
			    *t->fix ? " Next: " : "", t->fix, *t->fix ? "." : "");
}

void safety_show(const struct out *o, const Hv__CheckBackupTarget *safety)
{
	_cleanup_free_ char *text = safety_sentence(safety);

	out_wrapped(o, 0, text);
}

static void show_view(const struct out *o, const char *name, uint64_t as_of_ms)
{
	char date[FORMAT_LEN], ago[FORMAT_LEN];

	out_printf(o, PLAIN, "Target %s is read-only, and shows its bucket as of %s (%s).\n", name,
		   format_date(date, as_of_ms), format_ago(ago, as_of_ms, format_now_ms()));
}

void safety_show_states(const struct out *o, const Hv__BackupTargetsResponse *list)
{
	for (size_t i = 0; i < list->n_targets; i++) {
		const Hv__BackupTargetInfo *t = list->targets[i];

		if (t->as_of_wall_ms)
			show_view(o, t->name, t->as_of_wall_ms);
		if (t->password_changing)
			out_printf(o, YELLOW,
				   "The password of target %s is being changed, and the former one "
				   "may still open it. To finish: "
				   "hvcluster backups target password %s\n",
				   t->name, t->name);
	}
}

/* ---- target add */

Hv__CheckBackupTarget *safety_of_new_target(struct cli *cli, Hv__BackupTarget *target)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_TARGET, .request = &request.base, .quiet = true};
	_cleanup_replies_ struct host_replies here = {0};
	const Hv__BackupTargetState *state = NULL;
	Hv__CheckBackupTarget *safety = NULL;
	_cleanup_free_ char *warning = NULL;

	request.new_target = target;
	request.safety = true;
	if (location_is_s3(target->location) && cli_query_one(cli, &query, &here) == HV_OK)
		state = here.at[0].body;
	if (!target->as_of_s)
		safety = describe(target->name, target->location, here.count ? here.at : NULL);
	warning = format_clean(state ? state->warning : "", false);
	if (*warning)
		cli_notice(cli, NOTICE_TARGET_WARNING, "%s", warning);
	json_object_set_new(cli->json_extra, "safety",
			    safety ? json_of(&safety->base) : json_null());
	json_object_set_new(cli->json_extra, "as_of_wall_ms",
			    json_integer((json_int_t)target->as_of_s * 1000));
	json_object_set_new(cli->json_extra, "versions_warning", json_text(warning));
	return safety;
}

void safety_show_new_target(struct cli *cli, const Hv__BackupTarget *target,
			    const Hv__CheckBackupTarget *safety)
{
	if (safety) {
		safety_show(&cli->out, safety);
		return;
	}
	show_view(&cli->out, target->name, target->as_of_s * 1000);
	out_printf(&cli->out, DIM, "  its restore points: hvcluster backups list --target %s\n",
		   target->name);
}

/* ---- check */

struct asking {
	struct pending_query pending;
	struct host_replies replies;
	bool begun;
};

void safety_check_targets(struct cli *cli, Hv__CheckReport *report)
{
	Hv__BackupTargetsRequest none = HV__BACKUP_TARGETS_REQUEST__INIT;
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {.kind = HV_QUERY_BACKUP_TARGET,
					 .request = &request.base,
					 .quiet = true,
					 .timeout_ms = CHECK_MS};
	_cleanup_response_ Hv__ControlResponse *r = NULL;
	_cleanup_free_ struct asking *all = NULL;
	const Hv__BackupTargetsResponse *list;

	if (cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_BACKUP_TARGETS, &none.base, &r) !=
	    HV_OK)
		return;
	list = r->backup_targets;
	all = hv_xcalloc(list->n_targets + 1, sizeof(*all));
	request.safety = true;
	for (size_t i = 0; i < list->n_targets; i++) {
		request.target = list->targets[i]->name;
		all[i].begun =
		    location_is_s3(list->targets[i]->location) &&
		    !list->targets[i]->as_of_wall_ms &&
		    cli_query_begin(cli, &query, &all[i].replies, &all[i].pending) == HV_OK;
	}
	for (size_t i = 0; i < list->n_targets; i++) {
		const Hv__BackupTargetInfo *t = list->targets[i];

		if (all[i].begun) {
			cli_query_await(&all[i].pending, &all[i].replies);
			cli_query_end(&all[i].pending);
		}
		if (!t->as_of_wall_ms)
			MESSAGE_APPEND(report, backup_targets,
				       describe(t->name, t->location,
						all[i].begun ? all[i].replies.at : NULL));
		host_replies_done(&all[i].replies);
	}
}
