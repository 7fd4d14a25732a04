/* SPDX-License-Identifier: GPL-2.0-or-later */
/* asks.h - what a command says about the addresses of one NIC. */
#ifndef HV_CLUSTERD_NETWORK_ASKS_H
#define HV_CLUSTERD_NETWORK_ASKS_H

#include "base/subnet.h"

#define ASKED_MAX 16

struct nic_ask {
	bool any;	/* it wants an address of each subnet */
	bool gateway;	/* the gateway's */
	bool none;	/* it gives its addresses back */
	bool uses_dhcp; /* cloud-init will ask a DHCP server */
	bool is_seeded; /* cloud-init will tell the guest */
	struct asked_address {
		struct ip_address ip;
		unsigned prefix; /* 0: not given */
	} at[ASKED_MAX];
	size_t count;
	bool sets_serves;
	uint32_t serves;
};

/* The settings ip= and serves=, of which either may be NULL. Returns what is wrong, or NULL. The caller frees. */
char *nic_ask_of_settings(const char *ip, const char *serves, struct nic_ask *ret);
/* From the network configuration that `--ip` has made. Any other says nothing. */
void nic_ask_of_seed(const char *network_config, const char *mac, struct nic_ask *ret);

#endif
