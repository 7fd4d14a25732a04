/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to add and to remove a backup target. */
#include "resource/state/level.h"
#include "resource/controller/admin.h"
#include "resource/controller/backup/boot_test.h"
#include "resource/controller/backup/prune_list.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/waiting.h"
#include "resource/placement/restore_hold.h"
#include "resource/state/journal.h"
#include "resource/state/state_fields.h"

#define PARALLEL_DEFAULT 2

/* Locations are shown to viewers, so a URL must not have a user and a password. */
static bool location_valid(const char *location)
{
	if (!backup_text_valid(location, HV_OPTION_MAX))
		return false;
	return *location == '/' || (strncmp(location, "s3:", 3) == 0 && !strchr(location, '@'));
}

/* A history has no secrets and must replay alike, so an empty one is never refused here. */
static struct answer check_target(const Hv__BackupTargetAdd *cmd)
{
	const Hv__BackupTarget *t = cmd->target;

	if (!t || !hv_name_valid(t->name))
		return answer_no(HV_BAD_INPUT, NULL,
				 "a target's name has up to 63 letters, digits, '.', '_' and '-'");
	if (!location_valid(t->location))
		return answer_no(HV_BAD_INPUT, "hvcluster help backups target add",
				 "a location is an absolute path, or s3:https://HOST/BUCKET");
	if (!backup_text_valid(t->password, HV_OPTION_MAX) ||
	    !backup_text_valid(t->secret_key, HV_OPTION_MAX))
		return answer_no(HV_BAD_INPUT, NULL,
				 "a password or secret key is one line of at most %u bytes",
				 HV_OPTION_MAX);
	if (!backup_text_valid(t->region, BACKUP_WORD_MAX) ||
	    !backup_text_valid(t->key_id, BACKUP_WORD_MAX) ||
	    !backup_text_valid(t->cluster, HV_PATH_MAX) || !hv_name_valid(t->writer))
		return answer_no(HV_BAD_INPUT, NULL,
				 "the target's region, key id, cluster or writer is malformed");
	if (cmd->parallel > BACKUP_PARALLEL_MAX)
		return answer_no(HV_BAD_INPUT, NULL, OPT("--parallel") " is at most %u",
				 BACKUP_PARALLEL_MAX);
	return answer_ok(0);
}

struct answer backup_check_writable(const struct backup_target *t)
{
	if (!t->as_of_s)
		return answer_ok(0);
	return answer_no(HV_REFUSED, CMD("hvcluster backups target list") ", then another target",
			 "target " SUBJECT " is read-only: it shows its bucket as it was at a date",
			 t->name);
}

struct answer backup_check_idle(const struct cluster *c, const struct backup_target *t)
{
	const struct vm *restored = backup_restorer(c, t->name, NULL);

	for (size_t i = 0; i < c->backups.n_runs; i++)
		if (backup_run_uses(&c->backups.runs[i], t->name))
			return answer_no(HV_BUSY, "hvcluster backups status",
					 "target " SUBJECT " is in use for the backups of " SUBJECT
					 " (operation %llu)",
					 t->name, c->backups.runs[i].name,
					 (unsigned long long)c->backups.runs[i].op);
	if (restored)
		return answer_no(HV_BUSY, "hvcluster status",
				 "VM " SUBJECT " is being restored from target " SUBJECT,
				 restored->name, t->name);
	return answer_ok(0);
}

static uint64_t as_of_s(const struct cluster *c, const Hv__BackupTarget *m)
{
	return gate_open(c, GATE_BACKUP_VERSIONS) ? m->as_of_s : 0;
}

