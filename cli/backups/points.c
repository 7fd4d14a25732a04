/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Points: made by `vm backup`, listed, verified, pinned and forgotten. */
#include "cli/backups/points.h"

#include "base/size.h"
#include "cli/confirm.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/access/projects.h"
#include "cli/vm/write_check.h"
#include "proto/damaged_disk.h"

#include <jansson.h>
#include <string.h>
#include <time.h>

static enum hv_rc vm_command(struct cli *cli, Hv__Command *command, const char *subject,
			     const char *done)
{
	return cli_command(
	    cli, command,
	    &(struct request_words){subject, done, "hvcluster backups status", NULL, NULL});
}

enum hv_rc cmd_vm_backup(struct cli *cli)
{
	_cleanup_free_ char *subject = hv_xasprintf("vm %s", cli->args[0]);
	_cleanup_free_ char *only = NULL;
	_cleanup_lookup_ struct lookup l = {0};
	const Hv__BackupTargetInfo *target = NULL;
	Hv__Command command = HV__COMMAND__INIT;
	Hv__VmBackup body = HV__VM_BACKUP__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK && cli->options.full)
		rc = lookup_gate(cli, GATE_BACKUP_CARE);
	if (rc == HV_OK && !cli->options.target)
		only = project_only_target(cli, cli->args[0]);
	if (rc == HV_OK && !only)
		rc = lookup_target(cli, &l, &target);
	if (rc == HV_OK)
		rc = write_check_latest(cli, cli->args[0], "backed up");
	if (rc != HV_OK)
		return rc;
	body.name = (char *)cli->args[0];
	body.target = target ? target->name : only;
	body.full = cli->options.full;
	command.body_case = HV__COMMAND__BODY_VM_BACKUP;
	command.vm_backup = &body;
	return vm_command(cli, &command, subject, "backed up");
}

/* ---- backups list */

static const char *date_of(char buf[FORMAT_LEN], const Hv__BackupPoint *p)
{
	time_t then = (time_t)(point_wall_ms(p) / 1000);
	struct tm t;

	return localtime_r(&then, &t) && strftime(buf, FORMAT_LEN, "%Y-%m-%d %H:%M", &t) ? buf
											 : "-";
}

static bool is_foreign(const struct lookup *l, const struct found_point *f)
{
	return strcmp(f->point->writer, lookup_target_named(l, f->target)->writer) != 0;
}

/* A name that stands for several VMs, or for another one in the cluster, needs the UUID beside it. */
static bool needs_uuids(const struct lookup *l)
{
	for (size_t i = 0; i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point,
				      *before = l->points[i ? i - 1 : 0].point;
		bool same_name = i && strcmp(p->vm, before->vm) == 0;
		const Hv__VmInfo *vm = same_name ? NULL : lookup_vm(l, p->vm);

		if (strcmp(p->uuid, same_name ? before->uuid : vm ? vm->uuid : p->uuid) != 0)
			return true;
	}
	return false;
}

static void show_points(struct cli *cli, const struct lookup *l)
{
	bool targets = lookup_has_choice(cli, l);
	_cleanup_(table_done) struct table t = {0};
	bool uuids = needs_uuids(l);
	char buf[FORMAT_LEN];

	table_init(&t, 0, "POINT|VM|UUID|TARGET|DATE|AGE|>SIZE|>STORED|CONSISTENCY|JOB|PIN|REMARK");
	for (size_t i = 0; i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;
		bool foreign = is_foreign(l, &l->points[i]);
		const char *from = foreign ? p->cluster : p->copied_from;

		table_cell(&t, BOLD, "%s", p->id);
		table_cell(&t, PLAIN, "%s", p->vm);
		table_cell(&t, DIM, "%s", uuids ? p->uuid : "");
		table_cell(&t, PLAIN, "%s", targets ? l->points[i].target : "");
		table_cell(&t, PLAIN, "%s", date_of(buf, p));
		table_cell(&t, DIM, "%s", format_ago(buf, point_wall_ms(p), format_now_ms()));
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(p->bytes));
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(p->stored_bytes));
		table_cell(&t, is_of_damaged_disk(p->consistency) ? RED : PLAIN, "%s%s",
			   p->consistency,
			   strcmp(p->consistency, "crash") == 0 ? "-consistent" : "");
		table_cell(&t, PLAIN, "%s", *p->job ? p->job : "-");
		table_cell(&t, PLAIN, "%s", p->pin);
		table_cell(&t, p->damaged ? RED : PLAIN, "%s%s%s%s", p->damaged ? "damaged" : "",
			   p->damaged && *from ? ", " : "",
			   foreign ? "from cluster "
			   : *from ? "copy from "
				   : "",
			   from);
	}
	if (l->n_points)
		table_print(&t, &cli->out);
	else if (!l->n_unreadable)
		out_printf(&cli->out, PLAIN, "No backups%s%s. Make one: hvcluster vm backup %s\n",
			   cli->args[0] ? " of " : "", cli->args[0] ? cli->args[0] : "",
			   cli->args[0] ? cli->args[0] : "VM");
}

