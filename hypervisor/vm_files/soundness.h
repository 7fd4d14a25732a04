/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * soundness.h - judges a qcow2 image by its header and tables (doc/internals/replica.md, "Damage").
 *
 * QEMU reads zeros where a file was cut short, so no reader notices by itself. Leaked clusters and the
 * dirty flag are what a crash leaves, and are no damage. A check may take minutes, and calls progress_beat().
 *
 * A *verdict* is a static text that follows the file's name, or NULL for a sound image.
 */
#ifndef HV_HYPERVISOR_VM_FILES_SOUNDNESS_H
#define HV_HYPERVISOR_VM_FILES_SOUNDNESS_H

#include "base/base.h"

/* These two may pass, and set errno: 0 if only qemu-img has failed. All other verdicts prove damage. */
extern const char verdict_missing[], verdict_unreadable[];

static inline bool verdict_is_damage(const char *verdict)
{
	return verdict && verdict != verdict_missing && verdict != verdict_unreadable;
}

/* Quick. `bytes`: the size that the guest is to see; 0: any. */
const char *soundness_of_header(const char *path, uint64_t bytes);
/* Reads all tables, but no data and no base. `in_use`: QEMU may be writing to the image. */
const char *soundness_of_image(const char *path, bool in_use);
/* The same with its bases. With a verdict, *ret_path (malloc'ed) is the layer that it is about. */
const char *soundness_of_chain(const char *top, bool in_use, char **ret_path);
/* For an image at rest. Leaks are also all that a table leaves which was overwritten with zeros. */
bool soundness_has_leaks(const char *path);

#endif
