/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vms_roll.h - rolls among the other faults (--roll). Hosts carry out the steps as
 * clusterd/maintenance/roll_step.c does, with the forecast that ships. Update programs are missing, fail, hang
 * and restart clusterd; hosts stay off after their reboot.
 */
#ifndef HV_TESTS_SIM_VMS_ROLL_H
#define HV_TESTS_SIM_VMS_ROLL_H

#include "tests/sim/vms.h"

void vms_roll_setup(struct sim *s);
/* The entry has begun this operation: may it? */
void vms_roll_begun(const struct mind *m, const struct operation *op);

#endif
