/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A target's room, and verification in slices. */
#include "resource/controller/backup/backup.h"
#include "resource/state/level.h"
#include "tests/sim/vms.h"
#include "tests/sim/vms_backup.h"

#define SLICES 3

/* Now and then the target is nearly full, and a slice gets no further. */
void vms_backup_add_room(const struct backup_run *run, uint64_t n, Hv__BackupResult *r)
{
	r->room->measured = n % 7;
	r->room->bytes = n % 50 << 20;
	r->room->freed_bytes = n % 3 << 20;
	r->room->size_bytes = 1000 << 20;
	r->room->free_bytes = (n % 11 ? 900 : 10) << 20;
	r->own_points = n % 2;
	if (!run || run->verb != HV__BACKUP_WORK__VERB__VERIFY || run->place >= SLICES ||
	    n % 4 == 0)
		return;
	r->unfinished = true;
	r->place = run->place + (n % 13 != 0);
	r->permille = (uint32_t)r->place * 1000 / (SLICES + 1);
}

/* A verification's step begins only if no backup could have had its place. */
void vms_backup_check_slices(struct mind *m, uint64_t index)
{
	const struct backups *b = cluster_backups(m->c);

	for (size_t i = 0; i < b->n_runs && gate_open(m->c, GATE_BACKUP_ROOM); i++) {
		const struct backup_run *run = &b->runs[i];

		if (run->verb != HV__BACKUP_WORK__VERB__VERIFY || run->source ||
		    run->step_op / 4096 != index)
			continue;
		for (size_t k = 0; k < b->queue.count; k++) {
			const struct vm *vm = b->queue.items[k];
			const struct backup_job *job = cluster_backup_job(m->c, "all");
			bool own = strcmp(vm->uuid, run->uuid) == 0;
			hv_node_id node;

			if (own ? backup_has_reader(m->c, vm)
				: job && (vm->backup.due & backup_job_bit(job)) &&
				      strcmp(job->target, run->target) == 0 &&
				      !cluster_backup_run(m->c, vm->uuid) &&
				      !backup_reader(m->c, vm, &node) && !backup_awaits_hold(vm))
				sim_fail(m->s,
					 "B7: entry %llu: verifying %s holds up the backup of %s",
					 (unsigned long long)index, run->name, vm->name);
		}
	}
}
