/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_proc.h - the QEMU processes of this host as /proc shows them: what is true when libvirt
 * cannot be asked, and what libvirt may have lost sight of.
 *
 * A QEMU that libvirt started carries "-name guest=NAME,..." and "-uuid UUID" on its command line.
 * A killed QEMU is listed until its last thread has ended, because one that hangs on the storage may
 * still write. Reads files only; some milliseconds for a few hundred processes. Safe from any thread,
 * but reading the command line of a process that hangs in the kernel may hang, too: in the main loop
 * only what says "quick".
 */
#ifndef HV_HYPERVISOR_RUNNING_QEMU_PROC_H
#define HV_HYPERVISOR_RUNNING_QEMU_PROC_H

#include "base/base.h"
#include "proto/ids.h"

#include <sys/types.h>

#define QEMU_PID_FOLDER "/run/libvirt/qemu/"

struct qemu_proc {
	pid_t pid;
	char uuid[HV_UUID_LEN + 1];
	char name[HV_NAME_MAX + 1]; /* "": it has none that could be used */
	bool closing;		    /* it has lost its memory, and may still have its files */
};

/* All QEMU processes. The caller frees *ret_list. False: /proc cannot be read, nothing is known. */
bool qemu_proc_list(struct qemu_proc **ret_list, size_t *ret_count);
/* The pid of the VM's QEMU; 0: there is none; -1: not known. */
pid_t qemu_proc_find(const char *uuid);
/* Is the VM's QEMU gone or closing? Enough after a migration, which has flushed the disks. */
bool qemu_proc_cannot_run(const char *uuid);
/* Quick: the number of QEMU processes. */
size_t qemu_proc_count(void);
/*
 * Quick: the pid in libvirt's pid file of that name, if it is a QEMU. 0: there is no such process.
 */
pid_t qemu_proc_by_pidfile(const char *name);
/* Quick: the same, else the VM's QEMU in the latest list, which may have ended since. */
pid_t qemu_proc_last_seen(const char *name, const char *uuid);
/* Quick: does libvirt's status file of that name say that the guest is paused? */
bool qemu_proc_is_paused(const char *name);
/* Quick: a number that changes when libvirt writes that file. 0: there is none. */
uint64_t qemu_proc_status_stamp(const char *name);
/* The running domain's XML in that file; malloc'ed, or NULL. */
char *qemu_proc_status_xml(const char *name);
/* Quick: calls `fn` for each domain that runs by libvirt's files, and whose process has ended. */
void qemu_proc_each_dead(void (*fn)(const char *name));
/* Sends SIGKILL if `pid` is still the QEMU of this VM. False: errno says why. */
bool qemu_proc_kill(pid_t pid, const char *uuid);

/* Open files. The kernel tells their identities without asking their storage, so these do not hang. */
struct file_identity {
	dev_t device;
	ino_t inode;
};
/*
 * The number of the process's descriptor for the file. -1: errno, which is 0 if it has none.
 * *ret_shares_device (may be NULL) is set if it has another file of that device.
 */
int qemu_proc_descriptor(pid_t pid, struct file_identity file, bool *ret_shares_device);
/* Has it the file as this descriptor, which may be -1? */
bool qemu_proc_has_as(pid_t pid, int descriptor, struct file_identity file);

/* One QEMU that is held by its pidfd, so that waiting for its end does not cost a look at every process. */
struct qemu_held {
	pid_t pid;
	int fd;
};
/* False: the VM has no QEMU that can run, or more than one. Else the caller closes `fd`. */
bool qemu_proc_hold(const char *uuid, struct qemu_held *ret);
/* Waits up to `us` for its end. True as for qemu_proc_cannot_run(), which can be seconds before the end of a large guest. */
bool qemu_held_has_stopped(const struct qemu_held *q, int us);
void qemu_held_kill(const struct qemu_held *q);

#endif
