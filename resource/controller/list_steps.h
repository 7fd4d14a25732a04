/* SPDX-License-Identifier: GPL-2.0-or-later */
/* list_steps.h - the steps of list_change.c, for a kind of change that has its phases in another file. PURE. */
#ifndef HV_RESOURCE_CONTROLLER_LIST_STEPS_H
#define HV_RESOURCE_CONTROLLER_LIST_STEPS_H

#include "resource/state/cluster_priv.h"

struct list_steps {
	void (*enter)(struct cluster *c, enum list_phase phase, const char *cause);
	/* corosync.conf has changed; spread() returns true when every corosync has read it. */
	void (*next_version)(struct cluster *c);
	bool (*spread)(struct cluster *c);
	hv_op_id (*begin_op)(struct cluster *c, enum op_kind kind, const struct node *n);
	void (*drop_op)(struct cluster *c, hv_op_id *id);
	/* Ends the change. `problem`: why it was undone, or NULL. */
	void (*over)(struct cluster *c, struct node *n, const char *problem);
};
extern const struct list_steps list_steps;

#endif
