/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ports.h - the ports that open or close between two sets of a VM's rules (reach.h). */
#ifndef HV_CLUSTERD_EFFECTS_PORTS_H
#define HV_CLUSTERD_EFFECTS_PORTS_H

#include "clusterd/effects/reach.h"
#include "proto/effect_list.h"

/* Begins zeroed. */
struct port_changes {
	struct port_change {
		enum effect_kind kind;
		char *detail;	       /* "tcp/22 from tag:app" */
		bool sweeping;	       /* more than a command about single ports can have meant */
		const char *only_peer; /* the one VM that it is about, or NULL */
	} *at;
	size_t count;
};

/*
 * For everybody, for each network, tag, project and group that a rule names, and for those who are in several of them.
 * False: there are too many of the latter. `looks` counts them over all calls.
 */
bool ports_compare(const struct vm_rules *before, const struct vm_rules *after, size_t *looks,
		   struct port_changes *ret);
/* The `matches` (reach.h) of one NIC with one address, before and after. */
struct peer_change {
	const char *real[2];
	const char *told[2]; /* as ports_compare() has taken it: unchanged, and named by no rule */
};
/* Each detail ends with "VM", for the caller to go on. */
void ports_compare_peer(const struct vm_rules *const rules[2], const struct peer_change *faces,
			size_t count, struct port_changes *ret);
void port_changes_done(struct port_changes *changes);

#endif
