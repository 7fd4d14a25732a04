/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * reset_note.h - the cause of this host's reset, noted for the next boot.
 *
 * Many watchdog drivers, softdog among them, do not report that they have fired. So a clusterd that
 * sees a reset coming writes "CAUSE BOOT_ID" to the file `reset` in its state directory, and empties
 * it when the danger has passed. A thread writes, because the disk may hang. A note that is lost only
 * makes the cause unknown.
 */
#ifndef HV_CLUSTERD_FENCE_WATCHDOG_RESET_NOTE_H
#define HV_CLUSTERD_FENCE_WATCHDOG_RESET_NOTE_H

#include "proto/log.pb-c.h"

struct reset_note;
struct reset_note *reset_note_new(const char *state_dir, const char *boot_id);
/* Waits a moment for the disk. */
void reset_note_free(struct reset_note *r);
/* The note of an earlier boot. Its id is borrowed. */
Hv__ResetBy reset_note_found(const struct reset_note *r, const char **ret_boot_id);
/* RESET_UNKNOWN: no reset is coming. A self-fence is never taken back. */
void reset_note_expect(struct reset_note *r, Hv__ResetBy by);

#endif
