/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_protection.h - would a VM start elsewhere by itself if a host failed now?
 *
 * Where VMs would go is the forecast's to say (`protection` of the view). Quorum and fencing are
 * judged here, because only corosync knows the witness. A VM is never called protected by an
 * outdated forecast, or before the other hosts have checked its definition.
 */
#ifndef HV_CLUSTERD_VIEWS_VIEW_PROTECTION_H
#define HV_CLUSTERD_VIEWS_VIEW_PROTECTION_H

#include "clusterd/views/view_items.h"

#define VIEW_UNPROTECTED_MAX 50 /* VMs that an answer names */

struct lack {
	const char *why, *remedy; /* NULL: nothing is missing */
};

/* The part of the verdict that all VMs share. */
struct protection_basis {
	const struct view *v;
	struct lack cluster;
	bool all_fenceable;
	uint64_t checkers; /* (fitness.h) */
	bool hosts_serve_nfs;
};
struct protection_basis view_protection_basis(const struct view *v);

/* Does the forecast have this running VM restart after the loss of any host? */
bool view_forecast_restarts(const struct view *v, const struct vm *vm);
/* view_vm_info() with the VM's protection. */
Hv__VmInfo *view_judged_vm(const struct protection_basis *basis, const struct vm *vm);

struct protection_summary {
	struct lack cluster;
	uint32_t protected, unprotected, unknown;
	struct lack unknown_lack; /* of one of the unknown VMs */
	/* The first of those with a reason of their own. Texts are borrowed from the view. */
	struct named_lack {
		const struct vm *vm;
		struct lack lack;
		const char *lead; /* the words between the VM's name and the reason */
	} vms[VIEW_UNPROTECTED_MAX];
	size_t n_vms;
	bool pending;  /* nothing is known to be missing, but some verdicts are not there yet */
	uint64_t mark; /* differs for another set of unprotected VMs */
	char *text; /* why not all is protected, with the remedy; NULL: it is. The caller frees */
};
void view_protection_summary(const struct view *v, struct protection_summary *ret);
/* "VM web1 cannot fail over: ...". The caller frees. */
char *view_lack_text(const struct named_lack *it);

/* Fills the status' fields about protection. */
void view_protection(const struct view *v, struct view_budget *b, Hv__StatusResponse *s);
Hv__Unprotected *view_unprotected(const char *vm, const char *node, struct lack lack);

/* Which VMs find no place if the node fails; NULL: all do. The caller frees. */
char *view_capacity_text(const struct view *v, const struct node *n);

#endif
