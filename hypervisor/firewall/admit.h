/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * admit.h - names a VM's taps and loads their rules, before libvirt makes them (F1, F2). Blocks.
 *
 * The XML of an unfiltered VM only loses the names of a filtered run, which would close its taps.
 */
#ifndef HV_HYPERVISOR_FIREWALL_ADMIT_H
#define HV_HYPERVISOR_FIREWALL_ADMIT_H

#include "hypervisor/job/job.h"
#include "hypervisor/xml/tree.h"

#include <libvirt/libvirt.h>

/* After false the job has failed. `top` is a <domain> or one device. */
bool admit_nics(struct job *j, virConnectPtr v, xmlNodePtr top);
bool admit_xml(struct job *j, virConnectPtr v, char **xml);
/* For an <interface> of live XML that is about to get another source, and keeps its tap. */
bool admit_new_source(struct job *j, virConnectPtr v, xmlNodePtr nic);

/* At a migration's source: names the taps as the target expects them. Returns whether *xml was replaced. */
bool admit_name_for_target(const char *uuid, char **xml);
/* At the target of a filtered VM. NULL, or the obstacle, which the caller frees. */
char *admit_arrival(virConnectPtr v, const char *xml);

#endif