/* `t` has that name so far, or is NULL. */
static struct answer check_place(const struct cluster *c, const struct backup_target *t,
				 const Hv__BackupTarget *m)
{
	bool same = t && strcmp(t->location, m->location) == 0;
	uint64_t date_s = as_of_s(c, m);
	const struct storage *s = cluster_storage_of(c, m->location);

	if (s && storage_kind_has(s->kind, CAN_FOLDERS) && !storage_kind_has(s->kind, CAN_COPIES))
		return answer_no(HV_REFUSED, "a folder elsewhere, NFS or S3",
				 "storage " SUBJECT " is %s, which cannot keep backups", s->name,
				 storage_kind_title(s->kind));
	if (date_s && (*m->location == '/' || date_s > BACKUP_LATEST_S))
		return answer_no(
		    HV_BAD_INPUT, NULL,
		    OPT("--as-of") " needs a versioned bucket, and a date in the past");
	if (t && !t->as_of_s != !date_s)
		return answer_no(HV_EXISTS, "another name",
				 "there is a target " SUBJECT " already, which is %s", t->name,
				 date_s ? "written to" : "read-only");
	for (size_t i = 0; !same && !date_s && i < c->backups.n_targets; i++)
		if (!c->backups.targets[i].as_of_s &&
		    strcmp(c->backups.targets[i].location, m->location) == 0)
			return answer_no(HV_EXISTS, "hvcluster backups target list",
					 "target " SUBJECT " has this location already",
					 c->backups.targets[i].name);
	if (t && !same && t->password_change)
		return answer_no(HV_BUSY,
				 CMD("hvcluster backups target password TARGET") OR_ELSE
				 "remove the target, and add it again",
				 "the password of target " SUBJECT " is being changed", t->name);
	return t && date_s != t->as_of_s ? backup_check_idle(c, t) : answer_ok(0);
}

static void forget_records(struct cluster *c, const char *target)
{
	prune_list_drop(c, target, "the target was removed or moved");
	backup_waiting_drop(c, target);
	backup_removed_forget(c, target);
	for (size_t i = 0; i < c->vms.count; i++) {
		struct vm *vm = c->vms.items[i];
		const struct backup_record *r = backup_record_find(vm, target);

		boot_test_forget(c, vm, target);
		if (!r)
			continue;
		record_list_remove(vm->backup.records, &vm->backup.n_records, &record_backup_record,
				   (void *)r);
		vm_touch(c, vm);
	}
}

static struct backup_target *insert(struct backups *b, const char *name)
{
	size_t at = 0;

	while (at < b->n_targets && strcmp(b->targets[at].name, name) < 0)
		at++;
	return record_list_insert(&b->targets, &b->n_targets, sizeof(*b->targets), at);
}

/* `same`: the target had this location before. */
static void store(struct backup_target *t, const Hv__BackupTargetAdd *cmd, bool same,
		  bool takes_writer)
{
	const Hv__BackupTarget *m = cmd->target;
	struct backup_target old = *t;

	*t = (struct backup_target){
	    .name = hv_xstrdup(m->name),
	    .location = hv_xstrdup(m->location),
	    .password = hv_xstrdup(old.password_change || (same && !*m->password) ? old.password
										  : m->password),
	    .password_change = old.password_change,
	    .region = hv_xstrdup(m->region),
	    .key_id = hv_xstrdup(m->key_id),
	    .secret_key = hv_xstrdup(same && !*m->secret_key ? old.secret_key : m->secret_key),
	    .cluster = hv_xstrdup(m->cluster),
	    .writer = hv_xstrdup(old.writer && !takes_writer ? old.writer : m->writer),
	    .bytes_per_s = m->bytes_per_s,
	    .parallel = cmd->parallel ? cmd->parallel : PARALLEL_DEFAULT,
	    .configuration_due = old.configuration_due,
	    .configuration_failed = same && old.configuration_failed,
	    .configuration_s = same ? old.configuration_s : 0,
	    .configuration_tried_s = old.configuration_tried_s};
	t->former_password = steal_ptr(old.former_password);
	if (same) {
		t->configuration_problem = steal_ptr(old.configuration_problem);
		t->keep_removed_days = old.keep_removed_days;
		t->room = old.room;
		old.room.prune_problem = NULL;
	}
	record_clear(&record_backup_target, &old);
}

