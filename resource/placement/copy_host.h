/* SPDX-License-Identifier: GPL-2.0-or-later */
/* copy_host.h - which host gets a VM's new copy (state/host_copy.h). PURE. */
#ifndef HV_RESOURCE_PLACEMENT_COPY_HOST_H
#define HV_RESOURCE_PLACEMENT_COPY_HOST_H

#include "resource/state/cluster_priv.h"

/* The copies that a host sends or keeps. */
size_t copy_host_count(const struct cluster *c, hv_node_id node);
/* Is the host in service, has it storage that is not nearly full, and do the rules let the VM run there? */
bool copy_host_suits(const struct cluster *c, const struct vm *vm, const struct node *n);
/* The best such host; 0: there is none. */
hv_node_id copy_host_pick(const struct cluster *c, const struct vm *vm);

#endif
