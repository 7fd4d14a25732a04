/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/state/vm_ties.h"

#include "base/text.h"
#include "proto/message.h"
#include "resource/state/cluster_priv.h"
#include "resource/state/firewall.h"

static void add_jobs(const struct cluster *c, const struct vm *vm, Hv__VmTies *ties)
{
	for (size_t i = 0; i < cluster_backup_job_count(c); i++) {
		const struct backup_job *job = cluster_backup_job_at(c, i);

		if (vm->backup.named & backup_job_bit(job))
			MESSAGE_APPEND(ties, jobs, hv_xstrdup(job->name));
		else if (vm->backup.excluded & backup_job_bit(job))
			MESSAGE_APPEND(ties, excluding_jobs, hv_xstrdup(job->name));
		else if (backup_job_covers(job, vm))
			MESSAGE_APPEND(ties, covering_jobs, hv_xstrdup(job->name));
	}
}

Hv__VmTies *vm_ties_of(const struct cluster *c, const struct vm *vm)
{
	_cleanup_name_list_ struct name_list groups = firewall_groups_of(c, vm);
	Hv__VmTies *ties = MESSAGE_NEW(vm_ties);

	add_jobs(c, vm, ties);
	for (size_t i = 0; i < vm->n_rules; i++)
		MESSAGE_APPEND(ties, rules, hv_xstrdup(vm->rules[i]->name));
	texts_set(&ties->groups, &ties->n_groups, groups.at, groups.count);
	if (vm_replica(vm))
		message_set(&ties->replica_site, vm->replica->site);
	if (vm_copy_host(vm))
		message_set(&ties->replica_host, node_name(c, vm_copy_host(vm)));
	return ties;
}
