/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sight.h - what the client of a view may see. All but a member see everything. */
#ifndef HV_CLUSTERD_GRANTS_SIGHT_H
#define HV_CLUSTERD_GRANTS_SIGHT_H

#include "clusterd/views/views.h"
#include "resource/state/rights.h"

static inline bool view_is_member(const struct view *v)
{
	return v->rights && v->rights->role == NO_ROLE;
}

/* Also a template that he may clone, whose past he does not see. `vm` may be NULL. */
bool sight_knows_vm(const struct view *v, const struct vm *vm);
bool sight_has_vm(const struct view *v, const struct vm *vm);
/* Also of a removed VM. `uuid` may be NULL. */
bool sight_has_uuid(const struct view *v, const char *uuid);
bool sight_has_op(const struct view *v, const struct operation *op);
bool sight_has_storage(const struct view *v, const char *name);
bool sight_has_network(const struct view *v, const char *name);
bool sight_has_target(const struct view *v, const char *name);
/* Is the group one of his projects', or does it select one? He also sees those of his VMs. */
bool sight_has_firewall_group(const struct view *v, const struct firewall_group *g);
/* Is this word of a sentence the name of another's VM? `view` is a struct view. */
bool sight_hides_word(const void *view, const char *word);

/* A member's sight for query-relay. The other VMs' names cost time, so they come on request. */
Hv__Sight *sight_message(const struct view *v, bool with_names);

/* shown_fields.c: leaves in the answer only what the member may see. */
void sight_filter(const struct view *v, Hv__ControlResponse *r);

#endif
