/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * job_lock.h - recognizes a VM whose job lock libvirt will never release.
 *
 * libvirtd writes a backup job to the VM's status file first, and the job's data later. If it dies in
 * between, the next libvirtd restores a *lost job*: one without data, which no call can end
 * (qemuProcessRecoverJob() and qemuBackupJobCancelBlockjobs() in libvirt). The guest runs on, and can be
 * changed and stopped. Migrations, saves, snapshots and backups wait for the lock in vain.
 */
#ifndef HV_HYPERVISOR_RUNNING_JOB_LOCK_H
#define HV_HYPERVISOR_RUNNING_JOB_LOCK_H

#include "base/base.h"

#include <libvirt/libvirt.h>

#define JOB_LOCK_LOST_TEXT                                                                         \
	"libvirtd has died while a backup began, and that job now blocks this VM's backups, "      \
	"snapshots, saves and live migrations: stop and start the VM"

/* After a failed query of the VM's job: was the cause a backup job that is lost, or just beginning? */
bool job_lock_lacks_data(void);
/* Blocks for two seconds if so, to tell a lost job from one that is beginning. */
bool job_lock_is_lost(virDomainPtr d);

#endif
