/* SPDX-License-Identifier: GPL-2.0-or-later */
/* list_steps.h - the steps that all changes of corosync.conf share (list_change.h). PURE. */
#ifndef HV_RESOURCE_CONTROLLER_MEMBERS_LIST_STEPS_H
#define HV_RESOURCE_CONTROLLER_MEMBERS_LIST_STEPS_H

#include "resource/state/cluster_priv.h"

void list_enter(struct cluster *c, enum list_phase phase, const char *cause);
/* A host that is not listed any more is not waited for, and forgotten with its fence devices. */
void list_let_go(struct cluster *c, struct node *n);
/* Ends the change. `problem`: why it was undone, or NULL. */
void list_finish(struct cluster *c, struct node *n, const char *problem);
void list_set_problem(struct host_list *l, const char *text);

/* corosync.conf has changed: cancels the operations for the former version. */
void list_next_version(struct cluster *c);
/* Brings the file to every host, then has it reloaded. True when every corosync has read it. */
bool list_spread(struct cluster *c);

/* An edit changes the text beside the nodes to `base`. The command waits for an operation of `kind`. */
void list_edit_begin(struct cluster *c, enum list_change change, enum op_kind kind,
		     const char *name, const char *base);
/* The next version has the new text; after a second call, the former one again. */
void list_edit_swap(struct cluster *c);
void list_edit_finish(struct cluster *c);

hv_op_id list_begin_op(struct cluster *c, enum op_kind kind, const struct node *n);
void list_drop_op(struct cluster *c, hv_op_id *id);

static inline bool list_is_edit(const struct host_list *l)
{
	return l->change == LIST_DEVICE || l->change == LIST_TIMERS;
}

static inline bool list_node_empty(const struct node *n)
{
	return !node_has_work(n);
}

#endif
