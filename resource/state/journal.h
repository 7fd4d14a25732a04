/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * journal.h - every change of state in one line of one form: object, from, to, cause. PURE.
 * The last HV_MAX_JOURNAL lines are kept.
 */
#ifndef HV_RESOURCE_STATE_JOURNAL_H
#define HV_RESOURCE_STATE_JOURNAL_H

#include "resource/state/cluster_priv.h"

void journal(struct cluster *c, enum severity sev, const char *what, const char *name,
	     const char *from, const char *to, const char *cause);
/* The same with a reason as the cause. */
void journal_why(struct cluster *c, enum severity sev, const char *what, const char *name,
		 const char *from, const char *to, struct why why);
/* The same for the VM of a run, which may be gone, and have a namesake. */
void journal_run(struct cluster *c, enum severity sev, const struct backup_run *run,
		 const char *from, const char *to, const char *cause);
/* The same with the texts and the severity of `line`. Its source and target may be NULL. */
void journal_add(struct cluster *c, struct journal_line line);
/* As it is, in the place of the oldest one; its texts are copied. */
void journal_keep(struct cluster *c, const struct journal_line *line);

/* The subject of a journal line. The names point into the line's object, or are "". */
struct journal_subject {
	const char *kind; /* for filters in alert programs and journalctl: never renamed */
	const char *vm, *node;
};
struct journal_subject journal_subject(const char *object);
/* The host that an event of this VM concerns: the owner, else where the VM ran last. */
hv_node_id journal_vm_node(const struct vm *vm);

#endif
