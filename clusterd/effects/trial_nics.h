/* SPDX-License-Identifier: GPL-2.0-or-later */
/* trial_nics.h - the VMs' NICs for a trial, whose process gets no domain XML. */
#ifndef HV_CLUSTERD_EFFECTS_TRIAL_NICS_H
#define HV_CLUSTERD_EFFECTS_TRIAL_NICS_H

#include "clusterd/firewall/vm_nics.h"
#include "proto/forecast.pb-c.h"
#include "resource/brain.h"

/* In clusterd, when `q` has its commands and topics. It adds none if they cannot matter. `e` NULL: of all VMs. */
void trial_nics_add(const struct cluster *c, const struct excerpt *e, Hv__ForecastTrial *q);
/* In the trial's process: their MAC addresses and bridges. */
struct vm_nics trial_nics_of(const Hv__ForecastTrial *q, const struct vm *vm);

#endif
