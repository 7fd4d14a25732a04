/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_list.h - a restore of many VMs: one operation, which has a list and begins a few tasks at a time.
 *
 * PURE. The client plans the tasks, and sends the list in pages. Nothing begins before the last page.
 * At a VM's turn its task must be checked against domain XML, and its start against `survive` and the
 * paired sites, which the brain cannot do. So the coordinator proposes each step (clusterd/background/restorer.h),
 * and the brain admits it like an administrator's command.
 *
 *     planned -> restoring -> [templating] -> restored -> starting -> over
 *
 *  - A VM that was restored after the run's first command is never replaced.
 *  - A VM starts only after those of the list that its rules make it depend on.
 *  - A failure ends only its own VM's turn, and those of the VMs that depend on it.
 *  - The backups of the VMs that are yet to be restored are held (placement/restore_hold.h).
 */
#ifndef HV_RESOURCE_CONTROLLER_BACKUP_RESTORE_LIST_H
#define HV_RESOURCE_CONTROLLER_BACKUP_RESTORE_LIST_H

#include "resource/controller/answer.h"
#include "resource/placement/restore_hold.h"

#define RESTORE_RETRY_US (10 * HV_US_PER_S)

/* ---- restore_turn.c */
enum restore_need {
	RESTORE_WAITS,
	RESTORE_NEEDS_TASK,
	RESTORE_NEEDS_START,
	/* For these an empty step is enough: */
	RESTORE_WAS_DONE,    /* by another command */
	RESTORE_WAS_STOPPED, /* by an administrator, after its turn began */
	RESTORE_LACKS_VM,
	RESTORE_LACKS_OTHER, /* *ret_other has failed */
};
enum restore_need restore_need_of(const struct cluster *c, const struct restore_list *l,
				  const struct restore_item *it,
				  const struct restore_item **ret_other);
/* Why the operation takes no step now, as a static sentence; NULL: there is no such cause. */
const char *restore_hindrance(const struct cluster *c, const struct operation *op);
/* The item of the next step; NULL: none. *due_us is lowered to the end of an item's pause. */
const struct restore_item *restore_next(const struct cluster *c, const struct operation *op,
					uint64_t now_us, uint64_t *due_us);

/* ---- restore_list.c */
void restore_item_touch(struct cluster *c, struct operation *op, struct restore_item *it);
/* `text` may be NULL. With HV_OK it is a remark. */
void restore_item_end(struct cluster *c, struct operation *op, struct restore_item *it,
		      enum hv_rc rc, const char *text);
/* The VM has the right disks, and goes on to its next stage. */
void restore_item_restored(struct cluster *c, struct operation *op, struct restore_item *it);
void restore_release_pages(struct restore_list *l);
/* Takes the results of tasks and starts. True: a hold on backups may have ended. */
bool restores_settle(struct cluster *c);
uint64_t restores_deadline_us(const struct cluster *c);
/* The refusal for a VM that restore_holder() has. */
struct answer answer_restore_holds(const struct cluster *c, const char *uuid);

#endif
