/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nic_guards.h - a VM's attributes guard and nic_guards. PURE.
 *
 *   52:54:00:00:00:01 guard=on addresses=10.0.7.4; 52:54:00:00:00:02
 *
 * An entry without guard= has the VM's. A NIC without an entry gets the guards and addresses of all
 * entries together, so an owner gains nothing by replacing a NIC.
 */
#ifndef HV_RESOURCE_STATE_NIC_GUARDS_H
#define HV_RESOURCE_STATE_NIC_GUARDS_H

#include "proto/firewall.pb-c.h"
#include "proto/firewall_rule.h"
#include "resource/state/firewall_types.h"
#include "resource/state/name_list.h"

#define FIREWALL_TEXT_MAX 2048 /* bytes of an attribute */
#define NIC_MAC_LEN 17
#define NIC_GUARD_OF_VM "vm" /* the value of guard= that ends a NIC's own */

struct nic_guard {
	char mac[NIC_MAC_LEN + 1];
	bool own; /* `guards` are not the VM's */
	uint32_t guards;
	struct name_list addresses;
};

struct nic_guards {
	struct nic_guard *at;
	size_t count;
	struct nic_guard other; /* for a NIC without an entry */
};

/* False: the attributes are malformed. `ret` must be freed in any case. */
bool nic_guards_read(const struct vm_firewall *f, struct nic_guards *ret);
/* Never NULL. */
const struct nic_guard *nic_guards_get(const struct nic_guards *all, const char *mac);
/* Is one NIC freer than another, or than a new one? */
bool nic_guards_differ(const struct nic_guards *all);
/* The attribute nic_guards; NULL: no entry says anything. The caller frees. */
char *nic_guards_text(const struct nic_guards *all);
/* Changes f->nics. Returns what is wrong with the command, or NULL. The caller frees. */
char *nic_guards_change(struct vm_firewall *f, const Hv__NicGuard *cmd);
void nic_guards_done(struct nic_guards *all);
#define _cleanup_nic_guards_ _cleanup_(nic_guards_done)

/* Writes the MAC address at the beginning of the text in small letters. False: there is none. */
bool nic_mac_read(const char *text, char ret[NIC_MAC_LEN + 1]);

#endif
