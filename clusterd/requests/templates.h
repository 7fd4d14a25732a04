/* SPDX-License-Identifier: GPL-2.0-or-later */
/* templates.h - templates and their thin clones, as the VMs' definitions have them. */
#ifndef HV_CLUSTERD_REQUESTS_TEMPLATES_H
#define HV_CLUSTERD_REQUESTS_TEMPLATES_H

#include "proto/control.pb-c.h"
#include "resource/state/cluster.h"

/* Names the VM's templates and its thin clones. */
void templates_show(const struct cluster *c, const struct vm *vm, Hv__VmShowResponse *show);

#endif
