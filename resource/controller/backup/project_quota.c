/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "resource/controller/backup/project_quota.h"

#include "base/size.h"
#include "proto/new_files.h"
#include "resource/state/journal.h"

#define BACKUP_REMEDY "an administrator deletes restore points, or raises --max-backup-data"

uint64_t quota_backup_mib(const struct vm *vm)
{
	uint64_t mib = 0;

	for (size_t i = 0; i < vm->backup.n_records; i++)
		mib += disk_mib_of(vm->backup.records[i].bytes);
	return mib;
}

uint64_t quota_removed_backup_mib(const struct cluster *c, const struct project *p)
{
	uint64_t mib = 0;

	for (size_t i = 0; i < c->backups.n_removed; i++)
		if (project_of_uuid(c, c->backups.removed[i].uuid) == p)
			mib += disk_mib_of(c->backups.removed[i].bytes);
	return mib;
}

static uint64_t used_by(const struct cluster *c, const struct project *p)
{
	uint64_t mib = quota_removed_backup_mib(c, p);

	for (size_t i = 0; i < c->vms.count; i++) {
		const struct vm *vm = c->vms.items[i];

		if (vm->project && strcmp(vm->project, p->name) == 0)
			mib += quota_backup_mib(vm);
	}
	return mib;
}

static char *backups_text(const struct project *p, uint64_t used_mib)
{
	if (p->quota.backup_mib == QUOTA_UNLIMITED)
		return hv_xasprintf("%s, without a limit", HV_SIZE_TEXT(used_mib * HV_MIB));
	return hv_xasprintf("%s, and the limit is %s", HV_SIZE_TEXT(used_mib * HV_MIB),
			    HV_SIZE_TEXT(p->quota.backup_mib * HV_MIB));
}

struct answer quota_check_backup(const struct cluster *c, const struct vm *vm)
{
	const struct project *p = vm ? cluster_project(c, vm->project) : NULL;
	uint64_t used = p ? used_by(c, p) : 0;
	_cleanup_free_ char *figures = NULL;

	if (!p || used < p->quota.backup_mib)
		return answer_ok(0);
	figures = backups_text(p, used);
	return answer_no(HV_LIMIT, BACKUP_REMEDY,
			 "project " SUBJECT
			 " would exceed its quota of backup data: it uses %s. VM " SUBJECT
			 " was not backed up",
			 p->name, figures, vm->name);
}

/* Jobs go on above the quota, so a team that makes and removes VMs could fill a target through them. */
struct answer quota_check_removed_backups(const struct cluster *c, const struct project *p)
{
	uint64_t used = quota_removed_backup_mib(c, p);
	_cleanup_free_ char *figures = backups_text(p, used);

	if (used <= p->quota.backup_mib)
		return answer_ok(0);
	return answer_no(HV_LIMIT, BACKUP_REMEDY,
			 "project " SUBJECT
			 " would exceed its quota of backup data: its removed VMs alone use %s",
			 p->name, figures);
}

void quota_watch_backups(struct cluster *c, const struct project *p)
{
	_cleanup_free_ char *figures = NULL, *cause = NULL;
	uint64_t used;
	bool above;

	if (!p || (p->quota.backup_mib == QUOTA_UNLIMITED && !p->above_backups))
		return;
	used = used_by(c, p);
	above = used > p->quota.backup_mib;
	if (above == p->above_backups)
		return;
	projects_touch(c)->items[p - c->projects.items].above_backups = above;
	figures = backups_text(p, used);
	cause = hv_xasprintf("its backups take %s%s", figures,
			     above ? ". Jobs go on, but 'vm backup' is refused until " BACKUP_REMEDY
				   : "");
	journal(c, above ? SEV_WARNING : SEV_NOTICE, "project", p->name, "backups",
		above ? "above quota" : "within quota", cause);
}
