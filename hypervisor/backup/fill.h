/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fill.h - a restore at once on a host: the server of the point, and the start of a VM that needs it.
 *
 * The server is "vm-backup serve" (hypervisor/vm_backup/fill_server.c). It outlives hypervisord, and
 * ends by itself when it has no client: at once if its socket is gone, else after FILL_IDLE_S.
 *
 * QEMU and qemu-img take the base out of an overlay's header before they have flushed the copied data.
 * The header thus proves nothing alone: as long as Fill.folder has the file FILL_MARK, each start and each
 * step names the point as the base again. The step deletes that file last. The log may still have the
 * fill afterwards, even years later if an old configuration was restored.
 */
#ifndef HV_HYPERVISOR_BACKUP_FILL_H
#define HV_HYPERVISOR_BACKUP_FILL_H

#include "proto/new_files.h"
#include "proto/text_digest.h"
#include "storage/program.h"

struct job;

#define FILL_STEP_NAME "backup-fill"
#define FILL_FOLDER "/run/libvirt/hvcluster"
#define FILL_MARK ".filling"
#define FILL_IDLE_S 60 /* a QEMU that is being started connects within this time */

/*
 * libvirt's AppArmor profile of a VM has no rule for the socket of a network disk. It has one for
 * NAME.pid anywhere below /run/libvirt, so this VM may connect, and no other. A point's copy has
 * the same id, so the target counts too; its whole name would not fit. Malloc'ed.
 */
static inline char *fill_socket(const char *vm, const Hv__BackupSource *source)
{
	_cleanup_free_ char *target = text_digest(source->target);

	return hv_xasprintf(FILL_FOLDER "/%s-%.6s/%s.pid", source->point, target, vm);
}

/* The base of a disk's overlay, which is the same on all hosts. Malloc'ed. */
static inline char *fill_base(const char *vm, const Hv__BackupSource *source, const char *disk)
{
	_cleanup_free_ char *socket = fill_socket(vm, source);

	return hv_xasprintf("nbd+unix:///%s?socket=%s", disk, socket);
}

/* ---- fill_start.c. `j` has the task, with the target. */
/* False: the job has failed. `files` may be NULL. */
bool fill_is_valid(struct job *j, const Hv__VmFiles *files);
/* Are the disks known to be whole? Blocks as a file_call() does. */
bool fill_is_over(const Hv__Fill *fill);
/* Counts as a client, and so keeps the server alive. */
bool fill_server_answers(const struct job *j, const Hv__Fill *fill);
/* The program ends when the server listens, or has failed. */
struct program *fill_server_start(const struct job *j, Hv__VmFiles *files);
/* For any START. If the VM's disks fill, starts the server and edits *xml. False: the job has failed. */
bool fill_prepare_start(struct job *j, char **xml);

#endif
