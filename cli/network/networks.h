/* SPDX-License-Identifier: GPL-2.0-or-later */
/* networks.h - the cluster's named networks, and what the hosts say of them. */
#ifndef HV_CLI_NETWORK_NETWORKS_H
#define HV_CLI_NETWORK_NETWORKS_H

#include "cli/cli.h"

/* Asks for the network of that name, or with NULL for all: (*ret)->network_list. */
enum hv_rc networks_fetch(struct cli *cli, const char *name, Hv__ControlResponse **ret);
/* Fills in each host's state and the hosts' interfaces. A host that does not answer stays "unknown". */
void networks_ask_hosts(struct cli *cli, Hv__NetworkListResponse *list);
/* For a new private network: what fits all hosts that answer. 0: none does, or the network exists. */
uint32_t networks_default_mtu(struct cli *cli, const char *name);

#endif
