/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * excerpt.h - the VMs and firewall groups that a command about tags, groups or a stopped new VM can concern. PURE.
 *
 * A trial on these alone finds the same effects as one on the whole state, and costs what the command changes. It
 * cannot tell where VMs run, since the others' room is missing.
 */
#ifndef HV_RESOURCE_EFFECTS_EXCERPT_H
#define HV_RESOURCE_EFFECTS_EXCERPT_H

#include "resource/brain.h"
#include "resource/state/name_list.h"
#include "resource/state/set.h"

/* A VM is wanted if it has one of these tags or projects, or names one of these groups. Begins zeroed. */
struct vm_labels {
	struct name_list tags, projects, groups;
};
void vm_labels_done(struct vm_labels *l);
/* At least the wanted VMs, by name. The caller frees the set. */
typedef struct set (*vm_finder)(const struct cluster *c, const struct vm_labels *wanted);

/* `topics` are those of effects_beyond(). False: the trial needs the whole state, and *ret is empty. */
bool effects_excerpt(const struct cluster *c, const Hv__Command *cmd, uint32_t topics,
		     vm_finder find, struct excerpt *ret);
void excerpt_done(struct excerpt *e);

#endif
