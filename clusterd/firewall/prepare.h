/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prepare.h - the firewall's checks that need VMs' definitions, and its warnings. */
#ifndef HV_CLUSTERD_FIREWALL_PREPARE_H
#define HV_CLUSTERD_FIREWALL_PREPARE_H

#include "clusterd/requests/command_plan.h"
#include "clusterd/requests/kept_cache.h"
#include "proto/change.pb-c.h"
#include "resource/state/firewall.h"

/* ---- prepare_group.c */
enum hv_rc prepare_firewall_set(const struct cluster *c, const Hv__FirewallSet *set,
				struct command_plan *plan);

/* ---- rule_traps.c */
/* Refuses or warns of new rules that do something else than they seem to. `g` is the planned group. */
enum hv_rc check_rule_traps(const struct cluster *c, const struct firewall_group *g,
			    const Hv__FirewallSet *set, struct command_plan *plan);

/* ---- prepare_guard.c */
enum hv_rc prepare_nic_guard(const struct cluster *c, Hv__NicGuard *guard,
			     struct command_plan *plan);
/* Lists the addresses to which `draft` newly binds NICs of `vm`, and which the cluster has not told the guest. */
void untold_addresses_add(const struct cluster *c, const struct vm *vm, const struct vm *draft,
			  struct buffer *list);
void warn_of_untold_addresses(const struct buffer *list, struct command_plan *plan);
/* Moves the settings guard= and addresses= from the change to its task, before the change is planned. */
void nic_guard_take_settings(const struct vm *vm, Hv__VmChange *change, Hv__VmTask *task);
/* Completes task->nic_guard, if there is one, from the planned definition. */
enum hv_rc prepare_task_guard(const struct cluster *c, Hv__VmTask *task, const char *xml,
			      struct command_plan *plan);

/* ---- stale_rules.c */
/* The host that runs the VM and gets no new rules now, or NULL. */
const struct node *firewall_stale_host(const struct cluster *c, const struct vm *vm);
/* For any prepared command, if it may change what such a host is to filter. */
void warn_of_stale_rules(const struct cluster *c, const Hv__Command *cmd,
			 struct command_plan *plan);

/* ---- upgrade.c */
/* The connections that level 20 will close; NULL: none, or the cache is not filled yet. The caller frees. */
char *firewall_upgrade_warning(const struct cluster *c, struct kept_cache *kept);
enum hv_rc prepare_upgrade_finish(const struct cluster *c, const Hv__UpgradeFinish *finish,
				  struct command_plan *plan);

/* ---- prepare_vm.c */
/* For any prepared command, if it adds or exports a VM, changes its groups or guards, or removes a project. */
enum hv_rc prepare_firewall_of_vms(const struct cluster *c, Hv__Command *cmd,
				   struct command_plan *plan);
/* Refuses a filtered VM, which may be a draft, if this definition has a NIC that cannot be filtered. */
enum hv_rc firewall_check_definition(const struct cluster *c, const struct vm *vm, const char *xml,
				     struct command_plan *plan);
enum hv_rc firewall_refuse_nics(const char *vm, const struct vm_nics *nics,
				struct command_plan *plan);
/* Reads all definitions first, if clusterd has not done so yet. */
const struct vm_nics *firewall_nics_of(const struct cluster *c, const struct vm *vm);
/* Why the VM, which may be a draft, is closed, with the way out; or NULL. The caller frees. */
char *firewall_closed_text(const struct cluster *c, const struct vm *vm);

#endif
