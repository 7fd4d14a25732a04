/* SPDX-License-Identifier: GPL-2.0-or-later */
/* rbd_tidy.h - deletes the snapshots of a backup target or a replica that is gone. Blocks. */
#ifndef HV_STORAGE_RBD_HOST_RBD_TIDY_H
#define HV_STORAGE_RBD_HOST_RBD_TIDY_H

/* Also deletes the state of a time when the VM was the copy. A failure is logged. */
void rbd_tidy_replica(const char *xml, const char *uuid);

#endif
