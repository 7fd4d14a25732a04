/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/recover/target.h"

#include "base/text.h"
#include "cli/backups/configuration.h"
#include "cli/backups/location.h"
#include "cli/backups/restore_sites.h"
#include "cli/backups/secrets.h"
#include "cli/backups/target_add.h"
#include "cli/output/format.h"
#include "cli/output/notice.h"
#include "cli/config_backup/restore_plan.h"
#include "cli/vm/new_vm.h"
#include "proto/configuration_id.h"
#include "resource/state/restore_list.h"

static void forget_contents(struct stored_cluster *s)
{
	for (size_t i = 0; i < s->n_vms; i++) {
		message_freep(&s->vms[i].contents);
		s->vms[i].contents = NULL;
		free(steal_ptr(s->vms[i].fault));
	}
}

void stored_cluster_done(struct stored_cluster *s)
{
	forget_contents(s);
	free(s->vms);
	free(s->configuration);
	free(s->writer);
	message_freep(&s->all);
	message_freep(&s->latest);
	message_freep(&s->last);
	message_freep(&s->backup);
	message_freep(&s->target);
}

static void recall_recovery(const struct backups *b, struct stored_cluster *s)
{
	for (size_t i = 0; i < b->n_restore_runs; i++) {
		const char *last = text_after(b->restore_runs[i].name, RECOVERY_RUN);

		if (!last)
			continue;
		s->is_repeated = true;
		s->last_s = strtoull(last, NULL, 10);
	}
}

/* The cluster has the password itself, but a rehearsal must show whether the saved one is right. */
static enum hv_rc check_password(struct cli *cli, const struct backup_target *t)
{
	_cleanup_(target_secrets_done) struct target_secrets given = {0};
	enum hv_rc rc = cli->options.password_file ? target_secrets_read(cli, &given) : HV_OK;

	if (rc != HV_OK || !given.password || strcmp(given.password, t->password) == 0 ||
	    (given.untrimmed && strcmp(given.untrimmed, t->password) == 0))
		return rc;
	return cli_fail(cli, HV_BAD_INPUT, "hvcluster help backups target password",
			"this is not the password of target %s", t->name);
}

void stored_cluster_without_target(const struct cluster *c, struct stored_cluster *s)
{
	recall_recovery(cluster_backups(c), s);
	s->backup = MESSAGE_NEW(backup);
	s->configuration = hv_xstrdup("");
	s->writer = hv_xstrdup("");
	s->all = MESSAGE_NEW(backup_inventory);
	s->all->list = MESSAGE_NEW(backup_list);
}

enum hv_rc stored_cluster_open(struct cli *cli, const struct cluster *c, struct stored_cluster *s)
{
	const struct backup_target *t = cluster_backup_target(c, cli->args[0]);
	_cleanup_free_ char *location = NULL;
	enum hv_rc rc;

	if (t && cli->options.as_of)
		return cli_fail(cli, HV_USAGE, "the bucket's location in place of the name",
				OPT("--as-of") " does not go with a target of the cluster");
	if (!t && hv_name_valid(cli->args[0]) && !cluster_storage_by_name(c, cli->args[0]))
		return cli_fail(cli, HV_NOT_FOUND,
				"its folder or bucket, with " OPT("--password-file FILE"),
				"there is no backup target " SUBJECT, cli->args[0]);
	rc = t ? HV_OK : location_read(cli, cli->args[0], &location);
	if (rc != HV_OK)
		return rc;
	for (size_t i = 0; location && !cli->options.as_of && i < cluster_backup_target_count(c);
	     i++)
		if (strcmp(cluster_backup_target_at(c, i)->location, location) == 0 &&
		    !cluster_backup_target_at(c, i)->as_of_s)
			t = cluster_backup_target_at(c, i);
	if (!t)
		return target_describe(cli, location, &s->target);
	recall_recovery(cluster_backups(c), s);
	s->is_added = true;
	s->target = backup_target_message(t);
	return check_password(cli, t);
}

static Hv__BackupQuery query_of(const struct stored_cluster *s, const char *vm, const char *point)
{
	Hv__BackupQuery request = HV__BACKUP_QUERY__INIT;

	request.target = s->target->name;
	request.new_target = s->is_added ? NULL : s->target;
	request.vm = (char *)vm;
	request.point = (char *)point;
	request.measures = s->measured;
	return request;
}

static enum hv_rc ask_for_list(struct cli *cli, const struct stored_cluster *s, const char *vm,
			       uint64_t until_s, Hv__BackupInventory **ret)
{
	Hv__BackupQuery request = query_of(s, vm, "");
	const struct host_query query = {.kind = HV_QUERY_BACKUP_INVENTORY,
					 .request = &request.base};
	_cleanup_replies_ struct host_replies replies = {0};
	enum hv_rc rc;

	request.until_s = until_s;
	rc = cli_query_one(cli, &query, &replies);
	if (rc != HV_OK)
		return rc;
	*ret = message_copy(replies.at[0].body);
	if (!(*ret)->list)
		(*ret)->list = MESSAGE_NEW(backup_list);
	return HV_OK;
}

