/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * firewall.h - firewall groups and guards in `export` and `apply`. Refusals are reported.
 *
 * A VM joins groups and gets guards early, and gives them up late, so it is not open between two steps:
 *
 *   PHASE_GROUPS         groups get their rules, and further tags, projects and networks
 *   PHASE_VMS            a running VM gets further groups and guards; its project and NICs change; it gives up the rest
 *   PHASE_LEAVE_GROUPS   groups give up tags, projects and networks, or are removed
 *   PHASE_STARTS
 *
 * A present VM has .groups: all that it names or that select it. A present group has .count, the number of its VMs.
 */
#ifndef HV_CLI_APPLY_FIREWALL_H
#define HV_CLI_APPLY_FIREWALL_H

#include "cli/apply/compare.h"

/* The keys of a VM that one command sets together. */
#define VM_FIREWALL_KEYS "firewall,guard,tags"

/* ---- vm_firewall.c */
/* For config_field.read. */
json_t *guards_read(const char *text, char **ret_why);
json_t *nic_guard_read(const char *text, char **ret_why);
json_t *nic_address_read(const char *text, char **ret_why);
/* Completes a present VM that has its attributes, project and interfaces. */
void vm_firewall_read(const Hv__VmShowResponse *r, json_t *vm);
/* Corrects the defaults (vm_defaults.c) that a clone or a project gives. */
void vm_firewall_defaults(json_t *have, const json_t *source);
/* The keys of VM_FIREWALL_KEYS that get further values, each with its present and its new values together. */
json_t *vm_firewall_gains(const struct plan *plan, const json_t *changed, const json_t *have);
/* Has an interface of the list a guard or addresses of its own? */
bool nics_have_guards(const json_t *nics);

/* ---- firewall_check.c */
/* Follows the VMs' groups through the sorted plan. A step that opens a VM becomes a loss, or is refused. */
enum hv_rc firewall_check_plan(struct plan *plan);

#endif