static json_t *points_json(const struct lookup *l)
{
	json_t *points = json_array(), *unreadable = json_array();

	for (size_t i = 0; i < l->n_points; i++) {
		json_t *point = json_of(&l->points[i].point->base);

		json_object_set_new(point, "target", json_string(l->points[i].target));
		json_object_set_new(point, "foreign", json_boolean(is_foreign(l, &l->points[i])));
		json_array_append_new(points, point);
	}
	for (size_t i = 0; i < l->n_unreadable; i++)
		json_array_append_new(unreadable, json_text(l->unreadable[i]));
	return json_pack("{so sb so}", "points", points, "more", l->more, "unreadable", unreadable);
}

enum hv_rc cmd_backups_list(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {.hurries = true, .waits_for_slow = true};
	enum hv_rc rc = lookup_points(cli, cli->args[0], &l);

	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, l.targets, points_json(&l), false);
	else
		show_points(cli, &l);
	fflush(cli->out.file);
	for (size_t i = 0; i < l.n_unreadable; i++) {
		_cleanup_free_ char *clean = format_clean(l.unreadable[i], false);

		cli_notice(cli, NOTICE_INCOMPLETE, "the list is incomplete: %s", clean);
	}
	if (l.more)
		cli_notice(cli, NOTICE_TRUNCATED, "older restore points are left out%s",
			   cli->args[0] ? "" : "; 'hvcluster backups list VM' has more of them");
	return l.n_unreadable ? HV_FAILED : HV_OK;
}

/* ---- verify, copy, pin, forget */

void points_name_vm(Hv__BackupUpkeep *body, const struct lookup *l, const Hv__BackupPoint *point)
{
	const Hv__VmInfo *vm = lookup_vm(l, point->uuid);

	body->name = vm ? vm->name : hv_name_valid(point->vm) ? point->vm : point->uuid;
	if (!vm)
		body->uuid = point->uuid;
}

static enum hv_rc send_upkeep(struct cli *cli, Hv__BackupUpkeep *body, const char *done)
{
	_cleanup_free_ char *subject =
	    *body->point ? hv_xasprintf("restore point %s of vm %s", body->point, body->name)
			 : hv_xasprintf("backups of vm %s", body->name);
	Hv__Command command = HV__COMMAND__INIT;

	command.body_case = HV__COMMAND__BODY_BACKUP_UPKEEP;
	command.backup_upkeep = body;
	return vm_command(cli, &command, subject, done);
}

enum hv_rc points_need_one_vm(struct cli *cli, const struct lookup *l,
			      const struct found_point **ret)
{
	const char *uuid;
	enum hv_rc rc = lookup_choose_vm(cli, cli->args[0], l, &uuid);

	for (size_t i = 0; rc == HV_OK && uuid && i < l->n_points; i++)
		if (strcmp(l->points[i].point->uuid, uuid) == 0) {
			*ret = &l->points[i];
			return HV_OK;
		}
	if (rc != HV_OK)
		return rc;
	rc = l->n_unreadable ? HV_FAILED : HV_NOT_FOUND;
	cli_fail(cli, rc, "hvcluster backups list", "no backup of VM " SUBJECT " was found%s%s",
		 cli->args[0], l->n_unreadable ? "; " : "",
		 l->n_unreadable ? l->unreadable[0] : "");
	return rc;
}

enum hv_rc cmd_backups_verify(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {0};
	Hv__BackupUpkeep body = HV__BACKUP_UPKEEP__INIT;
	const Hv__BackupTargetInfo *target = NULL;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);
	const struct found_point *f = NULL;
	const Hv__VmInfo *vm;

	if (rc == HV_OK)
		rc = lookup_target(cli, &l, &target);
	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	if (rc != HV_OK)
		return rc;
	body.verb = HV__BACKUP_WORK__VERB__VERIFY;
	body.target = target->name;
	vm = lookup_vm(&l, cli->args[0]);
	if (vm) {
		body.name = vm->name;
		return send_upkeep(cli, &body, "verified");
	}
	rc = lookup_points(cli, cli->args[0], &l);
	if (rc == HV_OK)
		rc = points_need_one_vm(cli, &l, &f);
	if (rc != HV_OK)
		return rc;
	points_name_vm(&body, &l, f->point);
	return send_upkeep(cli, &body, "verified");
}

enum hv_rc cmd_backups_acknowledge(struct cli *cli)
{
	Hv__BackupUpkeep body = HV__BACKUP_UPKEEP__INIT;
	enum hv_rc rc = cli_check_name(cli, "VM", cli->args[0]);

	if (rc == HV_OK)
		rc = lookup_gate(cli, GATE_BACKUP_LOSS);
	body.acknowledges = true;
	body.name = (char *)cli->args[0];
	if (cli->options.target)
		body.target = (char *)cli->options.target;
	return rc == HV_OK ? send_upkeep(cli, &body, "acknowledged") : rc;
}

