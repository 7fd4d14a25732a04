/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * device_terms.h - which of a host's devices a VM may get, for verdicts and starts alike.
 *
 * An address whose model is not recorded counts only on the VM's last host, and on one that
 * `vm start` names. A VM that has never run may also take a card that is set aside for guests.
 */
#ifndef HV_CLUSTERD_JOBS_DEVICE_TERMS_H
#define HV_CLUSTERD_JOBS_DEVICE_TERMS_H

#include "proto/compat.pb-c.h"
#include "resource/state/cluster.h"

/* Borrows from the state. */
Hv__DeviceTerms device_terms(const struct cluster *c, const struct vm *vm, hv_node_id host);

#endif
