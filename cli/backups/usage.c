/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/backups/usage.h"

#include "base/size.h"
#include "cli/output/notice.h"
#include "proto/configuration_id.h"
#include "resource/state/backup.h"
#include "cli/parse/values.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define EXPIRIES_SHOWN 20

static const char *const holder_words[] = {[HOLDER_PRESENT] = "present",
					   [HOLDER_REMOVED] = "removed",
					   [HOLDER_FOREIGN] = "foreign",
					   [HOLDER_UNKNOWN] = "unknown",
					   [HOLDER_CONFIGURATION] = "configuration"};

enum hv_rc usage_of_target(struct cli *cli, const Hv__BackupTargetInfo *target, bool quiet,
			   struct host_replies *ret)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_USAGE, .request = &request.base, .quiet = quiet};

	request.target = target->name;
	return cli_query_one(cli, &query, ret);
}

struct held usage_held(const struct lookup *l, const Hv__BackupTargetInfo *target,
		       const Hv__BackupRepository *found)
{
	const Hv__VmInfo *vm = lookup_vm(l, found->uuid);
	struct held h = {found, HOLDER_UNKNOWN, hv_name_valid(found->vm) ? found->vm : found->uuid,
			 NULL};

	for (size_t i = 0; i < target->n_removed; i++)
		if (strcmp(target->removed[i]->uuid, found->uuid) == 0)
			h.removed = target->removed[i];
	if (vm || h.removed)
		h.name = vm ? vm->name : h.removed->name;
	if (strcmp(found->uuid, CONFIGURATION_UUID) == 0)
		h.holder = HOLDER_CONFIGURATION;
	else if (vm)
		h.holder = HOLDER_PRESENT;
	else if (h.removed || found->own_points || found->own_basis)
		h.holder = HOLDER_REMOVED;
	else if ((found->points && !*found->problem) || found->foreign_basis)
		h.holder = HOLDER_FOREIGN;
	return h;
}

const char *usage_day(char buf[FORMAT_LEN], uint64_t wall_ms)
{
	time_t then = (time_t)(wall_ms / 1000);
	struct tm t;

	return localtime_r(&then, &t) && strftime(buf, FORMAT_LEN, "%Y-%m-%d", &t) ? buf : "-";
}

void usage_show_problems(const struct out *o, const Hv__BackupTargetsResponse *list)
{
	for (size_t i = 0; i < list->n_targets; i++)
		if (*list->targets[i]->room_problem)
			out_printf(o, YELLOW, "Target %s is nearly full: %s\n",
				   list->targets[i]->name, list->targets[i]->room_problem);
}

/* ---- backups usage */

static uint64_t newest_ms(const Hv__BackupRepository *r)
{
	return MIN(r->newest_s, BACKUP_LATEST_S) * 1000;
}

static _printf_(2, 3) void add_remark(char **remark, const char *fmt, ...)
{
	_cleanup_free_ char *before = *remark, *part = NULL;
	va_list ap;

	va_start(ap, fmt);
	part = hv_xvasprintf(fmt, ap);
	va_end(ap);
	*remark = hv_xasprintf("%s%s%s", before, *before ? "; " : "", part);
}

/* The caller frees. */
static char *remark_of(const struct held *h)
{
	const Hv__BackupRepository *r = h->found;
	char *remark = hv_xstrdup(r->problem);
	char day[FORMAT_LEN];

	if (h->removed)
		add_remark(&remark, "removed %s", usage_day(day, h->removed->removed_wall_ms));
	else if (h->holder == HOLDER_REMOVED)
		add_remark(&remark, "not in this cluster");
	if (h->removed && h->removed->expires_wall_ms && r->own_points > r->own_pinned_points)
		add_remark(&remark, "expires %s", usage_day(day, h->removed->expires_wall_ms));
	if (h->holder == HOLDER_REMOVED && r->own_pinned_points)
		add_remark(&remark, "%u pinned", r->own_pinned_points);
	if (*r->cluster)
		add_remark(&remark, "%u from cluster %s", r->points - r->own_points, r->cluster);
	if (!r->points)
		add_remark(&remark, "%s",
			   h->holder == HOLDER_FOREIGN ? "another cluster's first backup"
						       : "left by an unfinished backup");
	return remark;
}

