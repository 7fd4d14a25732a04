/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest_ports.h - puts running guests back into their bridges. A bridge that is deleted, as by ifdown,
 * lets go of its ports, and libvirt does not put them into the new one.
 *
 * A *loose* tap is in no bridge. Its domain's live XML says where it belongs, so nothing is
 * remembered, and a loss is also mended if it happened while hypervisord was away.
 *
 * A guest is *cut off* if it cannot be put back, or if its bridge has no link.
 */
#ifndef HV_HYPERVISOR_NETWORK_GUEST_PORTS_H
#define HV_HYPERVISOR_NETWORK_GUEST_PORTS_H

#include "hypervisor/conn.h"
#include "base/host_links.h"
#include "hypervisor/xml/tree.h"
#include "proto/hypervisor.pb-c.h"

struct guest_port {
	const struct host_link *tap, *bridge;
	bool isolated;
	uint32_t mtu;	   /* to raise the tap's to; 0: it stays */
	char obstacle[96]; /* why it cannot be put back; "": it can */
};

/* Is a tap loose, or in a bridge without a link? If not, libvirt need not be asked. */
bool guest_ports_any_amiss(const struct host_links *links);
/* Why this <interface> of a live XML leads nowhere although it is in its bridge; or NULL. The caller frees. */
char *guest_port_link_fault(const struct host_links *links, xmlNodePtr nic);
/* Has this <interface> of a live XML lost its bridge? No I/O. */
bool guest_port_is_lost(const struct host_links *links, xmlNodePtr nic, struct guest_port *ret);

struct guest_keeper {
	struct mailbox *mailbox;
	struct conn *conn;
	const char *state_dir;
};

/*
 * Puts back the cluster's VMs, and any guest of a VLAN's bridge. Returns those that stay cut off, and a
 * sentence if there are any; the caller frees both. NULL: that cannot be found out now. Blocks.
 */
Hv__HvCutOff *guest_ports_reconnect(const struct guest_keeper *k, char **ret_sentence);

#endif
