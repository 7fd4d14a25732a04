/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firmware_watch.h - keeps the shared copy of each VM's NVRAM and TPM state up to date.
 *
 * clusterd names the files of all VMs that have local ones. A thread looks at those of running
 * guests every FIRMWARE_LOOK_MS, and at the others when they are named. The program vm-files does
 * the copying, because the storage may hang; the rules are in hypervisor/vm_files/firmware.h.
 */
#ifndef HV_HYPERVISOR_RUNNING_FIRMWARE_WATCH_H
#define HV_HYPERVISOR_RUNNING_FIRMWARE_WATCH_H

#include "hypervisor/definition/firmware_files.h"
#include "hypervisor/job/mailbox.h"
#include "proto/ids.h"
#include "storage/program.h"

#define FIRMWARE_LOOK_MS 200
#define FIRMWARE_COPY_MS 20000
#define FIRMWARE_FLUSH_MS 5000 /* a storage that hangs must not hold up the end of a VM for long */

/* The VMs whose latest state only this host has, as in HostSetup. */
struct firmware_uncopied {
	char vms[HV_OPTION_MAX], text[HV_TEXT_MAX];
};

/* `changed` is called from the main loop. */
void firmware_watch_init(struct mailbox *mailbox, const char *state_dir,
			 void (*changed)(const struct firmware_uncopied *uncopied, void *user),
			 void *user);
/* Main loop. Takes what clusterd has sent. Without a `copy` the watch ends. */
void firmware_watch(const Hv__FirmwareFiles *files);
/* Main loop. The storages have changed, so a pool may take its VMs' copies now. */
void firmware_watch_pools(void);

/* Any thread. */
/* Starts "vm-files firmware-VERB", and adds to the job what this host knows. */
struct program *firmware_program(const char *verb, Hv__FirmwareJob job);
/* Copies the last changes of a guest that has ended, before another host may start it. Blocks. */
void firmware_flush(const char *uuid);

#endif