static Hv__BackupUsage with_capacity(const Hv__BackupTargetInfo *target, Hv__BackupUsage u)
{
	uint64_t left = target->capacity_bytes - MIN(target->capacity_bytes, u.bytes);

	if (target->capacity_bytes && (!u.size_bytes || left <= u.free_bytes)) {
		u.size_bytes = target->capacity_bytes;
		u.free_bytes = left;
	}
	return u;
}

static void show_usage(struct cli *cli, const struct lookup *l, const Hv__BackupTargetInfo *target,
		       const Hv__BackupUsage *u)
{
	_cleanup_(table_done) struct table t = {0};
	char buf[FORMAT_LEN];

	out_printf(&cli->out, BOLD, "Target %s", target->name);
	out_printf(&cli->out, PLAIN, ": backups take %s", HV_SIZE_TEXT(u->bytes));
	if (u->size_bytes)
		out_printf(&cli->out, PLAIN, "; %s of %s are free", HV_SIZE_TEXT(u->free_bytes),
			   HV_SIZE_TEXT(u->size_bytes));
	out_text(&cli->out, PLAIN, "\n");
	table_init(&t, 2, "VM|UUID|>USED|>POINTS|NEWEST|REMARK");
	for (size_t i = 0; i < u->n_repositories; i++) {
		struct held h = usage_held(l, target, u->repositories[i]);
		bool named = h.holder == HOLDER_PRESENT || h.holder == HOLDER_CONFIGURATION;
		_cleanup_free_ char *remark = remark_of(&h);

		table_cell(&t, BOLD, "%s", h.name == h.found->uuid ? "-" : h.name);
		table_cell(&t, DIM, "%s", named ? "" : h.found->uuid);
		table_cell(&t, PLAIN, "%s", HV_SIZE_TEXT(h.found->bytes));
		table_cell(&t, PLAIN, "%u", h.found->points);
		table_cell(&t, PLAIN, "%s",
			   h.found->newest_s ? format_ago(buf, newest_ms(h.found), format_now_ms())
					     : "-");
		table_cell(&t, *h.found->problem ? RED : PLAIN, "%s", remark);
	}
	if (table_rows(&t))
		table_print(&t, &cli->out);
	if (u->more)
		cli_notice(cli, NOTICE_TRUNCATED, "the smallest repositories of %s are left out",
			   target->name);
}

static json_t *usage_json(const struct lookup *l, const Hv__BackupTargetInfo *target,
			  const Hv__BackupUsage *u)
{
	json_t *all = json_of(&u->base);

	json_object_set_new(all, "target", json_string(target->name));
	for (size_t i = 0; i < u->n_repositories; i++) {
		json_t *one = json_array_get(json_object_get(all, "repositories"), i);
		struct held h = usage_held(l, target, u->repositories[i]);
		_cleanup_free_ char *remark = remark_of(&h);

		json_object_set_new(one, "vm", json_text(h.name == h.found->uuid ? "" : h.name));
		json_object_set_new(one, "holder", json_string(holder_words[h.holder]));
		json_object_set_new(one, "remark", json_text(remark));
		json_object_set_new(
		    one, "removed_wall_ms",
		    json_integer(h.removed ? (json_int_t)h.removed->removed_wall_ms : 0));
		json_object_set_new(
		    one, "expires_wall_ms",
		    json_integer(h.removed ? (json_int_t)h.removed->expires_wall_ms : 0));
	}
	return all;
}

