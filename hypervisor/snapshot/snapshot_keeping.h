/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_keeping.h - a snapshot's memory and other files: in a folder, or staged and stored as volumes. */
#ifndef HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_KEEPING_H
#define HV_HYPERVISOR_SNAPSHOT_SNAPSHOT_KEEPING_H

#include "hypervisor/snapshot/snapshot_step.h"
#include "storage/deletion.h"

/* False: the job has failed. */
struct snapshot_keeping {
	/* The file that libvirt writes the memory to. Malloc'ed. */
	char *(*memory_path)(const char *name);
	/* Ends the step "take" once QEMU is done, or begins to store the memory. */
	enum job_step (*finish_take)(struct step *s, Hv__SnapshotTask *d,
				     const char *why_not_frozen);

	/* NULL: there is nothing to do. */
	bool (*book_memory)(struct job *j, virDomainPtr d, const char *name);
	void (*release_memory)(const char *name);
	/* A kind removes at once, or by one call for the firmware state beside the file and one for the file. */
	bool (*remove)(struct job *j, const char *name, enum deletion reason);
	struct program *(*start_remove)(struct job *j, const char *name, bool firmware);
};
/* Also takes "", for a snapshot without memory. */
const struct snapshot_keeping *snapshot_keeping_at(const char *name);

#endif
