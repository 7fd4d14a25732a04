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
		char *detail;  /* "tcp/22 from tag:app" */
		bool sweeping; /* more than a command about single ports can have meant */
	} *at;
	size_t count;
};

/* For everybody, and for each network, tag, project and group that a rule names. */
void ports_compare(const struct vm_rules *before, const struct vm_rules *after,
		   struct port_changes *ret);
/* For VMs, called `who`, that join or leave the tags, projects or groups which the rules name. */
void ports_compare_peers(const struct vm_rules *rules, const struct peers *before,
			 const struct peers *after, const char *who, struct port_changes *ret);
void port_changes_done(struct port_changes *changes);

#endif