static enum hv_rc read_target(struct cli *cli, const struct lookup *l,
			      const Hv__BackupTargetInfo *target, json_t *targets,
			      json_t *unreadable)
{
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc = usage_of_target(cli, target, true, &replies);
	_cleanup_free_ char *why = NULL, *clean = NULL;
	Hv__BackupUsage u;

	if (rc != HV_OK && (!replies.count || cli->options.target))
		return cli_query_report(cli, &replies);
	if (rc != HV_OK) {
		why = hv_xasprintf("target %s: %s", target->name, replies.at[0].text);
		clean = format_clean(why, false);
		json_array_append_new(unreadable, json_text(why));
		cli_notice(cli, NOTICE_INCOMPLETE, "%s", clean);
		return HV_OK;
	}
	u = with_capacity(target, *(Hv__BackupUsage *)replies.at[0].body);
	if (cli->options.json)
		json_array_append_new(targets, usage_json(l, target, &u));
	else
		show_usage(cli, l, target, &u);
	fflush(cli->out.file);
	return HV_OK;
}

enum hv_rc cmd_backups_usage(struct cli *cli)
{
	json_auto_t *targets = json_array(), *unreadable = json_array();
	_cleanup_lookup_ struct lookup l = {0};
	const Hv__BackupTargetInfo *only = NULL;
	enum hv_rc rc = lookup_targets(cli, &l);

	if (rc == HV_OK && (cli->options.target || !l.targets->backup_targets->n_targets))
		rc = lookup_target(cli, &l, &only);
	if (rc == HV_OK)
		rc = lookup_vms(cli, &l);
	for (size_t i = 0; rc == HV_OK && i < l.targets->backup_targets->n_targets; i++)
		if (lookup_is_chosen(cli, &l, l.targets->backup_targets->targets[i]))
			rc = read_target(cli, &l, l.targets->backup_targets->targets[i], targets,
					 unreadable);
	if (rc != HV_OK)
		return rc;
	if (cli->options.json)
		json_show(cli, l.targets,
			  json_pack("{sO sO}", "targets", targets, "unreadable", unreadable),
			  false);
	return json_array_size(unreadable) ? HV_FAILED : HV_OK;
}

/* ---- target add */

enum hv_rc usage_read_settings(struct cli *cli, const Hv__BackupTargetInfo *former,
			       Hv__BackupTargetAdd *body)
{
	const struct options *o = &cli->options;

	body->capacity_bytes = former ? former->capacity_bytes : 0;
	body->keep_removed_days = former && !o->given[OPT_KEEP_REMOVED] ? former->keep_removed_days
									: o->keep_removed_days;
	if (o->capacity)
		body->capacity_bytes = value_bytes(o->capacity);
	if (body->capacity_bytes > BACKUP_BYTES_MAX)
		return cli_fail(cli, HV_BAD_INPUT, NULL, OPT("--capacity") " is at most %s",
				HV_SIZE_TEXT(BACKUP_BYTES_MAX));
	return o->capacity || o->keep_removed_days ? lookup_gate(cli, GATE_BACKUP_ROOM) : HV_OK;
}

void usage_tell_expiry(struct cli *cli, const char *target)
{
	Hv__BackupTargetsRequest request = HV__BACKUP_TARGETS_REQUEST__INIT;
	_cleanup_lookup_ struct lookup l = {0};
	const Hv__BackupTargetInfo *t;
	char day[FORMAT_LEN];

	if (!cli->options.keep_removed_days ||
	    cli_ask_list_quietly(cli, HV__CONTROL_REQUEST__BODY_BACKUP_TARGETS, &request.base,
				 &l.targets) != HV_OK)
		return;
	t = lookup_target_named(&l, target);
	for (size_t i = 0; t && i < MIN(t->n_removed, EXPIRIES_SHOWN); i++)
		cli_notice(
		    cli, NOTICE_RETENTION,
		    "the restore points of the removed VM %s expire on %s, unless they are pinned",
		    t->removed[i]->name, usage_day(day, t->removed[i]->expires_wall_ms));
	if (t && t->n_removed > EXPIRIES_SHOWN)
		cli_notice(cli, NOTICE_TRUNCATED,
			   QUOTED_CMD("hvcluster backups usage") " has the dates of %zu more",
			   t->n_removed - EXPIRIES_SHOWN);
}
