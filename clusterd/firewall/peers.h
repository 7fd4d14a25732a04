/* SPDX-License-Identifier: GPL-2.0-or-later */
/* peers.h - collects the NICs that rules name, and what each bridge knows (FilterPeer in proto/filter.proto). */
#ifndef HV_CLUSTERD_FIREWALL_PEERS_H
#define HV_CLUSTERD_FIREWALL_PEERS_H

#include "clusterd/network/nic_facts.h"
#include "proto/filter.pb-c.h"

void peers_begin(struct set *peers);
/* `groups` are the VM's. */
void peers_add_vm(struct set *peers, const struct vm *vm, const struct vm_facts *facts,
		  const struct name_list *groups);
/* Adds the networks' own addresses unless `c` is NULL, and moves all into the policy. */
void peers_finish(struct set *peers, const struct cluster *c, Hv__FilterPolicy *policy);

#endif
