/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * permit.h - which VMs are the cluster's, and which of them may be started on this host now: files
 * that hypervisord writes and libvirt's hook (programs/qemu_hook.c) reads, so that nobody else
 * starts a copy.
 *
 *   STATE/managed      the UUIDs of the cluster's VMs; on disk, so that it holds before clusterd
 *                      is up
 *   RUN/starting/UUID  hypervisord is creating it (start_register.h)
 *   RUN/incoming/UUID  a migration that the cluster has decided on may bring it
 *   RUN/incoming/label the hook may label the files of arriving VMs (owner_label.h)
 *
 * A permit holds the CLOCK_BOOTTIME at which it ends, so that one that a crash has left behind soon
 * expires. The hook prevents mistakes; it does not stop an administrator who removes it.
 */
#ifndef HV_HYPERVISOR_RUNNING_PERMIT_H
#define HV_HYPERVISOR_RUNNING_PERMIT_H

#include "base/base.h"
#include "proto/ids.h"

#define PERMIT_STARTING "starting"
#define PERMIT_INCOMING "incoming"
#define PERMIT_LABEL "label"
#define PERMIT_MANAGED "managed"
#define PERMIT_START_US (120 * HV_US_PER_S)
#define PERMIT_INCOMING_US (90 * HV_US_PER_S) /* renewed while the migration goes on */

/* Writes "valid until" to an open file. */
bool permit_write(int fd, uint64_t until_us);
/* Does the VM have a permit that has not ended? `kind`: PERMIT_STARTING or PERMIT_INCOMING. */
bool permit_valid(const char *run_dir, const char *kind, const char *uuid, uint64_t now_us);

/* Replaces all permits of PERMIT_INCOMING. False: errno says why; the others are written. */
bool permit_set_incoming(const char *run_dir, char *const *uuids, size_t n, uint64_t until_us);

/* Replaces the list atomically and durably. False: errno says why. */
bool permit_write_managed(const char *state_dir, char *const *uuids, size_t n);
/* NO: there is no list. UNKNOWN: there is one, but it cannot be read, or its end is missing. */
enum permit_answer { PERMIT_NO, PERMIT_YES, PERMIT_UNKNOWN };
enum permit_answer permit_is_managed(const char *state_dir, const char *uuid);

#endif
