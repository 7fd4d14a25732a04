/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nfs_options.h - the faults of an NFS mount's options, for `check` and for the hosts' conditions. Pure. */
#ifndef HV_PROTO_NFS_OPTIONS_H
#define HV_PROTO_NFS_OPTIONS_H

#include "base/base.h"

#include <string.h>

enum nfs_fault {
	NFS_LOCAL_LOCKS = 1 << 0,
	NFS_BELOW_4 = 1 << 1,
	NFS_SOFT = 1 << 2,
	NFS_LOOKUP_CACHE = 1 << 3,
};

static inline bool nfs_has_option(const char *options, const char *beginning)
{
	_cleanup_free_ char *all = hv_xasprintf(",%s,", options);
	_cleanup_free_ char *wanted = hv_xasprintf(",%s", beginning);

	return strstr(all, wanted) != NULL;
}

/*
 * A mount that is only read, as of ISO images, has none. QEMU's locks are fcntl() locks, which
 * local_lock=flock leaves on the server.
 */
static inline unsigned nfs_options_faults(const char *options)
{
	unsigned faults = 0;

	if (!*options || nfs_has_option(options, "ro,"))
		return 0;
	if (nfs_has_option(options, "nolock,") || nfs_has_option(options, "local_lock=all,") ||
	    nfs_has_option(options, "local_lock=posix,"))
		faults |= NFS_LOCAL_LOCKS;
	else if (nfs_has_option(options, "vers=3,") || nfs_has_option(options, "vers=2,"))
		faults |= NFS_BELOW_4;
	if (nfs_has_option(options, "soft,") || nfs_has_option(options, "softerr,"))
		faults |= NFS_SOFT;
	if (!nfs_has_option(options, "lookupcache=pos") &&
	    !nfs_has_option(options, "lookupcache=none,"))
		faults |= NFS_LOOKUP_CACHE;
	return faults;
}

/* Completes "is mounted", for the first of the faults. */
static inline const char *nfs_fault_words(unsigned faults)
{
	return faults & NFS_LOCAL_LOCKS ? "with locks that stay on this host"
	       : faults & NFS_BELOW_4	? "with an NFS version below 4"
	       : faults & NFS_SOFT	? "with 'soft'"
					: "without lookupcache=pos";
}

#endif
