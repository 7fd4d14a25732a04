/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/backup_gates.h"

#include "base/text.h"
#include "proto/message.h"
#include "proto/new_files.h"

#include <string.h>

#define IS(body) (cmd->body_case == HV__COMMAND__BODY_##body)

static bool replaces_or_fills(const Hv__VmTask *task)
{
	_cleanup_message_ Hv__VmFiles *files =
	    strcmp(task->kind, "restore") == 0
		? message_unpack(&hv__vm_files__descriptor, task->data)
		: NULL;

	return (files && files->instant) || strcmp(task->kind, "replace") == 0 ||
	       strcmp(task->kind, "fill") == 0 || strcmp(task->kind, "abandon") == 0;
}

static bool needs_restore_places(const Hv__VmTask *task)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;

	if (strcmp(task->kind, "restore") != 0 && strcmp(task->kind, "replace") != 0 &&
	    strcmp(task->kind, "fill") != 0)
		return false;
	files = message_unpack(&hv__vm_files__descriptor, task->data);
	return files && (new_folder_at(files, 1) || *files->restore_run ||
			 (files->backup && files->backup->bytes_per_s) ||
			 (files->fill && files->fill->n_folders));
}

static bool limits_data(const Hv__ProjectSet *set)
{
	return texts_have(set->given, set->n_given, "snapshot_mib") ||
	       texts_have(set->given, set->n_given, "backup_mib");
}

static bool salvages(const Hv__VmTask *task)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;

	if (strcmp(task->kind, "restore") == 0 || strcmp(task->kind, "replace") == 0)
		files = message_unpack(&hv__vm_files__descriptor, task->data);
	return files && files->backup && files->backup->salvage;
}

static bool undoes_whole(const Hv__VmTask *task)
{
	_cleanup_message_ Hv__VmFiles *files = NULL;

	if (strcmp(task->kind, "untrash") == 0 || strcmp(task->kind, "replace") == 0)
		files = message_unpack(&hv__vm_files__descriptor, task->data);
	return files && files->from_trash.len && (files->replacement || files->start);
}

static enum gate gate_of(const Hv__Command *cmd)
{
	const Hv__BackupJobAdd *job = IS(BACKUP_JOB_ADD) ? cmd->backup_job_add : NULL;
	const Hv__BackupUpkeep *upkeep = IS(BACKUP_UPKEEP) ? cmd->backup_upkeep : NULL;
	const Hv__BackupTarget *target =
	    IS(BACKUP_TARGET_ADD) ? cmd->backup_target_add->target : NULL;

	if (upkeep && upkeep->acknowledges)
		return GATE_BACKUP_LOSS;
	if (job && (job->n_excluded_vms || *job->excluded_tags || job->copy_keep || job->summary ||
		    job->paused || (job->keep && job->keep->hourly)))
		return GATE_BACKUP_JOBS;
	if (target && (target->as_of_s || target->password_change))
		return target->as_of_s ? GATE_BACKUP_VERSIONS : GATE_BACKUP_PASSWORD;
	if ((upkeep && upkeep->verb == HV__BACKUP_WORK__VERB__PRUNE) ||
	    (IS(BACKUP_TARGET_ADD) &&
	     (cmd->backup_target_add->capacity_bytes || cmd->backup_target_add->keep_removed_days)))
		return GATE_BACKUP_ROOM;
	if ((job && *job->copy_to) || (upkeep && upkeep->verb == HV__BACKUP_WORK__VERB__COPY) ||
	    (IS(BACKUP_TARGET_ADD) && cmd->backup_target_add->takes_writer))
		return GATE_BACKUP_COPY;
	if ((job && (job->test_days || job->test_timeout_s)) ||
	    (upkeep && upkeep->verb == HV__BACKUP_WORK__VERB__TEST))
		return GATE_BOOT_TEST;
	if (IS(PROJECT_SET) && limits_data(cmd->project_set))
		return GATE_DATA_QUOTAS;
	if (IS(PROJECT_SET) &&
	    texts_have(cmd->project_set->given, cmd->project_set->n_given, "devices"))
		return GATE_STOCK;
	if (IS(PROJECT_SET) && cmd->project_set->limits)
		return GATE_PROJECT_LIMITS;
	if ((IS(NETWORK_ADD) && cmd->network_add->is_private) ||
	    (IS(PROJECT_SET) &&
	     texts_have(cmd->project_set->given, cmd->project_set->n_given, "max_networks")))
		return GATE_PRIVATE_NETWORKS;
	if (IS(STORAGE_ADD) && cmd->storage_add->unmaps)
		return GATE_LUN_UNMAP;
	if (IS(BACKUP_JOB_REMOVE) && cmd->backup_job_remove->expires)
		return GATE_JOB_EXPIRY;
	if (IS(VM_BACKUP) && cmd->vm_backup->full)
		return GATE_BACKUP_CARE;
	if (IS(VM_TASK) && undoes_whole(cmd->vm_task))
		return GATE_WHOLE_UNDO;
	if (IS(VM_TASK) && salvages(cmd->vm_task))
		return GATE_SALVAGE;
	if (IS(VM_TASK) && needs_restore_places(cmd->vm_task))
		return GATE_RESTORE_PLACES;
	return IS(VM_TASK) && replaces_or_fills(cmd->vm_task) ? GATE_REPLACE : GATE_NONE;
}

enum gate backup_option_closed(const struct cluster *c, const Hv__Command *cmd)
{
	enum gate gate = gate_of(cmd);

	return gate_open(c, gate) ? GATE_NONE : gate;
}