/* A configuration that was stored during a change of the password brings that change back. */
static struct backup_target *insert_with_change(struct cluster *c, const Hv__BackupTarget *m)
{
	struct backup_target *t = insert(&c->backups, m->name);

	if (!m->password_change || !gate_open(c, GATE_BACKUP_PASSWORD) || as_of_s(c, m))
		return t;
	t->password_change = m->password_change;
	t->password = hv_xstrdup(m->password);
	t->former_password = *m->former_password ? hv_xstrdup(m->former_password) : NULL;
	return t;
}

struct answer admin_backup_target_add(struct cluster *c, const char *actor,
				      const Hv__BackupTargetAdd *cmd)
{
	bool takes_writer = cmd->takes_writer && gate_open(c, GATE_BACKUP_COPY);
	struct answer a = check_target(cmd);
	struct backup_target *t;
	bool same;

	if (a.rc == HV_OK)
		a = backup_room_check(c, cmd);
	if (a.rc != HV_OK)
		return a;
	t = (struct backup_target *)cluster_backup_target(c, cmd->target->name);
	same = t && strcmp(t->location, cmd->target->location) == 0;
	a = check_place(c, t, cmd->target);
	if (a.rc != HV_OK)
		return a;
	if (!t && c->backups.n_targets == BACKUP_TARGETS_MAX)
		return answer_no(HV_LIMIT, "hvcluster backups target list",
				 "the cluster has the maximum of %u backup targets",
				 BACKUP_TARGETS_MAX);
	if (t && takes_writer && backup_target_written(c, t))
		return answer_no(
		    HV_REFUSED, "hvcluster backups target list",
		    "target " SUBJECT " has backups under its present id, and keeps it", t->name);
	if (t && !same) {
		a = backup_check_idle(c, t);
		if (a.rc != HV_OK)
			return a;
		forget_records(c, t->name);
	}
	journal_why(c, SEV_NOTICE, "backup target", cmd->target->name, "", t ? "changed" : "added",
		    WHY(ADMIN, .subject = actor));
	t = t ? t : insert_with_change(c, cmd->target);
	store(t, cmd, same, takes_writer);
	t->as_of_s = as_of_s(c, cmd->target);
	backup_room_set(c, cmd);
	return a;
}

struct answer admin_backup_target_remove(struct cluster *c, const char *actor,
					 const Hv__BackupTargetRemove *cmd)
{
	const struct backup_target *t = cluster_backup_target(c, cmd->name);
	struct backups *b = &c->backups;
	struct answer a;

	if (!*cmd->name)
		return answer_no(HV_BAD_INPUT, "hvcluster backups target list",
				 "no target is named");
	if (!t)
		return answer_no_backup_target(c, cmd->name);
	for (size_t i = 0; i < b->n_jobs; i++)
		if (backup_job_uses(&b->jobs[i], t->name))
			return answer_no(HV_REFUSED, "hvcluster backups job remove NAME",
					 "job " SUBJECT " uses target " SUBJECT, b->jobs[i].name,
					 t->name);
	/* A change of its location is allowed: that may be the only way on for a fill. */
	if (backup_filler(c, t->name, NULL))
		return answer_held(backup_filler(c, t->name, NULL));
	if (restore_user_of_target(c, t->name))
		return answer_no(HV_BUSY, "hvcluster op list",
				 "VM " SUBJECT " is yet to be restored from target " SUBJECT,
				 restore_user_of_target(c, t->name), t->name);
	a = backup_check_idle(c, t);
	if (a.rc != HV_OK)
		return a;
	journal_why(c, SEV_NOTICE, "backup target", t->name, "", "removed",
		    WHY(ADMIN, .subject = actor));
	forget_records(c, t->name);
	projects_forget_target(c, t->name);
	record_list_remove(b->targets, &b->n_targets, &record_backup_target, (void *)t);
	return a;
}
