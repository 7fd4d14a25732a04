/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests to begin and to cancel a run. */
#include "resource/controller/admin_check.h"
#include "resource/controller/backup/restore_list.h"
#include "resource/state/level.h"
#include "resource/controller/admin.h"
#include "resource/controller/backup/boot_test.h"
#include "resource/controller/backup/copy.h"
#include "resource/controller/backup/salvage.h"
#include "resource/controller/backup/room.h"
#include "resource/controller/backup/waiting.h"
#include "resource/state/journal.h"
#include "resource/state/operation.h"

static void tell_request(struct cluster *c, const struct backup_run *run, const char *what,
			 const char *actor)
{
	_cleanup_free_ char *cause = why_sentence(WHY(ADMIN, .subject = actor));

	journal_run(c, SEV_NOTICE, run, "backup", what, cause);
}

#define NOTE_MAX 200

bool backup_text_valid(const char *text, size_t max)
{
	for (size_t i = 0; text[i]; i++)
		if (i == max || (unsigned char)text[i] < ' ' || text[i] == 0x7f)
			return false;
	return true;
}

struct answer answer_no_backup_target(const struct cluster *c, const char *name)
{
	_cleanup_free_ char *text = backup_no_target_text(c, name);

	return answer_no(HV_NOT_FOUND,
			 c->backups.n_targets ? "hvcluster backups target list"
					      : "hvcluster backups target add NAME LOCATION",
			 "%s", text);
}

static struct answer answer_in_use(const struct backup_run *run)
{
	_cleanup_free_ char *summary = backup_run_summary(run);
	_cleanup_free_ char *hint =
	    hv_xasprintf("hvcluster op show %llu --wait", (unsigned long long)run->op);

	return answer_no(HV_BUSY, hint, "the backups of VM " SUBJECT " are in use: %s", run->name,
			 summary);
}

static struct answer check_room(const struct cluster *c, const char *uuid)
{
	if (cluster_backup_run(c, uuid))
		return answer_in_use(cluster_backup_run(c, uuid));
	if (c->backups.n_runs == BACKUP_RUNS_MAX || !op_room(c))
		return answer_no(HV_LIMIT, "hvcluster backups status",
				 "too many backups are in progress");
	return answer_ok(0);
}

static struct answer announce(struct cluster *c, const char *actor, const struct backup_run *run)
{
	_cleanup_free_ char *summary = backup_run_summary(run);

	tell_request(c, run, summary, actor);
	return answer_ok(run->op);
}

struct answer admin_vm_backup_check(const struct cluster *c, const Hv__VmBackup *cmd)
{
	if (!cluster_vm_by_name(c, cmd->name))
		return answer_no_vm(cmd->name);
	if (!cluster_backup_target(c, cmd->target))
		return answer_no_backup_target(c, cmd->target);
	return backup_check_writable(cluster_backup_target(c, cmd->target));
}

/* A verification may take days, and its slice only minutes. */
static bool may_follow_slice(const struct cluster *c, const struct vm *vm)
{
	const struct backup_run *run = cluster_backup_run(c, vm->uuid);

	for (size_t i = 0; i < c->backups.n_targets; i++)
		if (cluster_backup_waiting(c, vm->uuid, c->backups.targets[i].name,
					   HV__BACKUP_WORK__VERB__READ))
			return false;
	return run && run->verb == HV__BACKUP_WORK__VERB__VERIFY &&
	       gate_open(c, GATE_BACKUP_ROOM) && backup_waiting_has_room(c, 1);
}

struct answer admin_vm_backup(struct cluster *c, const char *actor, const Hv__VmBackup *cmd)
{
	const struct backup_target *t = cluster_backup_target(c, cmd->target);
	const struct vm *vm = vm_find_name(c, cmd->name);
	bool waits = may_follow_slice(c, vm);
	struct backup_run *run;
	struct answer a;

	/* Only a start ends the doubt. */
	if (vm->intent == INTENT_STOPPED && (vm->find_overlays || vm->n_overlays))
		return answer_disks_in_doubt(vm);
	a = waits ? answer_ok(0) : check_room(c, vm->uuid);
	if (a.rc != HV_OK)
		return a;
	run = (waits ? backup_waiting_begin : backup_run_begin)(c, vm->uuid, vm->name, t->name,
								HV__BACKUP_WORK__VERB__READ);
	run->full = cmd->full && gate_open(c, GATE_BACKUP_CARE);
	return announce(c, actor, run);
}

static struct answer check_upkeep(const struct cluster *c, const Hv__BackupUpkeep *cmd)
{
	bool needs_no_point =
	    cmd->verb == HV__BACKUP_WORK__VERB__VERIFY ||
	    (cmd->verb == HV__BACKUP_WORK__VERB__TEST && gate_open(c, GATE_BOOT_TEST)) ||
	    (cmd->verb == HV__BACKUP_WORK__VERB__COPY && gate_open(c, GATE_BACKUP_COPY));
	size_t digits = strspn(cmd->point, "0123456789abcdef");