enum hv_rc cmd_backups_copy(struct cli *cli)
{
	_cleanup_lookup_ struct lookup l = {0};
	Hv__BackupUpkeep body = HV__BACKUP_UPKEEP__INIT;
	const Hv__BackupTargetInfo *source = NULL;
	const struct found_point *f = NULL;
	enum hv_rc rc;

	if (!cli->options.to)
		return cli_fail(cli, HV_USAGE,
				CMD("hvcluster backups target list") ", then " OPT("--to NAME"),
				OPT("--to") " is missing: name the target that gets the copy");
	rc = lookup_source(cli, &l, &source);
	if (rc != HV_OK)
		return rc;
	cli->options.target = body.target = source->name;
	rc = cli->args[1] ? lookup_point(cli, cli->args[0], cli->args[1], &l, &f)
			  : lookup_points(cli, cli->args[0], &l);
	if (rc == HV_OK && !f)
		rc = points_need_one_vm(cli, &l, &f);
	if (rc != HV_OK)
		return rc;
	body.verb = HV__BACKUP_WORK__VERB__COPY;
	body.copy_to = (char *)cli->options.to;
	if (cli->args[1])
		body.point = f->point->id;
	points_name_vm(&body, &l, f->point);
	return send_upkeep(cli, &body, "copied");
}

/* A pin goes along with the next copy, but nothing is deleted on a guess. */
static enum hv_rc find_changed(struct cli *cli, bool forgets, struct lookup *l,
			       const struct found_point **ret)
{
	enum hv_rc rc = lookup_point(cli, cli->args[0], cli->args[1], l, ret);

	for (size_t i = 0; rc == HV_OK && forgets && i < l->n_points; i++)
		if (&l->points[i] != *ret && points_are_copies(l->points[i].point, (*ret)->point))
			return cli_fail(
			    cli, HV_BAD_INPUT, SAME_WITH("--target NAME"),
			    "restore point %s is on %s and on %s: name the one to delete",
			    (*ret)->point->id, (*ret)->target, l->points[i].target);
	return rc;
}

static enum hv_rc change_point(struct cli *cli, Hv__BackupWork__Verb verb, const char *note,
			       const char *done)
{
	_cleanup_lookup_ struct lookup l = {0};
	Hv__BackupUpkeep body = HV__BACKUP_UPKEEP__INIT;
	const struct found_point *f = NULL;
	enum hv_rc rc = find_changed(cli, verb == HV__BACKUP_WORK__VERB__FORGET, &l, &f);

	if (rc != HV_OK)
		return rc;
	if (verb == HV__BACKUP_WORK__VERB__FORGET && *f->point->pin) {
		_cleanup_free_ char *pin = format_clean(f->point->pin, false);
		_cleanup_free_ char *hint = hv_xasprintf("hvcluster backups unpin %s %s --wait",
							 cli->args[0], f->point->id);

		return cli_fail(cli, HV_REFUSED, hint,
				"restore point " TYPED("%s") " is pinned: %s", cli->args[1], pin);
	}
	body.verb = verb;
	body.target = (char *)f->target;
	body.point = f->point->id;
	body.note = (char *)note;
	points_name_vm(&body, &l, f->point);
	return send_upkeep(cli, &body, done);
}

enum hv_rc cmd_backups_pin(struct cli *cli)
{
	_cleanup_free_ char *note = format_clean(cli->args[2], false);

	if (!note[strspn(note, " ")])
		return cli_fail(cli, HV_BAD_INPUT,
				CMD("hvcluster backups pin VM POINT 'before") " the upgrade'",
				"a pin needs a note that says why the restore point stays");
	return change_point(cli, HV__BACKUP_WORK__VERB__PIN, note, "pinned");
}

enum hv_rc cmd_backups_unpin(struct cli *cli)
{
	return change_point(cli, HV__BACKUP_WORK__VERB__PIN, "", "unpinned");
}

enum hv_rc cmd_backups_forget(struct cli *cli)
{
	return change_point(cli, HV__BACKUP_WORK__VERB__FORGET, "", "forgotten");
}

enum hv_rc loss_of_point(struct cli *cli, struct loss *loss)
{
	_cleanup_lookup_ struct lookup l = {0};
	const struct found_point *f = NULL;
	enum hv_rc rc = find_changed(cli, true, &l, &f);
	char date[FORMAT_LEN], ago[FORMAT_LEN];
	size_t others = 0;

	if (rc != HV_OK || *f->point->pin)
		return rc;
	loss_add(loss,
		 "Restore point %s of VM %s, made %s (%s), is deleted from target %s for good.",
		 f->point->id, f->point->vm, date_of(date, f->point),
		 format_ago(ago, point_wall_ms(f->point), format_now_ms()), f->target);
	for (size_t i = 0; i < l.n_points; i++)
		others += &l.points[i] != f && !l.points[i].point->damaged &&
			  !is_of_damaged_disk(l.points[i].point->consistency) &&
			  strcmp(l.points[i].point->uuid, f->point->uuid) == 0;
	if (!others)
		loss_add(loss, "No other undamaged restore point of this VM was found.");
	return HV_OK;
}
