/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vlan_bridge.h - makes and removes the interfaces of a VLAN. Each function looks first and does what
 * is missing. Blocks.
 *
 *   guests' taps --- hv-dmz (bridge) --- hv.dmz (VLAN 20) --- eno1 (uplink)
 *
 * Only interfaces in OWN_LINK_GROUP are changed, and none is removed that the host itself has come
 * to use. IP is switched off on both before they come up, so guests cannot reach the host by them.
 * An uplink that is a VLAN-aware bridge is made a member of the VLAN for as long as the network exists.
 */
#ifndef HV_HYPERVISOR_NETWORK_VLAN_BRIDGE_H
#define HV_HYPERVISOR_NETWORK_VLAN_BRIDGE_H

#include "base/host_links.h"

/* Why this kernel can make no VLAN, or NULL. Makes nothing. The caller frees. */
char *vlan_kernel_lack(void);
/* After network_judge() has found no problem. NULL, or the cause of the failure; the caller frees. */
char *vlan_bridge_make(const struct host_links *links, const char *bridge, uint32_t vlan,
		       const char *uplink);
/* Gives the VLAN back to the host at once, although guests are on the bridge. */
void vlan_bridge_disconnect(const struct host_links *links, const char *bridge);
/* Removes both interfaces, unless guests are on the bridge. Returns whether any was there to remove. */
bool vlan_bridge_remove(const struct host_links *links, const char *bridge);

#endif