	if ((!needs_no_point && cmd->verb != HV__BACKUP_WORK__VERB__FORGET &&
	     cmd->verb != HV__BACKUP_WORK__VERB__PIN) ||
	    (*cmd->uuid && (!hv_uuid_valid(cmd->uuid) || !hv_name_valid(cmd->name))))
		return answer_no(HV_BAD_INPUT, NULL, "the request is malformed");
	if ((!digits && !needs_no_point) || cmd->point[digits] || digits > BACKUP_WORD_MAX)
		return answer_no(HV_BAD_INPUT, "hvcluster backups list",
				 "a restore point is named by its id, such as 3fa81c07");
	if (!backup_text_valid(cmd->note, NOTE_MAX))
		return answer_no(HV_BAD_INPUT, NULL, "a note is one line of at most %u bytes",
				 NOTE_MAX);
	return answer_ok(0);
}

static struct answer begin_upkeep(struct cluster *c, const char *actor, const Hv__BackupUpkeep *cmd)
{
	const struct backup_target *t = cluster_backup_target(c, cmd->target);
	const struct vm *vm = *cmd->uuid ? vm_get(c, cmd->uuid) : vm_find_name(c, cmd->name);
	const char *uuid = vm ? vm->uuid : cmd->uuid;
	bool copies = cmd->verb == HV__BACKUP_WORK__VERB__COPY;
	struct answer a = check_upkeep(c, cmd);
	struct backup_run *run;

	if (a.rc != HV_OK)
		return a;
	if (!*uuid)
		return answer_no_vm(cmd->name);
	if (!t)
		return answer_no_backup_target(c, cmd->target);
	if (cmd->verb == HV__BACKUP_WORK__VERB__FORGET && backup_filler(c, t->name, uuid))
		return answer_held(backup_filler(c, t->name, uuid));
	if (cmd->verb == HV__BACKUP_WORK__VERB__FORGET && restore_hold(c, uuid))
		return answer_restore_holds(c, uuid);
	if (cluster_backup_waiting(c, uuid, t->name, cmd->verb))
		return answer_in_use(cluster_backup_waiting(c, uuid, t->name, cmd->verb));
	a = copies ? backup_copy_check(c, t, cmd->copy_to) : backup_check_writable(t);
	if (a.rc == HV_OK)
		a = check_room(c, uuid);
	if (a.rc == HV_OK && cmd->verb == HV__BACKUP_WORK__VERB__TEST)
		a = boot_test_check(c, uuid, cmd->test_timeout_s);
	if (a.rc != HV_OK)
		return a;
	run = backup_run_begin(c, uuid, vm ? vm->name : cmd->name, copies ? cmd->copy_to : t->name,
			       cmd->verb);
	run->source = copies ? hv_xstrdup(t->name) : NULL;
	text_set(&run->point, cmd->point);
	text_set(&run->note, cmd->note);
	if (backup_run_tests(run))
		boot_test_prepare(c, run, cmd->test_timeout_s);
	return announce(c, actor, run);
}

static struct answer acknowledge_loss(struct cluster *c, const char *actor,
				      const Hv__BackupUpkeep *cmd)
{
	struct vm *vm = vm_find_name(c, cmd->name);

	if (!vm)
		return answer_no_vm(cmd->name);
	if (*cmd->target && !cluster_backup_target(c, cmd->target))
		return answer_no_backup_target(c, cmd->target);
	for (size_t i = 0; i < vm->backup.n_records; i++) {
		struct backup_record *r = &vm->backup.records[i];

		if (!r->vanished || (*cmd->target && strcmp(cmd->target, r->target) != 0))
			continue;
		r->vanished = 0;
		vm_touch(c, vm);
		journal_why(c, SEV_NOTICE, "vm", vm->name, "points vanished", "acknowledged",
			    WHY(ADMIN, .subject = actor));
	}
	if (!*cmd->target && vm->backup.salvage.point) {
		salvage_forget(c, vm);
		journal_why(c, SEV_NOTICE, "vm", vm->name, "salvaged", "acknowledged",
			    WHY(ADMIN, .subject = actor));
	}
	return answer_ok(0);
}

struct answer admin_backup_upkeep(struct cluster *c, const char *actor, const Hv__BackupUpkeep *cmd)
{
	bool prunes = cmd->verb == HV__BACKUP_WORK__VERB__PRUNE && gate_open(c, GATE_BACKUP_ROOM);

	if (cmd->acknowledges && gate_open(c, GATE_BACKUP_LOSS))
		return acknowledge_loss(c, actor, cmd);
	return prunes ? admin_backup_prune(c, actor, cmd) : begin_upkeep(c, actor, cmd);
}

struct answer admin_backup_cancel(struct cluster *c, const char *actor, struct operation *op)
{
	const struct backup_run *run = cluster_backup_run_of(c, op->id);

	tell_request(c, run, "cancelling", actor);
	op_cancel(c, op_get(c, run->op));
	return answer_ok(run->op);
}
