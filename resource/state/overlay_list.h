/* SPDX-License-Identifier: GPL-2.0-or-later */
/* overlay_list.h - the overlays that a VM's next start puts on its disks (overlay.h). PURE. */
#ifndef HV_RESOURCE_STATE_OVERLAY_LIST_H
#define HV_RESOURCE_STATE_OVERLAY_LIST_H

#include "resource/state/cluster_priv.h"

/* In place of files: of each disk the branch or chain that was written last. */
#define OVERLAY_LATEST "/"

/* The VM's owner was lost, and the VM is proven absent: its next start looks for overlays. */
void overlay_doubt(struct cluster *c, struct vm *vm);
/* The log may be older than the disks: a host that is missing may have run any VM since. */
void overlay_doubt_all(struct cluster *c);
void overlays_forget(struct vm *vm);
/* OVERLAY_LATEST, and what the snapshot tree has as disks. Other tools' overlays wait for the start. */
void overlays_forget_attached(struct vm *vm);
/* The VM runs: its disks are reported again. */
void overlay_settled(struct vm *vm);

#endif