/* ---- the configuration */

static bool is_meant(const struct cli *cli, const struct stored_cluster *s,
		     const Hv__BackupPoint *p)
{
	return cli->options.if_lost ? strcmp(p->writer, s->target->writer) == 0
				    : restore_is_said_off(cli, p->cluster);
}

/* `backups configurations` cannot list them before the target is added. */
static void name_clusters(struct cli *cli, const struct lookup *l)
{
	char date[FORMAT_LEN];

	for (size_t i = 0; i < l->n_points; i++) {
		const Hv__BackupPoint *p = l->points[i].point;
		size_t later = i + 1;

		while (later < l->n_points &&
		       strcmp(l->points[later].point->writer, p->writer) != 0)
			later++;
		if (later == l->n_points)
			cli_notice(cli, NOTICE_POINT,
				   "the newest of cluster %s is of %s: --configuration %s",
				   p->cluster, format_date(date, point_wall_ms(p)), p->id);
	}
}

/* The new cluster has taken over the lost one's id on the target, and may have its name, too. */
static bool is_own(const struct cli *cli, const struct stored_cluster *s, const Hv__BackupPoint *p)
{
	return s->is_repeated && !cli->options.if_lost && p->time_s > s->last_s &&
	       strcmp(p->writer, s->target->writer) == 0 &&
	       strcmp(p->cluster, s->target->cluster) == 0;
}

/* An older configuration does not know which VMs have gone to another site since. */
static void take_last(struct cli *cli, struct stored_cluster *s, const Hv__BackupList *list,
		      const Hv__BackupPoint *chosen)
{
	const Hv__BackupPoint *last = chosen;

	for (size_t i = 0; i < list->n_points; i++) {
		const Hv__BackupPoint *p = list->points[i];

		if (!p->damaged && !is_own(cli, s, p) && strcmp(p->writer, chosen->writer) == 0 &&
		    point_rank(p) > point_rank(last))
			last = p;
	}
	s->last_s = last->time_s;
	if (last != chosen && (cli->options.point || cli->options.restore_at) &&
	    !configuration_try_fetch(cli, query_of(s, "", last->id), &s->last))
		cli_notice(cli, NOTICE_INCOMPLETE,
			   "the newest configuration %s cannot be read, so make sure that no VM "
			   "has gone to another site since",
			   last->id);
}

static enum hv_rc take_configuration(struct cli *cli, struct stored_cluster *s,
				     const Hv__BackupList *list, uint64_t until_s)
{
	_cleanup_free_ struct found_point *points = hv_xcalloc(list->n_points + 1, sizeof(*points));
	struct lookup l = {.points = points};
	bool selects = cli->options.if_lost;
	const struct found_point *f;
	const char *own = NULL;
	enum hv_rc rc = HV_OK;

	for (size_t i = 0; i < list->n_points; i++)
		selects |= is_meant(cli, s, list->points[i]);
	for (size_t i = 0; i < list->n_points; i++) {
		Hv__BackupPoint *p = list->points[i];

		if (!cli->options.point && is_own(cli, s, p))
			own = p->id;
		else if (cli->options.point ||
			 ((!selects || is_meant(cli, s, p)) && (!until_s || p->time_s <= until_s)))
			points[l.n_points++] = (struct found_point){s->target->name, p};
	}
	if (own)
		cli_notice(cli, NOTICE_POINT,
			   "the configurations that this cluster has stored since its recovery are "
			   "left out; --configuration %s takes the newest",
			   own);
	if (!l.n_points && list->n_unreadable)
		return cli_fail(cli, HV_CORRUPT,
				"another target, or " QUOTED_CMD(
				    "hvcluster backups restore --all") " for the VMs alone",
				"the stored configurations cannot be read: %s",
				list->unreadable[0]);
	if (!l.n_points && !cli->options.point)
		return HV_OK;
	if (list->n_unreadable)
		cli_notice(cli, NOTICE_INCOMPLETE, "there may be a newer configuration: %s",
			   list->unreadable[0]);
	f = configuration_choose(cli, &l, cli->options.point, &rc);
	if (!f) {
		name_clusters(cli, &l);
		return rc;
	}
	s->configuration = hv_xstrdup(f->point->id);
	s->writer = hv_xstrdup(f->point->writer);
	take_last(cli, s, list, f->point);
	return configuration_fetch(cli, query_of(s, "", f->point->id), &s->backup);
}

/* Points that were made by hand come without a configuration. */
static enum hv_rc do_without_configuration(struct cli *cli, struct stored_cluster *s)
{
	const Hv__BackupList *list = s->all->list;
	const Hv__BackupPoint *p = NULL;

