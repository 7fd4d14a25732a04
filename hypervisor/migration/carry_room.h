/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * carry_room.h - applies storage/room.h to the disks that a live migration writes on its target.
 *
 * The source asks for the figures of the target's probes, because only the source can abort safely: the
 * target could only kill its QEMU, which may just have got the guest. No answer counts as room.
 */
#ifndef HV_HYPERVISOR_MIGRATION_CARRY_ROOM_H
#define HV_HYPERVISOR_MIGRATION_CARRY_ROOM_H

#include "hypervisor/job/job.h"

/* Begins as {0}, which watches nothing. */
struct carry_room {
	char **places;
	size_t n_places;
	struct child *relay;
	int fd; /* of the relay */
	uint64_t next_ms;
	char *lack;
};

/* For each attempt that copies disks. `xml` is the running VM's, or NULL. */
void carry_room_begin(struct carry_room *r, const struct job *j, const char *xml);
/* Does not wait for the target. True once a storage there is down to its reserve: `lack` says so. */
bool carry_room_poll(struct carry_room *r, const struct job *j);
void carry_room_done(struct carry_room *r);

#endif
