/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * revert_needs.h - what a revert brings back, and which hosts cannot run that. Blocks.
 *
 * The snapshot's memory has a definition of its own: that of the guest as it ran, without the changes that
 * waited for a start, and with the CPU that its host gave it. The brain judges the result
 * (resource/controller/task/revert.h). The step "branch" and the host query REVERT_NEEDS share this code.
 */
#ifndef HV_HYPERVISOR_SNAPSHOT_REVERT_NEEDS_H
#define HV_HYPERVISOR_SNAPSHOT_REVERT_NEEDS_H

#include "hypervisor/snapshot/snapshot_step.h"

struct reverted {
	char *xml;  /* NULL: a disk is missing */
	char *lost; /* a medium that is gone */
	char *gone; /* the target of a left-out disk that the VM no longer has */
};
void reverted_done(struct reverted *r);

/* ---- snapshot_files.c */
/* The snapshot's definition, malloc'ed. NULL: the job has failed. */
char *revert_read_definition(struct step *s, const Hv__SnapshotTask *d);
/* The definition after a revert to `then`. */
void revert_xml(const struct step *s, Hv__SnapshotTask *d, const char *then, struct reverted *ret);

/* ---- revert_needs.c */
/* The XML in d->memory_file, malloc'ed. NULL: the job has failed. */
char *revert_read_memory(struct step *s, const Hv__SnapshotTask *d);
/* Asks d->asked_hosts. `saved` is NULL for a VM that boots. The result has no `xml` and no `refusal`. */
Hv__RevertNeeds *revert_needs_find(const struct step *s, const Hv__SnapshotTask *d, const char *xml,
				   const char *saved);

#endif
