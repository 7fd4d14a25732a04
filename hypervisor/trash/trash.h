/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trash.h - the trash (storage/trash.h) in hypervisord. vm-files does the work, one program for each place. */
#ifndef HV_HYPERVISOR_TRASH_TRASH_H
#define HV_HYPERVISOR_TRASH_TRASH_H

#include "hypervisor/job/mailbox.h"
#include "hypervisor/task/step.h"
#include "proto/trash_kind.h"
#include "proto/trashkept.pb-c.h"

#include <qb/qbloop.h>

/* ---- watch.c: expiry and room. It goes on without clusterd's word, but then nothing expires. */
/* Main loop. */
void trash_watch_init(qb_loop_t *loop, struct mailbox *mailbox);
void trash_watch_set(const Hv__HvTrash *wanted);
uint64_t trash_watch_bytes(const char *place);
/* Any thread. The trash has changed, so the watch looks at once. */
void trash_watch_wake(void);
/* Any thread. The host's storages, and other places in which it has seen entries. The caller frees. */
Hv__HvTrash *trash_watch_places(void);
/* Any thread. With the state directory and the date. The caller frees. */
Hv__TrashJob *trash_job_new(void);

/* ---- query.c */
/* Runs a verb that lists entries in all places at once, and joins the parts. The caller frees. */
Hv__TrashList *trash_ask_all(const char *verb, Hv__TrashJob *job);

/* ---- step.c: around each step of a task */
/* Sets aside what the step is about to delete. False: the step may not begin, or not yet; *ret is for the job. */
bool trash_before_step(struct step *s, enum job_step *ret);
/* Deletes the entries whose base the step has changed. */
void trash_after_step(struct step *s);

#endif
