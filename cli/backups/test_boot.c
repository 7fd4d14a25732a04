/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `backups test` and `backups screenshot`. */
#include "cli/backups/points.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/vm/screenshot.h"

#include <string.h>

/* The newest undamaged point. Former VMs of the same name do not count if the cluster has one. */
static enum hv_rc newest_point(struct cli *cli, struct lookup *l, bool whole,
			       const struct found_point **ret)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster vm backup %s --wait", cli->args[0]);
	enum hv_rc rc = lookup_points(cli, cli->args[0], l);
	const Hv__VmInfo *vm = rc == HV_OK ? lookup_vm(l, cli->args[0]) : NULL;
	const struct found_point *any = NULL;

	if (rc == HV_OK && (!vm || (l->n_unreadable && !l->n_points)))
		rc = points_need_one_vm(cli, l, &any);
	for (size_t i = 0; rc == HV_OK && i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;

		if (!(whole && p->damaged) &&
		    strcmp(p->uuid, vm ? vm->uuid : any->point->uuid) == 0 &&
		    (!*ret || point_rank(p) > point_rank((*ret)->point)))
			*ret = &l->points[i];
	}
	if (rc != HV_OK || *ret)
		return rc;
	cli_fail(cli, HV_NOT_FOUND, hint, "VM %s has no undamaged restore point", cli->args[0]);
	return HV_NOT_FOUND;
}

/* The latest test on this target. A failure is left in `ret`, and not reported. */
static const Hv__BootTest *ask_test(struct cli *cli, const char *target, const char *uuid,
				    struct host_replies *ret)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_TEST, .request = &request.base, .quiet = true};

	request.target = (char *)target;
	request.vm = (char *)uuid;
	return cli_query_one(cli, &query, ret) == HV_OK ? ret->at[0].body : NULL;
}

/* A test that did not come to a boot leaves the former picture on the target. */
static enum hv_rc test_with_screenshot(struct cli *cli, const struct found_point *f,
				       Hv__Command *command, const struct request_words *words)
{
	_cleanup_replies_ struct host_replies before = {0}, after = {0};
	const Hv__BootTest *former = ask_test(cli, f->target, f->point->uuid, &before), *test;
	const char *path = cli->options.screenshot;
	enum hv_rc rc, saved;

	cli->options.wait = true;
	rc = cli_command(cli, command, words);
	if (rc == HV_TRIED)
		return rc;
	test = ask_test(cli, f->target, f->point->uuid, &after);
	if (!test || !test->image.len || (former && former->time_s == test->time_s)) {
		cli_notice(cli, NOTICE_NOTHING_FOUND, "there is no screenshot to save");
		return rc;
	}
	saved = screenshot_save(cli, path, test->image);
	if (saved == HV_OK && !cli->options.json) {
		_cleanup_free_ char *shown = format_clean(path, false);

		out_printf(&cli->out, PLAIN, "screenshot saved as %s\n", shown);
	}
	return rc != HV_OK ? rc : saved;
}

enum hv_rc cmd_backups_test(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("backup of vm %s", cli->args[0]);
	_cleanup_free_ char *look = hv_xasprintf("hvcluster backups status %s", cli->args[0]);
	const struct request_words words = {subject, "tested", look, NULL, "test boot failed"};
	const char *path = cli->options.screenshot;
	Hv__BackupUpkeep body = HV__BACKUP_UPKEEP__INIT;
	Hv__Command command = HV__COMMAND__INIT;
	_cleanup_lookup_ struct lookup l = {0};
	const struct found_point *f = NULL;
	enum hv_rc rc;

	if (path && strcmp(path, "-") == 0)
		return cli_fail(cli, HV_USAGE,
				"afterwards: " CMD("hvcluster backups screenshot VM -"),
				OPT("--screenshot") " needs a file");
	rc = screenshot_check(cli, path);
	if (rc == HV_OK)
		rc = cli->args[1] ? lookup_point(cli, cli->args[0], cli->args[1], &l, &f)
				  : newest_point(cli, &l, true, &f);
	if (rc != HV_OK)
		return rc;
	if (f->point->damaged)
		return cli_fail(cli, HV_CORRUPT, "hvcluster backups list",
				"restore point %s is damaged", f->point->id);
	body.verb = HV__BACKUP_WORK__VERB__TEST;
	body.target = (char *)f->target;
	body.point = f->point->id;
	body.test_timeout_s = cli->options.test_timeout_s;
	points_name_vm(&body, &l, f->point);
	command.body_case = HV__COMMAND__BODY_BACKUP_UPKEEP;
	command.backup_upkeep = &body;
	return path ? test_with_screenshot(cli, f, &command, &words)
		    : cli_command(cli, &command, &words);
}

/* Each target keeps its own latest test. Without any, `ret` has the failure that says most. */
static void latest_test(struct cli *cli, const struct lookup *l, const char *uuid,
			struct host_replies *ret)
{
	const Hv__BackupTargetsResponse *list = l->targets->backup_targets;
	const Hv__BootTest *latest = NULL;

	for (size_t i = 0; i < list->n_targets; i++) {
		const char *name = list->targets[i]->name;
		struct host_replies one = {0};
		const Hv__BootTest *test;

		if (cli->options.target && strcmp(cli->options.target, name) != 0)
			continue;
		test = ask_test(cli, name, uuid, &one);
		if (latest ? !test || test->time_s <= latest->time_s
			   : !test && ret->count && ret->at[0].rc != HV_NOT_FOUND) {
			host_replies_done(&one);
			continue;
		}
		host_replies_done(ret);
		*ret = one;
		latest = test;
	}
}

enum hv_rc cmd_backups_screenshot(struct cli *cli)
{
	_cleanup_free_ char *hint = hv_xasprintf("hvcluster backups test %s --wait", cli->args[0]);
	_cleanup_replies_ struct host_replies r = {0};
	_cleanup_lookup_ struct lookup l = {0};
	_cleanup_free_ char *what = NULL, *point = NULL;
	enum hv_rc rc = screenshot_check(cli, cli->args[1]);
	const struct found_point *f = NULL;
	const Hv__BootTest *test;
	char ago[FORMAT_LEN];

	if (rc == HV_OK)
		rc = newest_point(cli, &l, false, &f);
	if (rc != HV_OK)
		return rc;
	latest_test(cli, &l, f->point->uuid, &r);
	test = r.count ? r.at[0].body : NULL;
	if (!test && r.count && r.at[0].rc == HV_NOT_FOUND)
		return cli_fail(cli, HV_NOT_FOUND, hint, "VM %s has had no test boot",
				cli->args[0]);
	if (!test)
		return cli_query_report(cli, &r);
	if (!test->image.len)
		return cli_fail(cli, HV_NOT_FOUND, "hvcluster backups status VM",
				"the latest test boot of VM %s has left no screenshot",
				cli->args[0]);
	point = format_clean(test->point, false);
	what = hv_xasprintf("screenshot of the test boot of restore point %s (%s)", point,
			    format_ago(ago, test->time_s * 1000, format_now_ms()));
	return screenshot_deliver(cli, &r, what, test->mime_type, test->image);
}
