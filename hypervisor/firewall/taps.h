/* SPDX-License-Identifier: GPL-2.0-or-later */
/* taps.h - the taps of NICs: their names, and the bridges that they are on. Any thread. */
#ifndef HV_HYPERVISOR_FIREWALL_TAPS_H
#define HV_HYPERVISOR_FIREWALL_TAPS_H

#include "hypervisor/xml/tree.h"
#include "proto/filterkept.pb-c.h"

#include <libvirt/libvirt.h>

/* Gives the NIC a MAC address if it has none, and its tap the name that all hosts compute. */
void tap_name(xmlNodePtr nic, const char *uuid);
/* The kernel's index of an interface; 0: there is none; or TAP_INDEX_UNKNOWN. */
uint32_t tap_index(const char *name);
/*
 * The bridge behind libvirt's `network`, or `bridge` if that is "". NULL: no filter works there, see
 * *ret_why. The caller frees either. Blocks.
 */
char *tap_bridge(virConnectPtr v, const char *network, const char *bridge, char **ret_why);
/*
 * The same for the NIC's whole tap. `v` is NULL for a NIC of live XML, which names its bridge. Both are
 * NULL while libvirt has not named the tap.
 */
Hv__FilterTap *tap_of(virConnectPtr v, xmlNodePtr nic, const char *uuid, char **ret_why);

#endif
