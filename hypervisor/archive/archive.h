/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * archive.h - a year of the whole cluster's load and actions, in an SQLite file on each host.
 *
 * clusterd sends the actions, and the other hosts' load (clusterd/archive/feed.h). One thread
 * writes, and each query reads on its own. Nothing waits for the disk: what cannot be written is
 * dropped, and a damaged file is put aside. Readers ask all hosts, so the others fill such a gap.
 */
#ifndef HV_HYPERVISOR_ARCHIVE_ARCHIVE_H
#define HV_HYPERVISOR_ARCHIVE_ARCHIVE_H

#include "hypervisor/job/mailbox.h"
#include "hypervisor/link.h"

/* Main loop only. */
void archive_start(qb_loop_t *loop, struct mailbox *mailbox, struct link *link,
		   const char *state_dir);
/* Takes a request with load or actions, or one for this host's own load. */
void archive_take(const Hv__HvRequest *r);

#endif
