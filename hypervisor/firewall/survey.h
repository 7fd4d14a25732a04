/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * survey.h - finds the taps that admit.h has not seen: those of a running VM that becomes filtered, and
 * those that virsh adds. It has a thread of its own, because libvirt may hang, and does nothing in a
 * cluster without groups and guards.
 */
#ifndef HV_HYPERVISOR_FIREWALL_SURVEY_H
#define HV_HYPERVISOR_FIREWALL_SURVEY_H

#include "hypervisor/conn.h"

/* Main loop. `uuid` NULL: all guests. */
void filter_survey_soon(struct conn *conn, const char *uuid);
/* Main loop, every few seconds: raises a condition while libvirt holds a survey up. */
void filter_survey_check(void);
/* Are running guests still to be looked at? */
bool filter_survey_is_due(void);
/* Before a resume: the VM may have become filtered during its migration or restore. Blocks if so. */
void filter_survey_before_resume(virConnectPtr v, const char *uuid);

#endif
