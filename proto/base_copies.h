/* SPDX-License-Identifier: GPL-2.0-or-later */
/* base_copies.h - where a host lists its copies of bases (hypervisor/vm_files/base_copies.h). */
#ifndef HV_PROTO_BASE_COPIES_H
#define HV_PROTO_BASE_COPIES_H

#include "proto/text_digest.h"

/* In the state directory. While it exists clusterd asks for sweeps, and at once when its time changes. */
#define BASE_COPIES_FOLDER "base-copies"

/* The entry that the file has if it is such a copy. Malloc'ed. */
static inline char *base_copies_entry(const char *state_dir, const char *path)
{
	_cleanup_free_ char *digest = text_digest(path);

	return hv_xasprintf("%s/" BASE_COPIES_FOLDER "/%s", state_dir, digest);
}

#endif
