/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/guest_warning.h"

#include "base/text.h"
#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/nfs_server.h"
#include "resource/state/backup.h"

#include <string.h>

/* No parse: these warnings look at all VMs, in the main loop. */
static bool definition_has(const struct vm *vm, const char *text)
{
	return vm->xml && memmem(vm->xml->data, vm->xml->len, text, strlen(text));
}

static void warn_of_server(const struct cluster *c, const struct node *n, struct command_plan *plan)
{
	const struct storage *s = n ? nfs_served_storage(c, n) : NULL;

	if (s)
		command_plan_warn(plan,
				  hv_xasprintf("%s serves %s by NFS, so the VMs with disks there "
					       "freeze on all hosts while it is down",
					       n->name, s->place));
}

static void warn_of_roll(const struct cluster *c, const Hv__Roll *roll, struct command_plan *plan)
{
	for (size_t i = 0; i < cluster_node_count(c); i++) {
		const struct node *n = cluster_node_at(c, i);

		if (roll->reboot != HV__ROLL_REBOOT__REBOOT_NEVER &&
		    (!roll->n_nodes || texts_have(roll->nodes, roll->n_nodes, n->name)))
			warn_of_server(c, n, plan);
	}
	for (size_t i = 0; roll->reboot != HV__ROLL_REBOOT__REBOOT_ONLY && i < cluster_vm_count(c);
	     i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (!definition_has(vm, "<tpm"))
			continue;
		command_plan_warn(
		    plan,
		    hv_xasprintf("if the package ovmf is updated, an encrypted guest with a TPM, "
				 "such as %s, may ask for its recovery key at its next start",
				 vm->name));
		return;
	}
}

static bool job_takes(const Hv__BackupJobAdd *job, const struct vm *vm)
{
	return texts_have(job->vms, job->n_vms, vm->name) ||
	       (!texts_have(job->excluded_vms, job->n_excluded_vms, vm->name) &&
		backup_choice_covers(job->all, job->tags, job->excluded_tags, vm->tags));
}

static void warn_of_vss(const struct cluster *c, const Hv__BackupJobAdd *job,
			struct command_plan *plan)
{
	for (size_t i = 0; job && i < cluster_vm_count(c); i++) {
		const struct vm *vm = cluster_vm_at(c, i);

		if (vm->never_frozen || !job_takes(job, vm) || !definition_has(vm, "hypervclock"))
			continue;
		command_plan_warn(
		    plan,
		    hv_xasprintf("in a Windows guest, such as %s, each backup breaks SQL Server's "
				 "own differential backups, unless the guest agent has VssOption "
				 "5 (doc/reference/windows.md)",
				 vm->name));
		return;
	}
}

void warn_of_guests(const struct cluster *c, const Hv__Command *cmd, struct command_plan *plan)
{
	if (cmd->body_case == HV__COMMAND__BODY_NODE_SHUTDOWN && !cmd->node_shutdown->cancel)
		warn_of_server(c, cluster_node_by_name(c, cmd->node_shutdown->node), plan);
	if (cmd->body_case == HV__COMMAND__BODY_ROLL)
		warn_of_roll(c, cmd->roll, plan);
	if (cmd->body_case == HV__COMMAND__BODY_BACKUP_JOB_ADD)
		warn_of_vss(c, cmd->backup_job_add, plan);
	if (cmd->body_case == HV__COMMAND__BODY_BACKUP_JOB_SET)
		warn_of_vss(c, cmd->backup_job_set->job, plan);
}
