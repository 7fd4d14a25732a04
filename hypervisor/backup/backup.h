/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * backup.h - runs the program vm-backup: for the jobs BACKUP_READ and BACKUP_KEEP, the step
 * "backup-restore", and host queries.
 *
 * A job that gives way kills the program and ends libvirt's job itself, so it needs no more than a
 * moment even if the target hangs. The next READ goes on from the basis that the program saved last.
 */
#ifndef HV_HYPERVISOR_BACKUP_BACKUP_H
#define HV_HYPERVISOR_BACKUP_BACKUP_H

#include "hypervisor/conn.h"

/* An exit status of "vm-backup restore": an outage has ended it, and its checkpoints are worth keeping. */
#define RESTORE_WAITS HV_HELD

/* The texts are borrowed for good. */
void backup_init(const char *uri, const char *state_dir, const char *run_dir);
/* Ends the jobs of libvirt that a dead hypervisord or libvirtd has left. Does not block. */
void backup_libvirt_up(struct conn *c);

#endif
