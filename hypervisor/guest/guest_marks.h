/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_marks.h - three facts about a guest that libvirt does not remember, kept as files in /run,
 * so that they outlive hypervisord and end with the host:
 *  - the guest's watchdog device has fired, and was told to do nothing (action none);
 *  - the guest has booted, and its agent has not answered since: until then its silence does not
 *    count, even if the cluster's record, which is stale without quorum, has an earlier answer;
 *  - the job that has reset the guest last, or asked it to reboot, so that the same job sent again
 *    does not do so twice.
 * Any thread; /run is memory and does not block.
 */
#ifndef HV_HYPERVISOR_GUEST_GUEST_MARKS_H
#define HV_HYPERVISOR_GUEST_GUEST_MARKS_H

#include "base/base.h"
#include "proto/ids.h"

/* `dir` is made if need be. False: errno says why, and nothing is remembered. */
bool guest_marks_open(const char *dir);

enum guest_mark { GUEST_MARK_FIRED, GUEST_MARK_REBOOTED };
void guest_marks_set(const char *uuid, enum guest_mark mark, bool on);
bool guest_marks_has(const char *uuid, enum guest_mark mark);
/* Calls `fn` for each mark that is set. */
void guest_marks_each(void (*fn)(const char *uuid, enum guest_mark mark, void *user), void *user);

/*
 * The job has done what must not be done twice to the guest. `word` is kept for it, at most
 * HV_PATH_MAX long.
 */
void guest_marks_set_done(const char *uuid, hv_op_id job, const char *word);
bool guest_marks_done_by(const char *uuid, hv_op_id job, char ret_word[HV_PATH_MAX + 1]);

/* The VM is gone: removes its marks. */
void guest_marks_forget(const char *uuid);

#endif
