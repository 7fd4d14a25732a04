/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/requests/forced_start.h"

#include "clusterd/requests/command_plan.h"
#include "fence/lease.h"

/* NULL: this host has no fresh and whole list of that host's guests. */
static const struct lease_guests *guests_of(const struct view *v, hv_node_id id)
{
	if (!v->seen.probes || !node_set_has(&v->seen.probed, id))
		return NULL;
	for (size_t i = 0; i < HV_MAX_NODES; i++) {
		const struct lease_heard *h = &v->seen.probes->hosts[i];

		if (h->id == id && h->guests_known && h->guests.living <= h->guests.count &&
		    h->guests.count < LEASE_GUESTS)
			return &h->guests;
	}
	return NULL;
}

enum hv_rc forced_start_check(const struct view *v, const Hv__VmStart *start,
			      struct command_plan *plan)
{
	const struct vm *vm = start->force ? cluster_vm_by_name(v->c, start->name) : NULL;

	for (size_t i = 0; vm && i < vm->n_sought; i++) {
		const struct node *n = cluster_node(v->c, vm->sought[i]);
		const struct lease_guests *g;

		if (!n || !n->away_index || !(n->apart.leased || view_hears(v, n->id)))
			continue;
		g = guests_of(v, n->id);
		if (g && !lease_guests_have(g, vm->name) && !lease_guests_have_paused(g, vm->name))
			continue;
		command_plan_text(plan,
				  "VM " SUBJECT " could run twice: %s is apart, and its probes %s",
				  vm->name, n->name,
				  g ? "say that it runs this guest"
				    : "do not tell this host all guests that it runs");
		command_plan_hint(plan,
				  "bring the host back" OR_ELSE
				  "switch it off, and: " CMD("hvcluster fence confirm %s"),
				  n->name);
		return HV_REFUSED;
	}
	return HV_OK;
}
