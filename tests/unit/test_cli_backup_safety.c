/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands for a target's safety, for views of a date, and for a new password. */
#include "tests/unit/cli_backup_hosts.h"

#include <string.h>

#define BUCKET " s3:https://s3.example.org/lab --key-id ID --secret-key-file - --password-file -"
#define VIEW "backups target add before" BUCKET " --as-of "

static Hv__BackupSafety__Verdict verdict;
static bool rekey_fails, tells_safety = true;
static char listed[64]; /* the targets whose points were asked for */

static const struct backup_target *target(const char *name)
{
	return cluster_backup_target(served->c, name);
}

static Hv__BackupTargetState *state_of(const Hv__BackupQuery *query)
{
	Hv__BackupTargetState *state = MESSAGE_NEW(backup_target_state);

	if (!query->safety || !tells_safety || query->new_target->as_of_s)
		return state;
	state->safety = MESSAGE_NEW(backup_safety);
	state->safety->verdict = verdict;
	state->safety->versioned = true;
	message_set(&state->safety->text, "the reason");
	message_set(&state->safety->hint, "the step");
	return state;
}

static void *answer_host(unsigned host, uint32_t kind, const Hv__BackupQuery *query, enum hv_rc *rc)
{
	Hv__BackupRekeyed *done;

	if (kind == HV_QUERY_BACKUP_TARGET)
		return state_of(query);
	if (kind == HV_QUERY_BACKUP_LIST) {
		snprintf(listed + strlen(listed), sizeof(listed) - strlen(listed), "%s ",
			 query->target);
		return MESSAGE_NEW(backup_list);
	}
	cr_assert_eq(kind, HV_QUERY_BACKUP_REKEY);
	*rc = rekey_fails ? HV_IO : HV_OK;
	if (rekey_fails)
		return NULL;
	done = MESSAGE_NEW(backup_rekeyed);
	done->password_change = target(query->target)->password_change;
	done->repositories = 2;
	return done;
}

static void begin(void)
{
	hosts_answer = answer_host;
	typed_input = "password\nsecret\n";
	serve(world_with_web1(3, 2));
}

TestSuite(cli_backup_safety, .init = begin, .fini = end_served, .timeout = 60);

Test(cli_backup_safety, target_add_tells_the_verdict)
{
	json_auto_t *answer = NULL;

	must_have(types("backups target add nas /srv/backup", HV_OK)->out,
		  "not protected against root on a host");
	must_have(types("backups target add cloud" BUCKET, HV_OK)->out,
		  "Cannot tell whether backup target cloud is safe");
	verdict = HV__BACKUP_SAFETY__VERDICT__UNSAFE;
	must_have(types("backups target add cloud" BUCKET, HV_OK)->out,
		  "is not safe from a host that was broken into: the reason; prune frees room "
		  "there only when versions expire. Next: the step.");
	verdict = HV__BACKUP_SAFETY__VERDICT__SAFE;
	answer = json(types("backups target add cloud --json" BUCKET, HV_OK));
	cr_assert_str_eq(text_at(json_object_get(answer, "safety"), "safety"), "safe");
	tells_safety = false;
	must_have(types("backups target add cloud" BUCKET, HV_OK)->out, "Cannot tell");
}

Test(cli_backup_safety, a_date_is_checked_and_said_back)
{
	must_have(types(VIEW "yesterday", HV_BAD_INPUT)->err, "neither a date");
	must_have(types(VIEW "2200", HV_BAD_INPUT)->err, "in the future");
	must_have(types("backups target add before /srv/backup --as-of 2h", HV_BAD_INPUT)->err,
		  "is a folder");
	must_have(
	    types("backups target add before s3:https://s3.example.org/lab --as-of 2h", HV_USAGE)
		->err,
	    "needs the password");
	must_have(types(VIEW "2020-11-05T14:30", HV_OK)->out, "as of 2020-11-05 14:30:00");
	types("backups target add before" BUCKET " --parallel 3", HV_OK);
	must_have(types("backups target list", HV_OK)->out,
		  "before is read-only, and shows its bucket as of 2020-11-05 14:30:00");
}

Test(cli_backup_safety, a_view_does_not_change_what_a_script_gets)
{
	types("backups target add cloud" BUCKET, HV_OK);
	must_have(types("backups target add cloud" BUCKET " --as-of 2h", HV_EXISTS)->err,
		  "another name");
	types(VIEW "2h", HV_OK);
	cr_assert_str_eq(target("before")->writer, target("cloud")->writer);
	must_have(types("backups list", HV_OK)->err, "read only with --target before");
	types("backups list --target before", HV_OK);
	cr_assert_str_eq(listed, "cloud before ");
	types("backups job add nightly --all --schedule daily", HV_OK);
	cr_assert_str_eq(cluster_backup_job(served->c, "nightly")->target, "cloud");
	types("backups target add nas /srv/backup", HV_OK);
	types("backups job add nightly --all --schedule daily --copy-to nas", HV_OK);
	cr_assert_str_eq(cluster_backup_job(served->c, "nightly")->target, "cloud");
}

Test(cli_backup_safety, an_interrupted_change_is_finished_with_the_password_that_was_shown)
{
	_cleanup_free_ char *shown = NULL;
	struct run *r;

	types("backups target add cloud" BUCKET, HV_OK);
	rekey_fails = true;
	r = types("backups target password cloud", HV_IO);
	shown = hv_xstrdup(target("cloud")->password);
	must_have(r->out, shown);
	must_have(r->err, "keep both passwords");
	must_have(types("backups target list", HV_OK)->out,
		  "To finish: hvcluster backups target password cloud");
	must_have(types("backups target add cloud" BUCKET, HV_BUSY)->err, "is being changed");
	rekey_fails = false;
	r = types("backups target password cloud", HV_OK);
	must_have(r->out, "2 repositories have the new password. What this does not undo");
	must_have(r->out, "master keys");
	must_lack(r->out, shown);
	cr_assert(!target("cloud")->password_change &&
		  strcmp(target("cloud")->password, shown) == 0);
}

Test(cli_backup_safety, a_given_password_is_the_one_in_the_end)
{
	json_auto_t *answer = NULL;

	types("backups target add cloud" BUCKET, HV_OK);
	rekey_fails = true;
	types("backups target password cloud", HV_IO);
	rekey_fails = false;
	typed_input = "mine\n";
	answer = json(types("backups target password cloud --password-file - --json", HV_OK));
	cr_assert(!target("cloud")->password_change &&
		  strcmp(target("cloud")->password, "mine") == 0);
	cr_assert(!*text_at(answer, "password") &&
		  json_array_size(json_object_get(answer, "not_undone")));
	types("vm backup web1", HV_OK);
	must_have(types("backups target password cloud", HV_BUSY)->err, "is not in use");
	cr_assert_str_eq(target("cloud")->password, "mine");
}