	for (size_t i = 0; !cli->options.if_lost && i < list->n_points; i++)
		if (!p || is_meant(cli, s, list->points[i]) || !is_meant(cli, s, p))
			p = list->points[i];
	if (!p && !cli->options.if_lost)
		return cli_fail(cli, HV_NOT_FOUND, "another target, or another date",
				"%s has no backups%s%s", s->target->location,
				list->n_unreadable ? " that can be read: " : "",
				list->n_unreadable ? list->unreadable[0] : "");
	s->backup = MESSAGE_NEW(backup);
	message_set(&s->backup->cluster, p ? p->cluster : s->target->cluster);
	s->writer = hv_xstrdup(p ? p->writer : s->target->writer);
	s->configuration = hv_xstrdup("");
	return HV_OK;
}

/* ---- the VMs */

struct stored_vm *stored_vm_find(const struct stored_cluster *s, const char *uuid)
{
	for (size_t i = 0; i < s->n_vms; i++)
		if (strcmp(s->vms[i].newest->uuid, uuid) == 0)
			return &s->vms[i];
	return NULL;
}

const Hv__BackupPoint *stored_latest(const struct stored_cluster *s, const char *uuid)
{
	const Hv__BackupList *list = (s->latest ? s->latest : s->all)->list;

	for (size_t i = list->n_points; i-- > 0;)
		if (strcmp(list->points[i]->uuid, uuid) == 0)
			return list->points[i];
	return NULL;
}

static bool is_better(const Hv__BackupPoint *p, const Hv__BackupPoint *best)
{
	return !best ||
	       (p->damaged == best->damaged ? point_rank(p) >= point_rank(best) : best->damaged);
}

/* A cluster has got another id whenever it added the target again. The list is oldest first. */
static void list_vms(struct stored_cluster *s)
{
	const Hv__BackupList *list = s->all->list;

	s->vms = hv_xcalloc(list->n_points + 1, sizeof(*s->vms));
	for (size_t i = 0; i < list->n_points; i++) {
		const Hv__BackupPoint *p = list->points[i];
		struct stored_vm *vm = stored_vm_find(s, p->uuid);

		if (!hv_uuid_valid(p->uuid) || !hv_name_valid(p->vm))
			continue;
		vm = vm ? vm : &s->vms[s->n_vms++];
		vm->newest = p;
		if ((strcmp(p->writer, s->writer) == 0 ||
		     strcmp(p->cluster, s->backup->cluster) == 0) &&
		    is_better(p, vm->point))
			vm->point = p;
	}
}

enum hv_rc stored_cluster_fetch(struct cli *cli, struct stored_cluster *s)
{
	_cleanup_message_ Hv__BackupInventory *stored = NULL;
	const char *at = cli->options.restore_at;
	uint64_t at_ms = 0;
	enum hv_rc rc;

	if (at && (!format_parse_date(at, &at_ms) || at_ms < 1000))
		return cli_fail(cli, HV_BAD_INPUT, OPT("--at") " 2026-11-05T14:30",
				OPT("--at") ": " SUBJECT_CUT(80) " is not a date", at);
	rc = ask_for_list(cli, s, CONFIGURATION_UUID, 0, &stored);
	if (rc == HV_OK)
		rc = take_configuration(cli, s, stored->list, at_ms / 1000);
	if (rc == HV_OK)
		rc = ask_for_list(cli, s, "", at_ms / 1000, &s->all);
	if (rc == HV_OK && at)
		rc = ask_for_list(cli, s, "", 0, &s->latest);
	if (rc == HV_OK && !s->backup)
		rc = do_without_configuration(cli, s);
	if (rc == HV_OK)
		list_vms(s);
	return rc;
}

void stored_read_vm(struct cli *cli, const struct stored_cluster *s, struct stored_vm *vm)
{
	Hv__BackupQuery request = query_of(s, vm->newest->uuid, vm->point ? vm->point->id : "");
	const struct host_query query = {
	    .kind = HV_QUERY_BACKUP_INVENTORY, .request = &request.base, .quiet = true};
	_cleanup_replies_ struct host_replies replies = {0};

	if (vm->contents || vm->fault)
		return;
	if (!vm->point)
		vm->fault =
		    hv_xasprintf("its restore points are those of cluster %s", vm->newest->cluster);
	else if (vm->point->damaged)
		vm->fault = hv_xstrdup("all its restore points are damaged");
	else if (cli_query_one(cli, &query, &replies) == HV_OK &&
		 ((Hv__BackupInventory *)replies.at[0].body)->source)
		vm->contents = message_copy(replies.at[0].body);
	else
		vm->fault =
		    hv_xasprintf("restore point %s cannot be read: %s", vm->point->id,
				 replies.count ? replies.at[0].text : "this host does not answer");
}

void stored_measure(struct stored_cluster *s)
{
	forget_contents(s);
	s->measured = true;
}

const char *stored_fact(const struct stored_vm *vm, const char *key)
{
	return vm && vm->contents ? new_vm_attribute(vm->contents->source, key) : NULL;
}

const Hv__BackupDisk *stored_vm_disk(const struct stored_vm *vm, const char *target)
{
	for (size_t i = 0; vm && vm->contents && i < vm->contents->n_disks; i++)
		if (strcmp(vm->contents->disks[i]->name, target) == 0)
			return vm->contents->disks[i];
	return NULL;
}
