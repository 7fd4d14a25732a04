/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * need_storages.h - which storages the host that answers a NeedQuestion searches, and which it lacks.
 *
 * A linked clone runs on a host that has both its own storage and its base's. So a storage that
 * the answering host lacks is a doubt only if some host has it together with the question's files.
 */
#ifndef HV_CLUSTERD_REQUESTS_NEED_STORAGES_H
#define HV_CLUSTERD_REQUESTS_NEED_STORAGES_H

#include "proto/vmfiles.pb-c.h"
#include "resource/state/cluster.h"

/* The host that has the question's files and the most storages; `self` unless another is better. */
const struct node *need_storages_host(const struct cluster *c, const Hv__NeedQuestion *q,
				      const struct node *self);
/* Fills `places` and `lacked`. */
void need_storages_add(const struct cluster *c, Hv__NeedQuestion *q, const struct node *host);
/* Likewise for a step of the VM's task. */
void need_storages_add_for(const struct cluster *c, const struct vm *vm, Hv__NeedQuestion *q,
			   const struct node *host);
/*
 * For a command that discards files of the VM, if an absent host would leave that question open; else NULL.
 * `then` ends the sentence. The caller frees.
 */
char *need_storages_warning(const struct cluster *c, const struct vm *vm, const char *then);
#define THEN_REFUSED "the host may refuse this command"

#endif
