/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_firewall.h - the firewall's part in other views. */
#ifndef HV_CLUSTERD_VIEWS_VIEW_FIREWALL_H
#define HV_CLUSTERD_VIEWS_VIEW_FIREWALL_H

#include "clusterd/views/view_items.h"
#include "clusterd/requests/kept_cache.h"

void view_vm_firewall(const struct view *v, const struct vm *vm, struct view_budget *b,
		      Hv__VmShowResponse *show);
void view_nic_guard(const struct cluster *c, const struct vm *vm, Hv__NicInfo *nic);
/* The addresses from the log and from `--ip`. */
void view_given_addresses(const struct cluster *c, const struct vm *vm, const struct vm_nics *nics,
			  const struct xpath_values *noted, char ***list, size_t *count);
/* Adds a line for each of the first VMs that are closed, or would run open at another site. */
void view_firewall_warnings(const struct view *v, Hv__StatusResponse *s);

#endif
