/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * saved_ruleset.h - finds the cluster's tables in the host's own firewall, after `nft list ruleset >FILE`.
 * The kernel refuses a change of the owned table, and with it the whole file.
 */
#ifndef HV_HYPERVISOR_FIREWALL_SAVED_RULESET_H
#define HV_HYPERVISOR_FIREWALL_SAVED_RULESET_H

#define SAVED_RULESET "/etc/nftables.conf"

/* "FILE, line 7", or NULL. The caller frees. */
char *saved_ruleset_fault(const char *path);

#endif
