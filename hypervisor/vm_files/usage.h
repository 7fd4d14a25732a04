/* SPDX-License-Identifier: GPL-2.0-or-later */
/* usage.h - shared by usage.c, which measures what VMs keep, and unneeded.c, which lists the rest. */
#ifndef HV_HYPERVISOR_VM_FILES_USAGE_H
#define HV_HYPERVISOR_VM_FILES_USAGE_H

#include "hypervisor/vm_files/vm_files.h"
#include "hypervisor/vm_files/walk.h"

/* A storage that this host can read. */
struct place {
	char *path; /* without links */
	const char *name;
	dev_t file_system;
	uint64_t free_bytes; /* all ones: a device */
	uint64_t used_bytes, spare_bytes, provisioned_bytes, growth_bytes;
};

struct survey {
	struct walk walk; /* has seen all that VMs keep */
	struct walk written;
	struct walk used_folders; /* those with a file that is needed */
	const Hv__UsageQuestion *question;
	char **failing;
	size_t n_failing;
	struct place *places; /* ascending path */
	size_t n_places;
	char *error; /* of the disk that is being measured */
	char *doubt; /* about the first file that was unreadable */
	char *lack;  /* about the first disk that is missing, and may be among the unneeded files */
};

static inline uint64_t allocated_bytes(const struct stat *st)
{
	return (uint64_t)st->st_blocks * 512;
}

/* The storage that a path without links lies in, or NULL. */
struct place *survey_place_of(const struct survey *s, const char *real_path);

/* ---- unneeded.c */
/* Marks the VM folder in which the path is, if any, as needed. */
void unneeded_spare_folder(struct survey *s, const char *path);
/* After all that VMs keep has been seen. */
Hv__UnneededFiles *unneeded_list(struct survey *s, const struct place *place);

#endif
