/* SPDX-License-Identifier: GPL-2.0-or-later */
/* filtered_nic.h - what a domain XML says about the filtering of its NICs (doc/internals/firewall.md). */
#ifndef HV_HYPERVISOR_DEFINITION_FILTERED_NIC_H
#define HV_HYPERVISOR_DEFINITION_FILTERED_NIC_H

#include "hypervisor/xml/tree.h"

#define FILTER_TAP_DIGITS 12

/* "NIC 52:54:00:01:02:03 cannot be filtered: ...", about the first such NIC; or NULL. The caller frees. */
char *nic_filter_obstacle(xmlDocPtr doc);
/* The same for one <interface>. */
char *nic_filter_obstacle_of(xmlNodePtr nic);

/* Has the name the form that the firewall gives to taps? */
bool nic_is_filter_tap(const char *name);
/* Removes such a name from a device, because it belongs to one run. Returns whether there was one. */
bool nic_drop_filter_tap(xmlNodePtr device);
/* The same for all NICs of a domain XML, which is replaced if so. */
bool nic_drop_filter_taps(char **xml);

#endif
